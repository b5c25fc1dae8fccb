// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.destroy;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** RocksDB takes no rows. {@link ModelTest} checks the reads. */
@Tag("integration")
class BacklogTest {
  private static final int LARGE_BYTES = 100_000;

  @TempDir Path temp;
  private RocksLogStore store;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp, StoreOptions.small());
    store.write(synced(create(1), create(2)));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aFullBacklogTakesNoFurtherRound() {
    store.rowWriter().hold(true);
    store.write(unsynced(append(1, entries(1, 1, 1, 1, (int) RowWriter.BACKLOG_BYTES_MAX))));
    long lastRound = store.journal().lastRound();
    store.spaceWaiter().end();

    assertThatThrownBy(() -> store.write(synced())).matches(FullDisk::isCause);
    assertThat(store.journal().lastRound()).isEqualTo(lastRound);
  }

  @Test
  void anIdleStoreResumesByItself() {
    store.rowWriter().hold(true);
    store.write(synced());
    assertThat(store.freeBytes()).isZero();

    store.rowWriter().hold(false);
    boolean unused = store.wantsSync();

    assertThat(store.freeBytes()).isPositive();
  }

  @Test
  void aDeletionFreesItsPayloadFilesAndHarmsNoOtherLog() throws IOException {
    store.allowNewestFormat();
    int rounds = 60;
    for (int index = 1; index <= rounds; index++) {
      store.write(
          synced(
              append(1, entries(1, 1, index, index, 2 * LARGE_BYTES)),
              append(2, entries(2, 1, index, index, LARGE_BYTES / 10))));
      if (index == rounds - 5) {
        PayloadWork.flush(store);
      }
    }
    assertThat(JournalFile.payloadFiles(store.files().journalFolder())).isNotEmpty();
    store.rowWriter().hold(true);

    store.write(synced(destroy(1)));
    PayloadWork.collect(store);

    assertThat(store.counters().movedBytes()).isPositive();
    assertThat(store.takeDamage()).isEmpty();
    assertThat(store.read(2, 1, rounds, Long.MAX_VALUE)).hasSize(rounds);
  }
}
