// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.scrub.ScrubPace;
import dev.almadia.broker.partition.core.segment.JournalLoad;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.retention.GroupHolds;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderDuties;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.CheckSegmentsRequest;
import dev.almadia.internal.v1.CheckSegmentsResponse;
import dev.almadia.internal.v1.DiscardObjectsRequest;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Starts the work on segments every second: a {@link LedPartition} is the duty of each leader, and
 * {@link SegmentCopies} looks at the files of all replicas. The next leader needs none of this
 * state. Public methods may be called on any thread.
 */
public final class SegmentJobs implements AutoCloseable {
  private static final long TURN_MS = 1_000;

  final SegmentWork work;
  final JournalLoad journal;
  final OpenSegments open;
  final SegmentBuilds builds;
  final GroupHolds holds;
  final ObjectScrub scrub;

  /**
   * The leaders' jobs of one queue run one at a time.
   *
   * @param writes for rolls and key indexes
   * @param passes for passes and merges
   */
  record Queues(Turns writes, Turns passes) {}

  /** For jobs that never wait for the object store, such as all rolls. */
  final Queues local;

  /** For jobs that may wait for it, so that an outage stops no others. */
  private final Queues remote;

  /**
   * For the shortening of first segments. A turn lasts until the change is applied, so that a full
   * disk does not get the new files of many partitions before an old one can go.
   */
  final Turns shortenings;

  private final BrokerContext broker;
  private final SegmentCopies copies;
  private final ListedSources sources;
  private final LeaderDuties<Duty> duties;

  /** The logged bytes of the last turn's partitions. */
  private Map<Long, Long> loggedBytes = Map.of();

  // The highest lateness and backup age among the partitions of this turn.
  private long turnLateMs;
  private long turnUploadLateMs;
  private long turnBackupAgeMs;

  // Written by the thread of the segments, read by a scrape.
  private volatile long lateMs;
  private volatile long uploadLateMs;
  private volatile long backupAgeMs;

  public SegmentJobs(SegmentWork work, GroupHolds holds, ScrubPace scrubPace) {
    this.work = work;
    this.broker = work.broker;
    this.holds = holds;
    this.scrub = new ObjectScrub(work, scrubPace);
    this.duties = new LeaderDuties<>(broker, work.thread, new Owner());
    this.journal = new JournalLoad(work.allowance.bytesPerSecond(), broker.nanoTime());
    this.open = new OpenSegments(work, journal);
    this.builds = new SegmentBuilds(work, open);
    this.copies = new SegmentCopies(work, builds);
    this.sources = new ListedSources(work);
    this.local = new Queues(work.newTurns(1), work.newTurns(1));
    this.remote = new Queues(work.newTurns(1), work.newTurns(1));
    this.shortenings = work.newTurns(1);
    Metric.COMPACTION_LATE_TIME.read(broker.meters(), this, jobs -> jobs.lateMs / 1e3);
    Metric.UPLOAD_LATE_TIME.read(broker.meters(), this, jobs -> jobs.uploadLateMs / 1e3);
    Metric.BACKUP_AGE.read(broker.meters(), this, jobs -> jobs.backupAgeMs / 1e3);
    for (Metric counted :
        List.of(Metric.SEGMENT_FAILURES, Metric.COMPACTION_PASSES, Metric.COMPACTION_RECORDS)) {
      var _ = counted.counter(broker.meters());
    }
  }

  /** Takes turns until the broker stops. */
  public void start() {
    duties.start();
  }

  /** Closes the duties, after the thread of the segments has ended. */
  @Override
  public void close() {
    duties.close();
    open.close();
  }

  public SegmentCopies copies() {
    return copies;
  }

  public SegmentLosses losses() {
    return new SegmentLosses(this);
  }

  public ListedSources sources() {
    return sources;
  }

  /** Compacts a partition that this broker leads, up to a confirmed view's end. */
  public CompletableFuture<CompactPartitionResponse> compact(GroupView view) {
    return work.start(() -> {
      Duty duty = duties.find(view.groupId());
      return duty == null
          ? Async.refused(LeaderReads.noLeader(broker, view.groupId()))
          : duty.led.compact(work.partitions.get(view.groupId()).stableEnd(view));
    });
  }

