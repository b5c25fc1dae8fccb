// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.internal.v1.LaneFigures;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.QueueRates;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.QueueStatsOrBuilder;
import dev.almadia.v1.QueueWorker;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Adds up the figures of queues. */
public final class QueueSums {
  private QueueSums() {}

  /** One entry for each name, by name. */
  public static List<QueueWorker> ofWorkers(Stream<QueueWorker> parts) {
    Map<String, QueueWorker> byName = new TreeMap<>();
    parts.forEach(part ->
        byName.merge(
            part.getName(),
            part,
            (a, b) ->
                a.toBuilder()
                    .setLeased(a.getLeased() + b.getLeased())
                    .setLastSeenMs(Math.max(a.getLastSeenMs(), b.getLastSeenMs()))
                    .build()));
    return List.copyOf(byName.values());
  }

  /** The figures of several lanes of one queue. */
  public static LaneFigures of(List<LaneFigures> lanes) {
    List<QueueWorker> workers =
        ofWorkers(lanes.stream().flatMap(lane -> lane.getWorkersList().stream()));
    LaneFigures.Builder sum =
        LaneFigures.newBuilder().addAllWorkers(workers).setWorkerCount(workers.size());
    QueueRates.Builder rates = sum.getRatesBuilder();
    for (LaneFigures lane : lanes) {
      rates
          .setAppended(rates.getAppended() + lane.getRates().getAppended())
          .setDelivered(rates.getDelivered() + lane.getRates().getDelivered())
          .setAccepted(rates.getAccepted() + lane.getRates().getAccepted())
          .setFailed(rates.getFailed() + lane.getRates().getFailed());
      sum.setWorkerCount(Math.max(sum.getWorkerCount(), lane.getWorkerCount()))
          .setReady(sum.getReady() + lane.getReady())
          .setOldestDueAgeMs(Math.max(sum.getOldestDueAgeMs(), lane.getOldestDueAgeMs()))
          .setRecentDeadLetters(sum.getRecentDeadLetters() + lane.getRecentDeadLetters());
    }
    return sum.build();
  }

  /** Where the backlog of a partition begins. Earlier records are finished or kept. */
  public static long backlogOffset(QueuePartition partition) {
    return partition.hasBacklogOffset()
        ? partition.getBacklogOffset()
        : partition.getOldestOffset();
  }

  /** Counts add up, times take the maximum, and the first advice stays. */
  public static QueueStats of(QueueStatsOrBuilder a, QueueStatsOrBuilder b) {
    return QueueStats.newBuilder()
        .setBacklog(a.getBacklog() + b.getBacklog())
        .setLeased(a.getLeased() + b.getLeased())
        .setWaiting(a.getWaiting() + b.getWaiting())
        .setDead(a.getDead() + b.getDead())
        .setKept(a.getKept() + b.getKept())
        .setDeliveries(a.getDeliveries() + b.getDeliveries())
        .setAccepted(a.getAccepted() + b.getAccepted())
        .setDeadLettered(a.getDeadLettered() + b.getDeadLettered())
        .setDiscarded(a.getDiscarded() + b.getDiscarded())
        .setLost(a.getLost() + b.getLost())
        .setOldestAgeMs(Math.max(a.getOldestAgeMs(), b.getOldestAgeMs()))
        .setLastLossTimeMs(Math.max(a.getLastLossTimeMs(), b.getLastLossTimeMs()))
        .setOpenLimitAdvice((a.getOpenLimitAdvice().isEmpty() ? b : a).getOpenLimitAdvice())
        .setDeadLetterAdvice((a.getDeadLetterAdvice().isEmpty() ? b : a).getDeadLetterAdvice())
        .build();
  }
}
