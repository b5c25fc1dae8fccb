// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.retention.AppendTimeBounds;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.OwnWrites;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the point up to which retention trims one partition. Any thread, but methods that read the
 * store must run on the read pool.
 *
 * <p>Retention must not depend on the object store, so it takes a segment that is only there for
 * one batch. If the log starts in such a segment and far beyond its limits, a second search reads
 * the object. Requests are exact: they read the at most two segments that their trim would cut.
 */
public final class TrimSearch {
  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final PartitionMachine machine;
  private final PartitionSegments segments;
  private final BatchLookup batches;
  private final LogHead head;

  // Written on the read pool, read by any thread. It is the batch that the last search in an object
  // has kept, so that the next search is due by its age and position.
  private volatile @Nullable LoggedBatch keptInObject;

  TrimSearch(
      LocalPartitions shared,
      PartitionMachine machine,
      PartitionSegments segments,
      BatchLookup batches,
      LogHead head) {
    this.shared = shared;
    this.broker = shared.broker;
    this.machine = machine;
    this.segments = segments;
    this.batches = batches;
    this.head = head;
  }

  /** A mirrored log switches after its promotion, and may be newer than this broker's metadata. */
  private OwnWrites ownWrites(GroupView view, RetentionLimits limits) {
    MirrorState mirror = machine.mirror().state();
    if (mirror.getOn()) {
      return OwnWrites.NONE;
    }
    if (mirror.getWriteOffset() <= view.logStartOffset()) {
      return OwnWrites.ALL;
    }
    LogHead.First first = head.known(view);
    if (first == null || first.lastCopied() == null) {
      return OwnWrites.NONE;
    }
    var copy = new OwnWrites.Copy(first.batch(), first.lastCopied(), mirror.getSeenMs());
    return OwnWrites.after(copy, end(view, limits), limits.timeMs());
  }

  /** Those of a topic's limits that apply to this log now; see {@link OwnWrites}. Any thread. */
  public RetentionLimits effective(GroupView view, RetentionLimits limits) {
    return ownWrites(view, limits).filled(limits, end(view, limits).nowMs());
  }

  /** The same for a hold. */
  public RetentionHold effective(GroupView view, RetentionHold hold) {
    return machine.mirror().state().getOn()
        ? hold.whileMirrored()
        : ownWrites(view, RetentionLimits.KEEP_ALL).filled(hold);
  }

  /**
   * Finds the trim point of a led partition for these limits, without any object. Read pool only.
   */
  public TrimPoint beyond(GroupView view, RetentionLimits limits, RetentionHold hold) {
    AppendTimeBounds timeBounds = head.timeBounds(view);
    return segments.withList(list ->
        TrimPoint.beyond(
            stablePart(batches.log(view, list, timeBounds, any -> false)),
            limits,
            end(view, limits),
            hold));
  }

  /**
   * Whether the log starts in a segment that is only in the object store, and may start so far
   * beyond its limits that {@link #beyondInObject} is worth its requests. Any thread; no read.
   */
  public boolean isOverdueInObject(GroupView view, RetentionLimits limits, RetentionHold hold) {
    SegmentList list = segments.list();
    long offset = view.logStartOffset();
    LogHead.First known = head.known(view);
    if (known == null || !known.isOnlyUploaded() || !list.isUploaded(offset)) {
      return false;
    }
    LoggedBatch kept = keptInObject;
    LoggedBatch first =
        kept != null && kept.firstOffset() <= offset && offset < kept.nextOffset()
            ? kept
            : known.timeBounds().of(startOf(list, list.numberOf(offset)));
    SegmentLimits full = shared.segments().limits();
    RetentionLimits.LogEnd end = end(view, limits);
    return limits.withObjectSlack(full.bytes(), full.records()).isOutside(first, end)
        && !hold.keeps(first, end);
  }

  /**
   * As {@link #beyond}, and it reads the object in which the log starts. It may throw NotLoaded.
   */
  public TrimPoint beyondInObject(GroupView view, RetentionLimits limits, RetentionHold hold) {
    AppendTimeBounds timeBounds = head.timeBounds(view);
    return segments.withList(list -> {
      Predicate<Segment> isFirst = segment -> segment.getFirstOffset() <= view.logStartOffset();
      PartitionLog log = stablePart(batches.log(view, list, timeBounds, isFirst));
      TrimPoint point = TrimPoint.beyond(log, limits, end(view, limits), hold);
      boolean endsInFirst =
          list.isUploaded(point.startOffset())
              && list.numberOf(point.startOffset()) == list.numberOf(view.logStartOffset());
      keptInObject = endsInFirst ? log.batches().at(point.startOffset()) : null;
      return point;
    });
  }

  /**
   * Finds exactly what is beyond these limits and not held. It may throw NotLoaded. Read pool only.
   */
  public TrimPoint preview(GroupView view, RetentionLimits wanted, RetentionHold hold) {
    AppendTimeBounds timeBounds = head.timeBounds(view);
    RetentionLimits limits = effective(view, wanted);
    TrimPoint whole = beyond(view, limits, hold);
    RetentionLimits.LogEnd end = end(view, limits);
    return segments.withList(list -> {
      int number = list.numberOf(whole.startOffset());
      Segment edge =
          number < list.uploadedCount()
                  && limits.isOutside(timeBounds.of(startOf(list, number)), end)
              ? list.segments().get(number)
              : null;
      Predicate<Segment> mayLoad =
          segment ->
              segment.equals(edge)
                  || (!whole.isNothing() && BatchLookup.cuts(view.logStartOffset(), segment));
      return TrimPoint.beyond(
          stablePart(batches.log(view, list, timeBounds, mayLoad)), limits, end, hold);
    });
  }

  /** The least that a segment's first batch can be. If limits keep it, they keep all. */
  private static LoggedBatch startOf(SegmentList list, int number) {
    Segment segment = list.segments().get(number);
    long offset = segment.getFirstOffset();
    long bytes = list.startBytes(number);
    return new LoggedBatch(1, offset, offset + 1, segment.getFirstAppendMs(), bytes, bytes);
  }

  /** Retention stops at the oldest open Kafka transaction. */
  private PartitionLog stablePart(PartitionLog log) {
    long end = Math.max(log.startOffset(), machine.kafka().firstOpenOffset());
    return end >= log.endOffset()
        ? log
        : new PartitionLog(log.firstIndex(), 0, log.startOffset(), end, log.batches());
  }

  /** The end of the log, from which the limits count. Any thread. */
  public RetentionLimits.LogEnd end(GroupView view, RetentionLimits limits) {
    return new RetentionLimits.LogEnd(
        view.highWatermark(), machine.loggedBytes(), broker.agingMillis(limits.timeMs()));
  }

  /** Forgets the first batch, when this replica does not lead. */
  public void forget() {
    head.forget();
    keptInObject = null;
  }
}
