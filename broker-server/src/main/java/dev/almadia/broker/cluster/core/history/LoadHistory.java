// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.history;

import dev.almadia.internal.v1.LatencyReport;
import dev.almadia.v1.HistoryPoint;
import dev.almadia.v1.HistorySeries;
import dev.almadia.v1.Traffic;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * One broker's traffic, write latency and free space, now and over three hours. One thread at a
 * time.
 */
public final class LoadHistory {
  /** Topics with a history, at 3 KB each. A topic gets one with its first traffic here. */
  static final int TOPICS_MAX = 5_000;

  /** Current rates are the average of this many samples. */
  private static final int RECENT_SAMPLES = 3;

  private final Deque<Sample> recent = new ArrayDeque<>();

  /** The sampled seconds of each step. The first and the last step have less than a minute. */
  private final MinuteRing seconds = new MinuteRing();

  private final MinuteRing produceP99Ms = new MinuteRing();
  private final MinuteRing freeBytes = new MinuteRing();
  private final Volumes total = new Volumes();
  private final Map<Long, Volumes> topics = new HashMap<>();

  /**
   * The measurements of one interval.
   *
   * @param seconds its length
   * @param total all traffic
   * @param topics by topic id, without idle topics
   * @param produce the writes since the start of the current step
   * @param freeBytes free disk space at its end
   */
  public record Sample(
      double seconds,
      Volume total,
      Map<Long, Volume> topics,
      LatencyReport produce,
      long freeBytes) {}

  /** Adds the interval that ends now. */
  public void add(long nowMs, Sample sample) {
    if (recent.size() == RECENT_SAMPLES) {
      recent.removeFirst();
    }
    recent.addLast(sample);
    seconds.add(nowMs, sample.seconds());
    freeBytes.set(nowMs, (double) sample.freeBytes());
    if (sample.produce().getCount() > 0) {
      produceP99Ms.set(nowMs, sample.produce().getP99Ms());
    }
    total.add(nowMs, sample.total());
    sample
        .topics()
        .forEach((topicId, volume) -> {
          if (covers(topicId)) {
            topics.computeIfAbsent(topicId, _ -> new Volumes()).add(nowMs, volume);
          }
        });
  }

  /** Forgets topics that are deleted, or have been idle for three hours. */
  public void retain(Set<Long> topicIds, long nowMs) {
    topics.keySet().retainAll(topicIds);
    topics.values().removeIf(topic -> topic.recordsIn.isExpired(nowMs));
  }

  /** The current rates of the broker. */
  public Traffic traffic() {
    return rates(Sample::total);
  }

  /** The current rates of a topic. */
  public Traffic traffic(long topicId) {
    return rates(sample -> sample.topics().getOrDefault(topicId, Volume.NONE));
  }

  private Traffic rates(Function<Sample, Volume> part) {
    Volume sum = Volume.NONE;
    double sampledSeconds = 0;
    for (Sample sample : recent) {
      sum = sum.plus(part.apply(sample));
      sampledSeconds += sample.seconds();
    }
    return sum.over(sampledSeconds);
  }

  /** The series of traffic and write latency. */
  public List<HistorySeries> ofBroker(long nowMs) {
    List<HistorySeries> all =
        new ArrayList<>(total.series(seconds.series("", nowMs).getPointsList()));
    all.add(produceP99Ms.series("produce_p99_ms", nowMs));
    return all;
  }

  /** The series of free space. */
  public HistorySeries ofDisk(long nowMs) {
    return freeBytes.series("disk_free_bytes", nowMs);
  }

  /** Whether the topic has a history here, or would get one with its first traffic. */
  public boolean covers(long topicId) {
    return topics.size() < TOPICS_MAX || topics.containsKey(topicId);
  }

  /** The series of a topic's traffic since its creation. Idle steps have the value 0. */
  public List<HistorySeries> ofTopic(long topicId, long createTimeMs, long nowMs) {
    return topics
        .getOrDefault(topicId, new Volumes())
        .series(
            seconds.series("", nowMs).getPointsList().stream()
                .filter(
                    step -> covers(topicId) && step.getTimeMs() + MinuteRing.STEP_MS > createTimeMs)
                .toList());
  }

  /** The sums of each step. */
  private static final class Volumes {
    private final MinuteRing recordsIn = new MinuteRing();
    private final MinuteRing recordsOut = new MinuteRing();
    private final MinuteRing bytesIn = new MinuteRing();
    private final MinuteRing bytesOut = new MinuteRing();

    void add(long nowMs, Volume volume) {
      recordsIn.add(nowMs, (double) volume.recordsIn());
      recordsOut.add(nowMs, (double) volume.recordsOut());
      bytesIn.add(nowMs, (double) volume.bytesIn());
      bytesOut.add(nowMs, (double) volume.bytesOut());
    }

    List<HistorySeries> series(List<HistoryPoint> seconds) {
      return List.of(
          rate("records_in", recordsIn, seconds),
          rate("records_out", recordsOut, seconds),
          rate("bytes_in", bytesIn, seconds),
          rate("bytes_out", bytesOut, seconds));
    }

    private static HistorySeries rate(String name, MinuteRing sums, List<HistoryPoint> seconds) {
      HistorySeries.Builder series = HistorySeries.newBuilder().setName(name + Shares.RATE_SUFFIX);
      for (HistoryPoint step : seconds) {
        series.addPoints(step.toBuilder().setValue(sums.sumAt(step.getTimeMs()) / step.getValue()));
      }
      return series.build();
    }
  }
}
