// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metrics;

import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Holds the last measured lag of the groups that this broker coordinates. Any thread. */
public final class GroupLagMeters {
  /** Pairs of group and topic that are served; each costs Prometheus two or three series. */
  static final int SERVED_MAX = 1_000;

  /**
   * Topics that members read come first, then those with the newest commits. Among the former the
   * longest lags come first, so the bound cannot hide a late group behind healthy ones. Only whole
   * minutes count; otherwise healthy groups would swap places at every measurement.
   */
  private static final Comparator<Lag> ORDER =
      Comparator.comparingDouble(Lag::idleSeconds)
          .thenComparingLong(lag -> -TimeUnit.SECONDS.toMinutes((long) lag.seconds()))
          .thenComparing(Lag::group)
          .thenComparing(Lag::topic);

  /**
   * The lag of a group in one topic.
   *
   * @param records the sum over the topic's partitions
   * @param seconds the maximum over the topic's partitions
   * @param idleSeconds the time since the last commit; 0 while a member reads the topic
   */
  public record Lag(String group, String topic, long records, double seconds, double idleSeconds) {}

  private record Served(List<Lag> lags, int omitted) {}

  private final Supplier<MetadataImage> images;

  // Replaced by each measurement, read by scrapes.
  private volatile Served served = new Served(List.of(), 0);

  GroupLagMeters(Supplier<MetadataImage> images) {
    this.images = images;
  }

  /**
   * Replaces all series. Each pair of group and topic may occur once. A group that was not measured
   * counts as one omitted pair.
   */
  public void replace(List<Lag> lags, int unmeasuredGroups) {
    List<Lag> kept = lags.stream().sorted(ORDER).limit(SERVED_MAX).toList();
    served = new Served(kept, lags.size() - kept.size() + unmeasuredGroups);
  }

  void writeTo(Exposition page) {
    Served now = served;
    MetadataImage image = images.get();
    List<Lag> lags = now.lags().stream().filter(lag -> image.topic(lag.topic()) != null).toList();
    page.begin(Metric.GROUP_LAG_RECORDS);
    lags.forEach(lag ->
        page.sample(Metric.GROUP_LAG_RECORDS, (double) lag.records(), lag.group(), lag.topic()));
    page.begin(Metric.GROUP_LAG_TIME);
    lags.forEach(
        lag -> page.sample(Metric.GROUP_LAG_TIME, lag.seconds(), lag.group(), lag.topic()));
    page.begin(Metric.GROUP_IDLE_TIME);
    lags.stream()
        .filter(lag -> lag.idleSeconds() > 0)
        .forEach(lag ->
            page.sample(Metric.GROUP_IDLE_TIME, lag.idleSeconds(), lag.group(), lag.topic()));
    page.single(Metric.GROUP_LAGS_OMITTED, now.omitted());
  }
}
