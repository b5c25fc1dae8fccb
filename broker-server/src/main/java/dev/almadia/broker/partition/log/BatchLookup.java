// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.AppendTimeBounds;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.PartitionLog;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.StoreException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the batch that has an offset, in one partition's log or in its segments. It keeps no state.
 * Any thread, but methods that read the store must run on the read pool.
 */
public final class BatchLookup {
  private final BrokerContext broker;
  private final LogStore store;
  private final long raftGroupId;
  private final PartitionMachine machine;
  private final PartitionSegments segments;
  private final UnreadableEntries unreadable;

  BatchLookup(
      LocalPartitions shared,
      long raftGroupId,
      PartitionMachine machine,
      PartitionSegments segments,
      UnreadableEntries unreadable) {
    this.broker = shared.broker;
    this.store = shared.parts.store();
    this.raftGroupId = raftGroupId;
    this.machine = machine;
    this.segments = segments;
    this.unreadable = unreadable;
  }

  /** Whether no reader needs a record of the log. */
  boolean isEmpty(GroupView view) {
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
    return log(view, segments.list(), AppendTimeBounds.ITSELF, any -> false);
  }

  /** The same, for an exact trim before an offset. Its look-ups may throw NotLoaded. */
  public PartitionLog log(GroupView view, long beforeOffset) {
    return log(
        view,
        segments.list(),
        AppendTimeBounds.ITSELF,
        segment -> cuts(view.logStartOffset(), segment) || cuts(beforeOffset, segment));
  }

  static boolean cuts(long offset, Segment segment) {
    return segment.getFirstOffset() < offset && offset < segment.getEndOffset();
  }

  /** The same with a given list, bounds on append times, and choice of the objects to read. */
  PartitionLog log(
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
  static LoggedBatch unrolledPart(SegmentList list, LoggedBatch whole) {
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

  LoggedBatch logged(@Nullable Entry entry, long offset) {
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
  @Nullable Entry entryAt(long offset) {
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
}
