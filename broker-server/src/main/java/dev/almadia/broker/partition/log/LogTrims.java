// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.AppendTimeBounds;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.OwnWrites;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.internal.v1.MirrorState;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds trim points in one partition, and trims it if this replica leads. Callers repeat a trim
 * until the view shows it. The first batch is cached, so size and age are known without a read. Any
 * thread, but methods that read the store must run on the read pool.
 *
 * <p>A release names staged entries that may lie far before it. So a partition that has seen a
 * transaction is trimmed in two steps: an entry says from which offset it may be read, and then the
 * log's start moves as far as the kept releases and the open transactions allow.
 *
 * <pre>
 *   index      101        102     103        104        105                  106
 *   entry      staged A   plain   staged B   staged A   release A: 101, 104  plain
 *   offsets    -          40      -          -          41, 42               43
 *   kept_from             101                           101                  103
 * </pre>
 *
 * <p>To keep records from 43 on, reading starts at 43 and the log at 103.
 *
 * <p>A partition with segments is trimmed in the same two steps. Its log is <i>cut</i> behind the
 * listed records, which stay readable.
 *
 * <p>Retention must not depend on the object store, so it takes a segment that is only there for
 * one batch. If the log starts in such a segment and far beyond its limits, a second search reads
 * the object. Requests are exact: they read the at most two segments that their trim would cut.
 */
public final class LogTrims {
  /** The clock skew between leaders stays below this. */
  private static final long FUTURE_MS_MIN = 1000;

  /**
   * The first batch of a log.
   *
   * @param startOffset the log start when the batch was read
   * @param version of the list at that time
   * @param isOnlyUploaded whether its segment had no file here, and so counted as one batch
   * @param batch the batch with its effective append time
   * @param timeBounds bounds on the append times of later batches
   * @param unrolled the first batch that is in no segment; null if there was none
   * @param neededIndex the lowest index that this or a later batch of the log names; 0 if there is
   *     none
   * @param copyEnd the offset after the records that a mirror had left
   * @param lastCopied the batch before that offset; null if it is trimmed
   */
  private record First(
      long startOffset,
      long version,
      boolean isOnlyUploaded,
      LoggedBatch batch,
      AppendTimeBounds timeBounds,
      @Nullable LoggedBatch unrolled,
      long neededIndex,
      long copyEnd,
      @Nullable LoggedBatch lastCopied) {}

  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final LogStore store;
  private final long raftGroupId;
  private final PartitionMachine machine;
  private final PartitionSegments segments;
  private final UnreadableEntries unreadable;

  // Written on the read pool, read by any thread. It is stale once the log's start has moved.
  private volatile @Nullable First cached;

  /** The bytes that trims have removed from a segment, when the log started at an offset. */
  private record Trimmed(long startOffset, String segment, long bytes) {}

  // Written and read on the read pool. It spares reads of the object store.
  private volatile @Nullable Trimmed trimmed;

  // Written on the read pool, read by any thread. It is the batch that the last search in an object
  // has kept, so that the next search is due by its age and position.
  private volatile @Nullable LoggedBatch keptInObject;

  LogTrims(
      LocalPartitions shared,
      long raftGroupId,
      PartitionMachine machine,
      PartitionSegments segments,
      UnreadableEntries unreadable) {
    this.unreadable = unreadable;
    this.segments = segments;
    this.shared = shared;
    this.broker = shared.broker;
    this.store = shared.parts.store();
    this.raftGroupId = raftGroupId;
    this.machine = machine;
  }

  /**
   * Refuses a client's trim while the log follows a source. The log switches after its promotion,
   * and may be newer than this broker's metadata.
   */
  public Decision<Decision.Ok> checkOwn(String topic) {
    return machine.mirror().state().getOn()
        ? Decision.refuse(
            MirrorErrors.notWritable(
                topic, broker.image().originOf(raftGroupId), "be trimmed", broker.wallMillis()))
        : Decision.ok();
  }

  /** Starts to remove the records before a point that was found in applied entries. */
  public void trim(TrimPoint point) {
    if (!trimsInTwoSteps()) {
      broker.raft().advanceLogStart(raftGroupId, point.index());
    } else if (point.records() > 0) {
      Async.detach(hideBefore(point.startOffset()));
    }
  }

  /** Makes the records before an offset unreadable, even inside a batch. */
  public CompletableFuture<Decision.Ok> hideBefore(long offset) {
    return shared.transactions().readFrom(raftGroupId, offset);
  }

