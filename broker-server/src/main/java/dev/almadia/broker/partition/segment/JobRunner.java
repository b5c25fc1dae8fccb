// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.FirstSegment;
import dev.almadia.broker.partition.core.segment.Job;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.BatchLookup;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.Pins;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Has the steps of each {@link Job} that changes a partition's list, in one term of its leader.
 * Thread of the segments only.
 */
final class JobRunner {
  private final SegmentJobs jobs;
  private final SegmentWork work;
  private final Partition partition;
  private final long term;
  private final SegmentChanges changes;

  /** The pass that has started; null if there is none. */
  private @Nullable CompactionPass pass;

  JobRunner(SegmentJobs jobs, Partition partition, long term, SegmentChanges changes) {
    this.jobs = jobs;
    this.work = jobs.work;
    this.partition = partition;
    this.term = term;
    this.changes = changes;
  }

  /** Starts a job. A failure is thrown, or comes with the future. */
  CompletableFuture<Ok> start(Job job, PartitionOfTopic placed) {
    return switch (job) {
      case Job.Adopt _ -> adopt(placed);
      case Job.GiveUpFile _ -> commit(SegmentChange.newBuilder());
      case Job.MarkUploads mark -> changes.mark(mark.uploadedBefore());
      case Job.Shorten shorten -> jobs.shortenings.run(() -> shorten(shorten.first()));
      case Job.Roll roll -> roll(roll);
      case Job.IndexKeys index ->
          jobs.queuesOf(partition.raftGroupId())
              .writes()
              .run(() -> rewrite(List.of(index.segment()), true))
              .thenCompose(this::list);
      case Job.StartPass start -> {
        long revision = placed.topic().revision();
        RetentionLimits retention = RetentionLimits.of(placed.topic().config());
        pass =
            new CompactionPass(
                jobs,
                changes,
                partition,
                start.plan(),
                retention,
                () -> topicRevision() == revision);
        yield pass.next();
      }
      case Job.ContinuePass _ -> Objects.requireNonNull(pass).next();
      case Job.Merge merge ->
          rewrite(merge.segments(), merge.indexesKeys()).thenCompose(this::list);
      default -> throw new IllegalArgumentException(job + " does not change the list");
    };
  }

  /** What the pass has removed; null until it has ended. */
  CompactPartitionResponse.@Nullable Builder passResult() {
    return pass != null && pass.isOver() ? pass.result() : null;
  }

  /** Frees the memory of the pass, whether or not it has ended. */
  void dropPass() {
    pass = null;
  }

  /** Reads the first batch that is in no segment; null if it is not on the disk yet. */
  @Nullable LoggedBatch firstUnrolled(GroupView view) {
    return readLog(() -> partition.head().firstUnrolled(view));
  }

  private CompletableFuture<Ok> adopt(PartitionOfTopic placed) {
    long startOffset =
        TopicTiering.restoreInPlace(placed.topic().config(), placed.partition().partition())
            .getStartOffset();
    if (startOffset > 0) {
      return commit(TieringRules.emptyStart(startOffset));
    }
    SegmentList list = partition.segments().list();
    String begun = list.state().getRestore().getManifest();
    return work.onThread(
            work.bucket.call(
                Lane.UPKEEP, store -> Pins.adopted(store, work.broker::image, placed, begun)))
        .thenCompose(manifest -> {
          if (partition.segments().list().version() != list.version()) {
            throw SegmentChanges.outdated();
          }
          if (!TieringRules.continuesAdoption(list, manifest.list())) {
            throw work.bucket.error(
                "the manifest "
                    + begun
                    + " has changed during the restore; put it back, or restore again");
          }
          return commit(
              TieringRules.adoption(
                  list, term, changes.epoch(), manifest, work.limits.adoptedMax()));
        });
  }

  /** Starts at the newest trim, since the list may have changed while the job waited. */
  private CompletableFuture<Ok> shorten(FirstSegment first) {
    GroupView _ = changes.view();
    SegmentList list = partition.segments().list();
    if (!FirstSegment.isCut(list) || !list.segments().getFirst().equals(first.segment())) {
      throw SegmentChanges.outdated();
    }
    long startOffset = list.state().getStartOffset();
    return jobs.builds
        .shorten(partition, changes.newName(startOffset), first, startOffset)
        .thenCompose(this::list);
  }

  private CompletableFuture<Ok> roll(Job.Roll roll) {
    return jobs.local
        .writes()
        .run(() -> build(roll))
        .thenCompose(built ->
            built
                .map(segment -> listRolled(roll, segment))
                .orElse(CompletableFuture.completedFuture(Ok.OK)));
  }

  /** Empty if the roll gives way. All partitions that were due at a quiet moment stand in line. */
  private CompletableFuture<Optional<Segment>> build(Job.Roll roll) {
    if (roll.mayWait() && jobs.journal.isBusy()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Roll.Range range = rangeOf(roll);
    return jobs.builds
        .roll(partition, changes.newName(range.firstOffset()), range, roll.indexesKeys())
        .thenApply(Optional::of);
  }

  private CompletableFuture<Ok> listRolled(Job.Roll roll, Segment segment) {
    long endBytes = readLog(() -> partition.batches().bytesBefore(segment.getEndOffset()));
    return changes.commit(roll.change(segment, endBytes), true, () -> true);
  }

  /** Chooses a roll's range at its start, since the log may have changed while the roll waited. */
  private Roll.Range rangeOf(Job.Roll roll) {
    GroupView view = changes.view();
    long firstOffset = BatchLookup.unrolledOffset(view, partition.segments().list());
    long endOffset =
        Math.min(
            partition.stableEnd(view), readLog(() -> partition.batches().log(view)).endOffset());
    if (endOffset <= firstOffset) {
      throw SegmentChanges.outdated();
    }
    // Such a roll takes at most a quarter of the room, because a rewrite may follow, and the log's
    // space is freed only some time after the segment is written.
    long bytesMax =
        roll.indexesKeys() || work.isTiered(partition.raftGroupId())
            ? work.room(true) / 4
            : Long.MAX_VALUE;
    return new Roll.Range(firstOffset, endOffset, bytesMax, roll.oldMs());
  }

  /** Makes one segment of adjacent ones, and removes no record. */
  private CompletableFuture<Segment> rewrite(List<Segment> segments, boolean indexesKeys) {
    String name = changes.newName(segments.get(0).getFirstOffset());
    return indexesKeys
        ? jobs.builds.rewrite(partition, name, segments, offset -> true, 0)
        : jobs.builds.join(partition, name, segments);
  }

  private CompletableFuture<Ok> list(Segment segment) {
    return commit(SegmentChange.newBuilder().setSegment(segment));
  }

  private CompletableFuture<Ok> commit(SegmentChange.Builder change) {
    return changes.commit(change, false, () -> true);
  }

  private long topicRevision() {
    PartitionOfTopic placed = work.broker.image().partitionOf(partition.raftGroupId());
    return placed == null ? 0 : placed.topic().revision();
  }

  /** Reports a failed read of the log, so that the entry gets repaired. */
  private <T extends @Nullable Object> T readLog(Supplier<T> read) {
    try {
      return read.get();
    } catch (StoreException e) {
      work.broker.raft().report(partition.raftGroupId(), e);
      throw e;
    }
  }
}
