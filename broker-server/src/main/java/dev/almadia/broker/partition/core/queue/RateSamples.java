// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.LaneFigures;
import dev.almadia.v1.QueueRates;
import java.util.ArrayList;
import java.util.List;

/** The counters of one lane over the last ten minutes. One thread at a time. */
public final class RateSamples {
  private static final long SAMPLE_MS = 5_000;
  private static final long RATE_MS = 60_000;
  private static final long RECENT_MS = 600_000;

  /** Counters that only grow, as long as the queue keeps its id. */
  public record Counts(
      long queueId, long appended, long delivered, long accepted, long failed, long deadLetters) {}

  private record Sample(long monotonicMs, Counts counts) {}

  /** An idle lane keeps only the first and the last of its equal samples. */
  private final List<Sample> oldestFirst = new ArrayList<>();

  public void add(long monotonicMs, Counts counts) {
    if (!oldestFirst.isEmpty() && newest(0).counts.queueId != counts.queueId) {
      oldestFirst.clear();
    }
    if (!oldestFirst.isEmpty() && monotonicMs - newest(0).monotonicMs < SAMPLE_MS) {
      return;
    }
    if (oldestFirst.size() > 1 && newest(1).counts.equals(counts)) {
      oldestFirst.remove(oldestFirst.size() - 1);
    }
    oldestFirst.add(new Sample(monotonicMs, counts));
    while (oldestFirst.size() > 1 && oldestFirst.get(1).monotonicMs <= monotonicMs - RECENT_MS) {
      oldestFirst.remove(0);
    }
    // Samples that are too old for the rates serve only the count of dead letters.
    for (int i = oldestFirst.size() - 2; i > 0; i--) {
      if (oldestFirst.get(i + 1).monotonicMs <= monotonicMs - RATE_MS
          && oldestFirst.get(i).counts.deadLetters == oldestFirst.get(i - 1).counts.deadLetters) {
        oldestFirst.remove(i);
      }
    }
  }

  private Sample newest(int skipped) {
    return oldestFirst.get(oldestFirst.size() - 1 - skipped);
  }

  /** The rates and the recent dead letters, up to these counts. */
  public LaneFigures.Builder figures(long monotonicMs, Counts now) {
    add(monotonicMs, now);
    Sample start = at(monotonicMs - RATE_MS);
    double seconds =
        Math.max(SAMPLE_MS, Math.min(monotonicMs - start.monotonicMs, RATE_MS + SAMPLE_MS)) / 1e3;
    return LaneFigures.newBuilder()
        .setRates(
            QueueRates.newBuilder()
                .setAppended(Math.max(0, now.appended - start.counts.appended) / seconds)
                .setDelivered((now.delivered - start.counts.delivered) / seconds)
                .setAccepted((now.accepted - start.counts.accepted) / seconds)
                .setFailed((now.failed - start.counts.failed) / seconds))
        .setRecentDeadLetters(now.deadLetters - at(monotonicMs - RECENT_MS).counts.deadLetters);
  }

  /** The last sample up to a time, or else the first. */
  private Sample at(long monotonicMs) {
    Sample found = oldestFirst.get(0);
    for (Sample sample : oldestFirst) {
      found = sample.monotonicMs <= monotonicMs ? sample : found;
    }
    return found;
  }
}
