// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds and checks the blocks that follow the rows of a table file, in RocksDB's format version 5.
 * Damage gives an {@link IllegalArgumentException}. One thread only.
 *
 * <pre>
 * file    data blocks | index block | other blocks | list of the other blocks | footer 53
 * block   rows | positions of the rows with whole keys 4 each | their number 4 | trailer 5
 * row     shared key bytes | other key bytes | value bytes | rest of the key | value
 * key     the store's key | tag: kind 1, sequence number 7
 * index   for each data block: 0 | key bytes | last key | place | key bytes | first key
 * footer  kind of checksum 1 | place of the list | place of the index
 * place   position | bytes without the trailer
 * </pre>
 *
 * <p>Numbers without a size are varints.
 */
final class TableBlocks {
  /** Bounds the memory for bytes whose size no checksum has proven. */
  static final int UNPROVEN_BYTES_MAX = 64 << 20;

  private static final int FOOTER_BYTES = 53;

  /** A data block with its trailer. The last key may lack its tag. */
  record Block(long position, int bytes, ByteBuffer firstKey, ByteBuffer lastKey) {}

  private final DeviceBytes file;

  TableBlocks(DeviceBytes file) {
    this.file = file;
  }

  /** The rows that name the other blocks. */
  ByteBuffer list() throws IOException {
    return rowsAt(footerPlaces());
  }

  List<Block> index() throws IOException {
    ByteBuffer places = footerPlaces();
    long _ = Varints.get(places) + Varints.get(places);
    ByteBuffer index = rowsAt(places);
    List<Block> blocks = new ArrayList<>();
    while (index.hasRemaining()) {
      check(index.get() == 0, "a key of the index is not whole");
      ByteBuffer lastKey = ByteBuffer.wrap(Varints.getBytes(index));
      long position = Varints.get(index);
      int bytes = (int) Varints.get(index) + BlockChecksum.TRAILER_BYTES;
      blocks.add(new Block(position, bytes, ByteBuffer.wrap(Varints.getBytes(index)), lastKey));
    }
    return blocks;
  }

  private ByteBuffer footerPlaces() throws IOException {
    check(file.size() >= FOOTER_BYTES, "the file has no footer");
    return ByteBuffer.wrap(file.read(file.size() - FOOTER_BYTES, FOOTER_BYTES)).position(1);
  }

  /** The rows of the block whose place comes next. */
  ByteBuffer rowsAt(ByteBuffer place) throws IOException {
    long position = Varints.get(place);
    long bytes = Varints.get(place);
    check(
        position >= 0
            && bytes >= Integer.BYTES
            && bytes <= Math.min(UNPROVEN_BYTES_MAX, file.size() - position),
        "a block lies outside of the file");
    byte[] content = file.read(position, (int) bytes + BlockChecksum.TRAILER_BYTES);
    check(BlockChecksum.isRight(content), "a block has a wrong checksum");
    ByteBuffer block = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
    int end = (int) bytes - Integer.BYTES;
    // The highest bits of the count are flags.
    return block.limit(end - Integer.BYTES * (block.getInt(end) & 0x0FFF_FFFF));
  }

  private static void check(boolean holds, String fault) {
    if (!holds) {
      throw new IllegalArgumentException(fault);
    }
  }
}
