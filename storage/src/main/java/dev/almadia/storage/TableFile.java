// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.storage.TableBlocks.Block;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;

/**
 * Reads the rows of a damaged table file without RocksDB, which gives up at the first wrong byte. A
 * row counts if its block's checksum is right, or its own. Without the footer or the index, the
 * blocks are followed from the start. Range deletes are not read. One thread only, and one scan.
 * {@link TableBlocks} has the layout.
 */
final class TableFile {

  private static final int TAG_BYTES = 8;
  private static final int KEY_BYTES_MAX = Keys.ENTRY_KEY_BYTES + TAG_BYTES;
  private static final int ROW_START_BYTES_MAX = 16;
  private static final int ROWS_PER_WHOLE_KEY = 16;
  private static final byte PUT = 1;
  private static final long METADATA_GROUP = 0;

  /** The most bytes of a file in which flipped bits are searched, because that takes seconds. */
  private static final int CORRECTED_BYTES_MAX = 32 << 10;

  /** Sees the rows in ascending order. A deleted one has no value. */
  interface Visitor<E extends Exception> {
    void visit(byte[] key, byte @Nullable [] value) throws E;
  }

  /**
   * Keys among which rows may be lost. Both ends are inclusive.
   *
   * @param bytes at least as many as the lost rows had
   * @param unreadPosition a byte of them that the device has refused; -1 if none
   */
  @SuppressWarnings("ArrayRecordComponent") // Gaps are never compared.
  record Gap(byte[] from, byte[] to, long bytes, long unreadPosition) {
    boolean holds(byte[] key) {
      return Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) <= 0;
    }

    /** The lowest index of a group in a gap of entries or headers. */
    long fromIndex(long groupId) {
      return Math.max(1, indexAt(from, groupId));
    }

    /** The highest one; less than the lowest if the group lies outside. */
    long toIndex(long groupId) {
      return groupId < Keys.groupOfEntry(from) ? 0 : indexAt(to, groupId);
    }

