// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.common.io.ByteArrayDataOutput;
import com.google.common.io.ByteStreams;
import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.KeyCounts;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.Invariant;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment in the format of {@link SegmentIndex}. The same batches give the same bytes on
 * every broker. One thread.
 */
public final class SegmentWriter {
  /** It can return to the ends of so many blocks. */
  private static final int MARKS_MAX = 64;

  /** The state between two blocks. */
  private record Mark(Segment segment, int blocks, int position, int fileCrc) {}

  private final Consumer<ByteSlice> file;
  private final int blockBytes;
  private final @Nullable KeyTable keys;
  private final ByteBuffer buffer;
  private final ByteBuffer batchHead = ByteBuffer.allocate(SegmentIndex.BATCH_HEAD_BYTES);
  private final FileChecksum fileCrc = new FileChecksum();
  private final CRC32C blockCrc = new CRC32C();
  private final Deque<Mark> marks = new ArrayDeque<>();
  private final Segment.Builder segment =
      Segment.newBuilder().setHighestTimestampMs(Long.MIN_VALUE);

  /** The start of the index. Readers share it, so a row is never written over. */
  private ByteBuffer index =
      ByteBuffer.allocate(SegmentIndex.HEAD_BYTES).position(SegmentIndex.HEAD_BYTES);

  /** The state at the start of the block that is being written. */
  private Mark blockStart;

  private int blocks;
  private int position;
  private int keyedRecords;
  private boolean isIndexed;
  private boolean hasAborted;
  private boolean hasIndexChecksum;
  private long firstMarker = Long.MAX_VALUE;
  private long blockTimeMs = Long.MIN_VALUE;
  private long batchTimeMs;

  /**
   * Starts an empty segment.
   *
   * @param file gets the bytes, which are valid only during the call
   */
  public SegmentWriter(Consumer<ByteSlice> file, int blockBytes, boolean indexesKeys) {
    this(file, blockBytes, indexesKeys, ByteBuffer.allocate(2 * blockBytes));
  }

  /** The same with an empty buffer, which other writers may use after each {@link #flush}. */
  public SegmentWriter(
      Consumer<ByteSlice> file, int blockBytes, boolean indexesKeys, ByteBuffer buffer) {
    this.file = file;
    this.blockBytes = blockBytes;
    this.keys = indexesKeys ? new KeyTable() : null;
    this.buffer = buffer;
    this.blockStart = new Mark(segment.build(), 0, 0, 0);
    marks.add(blockStart);
  }

  /** Gives the index a checksum of its own. Segments from before version 0.4.0 have none. */
  public void addIndexChecksum() {
    hasIndexChecksum = true;
  }

  /**
   * Adds a serialized StoredBatch without the fields for brokers. Markers and aborted records
   * supersede nothing, so their keys are not indexed.
   */
  public void add(ByteSlice bytes, boolean isAborted) {
    add(bytes, isAborted, OptionalLong.empty());
  }

  /** The same. If the batch's highest time is known, only a key index needs its records. */
  public void add(ByteSlice bytes, boolean isAborted, OptionalLong highestTimeMs) {
    StoredBatches.Stored batch = StoredBatches.read(bytes);
    Invariant.check(
        batch.firstOffset() >= endOffset(), "offset {} in a segment twice", batch.firstOffset());
    batchTimeMs = Long.MIN_VALUE;
    boolean isMarker = KafkaBatches.isMarker(batch);
    isIndexed = !isAborted && !isMarker;
    hasAborted |= isAborted;
    firstMarker = isMarker ? Math.min(firstMarker, batch.nextOffset() - 1) : firstMarker;
    if (keys == null && highestTimeMs.isPresent()) {
      batchTimeMs = highestTimeMs.getAsLong();
    } else {
      BatchRecords.forEach(batch, this::visit);
    }
    batchHead
        .clear()
        .putInt(bytes.length())
        .put(isAborted ? SegmentIndex.ABORTED : 0)
        .putLong(batch.nextOffset())
        .putLong(batchTimeMs);
    writeInBlock(ByteSlice.of(batchHead.array()));
    writeInBlock(bytes);
    blockTimeMs = Math.max(blockTimeMs, batchTimeMs);
    if (records() == 0) {
      segment.setFirstAppendMs(batch.appendTimeMs());
    }
    segment
        .setEndOffset(batch.nextOffset())
        .setLastAppendMs(batch.appendTimeMs())
        .setRecords(records() + batch.count())
        .setBytes(bytes() + bytes.length() + LoggedBatch.OVERHEAD_BYTES);
    if (position - blockStart.position >= blockBytes) {
      endBlock();
    }
  }

