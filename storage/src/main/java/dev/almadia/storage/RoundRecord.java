// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.Invariant;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * One round as bytes: as the journal holds it, and as RocksDB gets it, when it is written and again
 * when the journal is replayed.
 *
 * <pre>
 * record     RoundStamp 32 | body bytes 4 | crc32c of stamp, size and body 4 | body
 * body       operations | zeros up to a multiple of 8, so that the next record is found quickly
 * operation  kind 1 | family 1 | key bytes 2 | value bytes 4 | key | value
 *            kinds 1 to 3: put, delete (no value), delete from key to before value
 *            kind 4: put of an entry that moves from a payload file into RocksDB
 * </pre>
 *
 * The put of an entry's row of log is followed by the put of its header. The stamp is put into
 * family meta too, so that an opened store knows how far it got.
 *
 * <p>Filled in one direct buffer, which the file and RocksDB take as it is. Log writer thread only.
 */
final class RoundRecord {
  /** Stamp, size and checksum. */
  static final int HEADER_BYTES = RoundStamp.BYTES + 2 * Integer.BYTES;

  /** Records begin at multiples of it. */
  static final int ALIGNMENT = Long.BYTES;

  static final int SIZE_AT = RoundStamp.BYTES;
  static final int CHECKSUM_AT = SIZE_AT + Integer.BYTES;
  static final int OPERATION_BYTES = 2 + Short.BYTES + Integer.BYTES;
  static final byte PUT = 1;
  private static final byte DELETE = 2;
  private static final byte DELETE_RANGE = 3;
  private static final byte MOVE = 4;

  /** The eight bytes before the key and the row of a new entry's header. */
  static final long HEADER_PUT =
      ByteBuffer.allocate(OPERATION_BYTES)
          .put(PUT)
          .put((byte) RocksFiles.HEADERS)
          .putShort((short) Keys.ENTRY_KEY_BYTES)
          .putInt(HeaderCodec.ROW_BYTES)
          .getLong(0);

  /** Spare bytes after the last operation, for the padding and for {@link Journal#append}. */
  private static final int ROOM_BYTES = ALIGNMENT + Journal.PAGE_BYTES;

  private static final int FIRST_BYTES = 64 << 10;

  /**
   * A buffer that grew beyond this is not kept for the next round. It is twice the largest usual
   * round, because buffers double, and allocating one for each round costs more than the round.
   */
  private static final int KEPT_BYTES_MAX = 32 << 20;

  private static final ByteBuffer ROUND_KEY = ByteBuffer.allocateDirect(1).put(Keys.round()).flip();

  private ByteBuffer buffer = allocate(FIRST_BYTES);
  private boolean onlyPuts;

  /** Allocates a buffer that begins on a page, as direct writes need. */
  private static ByteBuffer allocate(int bytes) {
    return ByteBuffer.allocateDirect(Math.addExact(bytes, 2 * Journal.PAGE_BYTES))
        .alignedSlice(Journal.PAGE_BYTES)
        .slice(0, bytes);
  }

  /** Forgets the round that was in it. */
  void begin(RoundStamp stamp) {
    if (buffer.capacity() > KEPT_BYTES_MAX) {
      buffer = allocate(FIRST_BYTES);
    }
    buffer.clear();
    onlyPuts = true;
    stamp.encode(buffer);
    buffer.position(HEADER_BYTES);
  }

  /** Whether the round neither deletes rows nor moves payloads. */
  boolean onlyPuts() {
    return onlyPuts;
  }

  void put(int family, byte[] key, byte[] value) {
    operation(PUT, family, key.length, value.length).put(key).put(value);
  }

  /** The rows of a new entry. */
  void append(int family, long groupId, Entry entry) {
    entry(PUT, family, groupId, entry);
  }

  /** The rows of an entry whose payload must go into RocksDB, however large it is. */
  void move(int family, long groupId, Entry entry) {
    entry(MOVE, family, groupId, entry);
  }

  private void entry(byte kind, int family, long groupId, Entry entry) {
    ByteBuffer row =
        operation(
            kind, family, Keys.ENTRY_KEY_BYTES, HeaderCodec.HEADER_BYTES + entry.payload().length);
    Keys.putEntry(row, groupId, entry.index());
    HeaderCodec.put(row, entry.header());
    row.put(entry.payload());
    row = operation(PUT, RocksFiles.HEADERS, Keys.ENTRY_KEY_BYTES, HeaderCodec.ROW_BYTES);
    Keys.putEntry(row, groupId, entry.index());
    HeaderCodec.putRow(row, groupId, entry.header());
  }

  void delete(int family, byte[] key) {
    operation(DELETE, family, key.length, 0).put(key);
  }

  /** Deletes a range of rows; the end key is exclusive. */
  void deleteRange(int family, byte[] from, byte[] end) {
    operation(DELETE_RANGE, family, from.length, end.length).put(from).put(end);
  }

  private ByteBuffer operation(byte kind, int family, int keyBytes, int valueBytes) {
    onlyPuts &= kind == PUT;
    int bytes = OPERATION_BYTES + keyBytes + valueBytes;
    if (buffer.remaining() < bytes + ROOM_BYTES) {
      int wanted = Math.addExact(buffer.position(), bytes + ROOM_BYTES);
      int doubled = (int) Math.min(Integer.MAX_VALUE / 2, 2L * buffer.capacity());
      ByteBuffer larger = allocate(Math.max(wanted, doubled));
      buffer = larger.put(buffer.flip());
    }
    return buffer.put(kind).put((byte) family).putShort((short) keyBytes).putInt(valueBytes);
  }

