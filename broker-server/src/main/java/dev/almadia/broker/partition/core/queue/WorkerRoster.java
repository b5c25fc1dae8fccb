// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.v1.QueueWorker;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** The workers that have asked for records within a minute. One thread at a time. */
public final class WorkerRoster {
  private static final long KEPT_MS = 60_000;
  private static final int NAMES_MAX = 10_000;

  /** The heap that a name takes at most. */
  private static final int NAME_BYTES = 500;

  private record Seen(long monotonicMs, long wallMs) {}

  private final Map<String, Seen> oldestFirst = new LinkedHashMap<>();

  public void heard(String name, long monotonicMs, long wallMs) {
    oldestFirst.remove(name);
    oldestFirst.put(name, new Seen(monotonicMs, wallMs));
    trim((long) NAMES_MAX * NAME_BYTES);
  }

  public void expire(long monotonicMs) {
    for (Iterator<Seen> all = oldestFirst.values().iterator();
        all.hasNext() && all.next().monotonicMs < monotonicMs - KEPT_MS; ) {
      all.remove();
    }
  }

  public Stream<QueueWorker> workers() {
    return oldestFirst.entrySet().stream()
        .map(one ->
            QueueWorker.newBuilder()
                .setName(one.getKey())
                .setLastSeenMs(one.getValue().wallMs)
                .build());
  }

  public long bytes() {
    return (long) oldestFirst.size() * NAME_BYTES;
  }

  /** Drops the oldest names until the others fit. */
  public void trim(long bytesMax) {
    while (bytes() > Math.max(0, bytesMax)) {
      oldestFirst.remove(oldestFirst.keySet().iterator().next());
    }
  }
}
