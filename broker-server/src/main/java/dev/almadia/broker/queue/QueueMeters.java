// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneFigures;
import dev.almadia.v1.QueueStats;
import io.micrometer.core.instrument.Meter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics of the queues that this broker leads, by group and topic. Timer thread only. */
final class QueueMeters {
  private static final Logger LOG = LoggerFactory.getLogger(QueueMeters.class);

  /** Each queue costs Prometheus fifteen series. */
  private static final int SERVED_MAX = 1_000;

  /** Gauges are measured in every so many turns, because the age needs a read. */
  private static final int ROUND_TURNS = 5;

  private record Name(String group, String topic) {}

  /** The sums over the partitions of one queue. */
  private static final class Series {
    final List<Meter> meters = new ArrayList<>();

    // All are replaced by the timer thread or the read pool, and read by scrapes.
    volatile List<QueueStats> partitions = List.of();
    volatile LaneFigures figures = LaneFigures.getDefaultInstance();
    volatile QueueStats counted = QueueStats.getDefaultInstance();
  }

  private final BrokerContext broker;
  private final Map<Name, Series> served = new HashMap<>();
  private CompletableFuture<?> round = CompletableFuture.completedFuture(null);
  private long turns;
  private boolean hasWarned;

  QueueMeters(BrokerContext broker) {
    this.broker = broker;
  }

  void update(List<QueueLane> lanes) {
    Map<Name, List<QueueLane>> byName = new LinkedHashMap<>();
    for (QueueLane lane : lanes) {
      lane.peek((queue, facts) -> new Name(lane.group, facts.queue().topic().name()))
          .ifPresent(name -> byName.computeIfAbsent(name, _ -> new ArrayList<>()).add(lane));
    }
    for (Name name : List.copyOf(served.keySet())) {
      if (!byName.containsKey(name)) {
        Objects.requireNonNull(served.remove(name)).meters.forEach(broker.meters()::remove);
      }
    }
    if (byName.size() > SERVED_MAX && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "This broker leads more than {} queues, and has no metrics for the others; 'almadia queues list' shows all",
          SERVED_MAX);
    }
    boolean measures = turns++ % ROUND_TURNS == 0 && round.isDone();
    byName.forEach((name, some) -> {
      Series series =
          served.size() < SERVED_MAX
              ? served.computeIfAbsent(name, this::register)
              : served.get(name);
      if (series != null) {
        QueueStats before = series.counted;
        series.counted =
            some.stream()
                .flatMap(lane ->
                    lane
                        .peek((queue, facts) ->
                            queue.takeUncounted(lane.partition.queues().applied()))
                        .stream())
                .reduce(before, QueueSums::of);
        if (measures) {
          // A failure must not stay in the chain, or no later round would measure.
          round =
              Async.orElse(
                  round.thenComposeAsync(done -> measure(series, some), broker.timers()), null);
        }
      }
    });
  }

  private CompletableFuture<Void> measure(Series series, List<QueueLane> lanes) {
    ReadPool pool = broker.readPool().newLane();
    List<CompletableFuture<CallLaneResponse>> all = new ArrayList<>();
    for (QueueLane lane : lanes) {
      lane.peek(QueueLeader::report)
          .ifPresent(report ->
              all.add(
                  Async.watched(LocalLanes.completed(broker, lane, report, pool))
                      .exceptionally(unread -> LocalLanes.withActivity(lane, report))));
    }
    return Async.all(all)
        .thenAccept(measured -> {
          series.partitions = measured.stream().map(one -> one.getReport().getStats()).toList();
          series.figures =
              QueueSums.of(measured.stream().map(CallLaneResponse::getFigures).toList()).toBuilder()
                  .clearWorkers()
                  .build();
        });
  }

  private Series register(Name name) {
    Series series = new Series();
    sum(
        name,
        series,
        Metric.QUEUE_RECORDS,
        Map.of(
            "backlog",
            QueueStats::getBacklog,
            "leased",
            QueueStats::getLeased,
            "waiting",
            QueueStats::getWaiting,
            "dead",
            QueueStats::getDead,
            "kept",
            QueueStats::getKept));
    sum(
        name,
        series,
        Metric.QUEUE_BLOCKED,
        Map.of(
            "open_limit",
            stats -> stats.getOpenLimitAdvice().isEmpty() ? 0 : 1,
            "dead_letters",
            stats -> stats.getDeadLetterAdvice().isEmpty() ? 0 : 1));
    Map.<String, ToLongFunction<QueueStats>>of(
            "accepted",
            QueueStats::getAccepted,
            "dead_lettered",
            QueueStats::getDeadLettered,
            "discarded",
            QueueStats::getDiscarded,
            "lost",
            QueueStats::getLost)
        .forEach((how, count) ->
            add(
                series,
                Metric.QUEUE_FINISHED,
                all -> count.applyAsLong(all.counted),
                name.group,
                name.topic,
                how));
    add(
        series,
        Metric.QUEUE_DELIVERIES,
        all -> all.counted.getDeliveries(),
        name.group,
        name.topic);
    add(
        series,
        Metric.QUEUE_OLDEST_TIME,
        all ->
            all.partitions.stream().mapToLong(QueueStats::getOldestAgeMs).max().orElse(0) / 1000.0,
        name.group,
        name.topic);
    registerFigures(name, series);
    return series;
  }

  private void registerFigures(Name name, Series series) {
    add(series, Metric.QUEUE_READY, all -> all.figures.getReady(), name.group, name.topic);
    add(series, Metric.QUEUE_WORKERS, all -> all.figures.getWorkerCount(), name.group, name.topic);
    add(
        series,
        Metric.QUEUE_DUE_TIME,
        all -> all.figures.getOldestDueAgeMs() / 1000.0,
        name.group,
        name.topic);
  }

  private void sum(
      Name name, Series series, Metric metric, Map<String, ToLongFunction<QueueStats>> byLabel) {
    byLabel.forEach((label, value) ->
        add(
            series,
            metric,
            all -> all.partitions.stream().mapToLong(value).sum(),
            name.group,
            name.topic,
            label));
  }

  private void add(Series series, Metric metric, ToDoubleFunction<Series> value, String... labels) {
    series.meters.add(metric.register(broker.meters(), series, value, labels));
  }
}
