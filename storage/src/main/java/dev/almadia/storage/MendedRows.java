// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Reads and writes rows while one damaged table file is mended. A look-up goes from the newest file
 * to the oldest. If it succeeds, its answer is right. If it fails at the damaged file, the key is
 * <i>blocked</i>: its newest row is in that file or in an older one. One thread only.
 */
final class MendedRows implements AutoCloseable {
  private static final int ROW_COST_BYTES = 96;
  private static final int FILE_COST_BYTES = 64 << 10;
  private static final long FLUSH_PAUSE_NANOS = 1_000_000;

  private final RocksFiles files;
  private final long table;
  private final int family;
  private final long stepBytes;
  private final WriteOptions writing = new WriteOptions().setDisableWAL(true);
  private long unflushedBytes;

  /** The file at which a look-up fails if the error names none; 0 until that happens. */
  private long firstUnopened;

  MendedRows(RocksFiles files, long table, int family, StoreOptions options) {
    this.files = files;
    this.table = table;
    this.family = family;
    this.stepBytes = options.memtableBytes() / 2;
  }

  /**
   * Whether a key is blocked.
   *
   * @throws RocksDBException if the look-up fails for another reason, such as another damaged file
   */
  boolean isBlocked(byte[] key) throws RocksDBException {
    try {
      byte[] _ = get(key);
      return false;
    } catch (RocksDBException e) {
      checkBlocked(e);
      return true;
    }
  }

  /** Reads a row through the block cache, because the next key is mostly in the same block. */
  private byte @Nullable [] get(byte[] key) throws RocksDBException {
    return files.db().get(files.family(family), key);
  }

  private void checkBlocked(RocksDBException failure) throws RocksDBException {
    long number = StoreErrors.damagedTable(failure);
    if (number == StoreErrors.UNNAMED && firstUnopened == 0) {
      // The first damaged file in the list is the cause, because RocksDB lists a family's files in
      // the order of a look-up.
      firstUnopened =
          TableBounds.damaged(
                  files.db().getLiveFilesMetaData().stream()
                      .filter(one -> files.familyOf(one) == family)
                      .map(RocksFiles::pathOf))
              .stream()
              .findFirst()
              .orElse(number);
    }
    if ((number == StoreErrors.UNNAMED ? firstUnopened : number) != table) {
      throw failure;
    }
  }

  /** Writes a row of the damaged file again, or the newer one that has replaced it. */
  void keep(byte[] key, byte @Nullable [] value) throws RocksDBException {
    if (!maybeRenew(key)) {
      put(key, value);
    }
  }

  /**
   * Writes a key's row again, unless it is blocked. Keys in gaps need that too: RocksDB may read
   * what the scan could not, from the page cache or after a read error has passed.
   */
  boolean maybeRenew(byte[] key) throws RocksDBException {
    byte[] row;
    try {
      row = get(key);
    } catch (RocksDBException e) {
      checkBlocked(e);
      return false;
    }
    put(key, row);
    return true;
  }

  /** Deletes the row for null. */
  void put(byte[] key, byte @Nullable [] value) throws RocksDBException {
    if (value == null) {
      files.db().delete(files.family(family), writing, key);
    } else {
      files.db().put(files.family(family), writing, key, value);
    }
    unflushedBytes += ROW_COST_BYTES + (value == null ? 0 : value.length);
    if (unflushedBytes >= stepBytes) {
      flush();
    }
  }

  /** Deletes a group's rows behind its log. Their only deletes may be in the damaged file. */
  void hideAfter(long groupId, long lastIndex) throws RocksDBException {
    files
        .db()
        .deleteRange(
            files.family(family),
            writing,
            Keys.entry(groupId, lastIndex + 1),
            Keys.entry(groupId, Long.MAX_VALUE));
  }

  /**
   * Makes all rows durable. It polls instead of letting RocksDB wait, because in this mode RocksDB
   * repeats a failed flush for ever.
   */
  void flush() throws RocksDBException {
    try (FlushOptions soon = new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
      files.db().flush(soon, files.all());
    }
    for (boolean isDone = false; !isDone; LockSupport.parkNanos(FLUSH_PAUSE_NANOS)) {
      isDone = files.db().getAggregatedLongProperty("rocksdb.num-immutable-mem-table") == 0;
      if (files.db().getLongProperty("rocksdb.background-errors") > 0) {
        throw failedFlush();
      }
    }
    unflushedBytes = 0;
  }

  /** The error for a failed flush. RocksDB gives no cause, so the free space tells a full disk. */
  private StoreException failedFlush() {
    String what = "the rows of " + DamagedTable.nameOf(table) + " cannot be written again";
    return files.journalFolder().toFile().getUsableSpace() < unflushedBytes + FILE_COST_BYTES
        ? new StoreException(Reason.IO, what + ": the disk is full", FullDisk.failure(what))
        : new StoreException(Reason.IO, what + "; the file LOG beside it has the cause");
  }

  @Override
  public void close() {
    writing.close();
  }
}
