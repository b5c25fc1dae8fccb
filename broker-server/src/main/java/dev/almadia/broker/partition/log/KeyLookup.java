// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.KeyDigest;
import dev.almadia.broker.partition.core.segment.KeyTable;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.transaction.KafkaTransactionTable;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest record of a key in one replica. It looks among the keys of the log, and then in
 * the key indexes of the segments, newest first. The first look-up reads the log's keys and later
 * ones add the new ones, so writes pay nothing. Read pool only.
 *
 * <p>It reads beyond the last stable offset, because acknowledged writes lie there too. It skips
 * the batches of open Kafka transactions: a commit is answered only after its markers are applied.
 * When such a transaction has ended, the next look-up reads the log again from its first batch.
 */
final class KeyLookup {
  /** One look-up reads at most so much of the log; the next one goes on from there. */
  private static final long READ_BYTES_MAX = 32 << 20;

  private static final long PAGE_BYTES = 1 << 20;

  private final Partition partition;
  private final LogReader reader;
  private final LocalSegments local;

  // Set on the read pool, read by the thread of the segments.
  private volatile long rollBefore;

  /** The keys of an offset range of the log. */
  private final class LogKeys implements LocalSegments.Cached {
    final KeyTable table = new KeyTable();

    /** The first skipped offset of each transaction that was open, by its producer. */
    final Map<Long, Long> skipped = new TreeMap<>();

    /** The last offsets that were left out because they could not be read. */
    LostRange unread = LostRange.getDefaultInstance();

    /** The offsets that were given up. */
    final Set<LostRange> losses = new LinkedHashSet<>();

    final long fromOffset;
    long nextOffset;
    long nextIndex;

    LogKeys(long fromOffset) {
      this.fromOffset = fromOffset;
      this.nextOffset = fromOffset;
    }

    @Override
    public int memoryBytes() {
      return table.memoryBytes();
    }

    @Override
    public void evicted() {
      rollBefore = nextOffset;
    }
  }

  KeyLookup(Partition partition, LogReader reader, LocalSegments local) {
    this.partition = partition;
    this.reader = reader;
    this.local = local;
  }

  boolean needsRoll() {
    return rollBefore > partition.segments().list().endOffset();
  }

  void forget() {
    local.cache.invalidate(this);
  }

  Partition.@Nullable Latest latest(SegmentList list, KeyDigest key) {
    long place = placeInLog(list, key);
    for (int number = list.segments().size() - 1;
        number >= 0 && place == KeyTable.ABSENT;
        number--) {
      Segment segment = list.segments().get(number);
      // The read of a lost segment says that it is lost.
      if (!segment.hasKeys() && !partition.segments().isLost(segment)) {
        throw unindexed(segment.getFirstOffset(), segment.getEndOffset());
      }
      place = partition.segments().reads.placeOf(segment, file -> placeIn(file, key));
    }
    long offset = KeyTable.offsetOf(place);
    GroupView view = view();
    if (place == KeyTable.ABSENT || offset < view.logStartOffset()) {
      return null;
    }
    Scan scan =
        reader.scan(view, list, new Scan.Range(offset, 0, offset + 1, 1, 1), Scan.UNCHANGED);
    if (!scan.losses().isEmpty()) {
      forget(); // The record was given up after its key was read.
    }
    if (scan.batches().isEmpty()) {
      throw new StoreException(
          StoreException.Reason.NOT_FOUND, "offset " + offset + " is not in the view yet");
    }
    try {
      StoredBatches.Stored batch = StoredBatches.read(ByteSlices.of(scan.batches().get(0))).plain();
      return new Partition.Latest(
          StoredBatches.slice(batch, offset, 1, Long.MAX_VALUE), KeyTable.isTombstone(place));
    } catch (CodecException e) {
      throw Conversions.unreadable(offset, e);
    }
  }

  /** As {@link Partition#lostFrom}. */
  synchronized long lostFrom(SegmentList list, long offset) {
    LogKeys keys = (LogKeys) local.cache.getIfPresent(this);
    List<LostRange> losses = new ArrayList<>(list.losses());
    if (keys != null) {
      losses.addAll(keys.losses);
    }
    return losses.isEmpty()
        ? 0
        : LostRanges.within(losses, Math.max(offset, view().logStartOffset()), Long.MAX_VALUE)
            .stream()
            .mapToLong(loss -> loss.getToOffset() - loss.getFromOffset())
            .sum();
  }

  private long placeIn(SegmentReader file, KeyDigest key) {
    Segment segment = file.segment();
    if (!segment.hasKeys()) {
      throw unindexed(segment.getFirstOffset(), segment.getEndOffset());
    }
    return file.placeOf(key);
  }

