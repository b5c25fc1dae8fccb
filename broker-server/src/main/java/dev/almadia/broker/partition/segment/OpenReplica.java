// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.segment.RollRules;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.BatchLookup;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open segments of one busy replica. The first begins where the next roll will, and each
 * further one where the one before it is full. So all replicas write the same bytes.
 *
 * <p>They are only a copy of the log, and any doubt discards them. None is then opened until the
 * list changes, so nothing is written again and again. Thread of the segments only.
 */
final class OpenReplica {
  private static final Logger LOG = LoggerFactory.getLogger(OpenReplica.class);
  private static final long NONE = Long.MIN_VALUE;

  /** An open segment, and when it was opened or has become full. */
  private record Open(Roll roll, long sinceNanos) {}

  final Partition partition;
  private final SegmentWork work;
  private final int replicaId;
  private final Deque<Open> segments = new ArrayDeque<>();

  /** The first batch that was in no segment, when the log was last measured. */
  private @Nullable LoggedBatch first;

  private boolean isWanted;
  private boolean awaitsRoom;
  private boolean awaitsRollForWaste;
  private RollRules.Wait wait = RollRules.Wait.NEVER;
  private int runningRolls;

  /** The end of the last segment that this replica has made. It may not be listed yet. */
  private long rolledEnd;

  private long discardedVersion = NONE;

  /** Since when the next batch is no longer in memory. */
  private long behindNanos = NONE;

  OpenReplica(SegmentWork work, Partition partition, int replicaId) {
    this.work = work;
    this.partition = partition;
    this.replicaId = replicaId;
  }

  int count() {
    return segments.size();
  }

  long fileBytes() {
    return segments.stream().mapToLong(open -> open.roll.file.bytes()).sum();
  }

  /** Whether a roll will free the journal files that hold its log. */
  boolean isRolling() {
    return awaitsRollForWaste || runningRolls > 0 || !segments.isEmpty();
  }

  RollRules.Wait waits() {
    return wait;
  }

  /** Whether it has no state worth keeping. */
  boolean isIdle() {
    return view() == null ? runningRolls == 0 : !isRolling() && !awaitsRoom && !hasDiscarded();
  }

  private boolean hasDiscarded() {
    return discardedVersion == partition.segments().list().version();
  }

  /** Whether new batches reach an open segment from memory. */
  boolean isCaughtUp() {
    return behindNanos == NONE
        && (segments.isEmpty()
            ? isWanted && runningRolls > 0 && partition.applied().isOn()
            : !segments.getLast().roll.isFull());
  }

  boolean isBehind() {
    return behindNanos != NONE;
  }

  /** For how long a replica that is behind has been so. */
  long nanosBehind(long nowNanos) {
    return nowNanos - behindNanos;
  }

  /** How many offsets of the log its open segments lack. */
  long offsetsBehind() {
    GroupView view = view();
    Open last = segments.peekLast();
    return view == null || last == null ? 0 : partition.stableEnd(view) - last.roll.nextOffset();
  }

  /** Null if the replica is gone, or has begun another life. */
  @Nullable GroupView view() {
    GroupView view = partition.view();
    return view != null
            && view.selfId() == replicaId
            && partition.equals(work.partitions.get(partition.raftGroupId()))
        ? view
        : null;
  }

  /**
   * Whether a leader should roll the first open segment.
   *
   * @param mayRead whether the roll may have to take batches from the log
   */
  boolean isDue(RollRules rules, boolean mayRead) {
    Open head = segments.peekFirst();
    if (head == null || head.roll.bytes() == 0) {
      return false;
    }
    long openMs = rules.openMs(head.roll.bytes(), partition.segments().list().segments().size());
    return head.roll.isFull() || (waitedMs(head) >= openMs && (mayRead || behindNanos == NONE));
  }

  private long waitedMs(Open open) {
    return TimeUnit.NANOSECONDS.toMillis(work.broker.nanoTime() - open.sinceNanos);
  }

