// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.Joins;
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
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One pass of compaction over a partition, as a series of jobs between which the partition may
 * roll. Thread of the segments only.
 *
 * <p>It takes a window of segments, finds their superseded records by merging key indexes, and
 * rewrites them oldest first. Small neighbours become one segment. Each rewrite is a change of its
 * own, so a failover loses little work. The last change adds the mark.
 */
final class CompactionPass {
  private final SegmentWork work;
  private final SegmentBuilds builds;
  private final SegmentChanges changes;
  private final Partition partition;
  private final PassPlan plan;
  private final RetentionLimits retention;
  private final BooleanSupplier isWanted;
  private final List<Superseded> window = new ArrayList<>();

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
      RetentionLimits retention,
      BooleanSupplier isWanted) {
    this.work = jobs.work;
    this.builds = jobs.builds;
    this.changes = changes;
    this.partition = partition;
    this.plan = plan;
    this.retention = retention;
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
    window.removeIf(found -> !isListed(found.segment()));
    Joins joins = Joins.withKeys(retention, Long.MAX_VALUE, work.room(true), work.limits);
    while (!window.isEmpty()) {
      int count =
          joins.countInPass(
              Lists.transform(window, Superseded::segment),
              number -> window.get(number).needsRewrite(plan));
      List<Superseded> inputs = List.copyOf(window.subList(0, count));
      window.subList(0, count).clear();
      if (count > 1 || inputs.get(0).needsRewrite(plan)) {
        return rewrite(inputs);
      }
      hasLeftSome |= inputs.get(0).records() > 0;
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
    List<List<Segment>> windows = Lists.partition(rest, PassPlan.windowSize(rest, work.limits));
    windows.get(0).forEach(segment -> window.add(new Superseded(segment)));
    merged += window.size();
    Iterator<List<Segment>> newer =
        (windows.size() == 1 ? List.of(List.<Segment>of()) : windows.subList(1, windows.size()))
            .iterator();
    return work.repeat(() -> {
      List<KeyMerge.Input> inputs = new ArrayList<>();
      window.forEach(found -> inputs.add(new KeyMerge.Input(rowsOf(found.segment()), found)));
      newer.next().forEach(segment -> inputs.add(new KeyMerge.Input(rowsOf(segment), null)));
      KeyMerge merge = new KeyMerge(inputs, !plan.isMarked());
      return work.unhurried(partition.raftGroupId(), () -> merge.step(work.limits.stepBytes()))
          .thenApply(ok -> newer.hasNext());
    });
  }

  /** Selects what stays of adjacent segments, and makes one segment of it. */
  private CompletableFuture<Ok> rewrite(List<Superseded> inputs) {
    Superseded.Selection selection =
        new Superseded.Selection(inputs, this::rowsOf, plan.tombstonesBefore());
    return work.unhurried(partition.raftGroupId(), selection::step)
        .thenCompose(
            ok -> rewrite(Lists.transform(inputs, Superseded::segment), selection.survivors()));
  }

  private CompletableFuture<Ok> rewrite(List<Segment> before, Superseded.Survivors survivors) {
    return builds
        .rewrite(
            partition,
            changes.newName(before.get(0).getFirstOffset()),
            before,
            survivors::contains,
            plan.expiredBefore())
        .thenCompose(after -> {
          CompactionState.Builder state = partition.segments().list().compaction().toBuilder();
          state.setDeletesRemovedBefore(
              Math.max(state.getDeletesRemovedBefore(), survivors.deletesRemovedBefore()));
          if (plan.endOffset() > partition.segments().list().compactedBefore()) {
            state.setUnfinishedPassEnd(Math.max(state.getUnfinishedPassEnd(), plan.endOffset()));
          }
          return changes
              .commit(
                  SegmentChange.newBuilder().setSegment(after).setCompaction(state),
                  false,
                  isWanted)
              .thenApply(ok -> count(before, after));
        });
  }

  private Ok count(List<Segment> before, Segment after) {
    long records = before.stream().mapToLong(Segment::getRecords).sum() - after.getRecords();
    long bytes = before.stream().mapToLong(Segment::getBytes).sum() - after.getBytes();
    removedRecords += records;
    removedBytes += Math.max(0, bytes);
    Metric.COMPACTION_RECORDS.counter(work.broker.meters()).increment((double) records);
    return Ok.OK;
  }

  private CompletableFuture<Ok> mark() {
    CompactionState state =
        plan.ended(partition.segments().list(), hasLeftSome, work.broker.wallMillis());
    return changes
        .commit(SegmentChange.newBuilder().setCompaction(state), false, isWanted)
        .thenApply(ok -> {
          isOver = true;
          Metric.COMPACTION_PASSES.counter(work.broker.meters()).increment();
          return ok;
        });
  }
}
