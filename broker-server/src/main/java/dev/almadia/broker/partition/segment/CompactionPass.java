// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.segment.KeyMerge;
import dev.almadia.broker.partition.core.segment.KeyRows;
import dev.almadia.broker.partition.core.segment.PassPlan;
import dev.almadia.broker.partition.core.segment.Superseded;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.internal.v1.CompactionState;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.v1.CompactPartitionResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One pass of compaction over a partition, as a series of jobs between which the partition may
 * roll. Thread of the segments only.
 *
 * <p>It takes a window of segments, finds their superseded records by merging key indexes, and
 * rewrites them oldest first. Each rewrite is a change of its own, so a failover loses little work.
 * The last change adds the mark.
 */
final class CompactionPass {
  private final SegmentWork work;
  private final SegmentBuilds builds;
  private final SegmentChanges changes;
  private final Partition partition;
  private final PassPlan plan;
  private final BooleanSupplier isWanted;
  private final Deque<Superseded> window = new ArrayDeque<>();

  /** How many segments of the plan have been taken into a window so far. */
  private int merged;

  private boolean hasLeftSome;
  private boolean isOver;
  private long removedRecords;
  private long removedBytes;

  /**
   * Does nothing before {@link #next}.
   *
   * @param isWanted whether the topic still has the settings of the plan
   */
  CompactionPass(
      SegmentJobs jobs,
      SegmentChanges changes,
      Partition partition,
      PassPlan plan,
      BooleanSupplier isWanted) {
    this.work = jobs.work;
    this.builds = jobs.builds;
    this.changes = changes;
    this.partition = partition;
    this.plan = plan;
    this.isWanted = isWanted;
  }

  boolean isOver() {
    return isOver;
  }

  /** What it has removed. */
  CompactPartitionResponse.Builder result() {
    return CompactPartitionResponse.newBuilder()
        .setRemovedRecords(removedRecords)
        .setRemovedBytes(removedBytes);
  }

  /** Runs the next job. */
  CompletableFuture<Ok> next() {
    if (!isWanted.getAsBoolean()) {
      throw SegmentChanges.outdated();
    }
    for (Superseded found = window.poll(); found != null; found = window.poll()) {
      if (isListed(found.segment()) && found.needsRewrite(plan)) {
        return rewrite(found);
      }
      hasLeftSome |= found.records() > 0;
    }
    return merged < plan.segments().size() ? mergeWindow() : mark();
  }

  /** Whether the list still has a segment. Retention may drop segments during the pass. */
  private boolean isListed(Segment segment) {
    return partition.segments().list().contains(segment);
  }

  private KeyRows rowsOf(Segment segment) {
    return new KeyRows(
        segment,
        (first, count) ->
            isListed(segment)
                ? partition.segments().readInOrder(segment, reader -> reader.pages(first, count))
                : ByteBuffer.allocate(0));
  }

  /** Merges the window with itself, and then with each window of newer segments. */
  private CompletableFuture<Ok> mergeWindow() {
    List<Segment> rest = plan.segments().subList(merged, plan.segments().size());
    List<List<Segment>> windows = Lists.partition(rest, work.limits.mergedMax());
    windows.get(0).forEach(segment -> window.add(new Superseded(segment)));
    merged += window.size();
    Iterator<List<Segment>> newer =
        (windows.size() == 1 ? List.of(List.<Segment>of()) : windows.subList(1, windows.size()))
            .iterator();
    return work.repeat(
        () -> {
          List<KeyMerge.Input> inputs = new ArrayList<>();
          window.forEach(found -> inputs.add(new KeyMerge.Input(rowsOf(found.segment()), found)));
          newer.next().forEach(segment -> inputs.add(new KeyMerge.Input(rowsOf(segment), null)));
          KeyMerge merge = new KeyMerge(inputs, !plan.isMarked());
          return work.unhurried(() -> merge.step(work.limits.stepBytes()))
              .thenApply(ok -> newer.hasNext());
        });
  }

  private CompletableFuture<Ok> rewrite(Superseded found) {
    Segment before = found.segment();
    KeyRows rows = rowsOf(before);
    Superseded.Selection selection = found.new Selection();
    List<Superseded.Survivors> selected = new ArrayList<>();
    return work.unhurried(
            () -> {
              selected.add(selection.finish(rows, plan.expiredBefore()));
              return 0;
            })
        .thenCompose(ok -> rewrite(before, selected.get(0)));
  }

  private CompletableFuture<Ok> rewrite(Segment before, Superseded.Survivors survivors) {
    return builds
        .rewrite(
            partition,
            changes.newName(before.getFirstOffset()),
            List.of(before),
            survivors::contains,
            plan.expiredBefore())
        .thenCompose(
            after -> {
              CompactionState.Builder state = partition.segments().list().compaction().toBuilder();
              state.setDeletesRemovedBefore(
                  Math.max(state.getDeletesRemovedBefore(), survivors.deletesRemovedBefore()));
              if (plan.endOffset() > partition.segments().list().compactedBefore()
                  && Features.isUsed(Feature.UNFINISHED_PASSES, work.broker.image())) {
                state.setUnfinishedPassEnd(
                    Math.max(state.getUnfinishedPassEnd(), plan.endOffset()));
              }
              return changes
                  .commit(
                      SegmentChange.newBuilder().setSegment(after).setCompaction(state),
                      false,
                      isWanted)
                  .thenApply(ok -> count(before, after));
            });
  }

  private Ok count(Segment before, Segment after) {
    removedRecords += before.getRecords() - after.getRecords();
    removedBytes += Math.max(0, before.getBytes() - after.getBytes());
    Metric.COMPACTION_RECORDS
        .counter(work.broker.meters())
        .increment(before.getRecords() - after.getRecords());
    return Ok.OK;
  }

  private CompletableFuture<Ok> mark() {
    CompactionState state =
        plan.ended(partition.segments().list(), hasLeftSome, work.broker.wallMillis());
    return changes
        .commit(SegmentChange.newBuilder().setCompaction(state), false, isWanted)
        .thenApply(
            ok -> {
              isOver = true;
              Metric.COMPACTION_PASSES.counter(work.broker.meters()).increment();
              return ok;
            });
  }
}
