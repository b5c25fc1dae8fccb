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
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import org.jspecify.annotations.Nullable;

/**
 * The first batch that one partition keeps. It is cached, so the partition's size and age are known
 * without a read. Any thread, but methods that read the store must run on the read pool.
 */
public final class LogHead {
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
  record First(
      long startOffset,
      long version,
      boolean isOnlyUploaded,
      LoggedBatch batch,
      AppendTimeBounds timeBounds,
      @Nullable LoggedBatch unrolled,
      long neededIndex,
      long copyEnd,
      @Nullable LoggedBatch lastCopied) {}

  private final BrokerContext broker;
  private final PartitionMachine machine;
  private final PartitionSegments segments;
  private final BatchLookup batches;

  // Written on the read pool, read by any thread. It is stale once the log's start has moved.
  private volatile @Nullable First cached;

  /** The bytes that trims have removed from a segment, when the log started at an offset. */
  private record Trimmed(long startOffset, String segment, long bytes) {}

  // Written and read on the read pool. It spares reads of the object store.
  private volatile @Nullable Trimmed trimmed;

  LogHead(
      BrokerContext broker,
      PartitionMachine machine,
      PartitionSegments segments,
      BatchLookup batches) {
    this.broker = broker;
    this.machine = machine;
    this.segments = segments;
    this.batches = batches;
  }

  /** The first batch that is kept, if it has been asked for before. Any thread. */
  public @Nullable LoggedBatch knownFirst(GroupView view) {
    First first = known(view);
    return first == null ? null : first.batch();
  }

  /** The cached first batch; null if there is none, or it is stale. */
  @Nullable First known(GroupView view) {
    First first = cached;
    return first != null
            && first.startOffset() == view.logStartOffset()
            && first.copyEnd() == copyEnd(view)
            && first.version() == segments.list().version()
            && first.isOnlyUploaded() == segments.isOnlyUploaded(view.logStartOffset())
            && (first.unrolled() != null || batches.isEmpty(view))
        ? first
        : null;
  }

  /** The first batch that is kept and in no segment; null if there is none on the disk. Blocks. */
  public @Nullable LoggedBatch firstUnrolled(GroupView view) {
    LoggedBatch _ = batches.isEmpty(view) ? null : first(view);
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
    PartitionLog log = batches.log(view, list, AppendTimeBounds.ITSELF, any -> false);
    long offset = BatchLookup.unrolledOffset(view, list);
    boolean isListed = offset > view.logStartOffset();
    boolean isAllListed = isListed && offset >= log.endOffset();
    Entry entry = isAllListed ? null : batches.entryAt(offset);
    LoggedBatch unrolled =
        isAllListed ? null : BatchLookup.unrolledPart(list, batches.logged(entry, offset));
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
        && BatchLookup.cuts(offset, list.segments().get(list.numberOf(offset)))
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

  AppendTimeBounds timeBounds(GroupView view) {
    // Reading the first batch also finds the bounds on the append times of the later ones.
    LoggedBatch _ = first(view);
    First known = cached;
    return known == null ? AppendTimeBounds.ITSELF : known.timeBounds();
  }

  /** The lowest index that readers may need; 0 unless the first batch is known. Any thread. */
  long neededIndex(GroupView view) {
    First first = cached;
    return first != null && first.startOffset() <= view.logStartOffset() && !batches.isEmpty(view)
        ? first.neededIndex()
        : 0;
  }

  void forget() {
    cached = null;
  }
}
