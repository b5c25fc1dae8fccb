// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import dev.almadia.broker.config.FairShares;

/**
 * Decides which connections may read. Their received bytes and running requests count in the memory
 * for requests, which all ports share. Any thread.
 *
 * <p>An announced length costs nothing. When a principal holds as much as is free, those of its
 * connections that hold more than {@link #FREE_BYTES} stop reading and queue. The first in each
 * queue may finish one request, so partly received requests cannot block each other for ever. It
 * also polls, because other ports free memory without notice, and it resumes the next when it
 * leaves.
 */
final class PortMemory {
  /** A connection may always hold this much, so heartbeats and small writes never wait. */
  static final int FREE_BYTES = 8 << 10;

  /**
   * A small memory is full earlier, to leave room for the first request and for reads under way.
   */
  private static final int FINISH_BYTES = 20 << 20;

  /** The margin is half of what a full share leaves free. */
  private static final int MARGIN_DIVISOR = 16;

  private final FairShares requests;

  /** The callbacks that resume queued connections, by principal. Guarded by this. */
  private final SetMultimap<String, Runnable> queues = LinkedHashMultimap.create();

  PortMemory(FairShares requests) {
    this.requests = requests;
  }

  boolean isFull(String principal) {
    return requests.spare(principal) <= 0
        || (requests.room(principal) < FINISH_BYTES
            && requests.heldBy(principal) >= LargeRequests.BYTES_MIN);
  }

  /**
   * Whether reads that were already under way have exceeded the principal's share. Its calls on
   * other ports may fill that share, so a margin lets its connections wait instead of being closed.
   */
  boolean isOverdrawn(String principal) {
    return requests.room(principal) < -requests.limit() / MARGIN_DIVISOR;
  }

  /** Queues a connection unless it is queued already, and returns whether it is the first. */
  synchronized boolean enqueue(String principal, Runnable resume) {
    queues.put(principal, resume);
    return queues.get(principal).iterator().next().equals(resume);
  }

  synchronized void dequeue(String principal, Runnable resume) {
    if (queues.remove(principal, resume) && queues.containsKey(principal)) {
      queues.get(principal).iterator().next().run();
    }
  }
}
