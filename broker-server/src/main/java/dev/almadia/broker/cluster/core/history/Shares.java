// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.history;

import dev.almadia.v1.HistoryPoint;
import dev.almadia.v1.HistorySeries;
import dev.almadia.v1.Traffic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Combines the brokers' shares of a measurement. */
public final class Shares {
  static final String RATE_SUFFIX = "_per_second";

  private Shares() {}

  public static Traffic sum(Traffic a, Traffic b) {
    return Traffic.newBuilder()
        .setRecordsInPerSecond(a.getRecordsInPerSecond() + b.getRecordsInPerSecond())
        .setRecordsOutPerSecond(a.getRecordsOutPerSecond() + b.getRecordsOutPerSecond())
        .setBytesInPerSecond(a.getBytesInPerSecond() + b.getBytesInPerSecond())
        .setBytesOutPerSecond(a.getBytesOutPerSecond() + b.getBytesOutPerSecond())
        .build();
  }

  /**
   * Merges series of the same name, step by step. Rates add up. Other series take the maximum: the
   * slowest broker, or the lag in the minute when a group changed its coordinator.
   */
  public static List<HistorySeries> merge(List<HistorySeries> shares) {
    Map<String, Map<Long, Double>> byName = new LinkedHashMap<>();
    for (HistorySeries share : shares) {
      Map<Long, Double> points = byName.computeIfAbsent(share.getName(), _ -> new TreeMap<>());
      boolean isRate = share.getName().endsWith(RATE_SUFFIX);
      for (HistoryPoint point : share.getPointsList()) {
        points.merge(point.getTimeMs(), point.getValue(), isRate ? Double::sum : Double::max);
      }
    }
    List<HistorySeries> merged = new ArrayList<>();
    byName.forEach((name, points) -> {
      HistorySeries.Builder series = HistorySeries.newBuilder().setName(name);
      points.forEach(
          (timeMs, value) -> series.addPointsBuilder().setTimeMs(timeMs).setValue(value));
      merged.add(series.build());
    });
    return merged;
  }
}