  /** As {@link LedPartition#runAlone}, if this broker leads. Thread of the segments only. */
  CompletableFuture<Ok> runAlone(
      long raftGroupId, Function<SegmentChanges, CompletableFuture<Ok>> change) {
    Duty duty = duties.find(raftGroupId);
    return duty == null
        ? Async.refused(LeaderReads.noLeader(broker, raftGroupId))
        : duty.led.runAlone(change);
  }

  /** Serves CheckSegments. When objects are read, a leader also checks and repairs its manifest. */
  public CompletableFuture<CheckSegmentsResponse> check(CheckSegmentsRequest request) {
    return work.start(() -> {
      Duty duty = request.getReadsObjects() ? duties.find(request.getGroupId()) : null;
      return copies
          .check(request)
          .thenCompose(response ->
              duty == null
                  ? CompletableFuture.completedFuture(response)
                  : duty.led.backup.verify().thenApply(ok -> response));
    });
  }

  /** Serves DiscardObjects. */
  public CompletableFuture<DiscardObjectsResponse> discard(DiscardObjectsRequest request) {
    return work.start(() -> {
      Duty duty = duties.find(request.getGroupId());
      return duty == null
          ? Async.refused(LeaderReads.noLeader(broker, request.getGroupId()))
          : duty.led.backup.discard();
    });
  }

  /** The queues for a job that reads or replaces a partition's segments. */
  Queues queuesOf(long raftGroupId) {
    MetadataImage.PartitionOfTopic placed = broker.image().partitionOf(raftGroupId);
    return placed != null && TopicTiering.wasEverOn(placed.topic().config()) ? remote : local;
  }

  /** Null unless the metadata has the partition, and its replica is open here. */
  private MetadataImage.@Nullable PartitionOfTopic placed(GroupView view) {
    return work.partitions.isOpen(view.groupId())
        ? broker.image().partitionOf(view.groupId())
        : null;
  }

  private void measureJournal(Map<Long, Long> logged) {
    long bytes =
        logged.entrySet().stream()
            .mapToLong(
                one -> one.getValue() - loggedBytes.getOrDefault(one.getKey(), one.getValue()))
            .sum();
    journal.turn(
        broker.nanoTime(),
        bytes,
        work.writtenBytes,
        broker.raft().slowRoundNanos(),
        work.allowance.processorLoad().getAsDouble());
    loggedBytes = logged;
  }

  private final class Owner implements LeaderDuties.Owner<Duty> {
    @Override
    public long intervalMs() {
      return TURN_MS;
    }

    @Override
    public @Nullable Duty open(GroupView view) {
      return placed(view) == null ? null : new Duty(view);
    }

    @Override
    public boolean beginTurn() {
      turnLateMs = 0;
      turnBackupAgeMs = work.bucket.catalogReport().getBackupAgeMs();
      turnUploadLateMs = Math.max(0, turnBackupAgeMs - work.bucket.config().manifestMs());
      return true;
    }

    @Override
    public void endTurn(List<GroupView> visited) {
      lateMs = turnLateMs;
      uploadLateMs = turnUploadLateMs;
      backupAgeMs = turnBackupAgeMs;
      List<Partition> listing = new ArrayList<>();
      Map<Long, Long> logged = new HashMap<>();
      for (GroupView view : visited) {
        if (placed(view) != null) {
          Partition partition = work.partitions.get(view.groupId());
          logged.put(view.groupId(), partition.loggedBytes());
          if (!partition.segments().list().isEmpty()) {
            listing.add(partition);
          }
        }
      }
      measureJournal(logged);
      duties.visitNext(copies.turn(listing));
      duties.visitNext(open.turn(visited));
    }
  }

  private final class Duty implements LeaderDuties.Duty {
    final LedPartition led;

    Duty(GroupView view) {
      led = new LedPartition(SegmentJobs.this, work.partitions.get(view.groupId()), view.term());
    }

    @Override
    public void turn(GroupView view) {
      MetadataImage.PartitionOfTopic placed = placed(view);
      if (placed != null) {
        SegmentReport progress = led.turn(view, placed);
        turnLateMs = Math.max(turnLateMs, progress.getLateMs());
        turnUploadLateMs = Math.max(turnUploadLateMs, progress.getUploadLateMs());
        turnBackupAgeMs = Math.max(turnBackupAgeMs, progress.getBackupAgeMs());
      }
    }

    @Override
    public boolean hasWork() {
      return led.hasWork();
    }

    @Override
    public void close() {
      led.close();
    }
  }
}