  /**
   * Discards what no roll will take, and opens a segment if the rules want one.
   *
   * @param mayOpen whether the broker has room for another
   */
  void turn(GroupView view, RollRules rules, boolean mayOpen) {
    SegmentList list = partition.segments().list();
    long unrolledOffset = BatchLookup.unrolledOffset(view, list);
    alignWith(list.endOffset(), unrolledOffset);
    Open head = segments.peekFirst();
    if (head != null
        && (!rules.allowsOpenSegment()
            || head.roll.firstOffset < unrolledOffset
            || rules.isAbandoned(
                head.roll.isFull() || head.roll.bytes() == 0,
                waitedMs(head),
                list.segments().size()))) {
      discard();
    }
    RollRules.Unrolled log = measure(view, unrolledOffset);
    if (log == null || log.bytes() < RollRules.measuredBytes(work.limits)) {
      awaitsRollForWaste = false;
      awaitsRoom = false;
      return;
    }
    awaitsRollForWaste = rules.awaitsRollForWaste(log, list.segments().size());
    isWanted = rules.wantsOpenSegment(log);
    wait = rules.waitOf(log);
    head = segments.peekFirst();
    if (!isWanted && head != null && rules.isOnTrial(head.roll.isFull(), waitedMs(head))) {
      discard();
    }
    awaitsRoom = isWanted && !mayOpen;
    if (mayOpen && segments.isEmpty() && runningRolls == 0 && rules.fitsOpenSegments(log)) {
      maybeOpen(Math.max(unrolledOffset, rolledEnd), null);
    }
  }

  /** Null if the log is empty, or its first batch cannot be read now. */
  private RollRules.@Nullable Unrolled measure(GroupView view, long unrolledOffset) {
    if (unrolledOffset >= view.highWatermark()) {
      return null;
    }
    try {
      if (first == null || first.nextOffset() <= unrolledOffset) {
        first = partition.batches().loggedAt(unrolledOffset);
      }
    } catch (StoreException e) {
      LOG.debug("the log of Raft group {} is not measured", partition.raftGroupId(), e);
      return null;
    }
    var end =
        new RetentionLimits.LogEnd(
            view.highWatermark(), partition.loggedBytes(), work.broker.wallMillis());
    // Only a look that has measured the log counts, so the next turn repeats any other.
    partition.setJudged(end.bytes());
    return RollRules.Unrolled.of(first, end, partition.loggedIndex(view));
  }

  private void maybeOpen(long offset, @Nullable Roll previous) {
    if (!isWanted || hasDiscarded()) {
      return;
    }
    if (segments.isEmpty()) {
      partition.segments().openBlocks().clear();
    }
    NewFile file = new NewFile(work, partition, work.newOpenName(), "roll", false);
    Roll roll = new Roll(work, partition, offset, file, false);
    if (previous != null) {
      roll.follow(previous);
    }
    segments.add(new Open(roll, work.broker.nanoTime()));
    partition.applied().setOn(true);
  }

  /** Writes the applied batches that are in memory. */
  void drain() {
    long bytes = 1;
    while (bytes > 0) {
      bytes = append(false);
    }
    Open last = segments.peekLast();
    if (last == null && runningRolls == 0) {
      partition.applied().setOn(false);
    } else if (work.partitions.segments().applied().isHalfUsed()) {
      partition.applied().dropBefore(Long.MAX_VALUE);
    }
  }

  /** Writes nothing, and leaves the applied batches to be read from the log. */
  void fallBehind() {
    partition.applied().dropBefore(Long.MAX_VALUE);
    if (segments.isEmpty()) {
      drain();
    } else if (behindNanos == NONE) {
      behindNanos = work.broker.nanoTime();
    }
  }

  /** Reads one step of the batches that have left memory, and returns its size. */
  long catchUp() {
    long bytes = append(true);
    drain();
    return bytes;
  }

  private long append(boolean mayRead) {
    GroupView view = view();
    if (view == null || (!segments.isEmpty() && partition.segments().openBlocks().isDoubted())) {
      discard();
      return 0;
    }
    // The list may have got segments that this replica did not roll, as after a restart.
    SegmentList list = partition.segments().list();
    alignWith(list.endOffset(), BatchLookup.unrolledOffset(view, list));
    Roll roll = growing();
    long endOffset = partition.stableEnd(view);
    if (roll == null || roll.nextOffset() >= endOffset) {
      behindNanos = NONE;
      return 0;
    }
    long bytes = 0;
    try {
      bytes = roll.append(view, Roll.Range.of(roll.firstOffset, endOffset), mayRead);
    } catch (StoreException | BrokerException e) {
      // The next turn reads an entry that is not on the disk yet, and follows a newer list.
      if (!(e instanceof StoreException store && store.reason() == StoreException.Reason.NOT_FOUND)
          && partition.segments().list().endOffset() <= roll.firstOffset) {
        LOG.warn(
            "the open segment of Raft group {} is discarded: {}",
            partition.raftGroupId(),
            e.getMessage());
        discardAfterFailure();
        return 0;
      }
    } catch (RuntimeException e) {
      // The file may have some of the batches, which the next turn would add again.
      discardAfterFailure();
      throw e;
    }
    if (roll.hasLosses()) {
      discardAfterFailure();
    } else if (bytes > 0) {
      appended(roll);
    } else if (behindNanos == NONE) {
      behindNanos = work.broker.nanoTime();
    }
    return bytes;
  }

