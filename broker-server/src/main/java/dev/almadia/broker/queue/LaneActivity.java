// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.partition.core.queue.JobListing;
import dev.almadia.broker.partition.core.queue.QueueFacts;
import dev.almadia.broker.partition.core.queue.QueueLeader;
import dev.almadia.broker.partition.core.queue.QueueState;
import dev.almadia.broker.partition.core.queue.QueueSums;
import dev.almadia.broker.partition.core.queue.RateSamples;
import dev.almadia.broker.partition.core.queue.WorkerRoster;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.LaneFigures;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueStats;
import dev.almadia.v1.QueueWorker;
import dev.almadia.v1.ReceiveResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What one lane has seen of its workers and their pace. No rule depends on it. Any thread; its lock
 * comes after the lane's.
 */
final class LaneActivity {
  private final BrokerContext broker;
  private final Partition partition;
  private final WorkerRoster roster = new WorkerRoster();
  private final RateSamples samples = new RateSamples();
  private long delivered;
  private long failed;

  LaneActivity(BrokerContext broker, Partition partition) {
    this.broker = broker;
    this.partition = partition;
  }

  synchronized void heard(List<String> workers) {
    long monotonicMs = TimeUnit.NANOSECONDS.toMillis(broker.nanoTime());
    long wallMs = broker.wallMillis();
    workers.forEach(name -> roster.heard(name, monotonicMs, wallMs));
  }

  /** Counts leased records, also as the topic's traffic. */
  void delivered(ReceiveResponse leased) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(partition.raftGroupId());
    if (placed == null || leased.getRecordsCount() == 0) {
      return;
    }
    long bytes = 0;
    for (LeasedRecord one : leased.getRecordsList()) {
      bytes += one.getRecord().getSerializedSize();
    }
    broker.measurements().traffic().read(placed.topic(), leased.getRecordsCount(), bytes);
    synchronized (this) {
      delivered += leased.getRecordsCount();
    }
  }

  synchronized void failed(int deliveries) {
    failed += deliveries;
  }

  /** To be called before the first step, and in each turn. */
  synchronized void sample(QueueFacts facts) {
    samples.add(facts.monotonicMs(), counts(facts));
    roster.expire(facts.monotonicMs());
  }

  private RateSamples.Counts counts(QueueFacts facts) {
    QueueState applied = partition.queues().applied().get(facts.queueId());
    QueueStats totals = applied == null ? QueueStats.getDefaultInstance() : applied.totals();
    return new RateSamples.Counts(
        facts.queueId(),
        facts.endOffset(),
        delivered,
        totals.getAccepted(),
        failed,
        totals.getDeadLettered());
  }

  /** All figures but the age. */
  synchronized LaneFigures figures(QueueLeader queue, QueueFacts facts) {
    List<QueueWorker> workers =
        QueueSums.ofWorkers(Stream.concat(roster.workers(), queue.notes().holders()));
    return samples
        .figures(facts.monotonicMs(), counts(facts))
        .addAllWorkers(workers)
        .setWorkerCount(workers.size())
        .setReady(facts.queue().isStandby() ? 0 : new JobListing(queue, facts).ready())
        .build();
  }

  /** Lets names and notes keep so many bytes at most, and returns what they have. */
  synchronized long trim(QueueLeader queue, long bytesMax) {
    roster.trim(Math.max(bytesMax / 2, bytesMax - queue.notes().bytes()));
    queue.notes().trim(bytesMax - roster.bytes());
    return roster.bytes() + queue.notes().bytes();
  }
}
