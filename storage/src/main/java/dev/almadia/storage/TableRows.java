// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.Map;
import java.util.TreeMap;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/** Finds the replicas that have rows in a table file, using the file's index. */
final class TableRows {
  private TableRows() {}

  /** Replicas with entries in a table file, by group; trimmed entries do not count. */
  static Map<Long, Integer> replicas(RocksLogStore store, LiveFileMetaData table, int family) {
    Map<Long, Integer> found = new TreeMap<>();
    try (Options options = new Options();
        ReadOptions reading = new ReadOptions();
        SstFileReader reader = new SstFileReader(options)) {
      reader.open(table.path() + table.fileName());
      try (SstFileReaderIterator rows = reader.newIterator(reading)) {
        store
            .states()
            .forEach(
                (groupId, state) -> {
                  if (!state.meta().destroyed()
                      && store.files().logOf(groupId) == family
                      && hasRows(rows, groupId, state.firstIndex())) {
                    found.put(groupId, state.meta().selfId());
                  }
                });
      }
      return found;
    } catch (RocksDBException e) {
      throw new StoreException(Reason.CORRUPT, table.fileName() + " cannot be read", e);
    }
  }

  /** An unreadable row may belong to the Raft group. */
  private static boolean hasRows(SstFileReaderIterator rows, long groupId, long firstIndex) {
    rows.seek(Keys.entry(groupId, firstIndex));
    if (rows.isValid()) {
      return Keys.groupOfEntry(rows.key()) == groupId;
    }
    try {
      rows.status();
      return false;
    } catch (RocksDBException e) {
      return true;
    }
  }
}
