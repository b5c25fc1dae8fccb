// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.LogTrims;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ReplicaSweep;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trims the partitions that this broker leads to their topics' retention limits.
 *
 * <p>The loop checks the partitions of a {@link ReplicaSweep} every second, and more often when
 * busy. The cached first batch shows without a read whether a trim is due. The read pool then finds
 * the trim point, and the leader replicates the new log start. The next leader needs none of this
 * class's state.
 *
 * <p>A trim costs each replica a write. So within a minute of the last trim a limit may be exceeded
 * slightly; after that it applies exactly.
 */
public final class RetentionLoop {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionLoop.class);
  private static final long TURN_MS = 1000;

  /** Interval after recent trims, because a fast-growing log soon exceeds its limit again. */
  private static final long BUSY_TURN_MS = 200;

  private static final int BUSY_TURNS = 25;

  private static final long COOLDOWN_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Partitions whose logs are read in one turn. */
  private static final int READ_MAX = 500;

  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final GroupHolds holds;
  private final ReplicaSweep sweep;
  private final Counter trims;
  private final Counter records;
  private final Counter bytes;

  /** By Raft group. Only one turn, including its reads, uses it at a time. */
  private final Map<Long, Cooldown> cooldowns = new HashMap<>();

  /**
   * The period after a trim or a failed read.
   *
   * @param untilNanos its end, monotonic time
   * @param failed the log could not be read
   */
  private record Cooldown(long untilNanos, boolean failed) {}

  // Set by a turn, unset by the read pool when its reads are done: orders what turns remember.
  private volatile boolean reading;

  /** Turns since something was due. Timer thread. */
  private int quietTurns = BUSY_TURNS;

  /** Does nothing before it is started. */
  public RetentionLoop(BrokerContext broker, LocalPartitions partitions, GroupHolds holds) {
    this.broker = broker;
    this.partitions = partitions;
    this.holds = holds;
    this.sweep = new ReplicaSweep(broker.raft());
    this.trims = Metric.RETENTION_CUTS.counter(broker.meters());
    this.records = Metric.RETENTION_RECORDS.counter(broker.meters());
    this.bytes = Metric.RETENTION_BYTES.counter(broker.meters());
  }

  /** Begins to take turns, until the broker's timers end. */
  public void start() {
    try {
      ScheduledFuture<?> unused =
          broker
              .timers()
              .schedule(
                  this::turnQuietly,
                  quietTurns < BUSY_TURNS ? BUSY_TURN_MS : TURN_MS,
                  TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.debug("the broker ends", e);
    }
  }

  private void turnQuietly() {
    try {
      turn();
    } catch (RuntimeException e) {
      LOG.error("retention failed", e);
    }
    start();
  }

  private void turn() {
    if (broker.isStopping()) {
      return;
    }
    if (reading) {
      return;
    }
    MetadataImage image = broker.image();
    List<GroupView> due = new ArrayList<>();
    for (GroupView view : sweep.next(List.of())) {
      if (view.groupId() < MetadataImage.FIRST_PARTITION_RAFT_GROUP) {
        continue;
      }
      PartitionOfTopic partition = image.partitionOf(view.groupId());
      LogTrims log = logOf(view);
      if (partition == null || !view.leads()) {
        log.forget();
        cooldowns.remove(view.groupId());
        continue;
      }
      log.removeUnreadable(view);
      if (due.size() < READ_MAX && isDue(view, partition)) {
        due.add(view);
      }
    }
    quietTurns++;
    if (!due.isEmpty()) {
      quietTurns = 0;
      read(image, due);
    }
  }

  /** Whether its log has to be read. No read, no lock: asked of every partition all the time. */
  private boolean isDue(GroupView view, PartitionOfTopic partition) {
    Cooldown cooldown = cooldowns.get(view.groupId());
    boolean isCoolingDown = cooldown != null && cooldown.untilNanos() - broker.nanoTime() > 0;
    if (cooldown != null && cooldown.failed() && isCoolingDown) {
      return false;
    }
    LogTrims log = logOf(view);
    if (view.logStartOffset() == view.highWatermark()) {
      return !log.trimsInTwoSteps()
          && TrimPoint.hasTooManyWithoutRecords(view.firstIndex(), view.appliedIndex());
    }
    LoggedBatch first = log.knownFirst(view);
    if (first == null) {
      return true;
    }
    RetentionLimits limits = RetentionLimits.of(partition.topic().config());
    RetentionLimits.LogEnd end = log.end(view, limits);
    return (isCoolingDown ? limits.withSlack() : limits).isOutside(first, end)
        && !holds.of(partition).keeps(first, end)
        && view.logStartOffset() < partitions.get(view.groupId()).stableEnd(view);
  }

  private void read(MetadataImage image, List<GroupView> due) {
    reading = true;
    Runnable task =
        () -> {
          try {
            due.forEach(view -> trimQuietly(image, view));
          } finally {
            reading = false;
          }
        };
    if (!broker.readPool().maybeRun(task)) {
      reading = false; // readers come first
    }
  }

  private void trimQuietly(MetadataImage image, GroupView view) {
    try {
      PartitionOfTopic partition = image.partitionOf(view.groupId());
      if (partition != null && !broker.isStopping()) {
        trim(view, partition);
      }
    } catch (BrokerException e) {
      LOG.debug("Raft group {} lacks a segment, and is trimmed later", view.groupId(), e);
    } catch (StoreException e) {
      if (e.reason() != StoreException.Reason.NOT_FOUND) {
        broker.raft().report(view.groupId(), e);
        cooldown(view, true);
        LOG.error("Raft group {} cannot be read, and is not trimmed", view.groupId(), e);
      }
    }
  }

  private void trim(GroupView view, PartitionOfTopic partition) {
    LogTrims log = logOf(view);
    LoggedBatch first = log.first(view);
    if (first != null && !isDue(view, partition)) {
      return; // It was due only because its first batch was unknown.
    }
    RetentionLimits limits = RetentionLimits.of(partition.topic().config());
    TrimPoint trim = log.beyond(view, limits, holds.of(partition));
    if (trim.isNothing()) {
      return;
    }
    log.trim(trim);
    cooldown(view, false);
    trims.increment();
    records.increment((double) trim.records());
    bytes.increment((double) trim.bytes());
    LOG.debug("Raft group {} is trimmed to {}", view.groupId(), trim);
  }

  private LogTrims logOf(GroupView view) {
    return partitions.get(view.groupId()).trims();
  }

  private void cooldown(GroupView view, boolean failed) {
    cooldowns.put(view.groupId(), new Cooldown(broker.nanoTime() + COOLDOWN_NANOS, failed));
  }
}
