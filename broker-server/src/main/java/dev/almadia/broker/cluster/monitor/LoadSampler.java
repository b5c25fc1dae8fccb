// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.monitor;

import dev.almadia.broker.cluster.core.health.AdvisoryRules;
import dev.almadia.broker.cluster.core.history.DiskTrend;
import dev.almadia.broker.cluster.core.history.LagHistory;
import dev.almadia.broker.cluster.core.history.LoadHistory;
import dev.almadia.broker.cluster.core.history.MinuteRing;
import dev.almadia.broker.cluster.core.history.Volume;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.metrics.TopicTraffic;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Loop;
import dev.almadia.internal.v1.LoadReport;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetHistoryRequest;
import dev.almadia.v1.GetHistoryResponse;
import dev.almadia.v1.LagSummary;
import dev.almadia.v1.Traffic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Samples this broker's counters every two seconds, and keeps its rates and history. Queries only
 * read what was sampled. Any thread.
 */
public final class LoadSampler {
  private static final long SAMPLE_MS = 2_000;
  private static final int SAMPLES_PER_MINUTE = 30;

  /** Ten minutes: the longest window of an advisory. */
  private static final int READINGS_MAX = 10 * SAMPLES_PER_MINUTE + 1;

  private final BrokerContext context;
  private final LongSupplier freeBytes;
  private final LongSupplier reserveBytes;
  private final MissingTopics missingTopics = new MissingTopics();
  private List<Finding> mirrorFindings = List.of();

  // All that follows is guarded by this.
  private final LoadHistory history = new LoadHistory();
  private final LagHistory lags = new LagHistory();

  /** Oldest first; never empty. */
  private final List<MeterReading> readings = new ArrayList<>();

  private MeterReading stepStart;
  private long step;
  private long sampledNanos;
  private Volume total = Volume.NONE;
  private Map<String, Volume> topics = Map.of();
  private LoadReport lagging = LoadReport.getDefaultInstance();
  private long diskFullInSeconds;

  public LoadSampler(BrokerContext context, LongSupplier freeBytes, LongSupplier reserveBytes) {
    this.context = context;
    this.freeBytes = freeBytes;
    this.reserveBytes = reserveBytes;
    stepStart = MeterReading.of(context);
    readings.add(stepStart);
    sampledNanos = context.nanoTime();
  }

  /** Samples until the broker's timers stop. */
  public void start() {
    Loop.every(
            "the sampling of load",
            context.timers(),
            SAMPLE_MS,
            () -> sample(MeterReading.of(context)))
        .start();
  }

  private synchronized void sample(MeterReading reading) {
    long nowMs = context.wallMillis();
    long nowNanos = context.nanoTime();
    if (MinuteRing.stepOf(nowMs) != step) {
      beginStep(nowMs);
    }
    if (readings.size() == READINGS_MAX) {
      readings.remove(0);
    }
    readings.add(reading);
    TopicTraffic traffic = context.measurements().traffic();
    Volume before = total;
    total = volumeOf(traffic.total());
    history.add(
        nowMs,
        new LoadHistory.Sample(
            (nowNanos - sampledNanos) / 1e9,
            total.since(before),
            sampleTopics(traffic),
            reading.produceSince(stepStart),
            freeBytes.getAsLong()));
    sampledNanos = nowNanos;
  }

  private void beginStep(long nowMs) {
    step = MinuteRing.stepOf(nowMs);
    stepStart = readings.get(readings.size() - 1);
    history.retain(
        context.image().topics().values().stream()
            .map(TopicImage::topicId)
            .collect(Collectors.toSet()),
        nowMs);
    diskFullInSeconds =
        DiskTrend.fullInSeconds(history.ofDisk(nowMs).getPointsList(), reserveBytes.getAsLong());
  }

  /** The traffic since the last sample by topic id, because names are reused. */
  private Map<Long, Volume> sampleTopics(TopicTraffic traffic) {
    Map<String, Volume> counted = new HashMap<>();
    Map<Long, Volume> active = new HashMap<>();
    traffic
        .byTopic()
        .forEach((name, counts) -> {
          Volume now = volumeOf(counts);
          counted.put(name, now);
          Volume grown = now.since(topics.getOrDefault(name, Volume.NONE));
          TopicImage topic = grown.equals(Volume.NONE) ? null : context.image().topic(name);
          if (topic != null) {
            active.put(topic.topicId(), grown);
          }
        });
    topics = counted;
    return active;
  }

  private static Volume volumeOf(TopicTraffic.Counts counts) {
    return new Volume(counts.recordsIn(), counts.recordsOut(), counts.bytesIn(), counts.bytesOut());
  }

  /** Records the lags of all groups coordinated here, and returns them with their trend. */
  public synchronized Map<String, LagSummary> recordLags(Map<String, LagSummary> measured) {
    Map<String, LagSummary> judged = lags.add(context.wallMillis(), measured);
    lagging = AdvisoryRules.laggingOf(judged);
    return judged;
  }

  /** Sets what this broker reports about mirrors. */
  public synchronized void setMirrorFindings(List<Finding> findings) {
    mirrorFindings = findings;
  }

  public MissingTopics missingTopics() {
    return missingTopics;
  }

  /** The current load, with the traffic of these topics. */
  public synchronized LoadReport.Builder report(List<Long> topicIds) {
    int last = readings.size() - 1;
    LoadReport.Builder report =
        readings
            .get(last)
            .since(readings.get(Math.max(0, last - SAMPLES_PER_MINUTE)), readings.get(0))
            .mergeFrom(lagging)
            .addAllMirrorFindings(mirrorFindings)
            .putAllMissingTopics(
                missingTopics.current(
                    name -> context.image().topic(name) != null, context.nanoTime()))
            .setTraffic(history.traffic())
            .setDiskFullInSeconds(diskFullInSeconds);
    for (long topicId : topicIds) {
      Traffic traffic = history.traffic(topicId);
      if (!traffic.equals(Traffic.getDefaultInstance())) {
        report.putTopics(topicId, traffic);
      }
    }
    return report;
  }

  /** This broker's share of a history. */
  synchronized GetHistoryResponse history(GetHistoryRequest request) {
    long nowMs = context.wallMillis();
    GetHistoryResponse.Builder share =
        GetHistoryResponse.newBuilder().setStepMs(MinuteRing.STEP_MS);
    switch (request.getSubjectCase()) {
      case SUBJECT_NOT_SET -> share.addAllSeries(history.ofBroker(nowMs));
      case BROKER_ID ->
          share.addAllSeries(history.ofBroker(nowMs)).addSeries(history.ofDisk(nowMs));
      case GROUP -> share.addAllSeries(lags.of(request.getGroup(), nowMs));
      case TOPIC -> {
        TopicImage topic = TopicQueries.topic(context.image(), request.getTopic()).value();
        share.addAllSeries(history.ofTopic(topic.topicId(), topic.createTimeMs(), nowMs));
        if (!history.covers(topic.topicId())) {
          share.addMissingBrokerIds(context.brokerId());
        }
      }
    }
    return share.build();
  }
}