  /** Removes the entries that nobody can read or release any more. */
  public void removeUnreadable(GroupView view) {
    long neededIndex = neededIndex(view);
    StagedTable.Summary staged = shared.transactions().summary(raftGroupId);
    long lastUsedIndex = lastUsedIndex();
    if (lastUsedIndex == 0) {
      return;
    }
    if (neededIndex > view.firstIndex()) {
      broker.raft().advanceLogStart(raftGroupId, neededIndex - 1);
    } else if (isEmpty(view)
        && staged.lowestIndex() != view.firstIndex()
        && (lastUsedIndex >= view.firstIndex()
            || TrimPoint.hasTooManyWithoutRecords(view.firstIndex(), view.appliedIndex()))) {
      // On the shard's thread: no release may come between the view and the table.
      Async.detach(LeaderReads.read(broker, raftGroupId, this::maybeRemoveAllButStaged));
    }
  }

  private boolean maybeRemoveAllButStaged(GroupView view) {
    PartitionMachine current = shared.machineOf(raftGroupId);
    if (!isEmpty(view) || current == null) {
      return false;
    }
    long lowestStaged = current.staged().summary().lowestIndex();
    long last =
        Math.min(view.durableIndex(), lowestStaged == 0 ? view.appliedIndex() : lowestStaged - 1);
    broker.raft().advanceLogStart(raftGroupId, last);
    return true;
  }

  public boolean trimsInTwoSteps() {
    return lastUsedIndex() != 0;
  }

  /** The last entry that staged, hid or listed records; 0 if none ever did. */
  private long lastUsedIndex() {
    return Math.max(machine.staged().summary().lastUsedIndex(), segments.list().state().getIndex());
  }

  /** Whether no reader needs a record of the log. */
  private boolean isEmpty(GroupView view) {
    return unrolledOffset(view, segments.list()) >= view.highWatermark();
  }

  /** The first offset that is kept and in no segment. */
  public static long unrolledOffset(GroupView view, SegmentList list) {
    return Math.max(view.logStartOffset(), list.endOffset());
  }

  /**
   * The log up to the last entry that is both applied and durable here. Its look-ups read the
   * store, so they must run on the read pool. They throw NOT_FOUND if the log was trimmed since the
   * view.
   */
  public PartitionLog log(GroupView view) {
    return of(view, segments.list(), AppendTimeBounds.ITSELF, any -> false);
  }

  /** The same, for an exact trim before an offset. Its look-ups may throw NotLoaded. */
  public PartitionLog log(GroupView view, long beforeOffset) {
    return of(
        view,
        segments.list(),
        AppendTimeBounds.ITSELF,
        segment -> cuts(view.logStartOffset(), segment) || cuts(beforeOffset, segment));
  }

  private static boolean cuts(long offset, Segment segment) {
    return segment.getFirstOffset() < offset && offset < segment.getEndOffset();
  }

  private PartitionLog of(
      GroupView view, SegmentList list, AppendTimeBounds timeBounds, Predicate<Segment> mayLoad) {
    long last = Math.min(view.appliedIndex(), view.durableIndex());
    long end;
    if (last < view.firstIndex()) {
      end = view.logStartOffset();
    } else if (last == view.commitIndex()) {
      end = view.highWatermark();
    } else {
      end = Math.max(view.logStartOffset(), store.header(raftGroupId, last).nextOffset());
    }
    return new PartitionLog(
        view.firstIndex(),
        last,
        view.logStartOffset(),
        Math.max(end, list.endOffset()),
        offset -> timeBounds.of(batchAt(list, offset, mayLoad)));
  }

  private LoggedBatch batchAt(SegmentList list, long offset, Predicate<Segment> mayLoad) {
    return offset < list.endOffset()
        ? segments.batchAt(list, offset, mayLoad)
        : unrolledPart(list, loggedAt(offset));
  }

  /** A segment may end inside a release. */
  private static LoggedBatch unrolledPart(SegmentList list, LoggedBatch whole) {
    return whole.firstOffset() >= list.endOffset()
        ? whole
        : new LoggedBatch(
            whole.index(),
            list.endOffset(),
            whole.nextOffset(),
            whole.appendTimeMs(),
            list.state().getEndBytes(),
            whole.endBytes());
  }

  /** The bytes of all batches before an offset of the log; estimated inside a release. Blocks. */
  public long bytesBefore(long offset) {
    LoggedBatch batch = loggedAt(offset - 1);
    double after =
        (double) (batch.nextOffset() - offset) / (batch.nextOffset() - batch.firstOffset());
    return batch.endBytes() - (long) (after * (batch.endBytes() - batch.startBytes()));
  }

  /** The batch of the log that has an offset. Blocks. */
  public LoggedBatch loggedAt(long offset) {
    return logged(entryAt(offset), offset);
  }

  private LoggedBatch logged(@Nullable Entry entry, long offset) {
    return entry == null ? lostAt(offset) : LoggedBatch.of(entry.index(), entry.payload());
  }