  private void visit(long offset, long timeMs, @Nullable ByteBuffer key, boolean isTombstone) {
    batchTimeMs = Math.max(batchTimeMs, timeMs);
    if (keys != null && key != null && isIndexed) {
      keys.put(key, offset, isTombstone);
      keyedRecords++;
    }
  }

  /** The size so far, as retention counts it. */
  public long bytes() {
    return segment.getBytes();
  }

  public int records() {
    return segment.getRecords();
  }

  /** Whether it has more keys than a key index can hold, and so cannot be finished. */
  public boolean hasTooManyKeys() {
    return keys != null && keys.size() > KeyTable.KEYS_MAX;
  }

  /** The offset after the last record; 0 before the first. */
  public long endOffset() {
    return segment.getEndOffset();
  }

  /** The offset after the last block that has ended; 0 before the first. */
  public long blocksEnd() {
    return blockStart.segment.getEndOffset();
  }

  /** An index of the blocks that have ended. They are in the file after a {@link #flush}. */
  public SegmentIndex blocksIndex() {
    return new SegmentIndex(index, blocks, 0, blockStart.position);
  }

  /**
   * Returns to the end of the last block whose records all lie before an offset. The writer must be
   * flushed, and have no key index.
   *
   * @return the size to which the file must be cut; -1 if that is too far back, and nothing changed
   */
  public int rewind(long offset) {
    Invariant.check(keys == null, "a key index cannot be rewound");
    if (marks.getFirst().segment.getEndOffset() > offset) {
      return -1;
    }
    marks.removeIf(mark -> mark.segment.getEndOffset() > offset);
    blockStart = marks.getLast();
    segment.clear().mergeFrom(blockStart.segment);
    blocks = blockStart.blocks;
    position = blockStart.position;
    fileCrc.resume(blockStart.fileCrc);
    blockCrc.reset();
    blockTimeMs = Long.MIN_VALUE;
    index = copyOfIndex(index.capacity());
    return position;
  }

  private ByteBuffer copyOfIndex(int capacity) {
    return ByteBuffer.allocate(capacity)
        .put(index.array(), 0, (int) SegmentIndex.rowsEnd(blocks, 0));
  }

  private boolean isInBlock() {
    return position > blockStart.position;
  }

  private void endBlock() {
    int needed = (int) SegmentIndex.rowsEnd(blocks + 1L, 0);
    if (needed > index.capacity()) {
      index = copyOfIndex(needed + needed / 2);
    }
    index
        .putInt(blockStart.position)
        .putLong(endOffset())
        .putLong(blockTimeMs)
        .putLong(blockStart.segment.getBytes())
        .putInt((int) blockCrc.getValue());
    blocks++;
    segment.setHighestTimestampMs(Math.max(segment.getHighestTimestampMs(), blockTimeMs));
    blockTimeMs = Long.MIN_VALUE;
    blockCrc.reset();
    blockStart = new Mark(segment.build(), blocks, position, fileCrc.value());
    marks.add(blockStart);
    if (marks.size() > MARKS_MAX) {
      marks.removeFirst();
    }
  }

  private void writeInBlock(ByteSlice bytes) {
    blockCrc.update(bytes.array(), bytes.offset(), bytes.length());
    write(bytes);
  }

