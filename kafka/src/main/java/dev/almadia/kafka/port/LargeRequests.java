// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.port;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import dev.almadia.broker.config.FairShares;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Admits the requests that are too large for {@link PortMemory}. An admitted one is received into
 * one array, so it can always finish. Any thread.
 *
 * <p>A request may take a quarter of its principal's room. One request at a time may be larger, and
 * its excess is not counted, so it neither waits for other ports nor shuts them out. Principals
 * take turns at that.
 */
final class LargeRequests {
  /** A request above this size is large. */
  static final int BYTES_MIN = 8 << 20;

  /**
   * Kafka's default of socket.request.max.bytes, up to which sarama and franz-go fill a request.
   */
  static final int BYTES_MAX = 100 << 20;

  private static final int ROOM_DIVISOR = 4;

  private final FairShares requests;

  /** The callbacks that resume waiting connections. The principal whose turn it is comes first. */
  private final SetMultimap<String, Runnable> queues = LinkedHashMultimap.create();

  private final Map<Runnable, FairShares.Holding> admitted = new HashMap<>();
  private @Nullable Runnable exceeding;

  LargeRequests(FairShares requests) {
    this.requests = requests;
  }

  /** Takes the bytes, or queues the connection and resumes it when it should ask again. */
  synchronized boolean tryTake(String principal, int bytes, Runnable resume) {
    queues.put(principal, resume);
    long roomBytes = requests.spare(principal) > 0 ? requests.room(principal) / ROOM_DIVISOR : 0;
    if (bytes > roomBytes) {
      if (exceeding != null || !first().equals(resume)) {
        return false;
      }
      exceeding = resume;
      queues.putAll(principal, queues.removeAll(principal));
    }
    FairShares.Holding holding = requests.open(principal);
    holding.set(Math.min(bytes, roomBytes));
    admitted.put(resume, holding);
    queues.remove(principal, resume);
    resumeFirst();
    return true;
  }

  /** Returns a connection's bytes, and takes it out of the queue. */
  synchronized void release(String principal, Runnable resume) {
    FairShares.Holding holding = admitted.remove(resume);
    if (holding != null) {
      holding.close();
    }
    if (resume.equals(exceeding)) {
      exceeding = null;
    }
    if (queues.remove(principal, resume) || holding != null) {
      resumeFirst();
    }
  }

  /** Whether a waiting request needs what this connection holds. */
  synchronized boolean isWanted(String principal, Runnable resume) {
    return resume.equals(exceeding) ? !queues.isEmpty() : queues.containsKey(principal);
  }

  private Runnable first() {
    return queues.get(queues.keySet().iterator().next()).iterator().next();
  }

  private void resumeFirst() {
    if (!queues.isEmpty()) {
      first().run();
    }
  }
}