  /**
   * A lost batch takes its time and position from a later one, so no limit removes it or earlier
   * records too soon. The steps double, because many batches may be lost in a row.
   */
  private LoggedBatch lostAt(long offset) {
    GroupView view = broker.raft().view(raftGroupId);
    if (view == null || offset < view.logStartOffset()) {
      throw notFound(offset);
    }
    long index = indexOf(offset);
    long nextOffset = store.header(raftGroupId, index).nextOffset();
    long endOffset = log(view).endOffset();
    Entry entry = null;
    for (long ahead = 0; entry == null && nextOffset + ahead < endOffset; ahead = 2 * ahead + 1) {
      entry = entryAt(nextOffset + ahead);
    }
    LoggedBatch later = entry == null ? null : LoggedBatch.of(entry.index(), entry.payload());
    long bytes = later == null ? machine.loggedBytes() : later.startBytes();
    return new LoggedBatch(
        index,
        Math.min(offset, unreadable.offsetBefore(view, index)),
        nextOffset,
        later == null ? broker.wallMillis() : later.appendTimeMs(),
        bytes,
        bytes);
  }

  /** Null if the entry was given up, or its last copy is damaged. Neither may stop retention. */
  private @Nullable Entry entryAt(long offset) {
    Entry entry;
    long index = indexOf(offset);
    try {
      entry = store.read(raftGroupId, index, index, 1).get(0);
    } catch (StoreException e) {
      if (!unreadable.isLastCopy(e)) {
        throw e;
      }
      broker.raft().report(raftGroupId, e);
      return null;
    }
    if (entry.kind() == EntryKind.LOST) {
      return null;
    }
    // If the log was trimmed since the view, it may begin with an entry without records.
    if (entry.kind() != EntryKind.DATA
        || StoredBatches.read(entry.payload()).fromOffset() > offset) {
      throw notFound(offset);
    }
    return entry;
  }

  private long indexOf(long offset) {
    GroupView view = broker.raft().view(raftGroupId);
    long found = store.indexOfOffset(raftGroupId, offset);
    if (view == null || !StoreSearch.isOfLog(view, found)) {
      throw notFound(offset);
    }
    return found;
  }

  private StoreException notFound(long offset) {
    return new StoreException(
        StoreException.Reason.NOT_FOUND, "Raft group " + raftGroupId + " has no offset " + offset);
  }

  /** The first batch that is kept, if it has been asked for before. Any thread. */
  public @Nullable LoggedBatch knownFirst(GroupView view) {
    First first = known(view);
    return first == null ? null : first.batch();
  }

  private @Nullable First known(GroupView view) {
    First first = cached;
    return first != null
            && first.startOffset() == view.logStartOffset()
            && first.copyEnd() == copyEnd(view)
            && first.version() == segments.list().version()
            && first.isOnlyUploaded() == segments.isOnlyUploaded(view.logStartOffset())
            && (first.unrolled() != null || isEmpty(view))
        ? first
        : null;
  }

  /** The first batch that is kept and in no segment; null if there is none on the disk. Blocks. */
  public @Nullable LoggedBatch firstUnrolled(GroupView view) {
    LoggedBatch _ = isEmpty(view) ? null : first(view);
    First first = known(view);
    return first == null ? null : first.unrolled();
  }

  /** The first batch that is kept; null if there is none. Read pool only. */
  public @Nullable LoggedBatch first(GroupView view) {
    LoggedBatch known = knownFirst(view);
    if (known != null || view.logStartOffset() == view.highWatermark()) {
      return known;
    }
    return segments.withList(list -> readFirst(view, list));
  }

  private LoggedBatch readFirst(GroupView view, SegmentList list) {
    boolean isOnlyUploaded = segments.isOnlyUploaded(view.logStartOffset());
    PartitionLog log = of(view, list, AppendTimeBounds.ITSELF, any -> false);
    long offset = unrolledOffset(view, list);
    boolean isListed = offset > view.logStartOffset();
    boolean isAllListed = isListed && offset >= log.endOffset();
    Entry entry = isAllListed ? null : entryAt(offset);
    LoggedBatch unrolled = isAllListed ? null : unrolledPart(list, logged(entry, offset));
    LoggedBatch found =
        isListed || unrolled == null
            ? segments.batchAt(list, view.logStartOffset(), any -> false)
            : unrolled;
    if (log.isEmpty()) {
      return found; // it is not on this disk yet
    }
    AppendTimeBounds timeBounds =
        AppendTimeBounds.of(log, found, broker.wallMillis() + FUTURE_MS_MIN);
    LoggedBatch first = timeBounds.of(found);
    long copyEnd = Math.min(copyEnd(view), log.endOffset());
    cached =
        new First(
            view.logStartOffset(),
            list.version(),
            isOnlyUploaded,
            first,
            timeBounds,
            unrolled == null ? null : timeBounds.of(unrolled),
            entry == null ? 0 : neededBy(entry),
            copyEnd,
            copyEnd > view.logStartOffset() ? timeBounds.of(log.batches().at(copyEnd - 1)) : null);
    return first;
  }

