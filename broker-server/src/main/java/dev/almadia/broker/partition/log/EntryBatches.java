// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.StagedRange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns the data entries of one read into batches. A plain entry is one batch. A release is one
 * batch for each range of staged records that it names. One thread.
 *
 * <p>A read passes staged entries before it meets their release. They are kept for that moment, so
 * that the store is not asked for them twice.
 */
final class EntryBatches {
  private static final long PASSED_BYTES_MAX = 8 << 20;

  /** Loads the staged entries that a release names. */
  interface Source {
    /** Consecutive entries, at least one; none if this read may not wait for the store. */
    List<Entry> entries(long fromIndex, long toIndex, long bytesMax);
  }

  /** Takes the batches. */
  interface Receiver {
    /** About how many more bytes it takes. */
    long bytesToRead();

    /** Takes a batch, and says whether it wants the next one. */
    boolean take(ReadableBatch batch);

    /** Takes offsets that were given up, and says whether it wants what follows. */
    boolean lose(LostRange loss);

    /** Released batches whose records are all before this time are left out, unread. */
    default long fromTimeMs() {
      return Long.MIN_VALUE;
    }
  }

  private final Source source;
  private final Map<Long, Entry> staged = new HashMap<>();
  private long stagedBytes;

  EntryBatches(Source source) {
    this.source = source;
  }

  /** Whether an entry has records at or after an offset, or had them before it was given up. */
  static boolean hasOffsetsFrom(Entry entry, long offset) {
    return (entry.kind() == EntryKind.DATA || entry.kind() == EntryKind.LOST)
        && entry.nextOffset() > offset;
  }

  /** Keeps a staged entry for a release that may follow. */
  void passed(Entry entry) {
    if (stagedBytes > PASSED_BYTES_MAX) {
      staged.clear();
      stagedBytes = 0;
    }
    staged.put(entry.index(), entry);
    stagedBytes += entry.costBytes();
  }

  /**
   * Gives a data entry's batches to a receiver, from the one that holds an offset on. If the entry
   * was given up, the offset must lie in it.
   */
  void read(Entry entry, long fromOffset, Receiver receiver) {
    if (entry.kind() == EntryKind.LOST) {
      boolean _ =
          receiver.lose(
              LostRanges.of(fromOffset, entry.nextOffset(), entry.header().maxTimestampMs()));
      return;
    }
    ByteSlice payload = ByteSlice.of(entry.payloadView());
    StoredBatches.Stored stored = StoredBatches.read(payload);
    if (!stored.transaction().isRelease()) {
      boolean _ = receiver.take(ReadableBatch.of(payload, stored));
      return;
    }
    List<StagedRange> ranges = new ArrayList<>();
    stored
        .transaction()
        .release()
        .getPartsList()
        .forEach(part -> ranges.addAll(part.getRangesList()));
    long offset = stored.firstOffset();
    for (int i = 0; i < ranges.size(); i++) {
      StagedRange range = ranges.get(i);
      long latestMs =
          Math.max(
              range.getHighestTimestampMs(),
              range.getSomeWithoutTimestamp() ? stored.appendTimeMs() : 0);
      if (offset + range.getRecordCount() > fromOffset && latestMs >= receiver.fromTimeMs()) {
        Entry holder = holderOf(ranges.subList(i, ranges.size()), receiver.bytesToRead());
        boolean goesOn =
            holder != null
                && (holder.kind() == EntryKind.LOST
                    ? receiver.lose(
                        LostRanges.of(offset, offset + range.getRecordCount(), latestMs))
                    : receiver.take(batchOf(holder, range, stored, offset)));
        if (!goesOn) {
          return;
        }
      }
      offset += range.getRecordCount();
    }
  }

  /** The entry of the first range. Entries of the next ranges that follow it are read with it. */
  private @Nullable Entry holderOf(List<StagedRange> ranges, long bytesMax) {
    long fromIndex = ranges.get(0).getIndex();
    Entry known = staged.get(fromIndex);
    if (known != null) {
      return known;
    }
    int run = 1;
    while (run < ranges.size()
        && ranges.get(run).getIndex() == fromIndex + run
        && !staged.containsKey(fromIndex + run)) {
      run++;
    }
    List<Entry> entries = source.entries(fromIndex, fromIndex + run - 1, run == 1 ? 1 : bytesMax);
    entries.forEach(this::passed);
    return entries.isEmpty() ? null : entries.get(0);
  }

  private static ReadableBatch batchOf(
      Entry holder, StagedRange range, StoredBatches.Stored release, long offset) {
    if (holder.kind() != EntryKind.STAGED || holder.term() != range.getTerm()) {
      throw corrupt(offset, "entry " + holder.index() + " is not the one that was staged");
    }
    try {
      return ReadableBatch.released(ByteSlice.of(holder.payloadView()), range, release, offset);
    } catch (CodecException e) {
      throw corrupt(offset, String.valueOf(e.problem()));
    }
  }

  private static StoreException corrupt(long offset, String why) {
    return new StoreException(
        StoreException.Reason.CORRUPT, "the batch at offset " + offset + " cannot be read: " + why);
  }
}
