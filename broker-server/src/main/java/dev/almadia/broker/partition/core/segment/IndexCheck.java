// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Compares an index that has no checksum with the rest of its file. It reads the file once, in
 * pieces. One thread.
 */
final class IndexCheck {
  private static final int PIECE_BYTES = 4 << 20;

  /** What the comparison has shown. */
  enum Verdict {
    RIGHT,
    WRONG,
    /** A block or page is damaged, so it says nothing about the index. */
    UNKNOWN
  }

  private final SegmentIndex index;
  private final SegmentReader.Source file;
  private final SegmentReader reader;
  private final int indexPosition;
  private byte[] piece = new byte[0];
  private long piecePosition;

  /** The size of the checked batches, as retention counts it. */
  private long batchBytes;

  /** The index must be {@link SegmentIndex#isConsistent consistent}. */
  IndexCheck(Segment segment, SegmentIndex index, SegmentReader.Source file) {
    this.index = index;
    this.file = file;
    this.reader = new SegmentReader(segment, index, this::read);
    this.indexPosition = segment.getFileBytes() - segment.getIndexBytes();
  }

  /** Stops at the first difference. */
  Verdict run() {
    Verdict verdict = Verdict.RIGHT;
    for (int block = 0; block < index.blocks && verdict == Verdict.RIGHT; block++) {
      verdict = checkBlock(block);
    }
    for (int page = 0; page < index.pages() && verdict == Verdict.RIGHT; page++) {
      verdict = checkPage(page);
    }
    return verdict;
  }

  private Verdict checkBlock(int block) {
    int crc = ByteSlice.of(readBlocks(block, block + 1)).crc32c();
    if (crc != index.blockCrc32c(block)) {
      return endsElsewhere(block) ? Verdict.WRONG : ofMismatch(crc, index.blockCrc32c(block));
    }
    List<SegmentReader.Batch> batches = reader.blocks(block, block + 1);
    long highestTimeMs =
        batches.stream().mapToLong(SegmentReader.Batch::highestTimeMs).max().orElseThrow();
    boolean isRight =
        index.nextOffset(block) == batches.get(batches.size() - 1).nextOffset()
            && index.highestTimeMs(block) == highestTimeMs
            && index.bytesBefore(block) == batchBytes;
    batchBytes += batches.stream().mapToLong(SegmentReader.Batch::countedBytes).sum();
    return isRight ? Verdict.RIGHT : Verdict.WRONG;
  }

  /** Whether a block has its checksum at another length. Then the next position is wrong. */
  private boolean endsElsewhere(int block) {
    CRC32C crc = new CRC32C();
    for (byte next : readBlocks(block, Math.min(block + 2, index.blocks))) {
      crc.update(next);
      if ((int) crc.getValue() == index.blockCrc32c(block)) {
        return true;
      }
    }
    return false;
  }

  private Verdict checkPage(int page) {
    int pageBytes = SegmentIndex.PAGE_ROWS * SegmentIndex.ROW_BYTES;
    int position = index.position(index.blocks) + page * pageBytes;
    byte[] rows = read(position, Math.min(pageBytes, indexPosition - position));
    int crc = ByteSlice.of(rows).crc32c();
    if (crc != index.pageCrc32c(page)) {
      return ofMismatch(crc, index.pageCrc32c(page));
    }
    ByteBuffer digest = index.firstDigest(page);
    return digest.equals(ByteBuffer.wrap(rows, 0, digest.remaining()))
        ? Verdict.RIGHT
        : Verdict.WRONG;
  }

  /**
   * Damaged bytes get an unrelated checksum. So if only a few adjacent bits differ, the damage is
   * in the checksum that the index has.
   */
  private static Verdict ofMismatch(int crc, int indexedCrc) {
    int difference = crc ^ indexedCrc;
    int sameBits =
        Integer.numberOfLeadingZeros(difference) + Integer.numberOfTrailingZeros(difference);
    return Integer.SIZE - sameBits <= Byte.SIZE ? Verdict.WRONG : Verdict.UNKNOWN;
  }

  private byte[] readBlocks(int from, int to) {
    return read(index.position(from), index.position(to) - index.position(from));
  }

  /** Reads through a buffer of one piece. No read may begin before an earlier one. */
  private byte[] read(long position, int length) {
    if (position + length > piecePosition + piece.length) {
      piece =
          file.read(
              position, (int) Math.min(Math.max(length, PIECE_BYTES), indexPosition - position));
      piecePosition = position;
    }
    int start = (int) (position - piecePosition);
    return Arrays.copyOfRange(piece, start, start + length);
  }
}
