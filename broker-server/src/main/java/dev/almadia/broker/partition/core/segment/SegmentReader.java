// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads one segment, and checks all that it reads. Wrong bytes give a {@link StoreException} with
 * CORRUPT. Immutable.
 */
public record SegmentReader(Segment segment, SegmentIndex index, Source file) {
  /** The bytes of a segment's file. */
  public interface Source {
    byte[] read(long position, int length);

    /** Reads blocks for a scan, which may have memory of its own for them. */
    default ByteSlice readBlocks(long position, int length) {
      return ByteSlice.of(read(position, length));
    }
  }

  /** A serialized StoredBatch, with the highest time of its records. */
  public record Batch(ByteSlice bytes, long nextOffset, long highestTimeMs, boolean isAborted) {
    /** Its size, as retention counts it. */
    long countedBytes() {
      return (long) bytes.length() + LoggedBatch.OVERHEAD_BYTES;
    }
  }

  static void check(ByteSlice bytes, int crc32c, String what) {
    if (bytes.crc32c() != crc32c) {
      throw new StoreException(
          StoreException.Reason.CORRUPT, "the checksum of " + what + " is wrong");
    }
  }

  /** Whether a record lies at or after an offset. */
  public boolean hasRecordsFrom(long offset) {
    return offset < segment.getEndOffset() && index.blockOf(offset) < index.blocks;
  }

  /**
   * The batches with records at or after an offset, from one read of about so many bytes. There is
   * at least one, unless the segment has no such record.
   */
  public List<Batch> read(long offset, long bytesMax) {
    int from = index.blockOf(offset);
    int to = Math.min(from + 1, index.blocks);
    while (to < index.blocks && index.position(to + 1) - index.position(from) <= bytesMax) {
      to++;
    }
    List<Batch> batches = blocks(from, to);
    // After an unsafe recovery, the file may hold more than the segment's range.
    batches.removeIf(
        batch -> batch.nextOffset() <= offset || batch.nextOffset() > segment.getEndOffset());
    return batches;
  }

  /**
   * As {@link #read}, for a rewrite that has all records before the offset. A batch that overlaps
   * the one before it counts as damage, because a restored object can be malformed and still have
   * right checksums.
   */
  public List<Batch> readFollowing(long offset, long bytesMax) {
    List<Batch> batches = read(offset, bytesMax);
    long endOffset = offset;
    for (Batch batch : batches) {
      StoredBatches.Stored stored = StoredBatches.read(batch.bytes());
      if (stored.firstOffset() < endOffset || stored.nextOffset() != batch.nextOffset()) {
        throw new StoreException(
            StoreException.Reason.CORRUPT,
            "its batch at offset " + stored.firstOffset() + " is out of order");
      }
      endOffset = batch.nextOffset();
    }
    return batches;
  }

  /** As {@link #read}, but it fails only if the first block is damaged. It reports a later one. */
  public List<Batch> readIntact(long offset, long bytesMax, Consumer<String> onDamage) {
    try {
      return read(offset, bytesMax);
    } catch (StoreException e) {
      int block = index.blockOf(offset);
      boolean isDamage =
          e.reason() == StoreException.Reason.CORRUPT || e.reason() == StoreException.Reason.IO;
      if (!isDamage
          || block + 1 >= index.blocks
          || index.position(block + 2) - index.position(block) > bytesMax) {
        throw e;
      }
      onDamage.accept(String.valueOf(e.getMessage()));
      return readIntact(offset, Math.min(bytesMax, segment.getFileBytes()) / 4, onDamage);
    }
  }

  /** Where a reader can go on if the block with an offset is damaged. */
  public long blockEnd(long offset) {
    int block = index.blockOf(offset);
    return block < index.blocks
        ? Math.min(index.nextOffset(block), segment.getEndOffset())
        : segment.getEndOffset();
  }

  List<Batch> blocks(int from, int to) {
    List<Batch> batches = new ArrayList<>();
    if (from == to) {
      return batches;
    }
    int start = index.position(from);
    ByteSlice bytes = file.readBlocks(start, index.position(to) - start);
    for (int block = from; block < to; block++) {
      check(
          bytes.part(index.position(block) - start, index.position(block + 1) - start),
          index.blockCrc32c(block),
          "block " + block);
    }
    for (ByteBuffer in = ByteBuffer.wrap(bytes.array(), bytes.offset(), bytes.length()).slice();
        in.hasRemaining(); ) {
      int length = in.getInt();
      byte flags = in.get();
      if ((flags & ~SegmentIndex.ABORTED) != 0) {
        throw new StoreException(
            StoreException.Reason.NEWER_VERSION, "a batch in a segment with unknown flags");
      }
      long nextOffset = in.getLong();
      long highestTimeMs = in.getLong();
      batches.add(
          new Batch(
              bytes.part(in.position(), in.position() + length),
              nextOffset,
              highestTimeMs,
              flags != 0));
      in.position(in.position() + length);
    }
    return batches;
  }