  private synchronized long placeInLog(SegmentList list, KeyDigest key) {
    GroupView view = view();
    long unrolled = BatchLookup.unrolledOffset(view, list);
    LogKeys keys = (LogKeys) local.cache.getIfPresent(this);
    if (keys == null
        || keys.nextOffset < unrolled
        || keys.fromOffset > unrolled
        || (isLarge(keys) && keys.fromOffset < unrolled)) {
      keys = new LogKeys(unrolled);
    }
    long end = partition.appliedEnd(view);
    rewindToEnded(keys, unrolled);
    if (keys.nextOffset < end) {
      extend(keys, view, list, end);
      local.cache.put(this, keys);
    }
    if (keys.nextOffset < end) {
      rollBefore = isLarge(keys) ? keys.nextOffset : rollBefore;
      throw isLarge(keys) && partition.stableEnd(view) < keys.nextOffset
          ? partition
              .segments()
              .pending(
                  keys.nextOffset,
                  end,
                  "are indexed by key when an open Kafka transaction has ended; see 'almadia transactions list'")
          : unindexed(keys.nextOffset, end);
    }
    long place = keys.table.placeOf(key);
    if (Math.max(unrolled, KeyTable.offsetOf(place)) < keys.unread.getToOffset()) {
      // The damaged batch may have a newer value. This read fails until the damage has ended.
      long offset = Math.max(unrolled, keys.unread.getFromOffset());
      Scan _ = reader.scan(view, list, new Scan.Range(offset, 0, 1), Scan.UNCHANGED);
      forget();
      throw unindexed(offset, end);
    }
    return KeyTable.offsetOf(place) < unrolled ? KeyTable.ABSENT : place;
  }

  private void rewindToEnded(LogKeys keys, long unrolled) {
    for (var all = keys.skipped.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Long, Long> one = all.next();
      if (!partition.machine.kafka().isOpen(one.getKey(), one.getValue())) {
        keys.nextOffset = Math.min(keys.nextOffset, Math.max(unrolled, one.getValue()));
        keys.nextIndex = 0;
        all.remove();
      }
    }
  }

  /**
   * Whether a batch that the scan did not hide counts now. Its transaction may have ended since.
   */
  private boolean isCommitted(LogKeys keys, StoredBatches.Stored batch) {
    if (!KafkaBatches.isTransactional(batch)) {
      return true;
    }
    KafkaTransactionTable transactions = partition.machine.kafka();
    long producerId = KafkaBatches.first(batch).producerId();
    long offset = Math.max(keys.nextOffset, batch.firstOffset());
    if (transactions.isOpen(producerId, offset)) {
      keys.skipped.merge(producerId, offset, Math::min);
      return false;
    }
    return switch (transactions.aborted().fateOf(producerId, offset)) {
      case NOT_ABORTED -> true;
      case ABORTED -> false;
      case FORGOTTEN ->
          throw new StoreException(
              StoreException.Reason.NOT_FOUND, "offset " + offset + " was trimmed or rolled");
    };
  }

  private boolean isLarge(LogKeys keys) {
    return keys.table.size() > local.limits().records() * 3 / 2;
  }

  private void extend(LogKeys keys, GroupView view, SegmentList list, long end) {
    for (long bytes = 0; keys.nextOffset < end && bytes < READ_BYTES_MAX && !isLarge(keys); ) {
      Scan page;
      try {
        page =
            reader.scan(
                view,
                list,
                new Scan.Range(keys.nextOffset, keys.nextIndex, PAGE_BYTES).until(end),
                Scan.COMMITTED);
      } catch (BrokerException e) {
        skipDamage(keys, e);
        bytes += PAGE_BYTES;
        continue;
      }
      keys.losses.addAll(page.losses());
      for (ByteString stored : page.batches()) {
        StoredBatches.Stored batch = StoredBatches.read(ByteSlices.of(stored));
        if (isCommitted(keys, batch)) {
          BatchRecords.forEach(
              batch,
              (offset, timeMs, key, isTombstone) -> {
                if (key != null) {
                  keys.table.put(key, offset, isTombstone);
                }
              });
        }
      }
      bytes += page.scannedBytes();
      keys.nextOffset = page.nextOffset();
      keys.nextIndex = page.nextIndex();
    }
  }

  /** Keys that were written after a damaged batch can still be answered. */
  private static void skipDamage(LogKeys keys, BrokerException failure) {
    long endOffset = ReadErrors.endOf(failure);
    if (endOffset <= keys.nextOffset) {
      throw failure;
    }
    if (endOffset > keys.unread.getToOffset()) {
      keys.unread = LostRanges.of(keys.nextOffset, endOffset, 0);
    }
    keys.nextOffset = endOffset;
    keys.nextIndex = 0;
  }

  private GroupView view() {
    GroupView view = partition.view();
    if (view == null) {
      throw new StoreException(StoreException.Reason.NOT_FOUND, "the replica is closed");
    }
    return view;
  }

  private BrokerException unindexed(long fromOffset, long toOffset) {
    return partition.segments().pending(fromOffset, toOffset, "are still being indexed by key");
  }
}
