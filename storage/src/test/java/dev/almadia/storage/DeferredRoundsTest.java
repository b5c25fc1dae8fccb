// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.GroupWrite;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

/** Small rounds reach RocksDB later. {@link ModelTest} has them under kills and power losses. */
@Tag("integration")
class DeferredRoundsTest {
  @TempDir Path temp;
  private RocksLogStore store;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp, StoreOptions.small());
    store.write(synced(create(1)));
    for (int index = 1; index <= 3; index++) {
      store.write(synced(append(1, entries(1, 1, index, index, 100), index - 1)));
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  private boolean isInRocksDb(long index) throws RocksDBException {
    return store.files().db().get(store.files().log(1), Keys.entry(1, index)) != null;
  }

  @Test
  void aRoundIsReadableBeforeRocksDbHasIt() throws RocksDBException {
    assertThat(store.read(1, 1, 3, Long.MAX_VALUE)).hasSize(3);
    assertThat(store.indexOfOffset(1, 1)).isEqualTo(2);
    assertThat(isInRocksDb(1)).isFalse();
    assertThat(store.freeBytes()).as("this is no lack of space").isPositive();
  }

  @Test
  void aSmallRoundIsDeferredUnlessItHasALargePayload() throws RocksDBException {
    store.close();
    store = RocksLogStore.open(temp, StoreOptions.defaults());
    store.allowNewestFormat();

    store.write(synced(append(1, entries(1, 1, 4, 4, 12 << 10))));
    store.write(synced(append(1, entries(1, 1, 5, 6, (12 << 10) - 1))));

    assertThat(isInRocksDb(5)).isFalse();
    PayloadWork.drain(store);
    assertThat(isInRocksDb(5)).isTrue();
    assertThat(isInRocksDb(4)).as("a default batch of Kafka is written once").isFalse();
    assertThat(store.read(1, 4, 6, Long.MAX_VALUE)).hasSize(3);
  }

  @Test
  void anIdleWriterHandsTheRoundsOver() {
    Waiting.until(() -> !store.wantsSync() && isInRocksDb(3));
  }

  @Test
  void aFlushNeverNamesARoundWhoseRowsItLacks() throws RocksDBException {
    try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      store.files().db().flush(wait, store.files().all());
    }
    assertThat(store.files().flushedRound().round()).isEqualTo(store.lastRound() - 3);

    PayloadWork.flush(store);

    assertThat(store.files().flushedRound().round()).isEqualTo(store.lastRound());
    assertThat(GroupMeta.decode(store.files().get(RocksFiles.META, Keys.group(1)), 1).commitIndex())
        .isEqualTo(2);
  }

  @Test
  void aWriterThatIsNeverIdleHoldsABoundedAmount() throws RocksDBException {
    for (int index = 4; index <= 200; index++) {
      store.write(unsynced(append(1, entries(1, 1, index, index, 1000))));
    }

    assertThat(isInRocksDb(100)).isTrue();
  }

  @Test
  void aReaderNeverJoinsDeferredEntriesToThoseThatReplacedThem() {
    var writer =
        CompletableFuture.runAsync(() -> {
          for (long term = 2; term < 3_000; term++) {
            store.write(
                unsynced(new GroupWrite(1, null, false, null, 3, entries(1, term, 3, 5, 10), 0)));
            store.write(unsynced(append(1, entries(1, term, 6, 6, 10))));
            store.write(
                unsynced(new GroupWrite(1, null, false, null, 3, entries(1, ++term, 3, 6, 10), 0)));
          }
        });

    do {
      assertThat(store.read(1, 3, 6, Long.MAX_VALUE).stream().map(Entry::term).distinct())
          .hasSize(1);
    } while (!writer.isDone());
    writer.join();
  }
}