  /** Writes and empties a page or the index, and returns what was in it. */
  private ByteSlice write(ByteBuffer filled) {
    ByteSlice bytes = new ByteSlice(filled.array(), filled.arrayOffset(), filled.position());
    write(bytes);
    filled.clear();
    return bytes;
  }

  private void write(ByteSlice bytes) {
    if (bytes.length() > buffer.remaining()) {
      flush();
    }
    if (bytes.length() > buffer.remaining()) {
      file.accept(bytes);
    } else {
      buffer.put(bytes.array(), bytes.offset(), bytes.length());
    }
    fileCrc.update(bytes.array(), bytes.offset(), bytes.length());
    position += bytes.length();
  }

  /** Gives the file all that was added. */
  public void flush() {
    int length = buffer.position();
    buffer.clear();
    if (length > 0) {
      file.accept(new ByteSlice(buffer.array(), buffer.arrayOffset(), length));
    }
  }

  /**
   * As {@link #finish}. The index gets a checksum unless it has the original's size without one.
   */
  Segment.Builder finishLike(Segment original) {
    int allBlocks = blocks + (isInBlock() ? 1 : 0);
    hasIndexChecksum =
        SegmentIndex.rowsEnd(allBlocks, keys == null ? 0 : keys.size()) + SegmentIndex.FOOTER_BYTES
            != original.getIndexBytes();
    return finish();
  }

  /** Writes the indexes, and describes the segment, except for its name and first offset. */
  public Segment.Builder finish() {
    if (isInBlock()) {
      endBlock();
    }
    int keysPosition = position;
    byte[] pageRows = keys == null ? new byte[0] : writeKeys(keys);
    ByteBuffer whole =
        copyOfIndex(
            index.position()
                + pageRows.length
                + SegmentIndex.CHECKSUM_BYTES
                + SegmentIndex.FOOTER_BYTES);
    whole
        .duplicate()
        .rewind()
        .putInt(blocks)
        .putInt(segment.getKeys().getKeys())
        .putInt(keysPosition);
    whole.put(pageRows);
    if (hasIndexChecksum) {
      whole.putInt(new ByteSlice(whole.array(), whole.arrayOffset(), whole.position()).crc32c());
    }
    whole.putInt(position).putInt(SegmentIndex.VERSION).putInt(SegmentIndex.MAGIC);
    ByteSlice written = write(whole);
    flush();
    return segment
        .setIndexBytes(written.length())
        .setIndexCrc32C(written.crc32c())
        .setFileBytes(position)
        .setCrc32C(fileCrc.value());
  }

  /** Writes the key index, and returns the index's rows for its pages. */
  private byte[] writeKeys(KeyTable table) {
    KeyCounts.Builder counts =
        KeyCounts.newBuilder()
            .setKeys(table.size())
            .setSuperseded(keyedRecords - table.size())
            .setHasAborted(hasAborted);
    ByteArrayDataOutput pageRows = ByteStreams.newDataOutput();
    ByteBuffer page = ByteBuffer.allocate(SegmentIndex.PAGE_ROWS * SegmentIndex.ROW_BYTES);
    long firstTombstone = firstMarker;
    int left = table.size();
    for (int row : table.sorted()) {
      long place = table.place(row);
      page.putLong(table.high(row)).putLong(table.low(row)).putLong(place);
      if (KeyTable.isTombstone(place)) {
        firstTombstone = Math.min(firstTombstone, KeyTable.offsetOf(place));
      }
      left--;
      if (left == 0 || !page.hasRemaining()) {
        pageRows.write(page.array(), 0, 2 * Long.BYTES);
        pageRows.writeInt(write(page).crc32c());
      }
    }
    segment.setKeys(
        firstTombstone == Long.MAX_VALUE ? counts : counts.setFirstTombstoneOffset(firstTombstone));
    return pageRows.toByteArray();
  }
}
