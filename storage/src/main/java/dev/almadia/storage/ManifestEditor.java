// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Removes a table file from RocksDB's manifest while the database is closed. RocksDB itself removes
 * level 0 files only by compaction, which would read the damaged block.
 *
 * <p>The manifest is a log of changes in 32 KiB blocks. A change is a series of tags and values,
 * all varints. It is one record, or several if it crosses a block boundary:
 *
 * <pre>
 * masked crc32c of type and content 4 | content bytes 2 | type 1 | content     little-endian
 * types      1 whole, 2 first, 3 middle, 4 last; less than a header's room at the end of a block is 0
 * content    see ManifestChange
 * </pre>
 */
final class ManifestEditor {
  static final int BLOCK_BYTES = 32 << 10;

  private static final int HEADER_BYTES = 7;
  static final int MASK_DELTA = 0xa282ead8;

  private ManifestEditor() {}

  /** Where a table file is. */
  record Place(int familyId, int level, long number) {}

  /**
   * Removes a table file from the manifest; on stable storage when it returns. The next opening
   * deletes it.
   *
   * @param store the database's directory. It must have been opened and closed by this process, so
   *     that the list has no torn end
   */
  static void remove(Path store, Place place) throws IOException {
    String current = Files.readString(store.resolve("CURRENT"), StandardCharsets.US_ASCII);
    ByteBuffer change =
        ByteBuffer.wrap(
            ManifestChange.deleteTable(place.familyId(), place.level(), place.number()));
    try (FileChannel list =
        FileChannel.open(store.resolve(current.strip()), StandardOpenOption.WRITE)) {
      long end = list.size();
      SafeFiles.writeFully(list, records(change, (int) (end % BLOCK_BYTES)), end);
      list.force(true);
    }
  }

  /**
   * A change as it is written.
   *
   * @param start where in its block it begins
   */
  static ByteBuffer records(ByteBuffer change, int start) {
    ByteBuffer records =
        ByteBuffer.allocate(
                change.remaining()
                    + (4 + change.remaining() / (BLOCK_BYTES - HEADER_BYTES)) * HEADER_BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    boolean isFirst = true;
    int at = start;
    while (change.hasRemaining()) {
      int roomBytes = BLOCK_BYTES - at;
      if (roomBytes < HEADER_BYTES) {
        records.position(records.position() + roomBytes);
        at = 0;
        continue;
      }
      byte[] content = new byte[Math.min(change.remaining(), roomBytes - HEADER_BYTES)];
      change.get(content);
      putRecord(records, content, typeOf(isFirst, !change.hasRemaining()));
      isFirst = false;
      at += HEADER_BYTES + content.length;
    }
    return records.flip();
  }

  private static byte typeOf(boolean isFirst, boolean isLast) {
    if (isFirst) {
      return (byte) (isLast ? 1 : 2);
    }
    return (byte) (isLast ? 4 : 3);
  }

  private static void putRecord(ByteBuffer into, byte[] content, byte type) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(content);
    int checksum = (int) crc.getValue();
    into.putInt((checksum >>> 15 | checksum << 17) + MASK_DELTA);
    into.putShort((short) content.length).put(type).put(content);
  }
}
