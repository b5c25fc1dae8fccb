// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.ReadBuffers;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.WriteOptions;

@Tag("integration")
class EntryReaderTest {
  @TempDir Path temp;

  /** A read has the headers of the old term if a truncation comes between its two snapshots. */
  @Test
  void anEntryOfAnotherTermThanItsHeaderIsNotReturned() throws Exception {
    try (RocksLogStore store = RocksLogStore.open(temp, StoreOptions.small())) {
      store.write(synced(create(1)));
      store.write(synced(append(1, entries(1, 1, 1, 3, 100))));
      RocksFiles files = store.files();
      byte[] key = Keys.entry(1, 3);
      PayloadWork.drain(store);
      byte[] oldHeader = files.db().get(files.headers(), key);
      store.write(synced(new GroupWrite(1, null, false, null, 3, entries(1, 2, 3, 3, 100), 0)));
      EntryReader reader = new EntryReader(files);
      assertThat(reader.read(1, 1, 3, Long.MAX_VALUE, ReadBuffers.NEW))
          .extracting(Entry::term)
          .containsExactly(1L, 1L, 2L);

      try (WriteOptions options = new WriteOptions().setDisableWAL(true)) {
        files.db().put(files.headers(), options, key, oldHeader);
      }

      assertThatThrownBy(() -> reader.read(1, 1, 3, Long.MAX_VALUE, ReadBuffers.NEW))
          .hasMessageContaining("different terms");
    }
  }
}