  private static long neededBy(Entry entry) {
    long keptFrom = StoredBatches.read(entry.payload()).transaction().keptFrom();
    return keptFrom == 0 ? entry.index() : keptFrom;
  }

  /**
   * Bytes of the batches that are kept, as retention counts them. It needs no object, so it may
   * count too many if {@link #startsInObject}. Read pool only.
   *
   * @throws StoreException if the start of the log cannot be read
   */
  long keptBytes(GroupView view) {
    LoggedBatch first = first(view);
    return first == null ? 0 : Math.max(0, machine.loggedBytes() - first.startBytes());
  }

  /** Whether the log starts inside a segment that is only in the object store. */
  boolean startsInObject(GroupView view) {
    SegmentList list = segments.list();
    long offset = view.logStartOffset();
    return list.isUploaded(offset)
        && cuts(offset, list.segments().get(list.numberOf(offset)))
        && segments.isOnlyUploaded(offset);
  }

  /** As {@link #keptBytes}, and exact. It may throw NotLoaded. */
  long exactKeptBytes(GroupView view) {
    SegmentList list = segments.list();
    long offset = view.logStartOffset();
    if (offset >= list.endOffset()) {
      return keptBytes(view);
    }
    int number = list.numberOf(offset);
    Segment segment = list.segments().get(number);
    Trimmed known = trimmed;
    if (known == null
        || known.startOffset() != offset
        || !known.segment().equals(segment.getName())) {
      long startBytes = segments.batchAt(list, offset, any -> true).startBytes();
      known = new Trimmed(offset, segment.getName(), startBytes - list.startBytes(number));
      trimmed = segments.isLost(segment) ? null : known;
    }
    return Math.max(0, machine.loggedBytes() - list.startBytes(number) - known.bytes());
  }

  private long copyEnd(GroupView view) {
    return Math.min(machine.mirror().state().getWriteOffset(), view.highWatermark());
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
    First first = known(view);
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
    AppendTimeBounds timeBounds = timeBounds(view);
    return segments.withList(list ->
        TrimPoint.beyond(
            stablePart(of(view, list, timeBounds, any -> false)), limits, end(view, limits), hold));
  }

  /**
   * Whether the log starts in a segment that is only in the object store, and may start so far
   * beyond its limits that {@link #beyondInObject} is worth its requests. Any thread; no read.
   */
  public boolean isOverdueInObject(GroupView view, RetentionLimits limits, RetentionHold hold) {
    SegmentList list = segments.list();
    long offset = view.logStartOffset();
    First known = known(view);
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
    AppendTimeBounds timeBounds = timeBounds(view);
    return segments.withList(list -> {
      Predicate<Segment> isFirst = segment -> segment.getFirstOffset() <= view.logStartOffset();
      PartitionLog log = stablePart(of(view, list, timeBounds, isFirst));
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
    AppendTimeBounds timeBounds = timeBounds(view);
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
              segment.equals(edge) || (!whole.isNothing() && cuts(view.logStartOffset(), segment));
      return TrimPoint.beyond(stablePart(of(view, list, timeBounds, mayLoad)), limits, end, hold);
    });
  }

  /** The least that a segment's first batch can be. If limits keep it, they keep all. */
  private static LoggedBatch startOf(SegmentList list, int number) {
    Segment segment = list.segments().get(number);
    long offset = segment.getFirstOffset();
    long bytes = list.startBytes(number);
    return new LoggedBatch(1, offset, offset + 1, segment.getFirstAppendMs(), bytes, bytes);
  }

  private AppendTimeBounds timeBounds(GroupView view) {
    // Reading the first batch also finds the bounds on the append times of the later ones.
    LoggedBatch _ = first(view);
    First known = cached;
    return known == null ? AppendTimeBounds.ITSELF : known.timeBounds();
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

  /** The bytes of all batches since the partition's beginning. */
  public long loggedBytes() {
    return machine.loggedBytes();
  }

  /** Forgets the first batch, when this replica does not lead. */
  public void forget() {
    cached = null;
    keptInObject = null;
  }

  /** The lowest index that readers may need; 0 unless the first batch is known. Any thread. */
  private long neededIndex(GroupView view) {
    First first = cached;
    return first != null && first.startOffset() <= view.logStartOffset() && !isEmpty(view)
        ? first.neededIndex()
        : 0;
  }
}
