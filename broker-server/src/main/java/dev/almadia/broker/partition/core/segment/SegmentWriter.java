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
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment in the format of {@link SegmentIndex}. The same batches give the same bytes on
 * every broker. One thread.
 */
public final class SegmentWriter {
  private final Consumer<ByteSlice> file;
  private final int blockBytes;
  private final @Nullable KeyTable keys;
  private final CRC32C fileCrc = new CRC32C();
  private final ByteArrayDataOutput blockRows = ByteStreams.newDataOutput();
  private final Segment.Builder segment =
      Segment.newBuilder().setHighestTimestampMs(Long.MIN_VALUE);
  private ByteBuffer block = ByteBuffer.allocate(0);
  private int blocks;
  private int position;
  private int keyedRecords;
  private boolean isIndexed;
  private boolean hasAborted;
  private boolean hasIndexChecksum;
  private long firstMarker = Long.MAX_VALUE;
  private long bytesBeforeBlock;
  private long blockTimeMs = Long.MIN_VALUE;
  private long batchTimeMs;

  /**
   * Starts an empty segment.
   *
   * @param file gets the bytes, which are valid only during the call
   */
  public SegmentWriter(Consumer<ByteSlice> file, int blockBytes, boolean indexesKeys) {
    this.file = file;
    this.blockBytes = blockBytes;
    this.keys = indexesKeys ? new KeyTable() : null;
  }

  /** Gives the index a checksum of its own. Needs the feature "index-checksums". */
  public void addIndexChecksum() {
    hasIndexChecksum = true;
  }

  /**
   * Adds a serialized StoredBatch without the fields for brokers. Markers and aborted records
   * supersede nothing, so their keys are not indexed.
   */
  public void add(ByteSlice bytes, boolean isAborted) {
    StoredBatches.Stored batch = StoredBatches.read(bytes);
    Invariant.check(
        batch.firstOffset() >= endOffset(), "offset {} in a segment twice", batch.firstOffset());
    batchTimeMs = Long.MIN_VALUE;
    boolean isMarker = KafkaBatches.isMarker(batch);
    isIndexed = !isAborted && !isMarker;
    hasAborted |= isAborted;
    firstMarker = isMarker ? Math.min(firstMarker, batch.nextOffset() - 1) : firstMarker;
    BatchRecords.forEach(batch, this::visit);
    int needed = block.position() + SegmentIndex.BATCH_HEAD_BYTES + bytes.length();
    if (needed > block.capacity()) {
      block = ByteBuffer.allocate(needed + blockBytes).put(block.flip());
    }
    block
        .putInt(bytes.length())
        .put(isAborted ? SegmentIndex.ABORTED : 0)
        .putLong(batch.nextOffset())
        .putLong(batchTimeMs);
    block.put(bytes.array(), bytes.offset(), bytes.length());
    blockTimeMs = Math.max(blockTimeMs, batchTimeMs);
    if (records() == 0) {
      segment.setFirstAppendMs(batch.appendTimeMs());
    }
    segment
        .setEndOffset(batch.nextOffset())
        .setLastAppendMs(batch.appendTimeMs())
        .setRecords(records() + batch.count())
        .setBytes(bytes() + bytes.length() + LoggedBatch.OVERHEAD_BYTES);
    if (block.position() >= blockBytes) {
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

  private void endBlock() {
    blockRows.writeInt(position);
    blockRows.writeLong(endOffset());
    blockRows.writeLong(blockTimeMs);
    blockRows.writeLong(bytesBeforeBlock);
    blockRows.writeInt(write(block).crc32c());
    blocks++;
    segment.setHighestTimestampMs(Math.max(segment.getHighestTimestampMs(), blockTimeMs));
    bytesBeforeBlock = bytes();
    blockTimeMs = Long.MIN_VALUE;
  }

  /** Writes and empties a buffer, and returns what was in it. */
  private ByteSlice write(ByteBuffer buffer) {
    ByteSlice bytes = new ByteSlice(buffer.array(), buffer.arrayOffset(), buffer.position());
    file.accept(bytes);
    fileCrc.update(bytes.array(), bytes.offset(), bytes.length());
    position += bytes.length();
    buffer.clear();
    return bytes;
  }

  /**
   * As {@link #finish}. The index gets a checksum unless it has the original's size without one.
   */
  Segment.Builder finishLike(Segment original) {
    int allBlocks = blocks + (block.position() > 0 ? 1 : 0);
    hasIndexChecksum =
        SegmentIndex.rowsEnd(allBlocks, keys == null ? 0 : keys.size()) + SegmentIndex.FOOTER_BYTES
            != original.getIndexBytes();
    return finish();
  }

  /** Writes the indexes, and describes the segment, except for its name and first offset. */
  public Segment.Builder finish() {
    if (block.position() > 0) {
      endBlock();
    }
    int keysPosition = position;
    byte[] pageRows = keys == null ? new byte[0] : writeKeys(keys);
    byte[] rows = blockRows.toByteArray();
    ByteBuffer index =
        ByteBuffer.allocate(
            SegmentIndex.HEAD_BYTES
                + rows.length
                + pageRows.length
                + SegmentIndex.CHECKSUM_BYTES
                + SegmentIndex.FOOTER_BYTES);
    index
        .putInt(blocks)
        .putInt(segment.getKeys().getKeys())
        .putInt(keysPosition)
        .put(rows)
        .put(pageRows);
    if (hasIndexChecksum) {
      index.putInt(new ByteSlice(index.array(), 0, index.position()).crc32c());
    }
    index.putInt(position).putInt(SegmentIndex.VERSION).putInt(SegmentIndex.MAGIC);
    ByteSlice written = write(index);
    return segment
        .setIndexBytes(written.length())
        .setIndexCrc32C(written.crc32c())
        .setFileBytes(position)
        .setCrc32C((int) fileCrc.getValue());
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