  /**
   * The whole record, ready to read, followed by {@link Journal#PAGE_BYTES} spare bytes. Valid
   * until the next round begins.
   */
  ByteBuffer seal() {
    while (buffer.position() % ALIGNMENT != 0) {
      buffer.put((byte) 0);
    }
    int bodyBytes = buffer.position() - HEADER_BYTES;
    buffer.flip();
    buffer.putInt(SIZE_AT, bodyBytes);
    buffer.putInt(CHECKSUM_AT, checksum(buffer, 0, bodyBytes));
    return buffer;
  }

  static int checksum(ByteBuffer from, int at, int bodyBytes) {
    CRC32C crc = new CRC32C();
    crc.update(from.duplicate().limit(at + CHECKSUM_AT).position(at));
    crc.update(from.duplicate().limit(at + HEADER_BYTES + bodyBytes).position(at + HEADER_BYTES));
    return (int) crc.getValue();
  }

  /** Size of the record that begins there, 0 if there is no whole one with a right checksum. */
  static int bytesAt(ByteBuffer from, int at, long incarnation) {
    if (from.limit() - at < HEADER_BYTES
        || from.getLong(at) != RoundStamp.MAGIC
        || from.getLong(at + Long.BYTES) != incarnation) {
      return 0;
    }
    int bodyBytes = from.getInt(at + SIZE_AT);
    if (bodyBytes < 0 || bodyBytes > from.limit() - at - HEADER_BYTES) {
      return 0;
    }
    boolean isRight = checksum(from, at, bodyBytes) == from.getInt(at + CHECKSUM_AT);
    return isRight ? HEADER_BYTES + bodyBytes : 0;
  }

  static void putStamp(ByteBuffer record, RocksFiles files, WriteBatch batch)
      throws RocksDBException {
    batch.put(
        files.meta(), ROUND_KEY.duplicate(), record.slice(record.position(), RoundStamp.BYTES));
  }

  /** Gives the operations of a whole record, from its position on, to a write batch. */
  static void apply(ByteBuffer record, RocksFiles files, PayloadPlacer placer, WriteBatch batch)
      throws RocksDBException {
    int start = record.position();
    ByteBuffer key = record.duplicate();
    ByteBuffer value = record.duplicate();
    putStamp(record, files, batch);
    int at = start + HEADER_BYTES;
    int end = at + record.getInt(start + SIZE_AT);
    JournalPlace place = null;
    while (at < end && record.get(at) != 0) {
      byte kind = record.get(at);
      int family = record.get(at + 1);
      int keyAt = at + OPERATION_BYTES;
      int valueAt = keyAt + record.getShort(at + 2);
      at = valueAt + record.getInt(at + 2 + Short.BYTES);
      key.limit(valueAt).position(keyAt);
      value.limit(at).position(valueAt);
      switch (kind) {
        case PUT, MOVE -> {
          if (place != null) {
            Invariant.check(family == RocksFiles.HEADERS, "family {} follows an entry", family);
            byte[] header = HeaderCodec.withPlace(value, place);
            batch.put(files.headers(), bytes(key), header);
            place = null;
          } else if (kind == PUT && RocksFiles.isLog(family)) {
            place = placer.put(batch, family, key, value, valueAt - start);
          } else {
            batch.put(files.family(family), key, value);
          }
        }
        case DELETE -> batch.delete(files.family(family), key);
        case DELETE_RANGE -> {
          byte[] from = bytes(key);
          batch.deleteRange(files.family(family), from, bytes(value));
          // Trims delete no range of a log family, so one from index 0 discards a whole log.
          if (RocksFiles.isLog(family) && Keys.indexOfEntry(from) == 0) {
            placer.discard(batch, Keys.groupOfEntry(from), keyAt - start);
          }
        }
        default -> throw new IllegalArgumentException("operation " + kind);
      }
    }
    placer.putShare(batch);
  }

  /** Sees an operation. A deletion has an empty value; that of a range has its end as the value. */
  interface Visitor<E extends Exception> {
    void visit(int family, ByteBuffer key, ByteBuffer value, boolean isRange) throws E;
  }

  /** Visits the operations of a whole record, from its position on. */
  static <E extends Exception> void forEach(ByteBuffer record, Visitor<E> visitor) throws E {
    int at = record.position() + HEADER_BYTES;
    int end = at + record.getInt(record.position() + SIZE_AT);
    while (at < end && record.get(at) != 0) {
      ByteBuffer key = record.slice(at + OPERATION_BYTES, record.getShort(at + 2));
      int valueAt = at + OPERATION_BYTES + key.capacity();
      ByteBuffer value = record.slice(valueAt, record.getInt(at + 2 + Short.BYTES));
      visitor.visit(record.get(at + 1), key, value, record.get(at) == DELETE_RANGE);
      at = valueAt + value.capacity();
    }
  }

  static byte[] bytes(ByteBuffer from) {
    byte[] all = new byte[from.remaining()];
    from.get(all);
    return all;
  }
}
