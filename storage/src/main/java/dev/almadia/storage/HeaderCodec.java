// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An entry's header as stored; index and group are in the key.
 *
 * <pre>
 * term 8 | nextOffset 8 | maxTimestampMs 8 | payloadBytes 4 | crc32c of the entry 4 | kind 1
 * </pre>
 *
 * A row of {@code headers} ends with 4 bytes more: CRC32C over key and header, because the entry's
 * own checksum needs the payload. A row of {@code log} is the header and then the payload. An entry
 * whose payload is in the journal has no row of {@code log}; its row of {@code headers} ends with
 * the payload's place.
 */
final class HeaderCodec {
  /** Size of the header in a row of log. */
  static final int HEADER_BYTES = 3 * Long.BYTES + 2 * Integer.BYTES + 1;

  /** Size of a row of headers. */
  static final int ROW_BYTES = HEADER_BYTES + Integer.BYTES;

  private static final int PAYLOAD_BYTES_AT = 3 * Long.BYTES;

  private HeaderCodec() {}

  /** A row of headers with the payload's place added. */
  static byte[] withPlace(ByteBuffer row, JournalPlace place) {
    return place.encode(ByteBuffer.allocate(ROW_BYTES + JournalPlace.BYTES).put(row)).array();
  }

  /** The place in a row of headers; null if the payload is in a row of log. */
  static @Nullable JournalPlace placeInHeader(byte[] row) {
    return row.length == ROW_BYTES + JournalPlace.BYTES
        ? JournalPlace.decode(ByteBuffer.wrap(row, ROW_BYTES, JournalPlace.BYTES))
        : null;
  }

  /** The place in a row of log, as format 7 wrote it; null if the row has the payload itself. */
  static @Nullable JournalPlace placeInLog(ByteBuffer row) {
    return row.remaining() == HEADER_BYTES + JournalPlace.BYTES
            && payloadBytes(row) > JournalPlace.BYTES
        ? JournalPlace.decode(row.slice(row.position() + HEADER_BYTES, JournalPlace.BYTES))
        : null;
  }

  /** The payload's size, as the header at the buffer's position gives it. */
  static int payloadBytes(ByteBuffer row) {
    return row.getInt(row.position() + PAYLOAD_BYTES_AT);
  }

  static void put(ByteBuffer into, EntryHeader header) {
    into.putLong(header.term());
    into.putLong(header.nextOffset());
    into.putLong(header.maxTimestampMs());
    into.putInt(header.payloadBytes());
    into.putInt(header.crc32c());
    into.put((byte) header.kind().number());
  }

  static void putRow(ByteBuffer into, long groupId, EntryHeader header) {
    int start = into.position();
    put(into, header);
    ByteBuffer row = into.duplicate().limit(into.position()).position(start);
    into.putInt(rowChecksum(row, groupId, header.index()));
  }

  /**
   * Reads a header at the buffer's position.
   *
   * @throws NewerVersionException if it says that a newer version made the entry; whether the bytes
   *     are whole is for the caller to find out, see {@link #isIntact}
   * @throws IllegalArgumentException if it cannot be one
   */
  static EntryHeader get(ByteBuffer from, long index) {
    if (from.remaining() < HEADER_BYTES) {
      throw new IllegalArgumentException("row of " + from.remaining() + " bytes");
    }
    long term = from.getLong();
    long nextOffset = from.getLong();
    long maxTimestampMs = from.getLong();
    int payloadBytes = from.getInt();
    int crc = from.getInt();
    EntryKind kind = EntryKind.of(Byte.toUnsignedInt(from.get()));
    return new EntryHeader(index, term, kind, nextOffset, maxTimestampMs, payloadBytes, crc);
  }

  /** Whether a row of log has its payload, and both are what was written at this key. */
  static boolean isIntactEntry(byte[] key, ByteBuffer row) {
    int payloadBytes = row.remaining() - HEADER_BYTES;
    return payloadBytes >= 0
        && isIntact(
            row.duplicate(),
            row.slice(row.position() + HEADER_BYTES, payloadBytes),
            Keys.groupOfEntry(key),
            Keys.indexOfEntry(key));
  }

  /** Whether a row of log begins with the header of this row of headers. */
  static boolean belongsTo(byte[] logRow, byte @Nullable [] headerRow) {
    return headerRow != null
        && headerRow.length >= HEADER_BYTES
        && Arrays.equals(logRow, 0, HEADER_BYTES, headerRow, 0, HEADER_BYTES);
  }

  /** The row of headers that belongs to a row of log; null if that is missing or damaged. */
  static byte @Nullable [] derive(byte[] key, byte @Nullable [] logRow) {
    if (logRow == null || !isIntactEntry(key, ByteBuffer.wrap(logRow))) {
      return null;
    }
    int checksum =
        rowChecksum(
            ByteBuffer.wrap(logRow, 0, HEADER_BYTES),
            Keys.groupOfEntry(key),
            Keys.indexOfEntry(key));
    return ByteBuffer.allocate(ROW_BYTES).put(logRow, 0, HEADER_BYTES).putInt(checksum).array();
  }

  /** Whether a row of log is what was written, also if a newer version did it. */
  static boolean isIntact(ByteBuffer row, ByteBuffer payload, long groupId, long index) {
    EntryId id = new EntryId(row.getLong(), index);
    long nextOffset = row.getLong();
    long maxTimestampMs = row.getLong();
    int payloadBytes = row.getInt();
    int crc = row.getInt();
    int kind = Byte.toUnsignedInt(row.get());

    return payloadBytes == payload.remaining()
        && crc == Entry.checksum(groupId, id, kind, nextOffset, maxTimestampMs, payload);
  }

  /**
   * Reads a row of headers.
   *
   * @throws NewerVersionException if a newer version made the entry
   * @throws IllegalArgumentException if it is damaged
   */
  static EntryHeader getRow(byte[] row, long groupId, long index) {
    if (row.length != ROW_BYTES && row.length != ROW_BYTES + JournalPlace.BYTES) {
      throw new IllegalArgumentException("row of " + row.length + " bytes");
    }
    ByteBuffer from = ByteBuffer.wrap(row);
    int right = rowChecksum(ByteBuffer.wrap(row, 0, HEADER_BYTES), groupId, index);
    if (from.getInt(HEADER_BYTES) != right) {
      throw new IllegalArgumentException("header checksum is wrong");
    }
    return get(from, index);
  }

  private static int rowChecksum(ByteBuffer header, long groupId, long index) {
    CRC32C crc = new CRC32C();
    crc.update(header);
    crc.update(ByteBuffer.allocate(2 * Long.BYTES).putLong(groupId).putLong(index).flip());
    return (int) crc.getValue();
  }
}
