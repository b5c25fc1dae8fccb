// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * What a segment's file says about itself, for a restore that has no list.
 *
 * @param segment its range is that of its records, and is empty if it has none. Its records are
 *     counted by their offsets. It has no summary of its keys, so compaction indexes it again
 * @param hasKeys the file has a key index, so compaction may have removed records
 * @param isIndexChecked its index agrees with its own checksum, or with the whole file
 */
public record SegmentSummary(Segment segment, boolean hasKeys, boolean isIndexChecked) {
  /** The first read takes this much of the file's end, which holds the index of a full segment. */
  private static final int TAIL_BYTES = 256 << 10;

  /** A damaged footer must not make the reader load the whole file. */
  static final int INDEX_BYTES_MAX = 16 << 20;

  /** Polynomials have their lowest term in the highest bit, as in the CRC32C itself. */
  static final int CRC_POLYNOMIAL = 0x82F63B78;

  private static final int X_TO_THE_8 = 1 << 23;

  /**
   * Reads the index, the first block and the last one, with at most four reads.
   *
   * @param mayReadWhole is asked if the index has no checksum, so that only the whole file can
   *     check it
   * @throws StoreException if they are damaged
   */
  public static SegmentSummary read(
      String name, long fileBytes, SegmentReader.Source source, BooleanSupplier mayReadWhole) {
    demand(
        fileBytes >= SegmentIndex.HEAD_BYTES + SegmentIndex.FOOTER_BYTES
            && fileBytes <= Integer.MAX_VALUE);
    int tailStart = (int) Math.max(0, fileBytes - TAIL_BYTES);
    byte[] tail = source.read(tailStart, (int) fileBytes - tailStart);
    SegmentReader.Source file =
        (position, length) ->
            position < tailStart
                ? source.read(position, length)
                : Arrays.copyOfRange(
                    tail, (int) position - tailStart, (int) position - tailStart + length);
    ByteBuffer footer = ByteBuffer.wrap(tail);
    int indexPosition = footer.getInt(tail.length - SegmentIndex.FOOTER_BYTES);
    long indexBytes = fileBytes - indexPosition;
    demand(
        footer.getInt(tail.length - Integer.BYTES) == SegmentIndex.MAGIC
            && indexPosition >= 0
            && indexBytes >= SegmentIndex.HEAD_BYTES + SegmentIndex.FOOTER_BYTES
            && indexBytes <= INDEX_BYTES_MAX);
    byte[] rows = file.read(indexPosition, (int) indexBytes);
    Segment.Builder segment =
        Segment.newBuilder()
            .setName(name)
            .setUploaded(true)
            .setFileBytes((int) fileBytes)
            .setIndexBytes(rows.length)
            .setIndexCrc32C(ByteSlice.of(rows).crc32c());
    SegmentIndex index = SegmentIndex.read(segment.build(), (position, length) -> rows);
    demand(index.isConsistent(indexPosition));
    segment.setCrc32C(appended(crcBefore(index), segment.getIndexCrc32C(), rows.length));
    if (index.blocks > 0) {
      addRecords(segment, index, file);
    }
    boolean isIndexChecked = index.hasChecksum();
    if (!isIndexChecked && mayReadWhole.getAsBoolean()) {
      IndexCheck.Verdict verdict = new IndexCheck(segment.build(), index, file).run();
      demand(verdict != IndexCheck.Verdict.WRONG);
      isIndexChecked = verdict == IndexCheck.Verdict.RIGHT;
    }
    return new SegmentSummary(segment.build(), index.keys > 0, isIndexChecked);
  }

  private static void addRecords(
      Segment.Builder segment, SegmentIndex index, SegmentReader.Source file) {
    int lastBlock = index.blocks - 1;
    long endOffset = index.nextOffset(lastBlock);
    SegmentReader reader = new SegmentReader(segment.setEndOffset(endOffset).build(), index, file);
    List<SegmentReader.Batch> head = reader.read(0, 0);
    List<SegmentReader.Batch> tail =
        lastBlock == 0 ? head : reader.read(index.nextOffset(lastBlock - 1), 0);
    demand(!head.isEmpty() && !tail.isEmpty());
    StoredBatches.Stored first = StoredBatches.read(head.get(0).bytes());
    StoredBatches.Stored last = StoredBatches.read(tail.get(tail.size() - 1).bytes());
    demand(last.nextOffset() == endOffset);
    segment
        .setFirstOffset(first.firstOffset())
        .setRecords((int) Math.min(Integer.MAX_VALUE, endOffset - first.firstOffset()))
        .setFirstAppendMs(first.appendTimeMs())
        .setLastAppendMs(last.appendTimeMs())
        .setHighestTimestampMs(
            IntStream.range(0, index.blocks).mapToLong(index::highestTimeMs).max().orElseThrow())
        .setBytes(
            index.bytesBefore(lastBlock)
                + tail.stream().mapToLong(SegmentReader.Batch::countedBytes).sum());
  }

  /** The checksum that the file had before its index. A later read of the whole file checks it. */
  private static int crcBefore(SegmentIndex index) {
    int crc = 0;
    for (int block = 0; block < index.blocks; block++) {
      int bytes = index.position(block + 1) - index.position(block);
      crc = appended(crc, index.blockCrc32c(block), bytes);
    }
    for (int row = 0; row < index.keys; row += SegmentIndex.PAGE_ROWS) {
      int bytes = Math.min(SegmentIndex.PAGE_ROWS, index.keys - row) * SegmentIndex.ROW_BYTES;
      crc = appended(crc, index.pageCrc32c(row / SegmentIndex.PAGE_ROWS), bytes);
    }
    return crc;
  }

  /** The checksum of two pieces: each byte of the second multiplies that of the first by x^8. */
  private static int appended(int firstCrc, int secondCrc, int secondBytes) {
    int crc = firstCrc;
    int factor = X_TO_THE_8;
    for (int left = secondBytes; left > 0; left >>= 1) {
      crc = (left & 1) == 0 ? crc : product(crc, factor);
      factor = product(factor, factor);
    }
    return crc ^ secondCrc;
  }

  private static int product(int one, int other) {
    int sum = 0;
    int shifted = other;
    for (int terms = one; terms != 0; terms <<= 1) {
      sum ^= terms < 0 ? shifted : 0;
      shifted = (shifted >>> 1) ^ ((shifted & 1) == 0 ? 0 : CRC_POLYNOMIAL);
    }
    return sum;
  }

  private static void demand(boolean isRight) {
    if (!isRight) {
      throw new StoreException(StoreException.Reason.CORRUPT, "its index is wrong");
    }
  }
}