  /**
   * The batch that retention sees at an offset. Each batch owns the gap before it, and the last one
   * also the gap after it.
   *
   * @param startBytes the segment's position among the partition's bytes
   */
  public LoggedBatch batchAt(long offset, long startBytes) {
    if (index.blocks == 0) {
      return asOneBatch(segment, startBytes);
    }
    int block = Math.min(index.blockOf(offset), index.blocks - 1);
    long first = block == 0 ? segment.getFirstOffset() : index.nextOffset(block - 1);
    long start = startBytes + index.bytesBefore(block);
    for (Batch batch : blocks(block, block + 1)) {
      long next = hasRecordsFrom(batch.nextOffset()) ? batch.nextOffset() : segment.getEndOffset();
      long end = start + batch.countedBytes();
      if (next > offset) {
        return new LoggedBatch(
            1, first, next, StoredBatches.read(batch.bytes()).appendTimeMs(), start, end);
      }
      first = next;
      start = end;
    }
    throw new IllegalArgumentException(
        "offset " + offset + " is not in segment " + segment.getName());
  }

  /** What retention sees of a segment that is empty, or whose file is not there. */
  public static LoggedBatch asOneBatch(Segment segment, long startBytes) {
    return new LoggedBatch(
        1,
        segment.getFirstOffset(),
        segment.getEndOffset(),
        segment.getLastAppendMs(),
        startBytes,
        startBytes + segment.getBytes());
  }

  /** The first record from an offset on whose time is at or after this one; -1 if there is none. */
  public long offsetOfTime(long timeMs, long fromOffset) {
    long[] found = {-1};
    for (int block = index.blockOf(fromOffset); block < index.blocks && found[0] < 0; block++) {
      for (Batch batch :
          index.highestTimeMs(block) < timeMs ? List.<Batch>of() : blocks(block, block + 1)) {
        if (found[0] < 0 && batch.highestTimeMs() >= timeMs) {
          BatchRecords.forEach(
              StoredBatches.read(batch.bytes()),
              (offset, recordTimeMs, key, isTombstone) -> {
                if (found[0] < 0 && offset >= fromOffset && recordTimeMs >= timeMs) {
                  found[0] = offset;
                }
              });
        }
      }
    }
    return found[0] < segment.getEndOffset() ? found[0] : -1;
  }

  /** The place of a key's newest record, as in {@link KeyTable}. It reads at most one page. */
  public long placeOf(KeyDigest key) {
    int page = index.pageOf(key);
    if (page < 0) {
      return KeyTable.ABSENT;
    }
    ByteBuffer rows = pages(page, 1);
    int count = rows.capacity() / SegmentIndex.ROW_BYTES;
    int row =
        Searches.first(count, number -> key.compareTo(rows, number * SegmentIndex.ROW_BYTES) <= 0);
    int at = row * SegmentIndex.ROW_BYTES;
    long place =
        row < count && key.compareTo(rows, at) == 0
            ? rows.getLong(at + 2 * Long.BYTES)
            : KeyTable.ABSENT;
    return KeyTable.offsetOf(place) < segment.getEndOffset() ? place : KeyTable.ABSENT;
  }

  /** The rows of so many pages of the key index, or of all that are left. */
  public ByteBuffer pages(int first, int count) {
    int pageBytes = SegmentIndex.PAGE_ROWS * SegmentIndex.ROW_BYTES;
    int start = first * pageBytes;
    int length =
        Math.max(0, Math.min(count * pageBytes, index.keys * SegmentIndex.ROW_BYTES - start));
    ByteSlice bytes =
        ByteSlice.of(
            length == 0
                ? new byte[0]
                : file.read((long) index.position(index.blocks) + start, length));
    for (int at = 0; at < length; at += pageBytes) {
      int page = first + at / pageBytes;
      check(
          bytes.part(at, Math.min(length, at + pageBytes)), index.pageCrc32c(page), "page " + page);
    }
    return ByteBuffer.wrap(bytes.array());
  }
}
