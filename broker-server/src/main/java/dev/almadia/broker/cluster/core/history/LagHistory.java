// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.history;

import dev.almadia.v1.HistorySeries;
import dev.almadia.v1.LagSummary;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The lag of the groups that a broker coordinates. A group's history stays when its coordinator
 * moves, because the next broker does not have it. One thread at a time.
 */
public final class LagHistory {
  /** Groups with a history, at 1.5 KB each. */
  static final int GROUPS_MAX = 5_000;

  /** Below this age, lag rises and falls with the group's commit interval. */
  private static final long RISING_MS_MIN = 15_000;

  /** A lag is compared with the one this many rounds ago: a minute. */
  private static final int TREND_ROUNDS = 4;

  private final Map<String, Rings> histories = new HashMap<>();
  private Map<String, Deque<Long>> recentAgesMs = Map.of();

  private record Rings(MinuteRing records, MinuteRing seconds) {
    Rings() {
      this(new MinuteRing(), new MinuteRing());
    }
  }

  /** Records a round of measurements, and returns them with their trend. */
  public Map<String, LagSummary> add(long nowMs, Map<String, LagSummary> lags) {
    boolean isFull = histories.size() >= GROUPS_MAX;
    histories
        .entrySet()
        .removeIf(one ->
            !lags.containsKey(one.getKey())
                && (isFull || one.getValue().records().isExpired(nowMs)));
    Map<String, Deque<Long>> kept = new HashMap<>();
    Map<String, LagSummary> judged = new HashMap<>();
    lags.forEach((group, lag) -> {
      Deque<Long> agesMs = recentAgesMs.getOrDefault(group, new ArrayDeque<>(TREND_ROUNDS));
      kept.put(group, agesMs);
      boolean isRising =
          !agesMs.isEmpty() && lag.getTimeMs() > Math.max(RISING_MS_MIN, agesMs.getFirst());
      judged.put(group, lag.toBuilder().setRising(isRising).build());
      // An incomplete sum would look like a group that has caught up.
      if (lag.getUnknownPartitions() == 0) {
        remember(nowMs, group, lag, agesMs);
      }
    });
    recentAgesMs = kept;
    return Collections.unmodifiableMap(judged);
  }

  private void remember(long nowMs, String group, LagSummary lag, Deque<Long> agesMs) {
    if (agesMs.size() == TREND_ROUNDS) {
      agesMs.removeFirst();
    }
    agesMs.addLast(lag.getTimeMs());
    if (histories.size() < GROUPS_MAX || histories.containsKey(group)) {
      Rings rings = histories.computeIfAbsent(group, _ -> new Rings());
      rings.records().set(nowMs, (double) lag.getRecords());
      rings.seconds().set(nowMs, lag.getTimeMs() / 1e3);
    }
  }

  public List<HistorySeries> of(String group, long nowMs) {
    Rings rings = histories.getOrDefault(group, new Rings());
    return List.of(
        rings.records().series("lag_records", nowMs), rings.seconds().series("lag_seconds", nowMs));
  }
}
