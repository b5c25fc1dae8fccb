// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Makes rows of a store such as only a newer version would have written them: whole, with right
 * checksums, and of a kind or version that nobody knows yet.
 */
public final class NewerRows {
  /** A change of rows behind the store's back. */
  interface Change {
    void apply(RocksFiles files, WriteOptions options) throws RocksDBException;
  }

  private NewerRows() {}

  /**
   * What an entry says.
   *
   * @param kind number of its kind
   */
  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  public record Content(int kind, byte[] payload) {}

  /** Gives a stored entry another kind; a known one makes it what it was. */
  public static void setKind(Path directory, long groupId, long index, int kind) {
    Content unused = replace(directory, groupId, index, kind, null);
  }

  /** Index of a group's last entry. */
  public static long lastIndex(Path directory, long groupId) {
    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.small())) {
      return new EntryReader(store.files()).lastIndex(groupId);
    }
  }

  /**
   * Lets a stored entry say something else.
   *
   * @param payload null to keep it
   * @return what it said
   */
  public static Content replace(
      Path directory, long groupId, long index, int kind, byte @Nullable [] payload) {
    Content[] former = new Content[1];
    change(
        directory,
        (files, options) -> {
          byte[] key = Keys.entry(groupId, index);
          byte[] log = files.db().get(files.log(groupId), key);
          former[0] =
              new Content(
                  Byte.toUnsignedInt(log[HeaderCodec.HEADER_BYTES - 1]),
                  Arrays.copyOfRange(log, HeaderCodec.HEADER_BYTES, log.length));
          byte[] changed =
              row(
                  log,
                  groupId,
                  index,
                  new Content(kind, payload == null ? former[0].payload() : payload));
          files.db().put(files.log(groupId), options, key, changed);
          files.db().put(files.headers(), options, key, headerOf(changed, groupId, index));
        });
    return former[0];
  }

  private static byte[] row(byte[] log, long groupId, long index, Content content) {
    ByteBuffer from = ByteBuffer.wrap(log);
    long term = from.getLong();
    long nextOffset = from.getLong();
    long maxTimestampMs = from.getLong();
    byte[] payload = content.payload();
    return ByteBuffer.allocate(HeaderCodec.HEADER_BYTES + payload.length)
        .putLong(term)
        .putLong(nextOffset)
        .putLong(maxTimestampMs)
        .putInt(payload.length)
        .putInt(
            Entry.checksum(
                groupId,
                new EntryId(term, index),
                content.kind(),
                nextOffset,
                maxTimestampMs,
                ByteBuffer.wrap(payload)))
        .put((byte) content.kind())
        .put(payload)
        .array();
  }

  private static byte[] headerOf(byte[] log, long groupId, long index) {
    CRC32C crc = new CRC32C();
    crc.update(log, 0, HeaderCodec.HEADER_BYTES);
    crc.update(ByteBuffer.allocate(2 * Long.BYTES).putLong(groupId).putLong(index).flip());
    return ByteBuffer.allocate(HeaderCodec.ROW_BYTES)
        .put(log, 0, HeaderCodec.HEADER_BYTES)
        .putInt((int) crc.getValue())
        .array();
  }

  /** Gives the meta record or the checkpoint of a group another version. */
  static void setVersion(
      Path directory, ColumnFamily family, byte[] key, long groupId, int version) {
    change(
        directory,
        (files, options) -> {
          byte[] row = files.db().get(family.of(files), key);
          row[0] = (byte) version;
          CRC32C crc = new CRC32C();
          byte[] group = ByteBuffer.allocate(Long.BYTES).putLong(groupId).array();
          if (family == ColumnFamily.STATE) {
            crc.update(group);
          }
          crc.update(row, 0, row.length - Integer.BYTES);
          if (family == ColumnFamily.META) {
            crc.update(group);
          }
          ByteBuffer.wrap(row).putInt(row.length - Integer.BYTES, (int) crc.getValue());
          files.db().put(family.of(files), options, key, row);
        });
  }

  /** Which rows. */
  enum ColumnFamily {
    META,
    STATE;

    private ColumnFamilyHandle of(RocksFiles files) {
      return this == META ? files.meta() : files.state();
    }
  }

  private static void change(Path directory, Change change) {
    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.small());
        WriteOptions options = new WriteOptions().setDisableWAL(true);
        FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      RocksFiles files = store.files();
      files.db().flush(wait, files.all());
      change.apply(files, options);
      files.db().flush(wait, files.all());
    } catch (RocksDBException e) {
      throw new IllegalStateException(e);
    }
  }
}
