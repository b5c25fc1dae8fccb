// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.AppendTimeBounds;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.broker.partition.core.retention.TrimPoint;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.concurrent.CompletableFuture;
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
 */
public final class LogTrims {
  /** The clock skew between leaders stays below this. */
  private static final long FUTURE_MS_MIN = 1000;

  /**
   * The first batch of a log.
   *
   * @param startOffset the log start when the batch was read
   * @param version of the list at that time
   * @param batch the batch with its effective append time
   * @param timeBounds bounds on the append times of later batches
   * @param unrolled the first batch that is in no segment; null if there was none
   * @param neededIndex the lowest index that this or a later batch of the log names; 0 if there is
   *     none
   */
  private record First(
      long startOffset,
      long version,
      LoggedBatch batch,
      AppendTimeBounds timeBounds,
      @Nullable LoggedBatch unrolled,
      long neededIndex) {}

  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final LogStore store;
  private final long raftGroupId;
  private final PartitionMachine machine;
  private final PartitionSegments segments;

  // Written on the read pool, read by any thread. It is stale once the log's start has moved.
  private volatile @Nullable First cached;

  LogTrims(
      LocalPartitions shared,
      long raftGroupId,
      PartitionMachine machine,
      PartitionSegments segments) {
    this.segments = segments;
    this.shared = shared;
    this.broker = shared.broker;
    this.store = shared.parts.store();
    this.raftGroupId = raftGroupId;
    this.machine = machine;
  }

  /** Starts to remove the records before a point that was found in applied entries. */
  public void trim(TrimPoint point) {
    if (!trimsInTwoSteps()) {
      broker.raft().advanceLogStart(raftGroupId, point.index());
    } else if (point.records() > 0) {
      var unused = hideBefore(point.startOffset());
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
      var unused = LeaderReads.read(broker, raftGroupId, this::maybeRemoveAllButStaged);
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
    return of(view, segments.list(), AppendTimeBounds.ITSELF);
  }

  private PartitionLog of(GroupView view, SegmentList list, AppendTimeBounds timeBounds) {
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
        offset -> timeBounds.of(batchAt(list, offset)));
  }

  private LoggedBatch batchAt(SegmentList list, long offset) {
    return offset < list.endOffset()
        ? segments.batchAt(list, offset)
        : unrolledPart(list, entryAt(offset));
  }

  /** A segment may end inside a release. */
  private static LoggedBatch unrolledPart(SegmentList list, Entry entry) {
    LoggedBatch whole = LoggedBatch.of(entry.index(), entry.payload());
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
    Entry entry = entryAt(offset - 1);
    LoggedBatch batch = LoggedBatch.of(entry.index(), entry.payload());
    double after =
        (double) (batch.nextOffset() - offset) / (batch.nextOffset() - batch.firstOffset());
    return batch.endBytes() - (long) (after * (batch.endBytes() - batch.startBytes()));
  }

  private Entry entryAt(long offset) {
    long index = store.indexOfOffset(raftGroupId, offset);
    if (index != 0) {
      Entry entry = store.read(raftGroupId, index, index, 1).get(0);
      // If the log was trimmed since the view, it may begin with an entry without records.
      if (entry.kind() == EntryKind.DATA
          && StoredBatches.read(entry.payload()).firstOffset() <= offset) {
        return entry;
      }
    }
    throw new StoreException(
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
            && first.version() == segments.list().version()
            && (first.unrolled() != null || isEmpty(view))
        ? first
        : null;
  }

  /** The first batch that is kept and in no segment; null if there is none on the disk. Blocks. */
  public @Nullable LoggedBatch firstUnrolled(GroupView view) {
    LoggedBatch unused = isEmpty(view) ? null : first(view);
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
    PartitionLog log = of(view, list, AppendTimeBounds.ITSELF);
    long offset = unrolledOffset(view, list);
    boolean isListed = offset > view.logStartOffset();
    Entry entry = isListed && offset >= log.endOffset() ? null : entryAt(offset);
    LoggedBatch unrolled = entry == null ? null : unrolledPart(list, entry);
    LoggedBatch found =
        isListed || unrolled == null ? segments.batchAt(list, view.logStartOffset()) : unrolled;
    if (log.isEmpty()) {
      return found; // it is not on this disk yet
    }
    AppendTimeBounds timeBounds =
        AppendTimeBounds.of(log, found, broker.wallMillis() + FUTURE_MS_MIN);
    LoggedBatch first = timeBounds.of(found);
    cached =
        new First(
            view.logStartOffset(),
            list.version(),
            first,
            timeBounds,
            unrolled == null ? null : timeBounds.of(unrolled),
            entry == null ? 0 : neededBy(entry));
    return first;
  }

  private static long neededBy(Entry entry) {
    long keptFrom = StoredBatches.read(entry.payload()).transaction().keptFrom();
    return keptFrom == 0 ? entry.index() : keptFrom;
  }

  /**
   * Bytes of the batches that are kept, as retention counts them. Read pool only.
   *
   * @throws StoreException if the start of the log cannot be read
   */
  long keptBytes(GroupView view) {
    LoggedBatch first = first(view);
    return first == null ? 0 : Math.max(0, machine.loggedBytes() - first.startBytes());
  }

  /** Finds the trim point of a led partition for these limits. Read pool only. */
  public TrimPoint beyond(GroupView view, RetentionLimits limits, RetentionHold hold) {
    // Reading the first batch also finds the bounds on the append times of the later ones.
    LoggedBatch unused = first(view);
    First known = cached;
    AppendTimeBounds timeBounds = known == null ? AppendTimeBounds.ITSELF : known.timeBounds();
    return segments.withList(
        list ->
            TrimPoint.beyond(
                stablePart(of(view, list, timeBounds)), limits, end(view, limits), hold));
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
    cached = null;
  }

  /** The lowest index that readers may need; 0 unless the first batch is known. Any thread. */
  private long neededIndex(GroupView view) {
    First first = cached;
    return first != null && first.startOffset() <= view.logStartOffset() && !isEmpty(view)
        ? first.neededIndex()
        : 0;
  }
}
