// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.RetentionPace;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.RedriveFence;
import dev.almadia.broker.partition.log.TrimSearch;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import io.micrometer.core.instrument.Counter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trims the partitions that this broker leads to their topics' retention limits.
 *
 * <p>Each led partition has a duty in {@link LeaderDuties}. {@link RetentionPace} spaces the turns.
 * The cached first batch shows without a read whether a trim is due. The read pool then finds the
 * trim point, and the leader replicates the new log start. The next leader needs none of this
 * class's state.
 *
 * <p>A trim costs each replica a write. So within a minute of the last trim a limit may be exceeded
 * slightly; after that it applies exactly.
 *
 * <p>The built-in time limit spares unfinished jobs and pending dead letters ({@link
 * SparedOffset}).
 *
 * <p>A turn never waits for the object store. A trim inside an object runs beside the turns, which
 * go on removing whole segments if it fails.
 */
public final class RetentionLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RetentionLoop.class);

  private static final long COOLDOWN_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Partitions whose logs are read in one turn. */
  private static final int READ_MAX = 500;

  /** Partitions whose objects are read at once. */
  private static final int OBJECT_READS_MAX = 16;

  /** A partition's pause after a trim inside an object. After a failure it is the cooldown. */
  private static final long OBJECT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final GroupHolds holds;
  private final QueueHolds queues;
  private final LeaderDuties<Trimmer> duties;
  private final Counter trims;
  private final Counter records;
  private final Counter bytes;

  private final AtomicInteger objectReads = new AtomicInteger();

  /** The reads that this turn has found due. Timer thread. */
  private final List<Runnable> dueReads = new ArrayList<>();

  /**
   * The period after a trim or a failed read.
   *
   * @param untilNanos its end, monotonic time
   * @param failed the log could not be read
   */
  private record Cooldown(long untilNanos, boolean failed) {}

  // Set by a turn, unset by the read pool when its reads are done: orders what turns remember.
  private volatile boolean reading;

  /** Timer thread. */
  private final RetentionPace pace = new RetentionPace();

  /** Does nothing before it is started. */
  public RetentionLoop(
      BrokerContext broker, LocalPartitions partitions, GroupHolds holds, QueueHolds queues) {
    this.broker = broker;
    this.partitions = partitions;
    this.holds = holds;
    this.queues = queues;
    this.duties = new LeaderDuties<>(broker, broker.timers(), new Owner());
    this.trims = Metric.RETENTION_CUTS.counter(broker.meters());
    this.records = Metric.RETENTION_RECORDS.counter(broker.meters());
    this.bytes = Metric.RETENTION_BYTES.counter(broker.meters());
  }

  /** Takes turns until the broker stops. */
  public void start() {
    duties.start();
  }

  @Override
  public void close() {
    duties.close();
  }

  private static boolean isPartition(GroupView view) {
    return view.groupId() >= MetadataImage.FIRST_PARTITION_RAFT_GROUP;
  }

  private TrimSearch searchOf(long raftGroupId) {
    return partitions.get(raftGroupId).trimSearch();
  }

  /** Gives the reads of one turn to the read pool, and starts no turn while they run. */
  private final class Owner implements LeaderDuties.Owner<Trimmer> {
    @Override
    public long intervalMs() {
      return pace.intervalMs();
    }

    @Override
    public @Nullable Trimmer open(GroupView view) {
      return isPartition(view) ? new Trimmer(view.groupId()) : null;
    }

    @Override
    public boolean beginTurn() {
      return !reading;
    }

    @Override
    public void endTurn(List<GroupView> visited) {
      for (GroupView view : visited) {
        if (isPartition(view)) {
          partitions.get(view.groupId()).memory().turn(view);
        }
        // A follower caches its first batch too, when it is asked for its size.
        if (!view.leads() && isPartition(view)) {
          searchOf(view.groupId()).forget();
        }
      }
      pace.endTurn(!dueReads.isEmpty());
      if (!dueReads.isEmpty()) {
        List<Runnable> reads = List.copyOf(dueReads);
        dueReads.clear();
        read(reads);
      }
    }

    private void read(List<Runnable> reads) {
      reading = true;
      Runnable task =
          () -> {
            try {
              reads.forEach(Runnable::run);
            } finally {
              reading = false;
            }
          };
      if (!broker.readPool().maybeRun(task)) {
        reading = false; // readers come first
      }
    }
  }

  /**
   * Trims one partition in one term. Only one turn, including its reads, uses its cooldown at a
   * time.
   */
  private final class Trimmer implements LeaderDuties.Duty {
    private final long raftGroupId;
    private final SparedOffset spared = new SparedOffset(queues, broker::nanoTime);
    private @Nullable Cooldown cooldown;

    /** The bytes that the log had ever received at the previous turn. */
    private long loggedBytes;

    // Set by a turn, and again when its read of an object has ended.
    private volatile long nextObjectReadNanos = broker.nanoTime();

    Trimmer(long raftGroupId) {
      this.raftGroupId = raftGroupId;
      this.loggedBytes = partitions.get(raftGroupId).loggedBytes();
    }

    @Override
    public void turn(GroupView view) {
      PartitionOfTopic partition = broker.image().partitionOf(raftGroupId);
      if (partition == null) {
        return;
      }
      partitions.get(raftGroupId).trims().removeUnreadable(view);
      reportGrowth(partition);
      if (BuiltInRetention.isOf(partition.topic()) && mayHaveExpired(view, partition)) {
        spared.confirm(partition);
      }
      if (dueReads.size() < READ_MAX && isDue(view, partition)) {
        dueReads.add(() -> trimQuietly(view, partition));
      } else if (isDueInObject(view, partition)) {
        startTrimInObject();
      }
    }

    private void reportGrowth(PartitionOfTopic partition) {
      long earlierBytes = loggedBytes;
      loggedBytes = partitions.get(raftGroupId).loggedBytes();
      if (partition.topic().config().getRetentionBytes() > 0) {
        pace.hasGrown(loggedBytes - earlierBytes);
      }
    }

    /** Whether time would remove records, if no dead letter and no unknown queue needed them. */
    private boolean mayHaveExpired(GroupView view, PartitionOfTopic partition) {
      TrimSearch log = searchOf(raftGroupId);
      LoggedBatch first = partitions.get(raftGroupId).head().knownFirst(view);
      if (first == null) {
        return false;
      }
      RetentionLimits byTime =
          limitsOf(view, partition).onlyTime().sparing(queues.firstUnfinished(partition));
      return (isCoolingDown() ? byTime.withSlack() : byTime).isOutside(first, log.end(view, byTime))
          || log.isOverdueInObject(view, byTime, RetentionHold.NONE);
    }

    private boolean isDueInObject(GroupView view, PartitionOfTopic partition) {
      TrimSearch log = searchOf(raftGroupId);
      return TopicTiering.wasEverOn(partition.topic().config())
          && nextObjectReadNanos - broker.nanoTime() <= 0
          && objectReads.get() < OBJECT_READS_MAX
          && log.isOverdueInObject(
              view, limitsOf(view, partition), log.effective(view, holds.of(partition)));
    }

    private void startTrimInObject() {
      objectReads.incrementAndGet();
      nextObjectReadNanos = broker.nanoTime() + COOLDOWN_NANOS;
      Async.whenDone(
          partitions.get(raftGroupId).read(broker.readPool(), this::trimInObject),
          (trim, thrown) -> {
            objectReads.decrementAndGet();
            if (thrown == null) {
              nextObjectReadNanos = broker.nanoTime() + OBJECT_PAUSE_NANOS;
            } else {
              LOG.debug("Raft group {} is trimmed by whole segments", raftGroupId, thrown);
            }
          });
    }

    /** It runs again after each wait for the store, and so goes by the newest settings. */
    private Ok trimInObject() {
      GroupView view = broker.raft().view(raftGroupId);
      PartitionOfTopic partition = broker.image().partitionOf(raftGroupId);
      if (view != null && view.leads() && partition != null) {
        TrimSearch log = searchOf(raftGroupId);
        long search = fence().beginSearch();
        RetentionHold hold = log.effective(view, holds.of(partition));
        var _ = maybeApply(log.beyondInObject(view, limitsOf(view, partition), hold), search);
      }
      return Ok.OK;
    }

    /** A trim can wait for the rotation, and wakes its partition. A confirmation would expire. */
    @Override
    public boolean hasWork() {
      return spared.isInUse();
    }

    @Override
    public void close() {
      searchOf(raftGroupId).forget();
      fence().forgetTrims();
    }

    private RedriveFence fence() {
      return partitions.get(raftGroupId).queues().fence();
    }

    private boolean isCoolingDown() {
      return cooldown != null && cooldown.untilNanos() - broker.nanoTime() > 0;
    }

    /** Whether its log has to be read. It reads nothing, because each turn asks it. */
    private boolean isDue(GroupView view, PartitionOfTopic partition) {
      boolean isCoolingDown = isCoolingDown();
      if (cooldown != null && cooldown.failed() && isCoolingDown) {
        return false;
      }
      TrimSearch log = searchOf(raftGroupId);
      if (view.logStartOffset() == view.highWatermark()) {
        return !partitions.get(raftGroupId).trims().trimsInTwoSteps()
            && TrimPoint.hasTooManyWithoutRecords(view.firstIndex(), view.appliedIndex());
      }
      LoggedBatch first = partitions.get(raftGroupId).head().knownFirst(view);
      if (first == null) {
        return true;
      }
      RetentionLimits limits = limitsOf(view, partition);
      RetentionLimits.LogEnd end = log.end(view, limits);
      return (isCoolingDown ? limits.withSlack() : limits).isOutside(first, end)
          && !log.effective(view, holds.of(partition)).keeps(first, end)
          && view.logStartOffset() < partitions.get(raftGroupId).stableEnd(view);
    }

    private RetentionLimits limitsOf(GroupView view, PartitionOfTopic partition) {
      RetentionLimits limits =
          searchOf(raftGroupId).effective(view, RetentionLimits.of(partition.topic().config()));
      return BuiltInRetention.isOf(partition.topic())
          ? limits.sparing(spared.get(partition))
          : limits;
    }

    private void trimQuietly(GroupView view, PartitionOfTopic partition) {
      try {
        if (!broker.isStopping()) {
          trim(view, partition);
        }
      } catch (BrokerException e) {
        LOG.debug("Raft group {} lacks a segment, and is trimmed later", raftGroupId, e);
      } catch (StoreException e) {
        if (e.reason() != StoreException.Reason.NOT_FOUND) {
          broker.raft().report(raftGroupId, e);
          coolDown(true);
          LOG.error("Raft group {} cannot be read, and is not trimmed", raftGroupId, e);
        }
      }
    }

    private void trim(GroupView view, PartitionOfTopic partition) {
      TrimSearch log = searchOf(raftGroupId);
      LoggedBatch first = partitions.get(raftGroupId).head().first(view);
      if (first != null && !isDue(view, partition)) {
        return; // It was due only because its first batch was unknown.
      }
      long search = fence().beginSearch();
      RetentionLimits limits = limitsOf(view, partition);
      if (maybeApply(log.beyond(view, limits, log.effective(view, holds.of(partition))), search)) {
        coolDown(false);
      }
    }

    private boolean maybeApply(TrimPoint trim, long search) {
      if (trim.isNothing() || !fence().maybeTrim(search, trim.startOffset())) {
        return false;
      }
      partitions.get(raftGroupId).trims().trim(trim);
      trims.increment();
      records.increment((double) trim.records());
      bytes.increment((double) trim.bytes());
      LOG.debug("Raft group {} is trimmed to {}", raftGroupId, trim);
      return true;
    }

    private void coolDown(boolean failed) {
      cooldown = new Cooldown(broker.nanoTime() + COOLDOWN_NANOS, failed);
    }
  }
}
