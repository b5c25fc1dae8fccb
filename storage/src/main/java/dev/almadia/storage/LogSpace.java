// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/** Estimates the size of logs from RocksDB's file indexes. Any thread. */
final class LogSpace {
  private LogSpace() {}

  /** Bytes of a group's log, about. */
  static long ofGroup(RocksFiles files, long groupId) {
    return between(files, files.log(groupId), Keys.entry(groupId, 0), Keys.entry(groupId + 1, 0));
  }

  /** Bytes of all logs, about. */
  static long ofAll(RocksFiles files) {
    return files.logs().stream()
        .mapToLong(log -> between(files, log, Keys.entry(0, 0), Keys.entry(Long.MAX_VALUE, 0)))
        .sum();
  }

  /** Bytes that a group's rows and headers take from one index to before another, about. */
  static long ofEntries(RocksFiles files, long groupId, long fromIndex, long endIndex) {
    byte[] from = Keys.entry(groupId, fromIndex);
    byte[] end = Keys.entry(groupId, endIndex);
    return between(files, files.log(groupId), from, end)
        + between(files, files.headers(), from, end);
  }

  /** As {@link #ofEntries}, without the headers. */
  static long ofRows(RocksFiles files, long groupId, long fromIndex, long endIndex) {
    return between(
        files, files.log(groupId), Keys.entry(groupId, fromIndex), Keys.entry(groupId, endIndex));
  }

  /** Bytes of a group's entries from an index on that are in no file yet, about. */
  static long inMemory(RocksFiles files, long groupId, long fromIndex) {
    try (Slice from = new Slice(Keys.entry(groupId, fromIndex));
        Slice to = new Slice(Keys.entry(groupId + 1, 0))) {
      return files.db().getApproximateMemTableStats(files.log(groupId), new Range(from, to)).size;
    }
  }

  /** Bytes that a range of keys takes in a family's table files, about. */
  static long inFiles(RocksFiles files, ColumnFamilyHandle family, byte[] fromKey, byte[] endKey) {
    return size(files.db(), family, fromKey, endKey, SizeApproximationFlag.INCLUDE_FILES);
  }

  private static long between(
      RocksFiles files, ColumnFamilyHandle log, byte[] fromKey, byte[] endKey) {
    return size(
        files.db(),
        log,
        fromKey,
        endKey,
        SizeApproximationFlag.INCLUDE_FILES,
        SizeApproximationFlag.INCLUDE_MEMTABLES);
  }

  private static long size(
      RocksDB db,
      ColumnFamilyHandle family,
      byte[] fromKey,
      byte[] endKey,
      SizeApproximationFlag... where) {
    try (Slice from = new Slice(fromKey);
        Slice to = new Slice(endKey)) {
      return db.getApproximateSizes(family, List.of(new Range(from, to)), where)[0];
    }
  }
}
