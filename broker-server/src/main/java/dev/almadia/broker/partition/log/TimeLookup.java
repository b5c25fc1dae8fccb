// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.StandIn;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Finds the first record at or after a time in the committed part of a log. Read pool only.
 *
 * <p>Each entry's header holds the highest timestamp so far, so a search over headers finds the
 * entry. That fails after a record with a timestamp far in the future: brokers of the first version
 * copied it into all later headers, where it outlives the record. The look-up then searches the
 * batches' append times. Those may differ from the records' timestamps, so it scans on from there.
 * After {@link #SCAN_BYTES_MAX} it returns an offset before the record.
 */
final class TimeLookup implements EntryBatches.Receiver {
  /** Bytes to scan before falling back from headers to append times. */
  private static final long HEADER_SCAN_BYTES = 1 << 20;

  /** Most bytes to scan after the offset that append times give. */
  private static final long SCAN_BYTES_MAX = 8 << 20;

  /** Records are still found if their producer's clock was ahead by this much. */
  private static final long AHEAD_MS = TimeUnit.MINUTES.toMillis(1);

  /** A log, whose entries may come from memory or from the store. */
  interface Log {
    /** Index of the first entry whose header has this timestamp or a higher one. */
    long indexOfTime(long timestampMs);

    /** Index of an entry at or shortly before the one that holds this offset. */
    long indexOfOffset(long offset);

    /** Entries from an index on, at least one. */
    List<Entry> entries(long index, long bytesMax);

    /** The batch with its records inflated. */
    StoredBatches.Stored plain(StoredBatches.Stored batch);

    /** Reads the batches of data entries. */
    default EntryBatches batches() {
      return new EntryBatches((from, to, bytesMax) -> entries(from, bytesMax));
    }
  }

  private final Log log;
  private final long lastIndex;
  private final long endOffset;
  private final long timestampMs;

  /** First offset that was not looked at yet. */
  private long nextOffset;

  private boolean isFound;

  /**
   * Creates a look-up; {@link #offset} runs it.
   *
   * @param lastIndex last entry that is committed
   * @param startOffset first offset that is kept
   * @param endOffset offset after the last record that is committed
   */
  TimeLookup(Log log, long lastIndex, long startOffset, long endOffset, long timestampMs) {
    this.log = log;
    this.lastIndex = lastIndex;
    this.nextOffset = startOffset;
    this.endOffset = endOffset;
    this.timestampMs = timestampMs;
  }

  /** Offset of the record; the end if there is none. */
  long offset() {
    if (!scan(log.indexOfTime(timestampMs), HEADER_SCAN_BYTES) && nextOffset < endOffset) {
      nextOffset = firstAppendedAt(timestampMs - AHEAD_MS);
      if (nextOffset < endOffset) {
        boolean _ = scan(log.indexOfOffset(nextOffset), SCAN_BYTES_MAX);
      }
    }
    return nextOffset;
  }

  /** Scans up to this many bytes; returns whether the record is at {@link #nextOffset}. */
  private boolean scan(long from, long bytesMax) {
    long index = from;
    long bytes = 0;
    while (index <= lastIndex && bytes < bytesMax && nextOffset < endOffset) {
      long offset = nextOffset;
      for (Entry entry : log.entries(index, Math.min(HEADER_SCAN_BYTES, bytesMax - bytes))) {
        if (entry.index() > lastIndex) {
          break;
        }
        bytes += weightOf(entry);
        if (entry.kind() == EntryKind.LOST) {
          nextOffset = Math.max(nextOffset, StandIn.of(entry).firstOffset());
        }
        if (EntryBatches.hasOffsetsFrom(entry, nextOffset) && isIn(entry)) {
          return true;
        }
        index = entry.index() + 1;
        nextOffset = Math.max(nextOffset, entry.nextOffset());
      }
      if (nextOffset == offset) {
        // The page was staged or trimmed.
        index = Math.max(index, log.indexOfOffset(nextOffset));
      }
    }
    if (index > lastIndex) {
      nextOffset = endOffset;
    }
    return false;
  }

  /** Staged entries count with their release, and trimmed ones not at all. */
  private long weightOf(Entry entry) {
    return entry.kind() == EntryKind.DATA && entry.nextOffset() > nextOffset
        ? entry.costBytes() + StoredBatches.read(entry.payload()).transaction().releasedBytes()
        : 0;
  }

  private boolean isIn(Entry entry) {
    if (entry.header().maxTimestampMs() < timestampMs) {
      return false;
    }
    log.batches().read(entry, nextOffset, this);
    return isFound;
  }

  @Override
  public long fromTimeMs() {
    return timestampMs;
  }

  @Override
  public long bytesToRead() {
    return HEADER_SCAN_BYTES;
  }

  /** Moves on to the batch's first record at or after the time, or past the batch. */
  @Override
  public boolean take(ReadableBatch readable) {
    // The log may start inside the batch.
    StoredBatches.Stored batch =
        StoredBatches.slice(
            log.plain(readable.stored()), nextOffset, Long.MAX_VALUE, Long.MAX_VALUE);
    int number = RecordRanges.firstAtOrAfter(batch.records(), timestampMs, batch.appendTimeMs());
    isFound = number < batch.count();
    nextOffset = Math.max(nextOffset, isFound ? batch.offsetOf(number) : batch.nextOffset());
    return !isFound;
  }

  /** The record may have been among the lost ones, so the reader must meet them. */
  @Override
  public boolean lose(LostRange loss) {
    nextOffset = Math.max(nextOffset, loss.getFromOffset());
    isFound = true;
    return false;
  }

  /** Offset of the first batch from the next offset on that was appended then or later. */
  private long firstAppendedAt(long timeMs) {
    long low = nextOffset;
    long high = endOffset;
    while (low < high) {
      Entry entry = entryAt(low + (high - low) / 2);
      if (entry.kind() == EntryKind.LOST) {
        high = Math.max(low, StandIn.of(entry).firstOffset());
        continue;
      }
      StoredBatches.Stored middle = StoredBatches.read(entry.payload());
      if (middle.appendTimeMs() < timeMs) {
        low = middle.nextOffset();
      } else {
        high = Math.max(low, middle.fromOffset());
      }
    }
    return low;
  }

  private Entry entryAt(long offset) {
    long index = log.indexOfOffset(offset);
    while (true) {
      Entry entry = log.entries(index, 1).get(0);
      if (EntryBatches.hasOffsetsFrom(entry, offset)) {
        return entry;
      }
      index = entry.index() + 1;
    }
  }
}
