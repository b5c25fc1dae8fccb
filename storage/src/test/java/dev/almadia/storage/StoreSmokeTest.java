// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The one test of the real store that runs among the unit tests. */
class StoreSmokeTest {
  @Test
  void aReopenedStoreHasItsEntries(@TempDir Path directory) {
    List<Entry> written = entries(1, 1, 1, 10, 100);
    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.small())) {
      store.write(synced(create(1)));
      store.write(synced(append(1, written)));
    }

    try (RocksLogStore store = RocksLogStore.open(directory, StoreOptions.small())) {
      assertThat(store.read(1, 1, 10, Long.MAX_VALUE))
          .usingRecursiveComparison()
          .isEqualTo(written);
    }
  }
}
