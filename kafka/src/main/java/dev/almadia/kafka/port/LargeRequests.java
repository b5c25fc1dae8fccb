// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Admits the requests that are too large for {@link PortMemory}, in the order of their arrival. An
 * admitted one is received into one array, so it can always finish. Any thread.
 */
final class LargeRequests {
  /** A request above this size is large. */
  static final int BYTES_MIN = 8 << 20;

  /**
   * Kafka's default of socket.request.max.bytes, up to which sarama and franz-go fill a request.
   */
  static final int BYTES_MAX = 100 << 20;

  private final long heldBytesMax;

  /** The callbacks that resume waiting connections. */
  private final Set<Runnable> queue = new LinkedHashSet<>();

  private long heldBytes;

  /** One request is admitted even if it exceeds this budget. */
  LargeRequests(long heldBytesMax) {
    this.heldBytesMax = heldBytesMax;
  }

  /** Takes the bytes, or queues the connection and resumes it when it should ask again. */
  synchronized boolean tryTake(int bytes, Runnable resume) {
    queue.add(resume);
    boolean isAdmitted =
        queue.iterator().next().equals(resume)
            && (heldBytes == 0 || heldBytes + bytes <= heldBytesMax);
    if (isAdmitted) {
      release(-bytes, resume);
    }
    return isAdmitted;
  }

  /** Returns a connection's bytes, and takes it out of the queue. */
  synchronized void release(int bytes, Runnable resume) {
    heldBytes -= bytes;
    if ((queue.remove(resume) || bytes > 0) && !queue.isEmpty()) {
      queue.iterator().next().run();
    }
  }

  synchronized boolean isWanted() {
    return !queue.isEmpty();
  }

  synchronized long heldBytes() {
    return heldBytes;
  }
}
