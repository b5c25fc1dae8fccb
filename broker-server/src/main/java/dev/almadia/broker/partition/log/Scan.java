// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.transaction.AbortedRanges;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.MirrorStamp;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

    /** The same range, up to this end at most. */
    public Range until(long end) {
      return new Range(offset, index, Math.min(endOffset, end), recordsMax, bytesMax);
    }
  }

  /** Passes whole batches as they are stored, in any form. */
  public static final Sink UNCHANGED =
      (batch, scan) -> scan.addIfItFits(batch.stored(), batch.bytes(), batch.stored().nextOffset());

  /** As {@link #UNCHANGED}, without markers and aborted batches. */
  public static final Sink COMMITTED =
      (batch, scan) -> {
        if (!scan.maybeHide(batch)) {
          UNCHANGED.encode(batch, scan);
        }
      };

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

    /**
     * Whether its reader is told of records that were given up. A scan then has either batches or
     * one loss. Other scans pass losses like gaps.
     */
    default boolean tellsLoss() {
      return false;
    }
  }

  private final Range range;
  private final Sink sink;
  private final boolean mayBlock;
  private final SegmentList list;
  private final AbortedRanges aborted;
  private final PooledBuffers buffers;
  private final List<ByteString> batches = new ArrayList<>();
  private final List<LostRange> losses = new ArrayList<>();
  private long nextOffset;
  private long nextIndex;
  private long bytes;
  private long records;
  private long filteredBytes;
  private boolean isFull;
  private boolean isAborted;

  /** The entry of the batch that the sink has now; null if that is from a segment. */
  private @Nullable Entry current;

  /** The batch says itself whether it is aborted, so no aborted range knows it. */
  private boolean carriesFate;

  /** A scan whose buffers are null may not block. */
  Scan(
      Range range,
      Sink sink,
      SegmentList list,
      AbortedRanges aborted,
      @Nullable PooledBuffers buffers) {
    this.aborted = aborted;
    this.list = list;
    this.range = range;
    this.sink = sink;
    this.mayBlock = buffers != null;
    this.buffers = buffers == null ? PooledBuffers.NONE : buffers;
    this.nextOffset = range.offset();
  }

  public Range range() {
    return range;
  }

  /** The segments at the time of the scan, and what compaction had removed. */
  public SegmentList list() {
    return list;
  }

  /** Whether the sink may inflate or convert a batch. */
  public boolean mayBlock() {
    return mayBlock;
  }

  /** Whether the batch that the sink has now is of an aborted Kafka transaction. */
  public boolean isAborted() {
    return isAborted;
  }

  /**
   * The first offset of the transaction that this aborted batch or abort marker belongs to; -1 for
   * the marker of a transaction without records here. Segments and mirrors do not keep that offset,
   * so the batch's own stands in.
   */
  public long abortedFrom(KafkaBatch batch) {
    long inside = Math.max(0, batch.baseOffset() - (batch.isControl() ? 1 : 0));
    long firstOffset = aborted.firstOffsetOf(batch.producerId(), inside);
    boolean isKnown =
        firstOffset >= 0
            || (batch.isControl()
                && !carriesFate
                && aborted.fateOf(batch.producerId(), inside) != AbortedRanges.Fate.FORGOTTEN);
    return isKnown ? firstOffset : batch.baseOffset();
  }

  /** Moves past the batch that the sink has now, if it is aborted or a marker. */
  public boolean maybeHide(ReadableBatch batch) {
    boolean isHidden = isAborted || KafkaBatches.isMarker(batch.stored());
    if (isHidden) {
      advance(Math.min(batch.stored().nextOffset(), range.endOffset()), batch.bytes().size());
    }
    return isHidden;
  }

  public List<ByteString> batches() {
    return batches;
  }

  /** The offsets that were given up among those that it has passed, ascending. */
  public List<LostRange> losses() {
    return losses;
  }

  /** The memory of the batches. */
  public PooledBuffers buffers() {
    return buffers;
  }

  /** Copies batches that fill little of the buffers, because readers count only batch bytes. */
  void shrink() {
    if (bytes < buffers.bytes() / 2) {
      batches.replaceAll(batch -> UnsafeByteOperations.unsafeWrap(batch.toByteArray()));
      buffers.release();
    }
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

  /**
   * The entry to go on with; 0 in a segment. It is the last one again if that was taken in part.
   */
  public long nextIndex() {
    return nextIndex;
  }

  public long bytesLeft() {
    return Math.max(1, range.bytesMax() - bytes);
  }

  /** How many records of a batch may be added, from the next offset on. */
  public long recordsLeft(StoredBatches.Stored batch) {
    return Math.min(
        range.recordsMax() - records,
        batch.recordsBefore(range.endOffset()) - batch.recordsBefore(nextOffset));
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
    isFull =
        records >= range.recordsMax()
            || offset >= range.endOffset()
            || bytes >= range.bytesMax()
            || filteredBytes >= FILTERED_BYTES_MAX;
  }

  /** Adds the encoded records of a batch up to an offset, or stops if they do not fit. */
  public void addIfItFits(StoredBatches.Stored batch, ByteString encoded, long endOffset) {
    if (fits(encoded.size())) {
      add(encoded, batch.recordsBefore(endOffset) - batch.recordsBefore(nextOffset));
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

  /** Whether most of another read of blocks would not fit, and would be read again later. */
  boolean isMostlyFull() {
    return bytes > bytesLeft();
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

  /** Moves past offsets whose records were removed. */
  void skipGap(long offset) {
    advance(Math.min(offset, range.endOffset()), 0);
  }

  /** Meets offsets that were given up. No record lies between the next offset and them. */
  void lose(LostRange loss) {
    long fromOffset = Math.max(nextOffset, loss.getFromOffset());
    long toOffset = Math.min(range.endOffset(), loss.getToOffset());
    if (isFull || fromOffset >= toOffset) {
      return;
    }
    boolean isApart = !losses.isEmpty() && losses.get(0).getToOffset() < fromOffset;
    if (sink.tellsLoss() && (isApart || !batches.isEmpty())) {
      stop();
      return;
    }
    LostRanges.add(losses, LostRanges.of(fromOffset, toOffset, loss.getHighestTimestampMs()));
    skipGap(toOffset);
  }

  /** The header of the entry whose batch the sink has now; null if that is from a segment. */
  public @Nullable EntryHeader header() {
    return current == null ? null : current.header();
  }

  private void encode(ReadableBatch batch) {
    if (!losses.isEmpty() && sink.tellsLoss()) {
      stop();
    } else {
      sink.encode(batch, this);
    }
  }

  /** Passes a batch of a segment to the sink, and stops unless that takes all of it. */
  void take(SegmentReader.Batch listed) {
    ByteSlice bytes = listed.bytes();
    current = null;
    isAborted = listed.isAborted();
    carriesFate = true;
    StoredBatches.Stored batch = StoredBatches.read(bytes);
    skipGap(batch.offsetOf(batch.recordsBefore(nextOffset)));
    if (!isFull) {
      encode(new ReadableBatch(batch, ByteSlices.share(bytes)));
      isFull |= nextOffset < batch.nextOffset();
    }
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
      } else if (EntryBatches.hasOffsetsFrom(entry, nextOffset)) {
        current = entry;
        source.read(entry, nextOffset, receiver);
        if (nextOffset < entry.nextOffset()) {
          stop();
          return;
        }
      }
      nextIndex++;
    }
  }

  /** A gap below the log's new start held records, so a reader must not skip it unawares. */
  private boolean takeMirrored(ReadableBatch batch, MirrorStamp stamp) {
    if (Math.max(stamp.getFromOffset(), stamp.getState().getStartOffset()) > nextOffset) {
      return false;
    }
    StoredBatches.Stored stored = batch.stored();
    isAborted = stamp.getAborted();
    carriesFate = true;
    skipGap(stored.offsetOf(stored.recordsBefore(nextOffset)));
    if (!isFull) {
      encode(batch);
    }
    return !isFull && nextOffset == stored.nextOffset();
  }

  private final EntryBatches.Receiver receiver =
      new EntryBatches.Receiver() {
        @Override
        public long bytesToRead() {
          return bytesToLoad();
        }

        @Override
        public boolean lose(LostRange loss) {
          Scan.this.lose(loss);
          return !isFull;
        }

        @Override
        public boolean take(ReadableBatch batch) {
          MirrorStamp mirrored = batch.stored().mirrored();
          if (mirrored != null) {
            return takeMirrored(batch, mirrored);
          }
          AbortedRanges.Fate fate =
              KafkaBatches.isTransactional(batch.stored())
                  ? aborted.fateOf(KafkaBatches.first(batch.stored()).producerId(), nextOffset)
                  : AbortedRanges.Fate.NOT_ABORTED;
          isAborted = fate == AbortedRanges.Fate.ABORTED;
          carriesFate = false;
          if (batch.stored().firstOffset() > nextOffset || fate == AbortedRanges.Fate.FORGOTTEN) {
            return false; // Only mirrors leave gaps, so the log was cut or rolled meanwhile.
          }
          encode(batch);
          return !isFull && nextOffset == batch.stored().nextOffset();
        }
      };
}