  private void appended(Roll roll) {
    if (roll.isFull()) {
      segments.removeLast();
      segments.add(new Open(roll, work.broker.nanoTime()));
    }
    partition.applied().dropBefore(roll.nextIndex());
    publish();
  }

  /** The segment for the next batch; null if there is none, and none may be opened. */
  private @Nullable Roll growing() {
    Open last = segments.peekLast();
    if (last != null && last.roll.isFull() && segments.size() < RollRules.OPEN_MAX) {
      maybeOpen(last.roll.nextOffset(), last.roll);
      last = segments.getLast();
    }
    return last == null || last.roll.isFull() ? null : last.roll;
  }

  private void publish() {
    partition
        .segments()
        .openBlocks()
        .publish(
            segments.stream().map(open -> open.roll.blocks()).filter(Objects::nonNull).toList());
  }

  /**
   * Notes that a roll begins, and hands over the open segment with which it can go on; null if
   * there is none. {@link #afterRoll} must follow.
   */
  @Nullable Roll take(Roll.Range range, boolean indexesKeys) {
    drain();
    runningRolls++;
    Open head = segments.peekFirst();
    if (head == null || head.roll.firstOffset != range.firstOffset() || indexesKeys) {
      return null;
    }
    segments.removeFirst();
    publish();
    try {
      if (head.roll.cut(range.endOffset())) {
        return head.roll;
      }
    } catch (StoreException e) {
      LOG.debug("the open segment of Raft group {} is not cut", partition.raftGroupId(), e);
    }
    delete(head);
    return null;
  }

  /** Goes on behind a new segment, which is null if the roll has failed. */
  void afterRoll(Roll roll, @Nullable Segment made) {
    runningRolls--;
    if (made == null || view() == null) {
      return;
    }
    rolledEnd = made.getEndOffset();
    Open head = segments.peekFirst();
    if (head != null && head.roll.firstOffset != rolledEnd && !isBeforeFull(made, head)) {
      closeAll();
    }
    // A replica that had none waits for its turn, which counts the broker's open segments.
    if (segments.isEmpty()
        && partition.applied().isOn()
        && made.getBytes() >= RollRules.measuredBytes(work.limits)) {
      maybeOpen(rolledEnd, roll);
    }
  }

  /** Whether further rolls of full segments will reach an open one. */
  private boolean isBeforeFull(Segment made, Open head) {
    return head.roll.firstOffset > made.getEndOffset()
        && work.limits.isFull(made.getBytes(), made.getRecords());
  }

  /** Drops the open segments that do not fit the list, because a segment was copied instead. */
  private void alignWith(long listedEnd, long unrolledOffset) {
    while (!segments.isEmpty() && segments.getFirst().roll.firstOffset < listedEnd) {
      Open passed = segments.removeFirst();
      publish();
      delete(passed);
    }
    boolean awaitsRoll = runningRolls > 0 || rolledEnd > listedEnd;
    if (!awaitsRoll
        && !segments.isEmpty()
        && segments.getFirst().roll.firstOffset > unrolledOffset) {
      closeAll();
    }
  }

  /** Deletes the open segments of a replica that has gone, or whose disk is low. */
  void forget() {
    discard();
    awaitsRollForWaste = false;
  }

  /** Deletes the open segments. If they had bytes, it opens none until the list changes. */
  void discard() {
    if (fileBytes() > 0) {
      discardedVersion = partition.segments().list().version();
    }
    closeAll();
    partition.applied().setOn(false);
  }

  private void discardAfterFailure() {
    discardedVersion = partition.segments().list().version();
    discard();
  }

  private void closeAll() {
    List<Open> closed = List.copyOf(segments);
    segments.clear();
    behindNanos = NONE;
    partition.segments().openBlocks().clear();
    closed.forEach(this::delete);
  }

  private void delete(Open open) {
    try {
      open.roll.file.close();
    } catch (StoreException e) {
      LOG.warn(
          "an open segment of Raft group {} stays until the next start: {}",
          partition.raftGroupId(),
          e.getMessage());
    }
  }
}
