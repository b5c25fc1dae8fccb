// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import java.util.ArrayList;
import java.util.List;

/**
 * One scan of a partition: its range, and the batches that a sink has encoded so far. One thread.
 */
public final class Scan {
  /** The most bytes of plain records that one scan filters; about 20 ms of work. */
  public static final long FILTERED_BYTES_MAX = 4 << 20;

  /** A filter may drop most records, so it gets this many bytes of entries at once. */
  private static final long FILTER_LOAD_BYTES = 1 << 20;

  /**
   * Where a scan starts and ends. It returns at least one record, however large.
   *
   * @param index an entry at or shortly before the one that holds the offset; 0 if unknown
   * @param endOffset exclusive end, above the offset
   */
  public record Range(long offset, long index, long endOffset, long recordsMax, long bytesMax) {
    /** A range that only its bytes limit. */
    public Range(long offset, long index, long bytesMax) {
      this(offset, index, Long.MAX_VALUE, Long.MAX_VALUE, bytesMax);
    }
  }

  /** Encodes stored batches for one protocol. */
  public interface Sink {
    /**
     * Adds the batch's records from {@link Scan#nextOffset} on, as far as they fit, or stops the
     * scan.
     */
    void encode(ReadableBatch batch, Scan scan);

    /** Whether it may leave records out. */
    default boolean filters() {
      return false;
    }
  }

  private final Range range;
  private final Sink sink;
  private final boolean mayBlock;
  private final List<ByteString> batches = new ArrayList<>();
  private long nextOffset;
  private long nextIndex;
  private long bytes;
  private long records;
  private long filteredBytes;
  private boolean isFull;

  Scan(Range range, Sink sink, long index, boolean mayBlock) {
    this.range = range;
    this.sink = sink;
    this.mayBlock = mayBlock;
    this.nextOffset = range.offset();
    this.nextIndex = index;
  }

  public Range range() {
    return range;
  }

  /** Whether the sink may inflate or convert a batch. */
  public boolean mayBlock() {
    return mayBlock;
  }

  public List<ByteString> batches() {
    return batches;
  }

  public long records() {
    return records;
  }

  public long bytes() {
    return bytes;
  }

  /** The bytes of plain records that a filter has looked at. */
  public long filteredBytes() {
    return filteredBytes;
  }

  public long nextOffset() {
    return nextOffset;
  }

  /** The entry to go on with. It is the last one again if that was taken in part. */
  public long nextIndex() {
    return nextIndex;
  }

  public long bytesLeft() {
    return Math.max(1, range.bytesMax() - bytes);
  }

  public long recordsLeft() {
    return Math.min(range.recordsMax() - records, range.endOffset() - nextOffset);
  }

  /** Whether a batch of this size may be added. The first one always may. */
  public boolean fits(long batchBytes) {
    return batches.isEmpty() || bytes + batchBytes <= range.bytesMax();
  }

  /** Adds a batch with so many records. */
  public void add(ByteString batch, long count) {
    batches.add(batch);
    bytes += batch.size();
    records += count;
  }

  /** Moves on to an offset, after a filter has looked at so many bytes. */
  public void advance(long offset, long filtered) {
    nextOffset = offset;
    filteredBytes += filtered;
    isFull = recordsLeft() <= 0 || bytes >= range.bytesMax() || filteredBytes >= FILTERED_BYTES_MAX;
  }

  /** Adds the records up to an offset, or stops if they do not fit. */
  public void addIfItFits(ByteString batch, long endOffset) {
    if (fits(batch.size())) {
      add(batch, endOffset - nextOffset);
      advance(endOffset, 0);
    } else {
      stop();
    }
  }

  public void stop() {
    isFull = true;
  }

  boolean isFull() {
    return isFull;
  }

  long bytesToLoad() {
    return sink.filters() ? FILTER_LOAD_BYTES : bytesLeft();
  }

  long scannedBytes() {
    return Math.max(bytes, filteredBytes);
  }

  /** Skips entries that hold no record from the next offset on. */
  void skipTo(long index) {
    nextIndex = index;
  }

  /** Passes the batches of committed entries to the sink, until it has enough. */
  void take(List<Entry> entries, long commitIndex, EntryBatches source) {
    for (Entry entry : entries) {
      nextIndex = entry.index();
      if (nextIndex > commitIndex || isFull) {
        return;
      }
      if (entry.kind() == EntryKind.STAGED) {
        source.passed(entry);
      } else if (entry.kind() == EntryKind.DATA && entry.nextOffset() > nextOffset) {
        source.read(entry, nextOffset, receiver);
        if (nextOffset < entry.nextOffset()) {
          stop();
          return;
        }
      }
      nextIndex++;
    }
  }

  private final EntryBatches.Receiver receiver =
      new EntryBatches.Receiver() {
        @Override
        public long bytesToRead() {
          return bytesToLoad();
        }

        @Override
        public boolean take(ReadableBatch batch) {
          sink.encode(batch, Scan.this);
          return !isFull && nextOffset == batch.stored().nextOffset();
        }
      };
}
