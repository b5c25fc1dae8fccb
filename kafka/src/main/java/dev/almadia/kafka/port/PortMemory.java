// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes that all connections hold: received bytes, running requests and unsent
 * responses. Any thread.
 *
 * <p>An announced length costs nothing. When the memory is full, connections that hold more than
 * {@link #FREE_BYTES} stop reading and queue. The first in the queue may finish one request, so
 * partly received requests cannot block each other for ever.
 */
final class PortMemory {
  /** A connection may always hold this much, so heartbeats and small writes never wait. */
  static final int FREE_BYTES = 8 << 10;

  private final long bytesMax;
  private final AtomicLong heldBytes = new AtomicLong();

  /** The callbacks that resume queued connections. Guarded by this. */
  private final Set<Runnable> queue = new LinkedHashSet<>();

  /** Rises whenever the memory is found full. */
  private final AtomicLong shortages = new AtomicLong();

  PortMemory(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  long heldBytes() {
    return heldBytes.get();
  }

  long shortages() {
    return shortages.get();
  }

  boolean isFull() {
    return heldBytes.get() >= bytesMax;
  }

  /** Whether reads and responses that were already under way have exceeded the limit by half. */
  boolean isOverdrawn() {
    return heldBytes.get() >= bytesMax + bytesMax / 2;
  }

  /** Takes bytes, or returns them if negative. */
  void add(long bytes) {
    long after = heldBytes.addAndGet(bytes);
    if (after < bytesMax && after - bytes >= bytesMax) {
      synchronized (this) {
        queue.forEach(Runnable::run);
      }
    }
  }

  /** Queues a connection unless it is queued already, and returns whether it may read. */
  synchronized boolean enqueue(Runnable resume) {
    shortages.incrementAndGet();
    queue.add(resume);
    return !isFull() || queue.iterator().next().equals(resume);
  }

  synchronized void dequeue(Runnable resume) {
    if (queue.remove(resume) && !queue.isEmpty()) {
      queue.iterator().next().run();
    }
  }
}