    private static long indexAt(byte[] key, long groupId) {
      long group = Keys.groupOfEntry(key);
      return group == groupId ? Keys.indexOfEntry(key) : group < groupId ? 0 : Long.MAX_VALUE;
    }
  }

  /** A row in a block. Its key has the tag. */
  private record Row(ByteBuffer taggedKey, ByteBuffer value, int end) {
    byte[] key() {
      return RoundRecord.bytes(taggedKey.slice(0, taggedKey.capacity() - TAG_BYTES));
    }

    long sequence() {
      return Long.reverseBytes(taggedKey.getLong(taggedKey.capacity() - TAG_BYTES)) >>> Byte.SIZE;
    }

    boolean isPut() {
      return taggedKey.get(taggedKey.capacity() - TAG_BYTES) == PUT;
    }
  }

  private final DeviceBytes file;
  private final int family;
  private final byte[] smallestKey;
  private final byte[] largestKey;
  private final List<Gap> gaps = new ArrayList<>();
  private long firstSequence;
  private long lastSequence = Long.MAX_VALUE;
  private int correctedBytes;
  private byte @Nullable [] lastKey;

  /** Where the bytes without a proven row have begun; -1 outside of a gap. */
  private long gapPosition = -1;

  /** The keys are those of the manifest, without their tags. */
  TableFile(Path path, int family, byte[] smallestKey, byte[] largestKey) {
    this.file = new DeviceBytes(path);
    this.family = family;
    this.smallestKey = smallestKey;
    this.largestKey = largestKey;
  }

  static TableFile of(RocksFiles files, LiveFileMetaData table) {
    TableFile file =
        new TableFile(
            RocksFiles.pathOf(table),
            files.familyOf(table),
            table.smallestKey(),
            table.largestKey());
    file.firstSequence = table.smallestSeqno();
    file.lastSequence = table.largestSeqno();
    return file;
  }

  /** Visits all proven rows, and returns the gaps. A missing file is one gap. */
  <E extends Exception> List<Gap> scan(Visitor<E> visitor) throws E, IOException {
    List<Block> index = readIndex();
    for (Block block : index) {
      byte[] bytes = file.read(block.position(), block.bytes());
      if (BlockChecksum.isRight(bytes) || (isVital(block) && maybeCorrect(bytes))) {
        visitAll(block.position(), bytes, visitor);
      } else {
        search(block, bytes, visitor);
      }
    }
    if (index.isEmpty()) {
      walk(visitor);
    }
    if (!Arrays.equals(lastKey, largestKey)) {
      // Without an index, the last gap's size is unknown, because the file may have been cut short.
      endGap(largestKey, index.isEmpty() ? Long.MAX_VALUE : file.size());
    }
    return gaps;
  }

  /**
   * Whether a block is worth the search for a flipped bit: every block is, except one with the
   * entries of partitions, whose loss costs only their batches.
   */
  private boolean isVital(Block block) {
    return !RocksFiles.isLog(family) || block.firstKey().getLong(0) == METADATA_GROUP;
  }

  private boolean maybeCorrect(byte[] block) {
    if (block.length > CORRECTED_BYTES_MAX - correctedBytes) {
      return false;
    }
    correctedBytes += block.length;
    return BlockChecksum.maybeCorrect(block);
  }

  /** The data blocks; empty if the footer or the index is damaged. */
  private List<Block> readIndex() throws IOException {
    try {
      return new TableBlocks(file).index();
    } catch (IllegalArgumentException e) {
      return List.of();
    }
  }

  private <E extends Exception> void walk(Visitor<E> visitor) throws E, IOException {
    for (long position = 0; !Arrays.equals(lastKey, largestKey); ) {
      int bytesMax = (int) Math.min(TableBlocks.UNPROVEN_BYTES_MAX, file.size() - position);
      byte[] block = file.read(position, blockBytesAt(position, bytesMax));
      if (!BlockChecksum.isRight(block)) {
        search(
            new Block(
                position, bytesMax, ByteBuffer.wrap(smallestKey), ByteBuffer.wrap(largestKey)),
            file.read(position, bytesMax),
            visitor);
        return;
      }
      visitAll(position, block, visitor);
      position += block.length;
    }
  }

  /**
   * The size of the block at a position; 0 if it has no end. Its rows end at four zero bytes, which
   * are the position of its first row.
   */
  private int blockBytesAt(long position, int bytesMax) throws IOException {
    long bytes = 0;
    for (long rows = 0; bytes < bytesMax; rows++) {
      ByteBuffer start = ByteBuffer.wrap(file.read(position + bytes, ROW_START_BYTES_MAX));
      if (start.getInt(0) == 0) {
        long wholeKeys = (rows + ROWS_PER_WHOLE_KEY - 1) / ROWS_PER_WHOLE_KEY;
        return (int)
            Math.min(
                bytesMax, bytes + (wholeKeys + 1) * Integer.BYTES + BlockChecksum.TRAILER_BYTES);
      }
      bytes += varint(start.position(1)) + varint(start) + start.position();
    }
    return 0;
  }

  private <E extends Exception> void visitAll(long position, byte[] block, Visitor<E> visitor)
      throws E {
    for (Row row = rowAt(block, 0, ByteBuffer.allocate(0));
        row != null;
        row = rowAt(block, row.end(), row.taggedKey())) {
      if (row.sequence() >= firstSequence
          && row.sequence() <= lastSequence
          && isInRange(row.key())) {
        visit(row, position, visitor);
      } else {
        // The block is intact, but belongs to another file.
        beginGap(position);
      }
    }
  }

  /** Tries each byte of a damaged block as the start of a row. */
  private <E extends Exception> void search(Block block, byte[] bytes, Visitor<E> visitor)
      throws E {
    ByteBuffer previousKey = block.firstKey();
    for (int at = 0; at <= bytes.length; ) {
      Row row = provenRowAt(bytes, at, previousKey);
      if (row == null) {
        // The block's last key is tried as the prefix too, because the lost row may have changed
        // the part of the key that the next rows share.
        row = provenRowAt(bytes, at, block.lastKey());
      }
      if (row == null) {
        beginGap(block.position() + at);
        at++;
      } else {
        visit(row, block.position() + at, visitor);
        previousKey = row.taggedKey();
        at = row.end();
      }
    }
  }

  private <E extends Exception> void visit(Row row, long position, Visitor<E> visitor) throws E {
    byte[] key = row.key();
    // Only the first version of a key is visited, because that is its newest.
    if (Arrays.compareUnsigned(key, lastKey) > 0) {
      endGap(key, position);
      lastKey = key;
      visitor.visit(key, row.isPut() ? RoundRecord.bytes(row.value()) : null);
    }
  }

  private boolean isInRange(byte[] key) {
    return Arrays.compareUnsigned(key, smallestKey) >= 0
        && Arrays.compareUnsigned(key, largestKey) <= 0;
  }

  private void beginGap(long position) {
    gapPosition = gapPosition < 0 ? position : gapPosition;
  }

  private void endGap(byte[] key, long position) {
    if (gapPosition >= 0) {
      Long unread = file.unreadPages().higher(gapPosition - Journal.PAGE_BYTES);
      gaps.add(
          new Gap(
              lastKey == null ? smallestKey : lastKey,
              key,
              position - gapPosition,
              unread == null || unread >= position ? -1 : unread));
      gapPosition = -1;
    }
  }

  private @Nullable Row provenRowAt(byte[] block, int at, ByteBuffer previousKey) {
    Row row = rowAt(block, at, previousKey);
    return row != null && row.isPut() && isIntact(row.key(), row.value()) ? row : null;
  }

  /** Checks a row's own checksum, which covers its key. Shares and the round's stamp have none. */
  private boolean isIntact(byte[] key, ByteBuffer value) {
    if (!isInRange(key)) {
      return false;
    }
    if (RocksFiles.isLog(family)) {
      return key.length == Keys.ENTRY_KEY_BYTES && HeaderCodec.isIntactEntry(key, value);
    }
    try {
      byte[] row = RoundRecord.bytes(value.duplicate());
      if (family == RocksFiles.META && Keys.isGroup(key)) {
        var _ = GroupMeta.decode(row, Keys.groupOfMeta(key));
      } else if (family == RocksFiles.STATE && key.length == Keys.GROUP_BYTES) {
        var _ = CheckpointCodec.decode(Keys.groupOfEntry(key), row);
      } else if (family == RocksFiles.HEADERS && key.length == Keys.ENTRY_KEY_BYTES) {
        var _ = HeaderCodec.getRow(row, Keys.groupOfEntry(key), Keys.indexOfEntry(key));
        // A header with a place is not proven, because the checksum does not cover the place.
        return HeaderCodec.placeInHeader(row) == null;
      } else {
        return false;
      }
      return true;
    } catch (NewerVersionException e) {
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private static @Nullable Row rowAt(byte[] block, int at, ByteBuffer previousKey) {
    ByteBuffer from = ByteBuffer.wrap(block).position(at);
    long sharedBytes = varint(from);
    long otherBytes = varint(from);
    long valueBytes = varint(from);
    long keyBytes = sharedBytes + otherBytes;
    if (keyBytes <= TAG_BYTES
        || keyBytes > KEY_BYTES_MAX
        || sharedBytes > previousKey.capacity()
        || otherBytes + valueBytes > from.remaining()) {
      return null;
    }
    byte[] key = new byte[(int) keyBytes];
    previousKey.get(0, key, 0, (int) sharedBytes);
    from.get(key, (int) sharedBytes, (int) otherBytes);
    return new Row(
        ByteBuffer.wrap(key),
        from.slice(from.position(), (int) valueBytes),
        from.position() + (int) valueBytes);
  }

  /**
   * Reads a varint of at most six bytes, so sums cannot overflow. Unlike {@link Varints#get} it
   * never throws, because a search tries millions of wrong positions.
   */
  private static long varint(ByteBuffer from) {
    long value = 0;
    for (int shift = 0; shift < 42 && from.hasRemaining(); shift += 7) {
      byte next = from.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        break;
      }
    }
    return value;
  }
}
