// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;

/** How payloads lie in table files: what merges cost, and how many files there are. */
@Tag("integration")
class LogFilesTest {
  private static final StoreOptions OPTIONS = StoreOptions.small().withMemtableBytes(256 << 10);
  private static final int PAYLOAD_BYTES = 60_000;
  private static final int ROUNDS = 1_200;

  /** Much less than the memory tables that 70 MB fill. */
  private static final int FEW_FILES = 60;

  @TempDir Path temp;
  RocksLogStore store;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp.resolve("live"), OPTIONS);
    store.write(synced(create(1), create(2), create(3)));
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aLogThatKeepsLittleIsNeverMerged() throws RocksDBException {
    for (long index = 1; index <= ROUNDS; index++) {
      GroupWrite entry = append(1, entries(1, 1, index, index, PAYLOAD_BYTES), index);
      store.write(index % 20 == 0 ? synced(entry) : unsynced(entry));
      if (index % 20 == 0 && index > 50) {
        store.write(synced(startAt(index - 50)));
      }
    }

    assertThat(writtenByMerges(1)).isZero();
    Waiting.until(() -> store.logBytes(1) < ROUNDS * PAYLOAD_BYTES / 4);
  }

  @Test
  void aTrimOfManyStepsFreesItsFilesAndKeepsTheRest() {
    for (long index = 1; index <= ROUNDS; index++) {
      store.write(unsynced(append(1, entries(1, 1, index, index, PAYLOAD_BYTES), index)));
    }

    store.write(synced(startAt(ROUNDS / 2)));

    Waiting.until(() -> store.logBytes(1) < ROUNDS * PAYLOAD_BYTES * 3 / 4);
    store.close();
    store = RocksLogStore.open(temp.resolve("live"), OPTIONS);
    assertThat(store.read(1, ROUNDS / 2 + 1, ROUNDS, Long.MAX_VALUE)).hasSize(ROUNDS / 2);
  }

  @Test
  void aQuietGroupBesideABusyOneHasFewFiles() throws RocksDBException {
    for (long index = 1; index <= ROUNDS; index++) {
      store.write(
          unsynced(
              append(1, entries(1, 1, index, index, PAYLOAD_BYTES), index),
              append(2, entries(2, 1, index, index, 10), index)));
    }

    assertThat(filesOf(1)).isGreaterThan(FEW_FILES);
    Waiting.until(() -> filesOf(2) < FEW_FILES);
    assertThat(store.read(2, 1, ROUNDS, Long.MAX_VALUE)).hasSize(ROUNDS);
  }

  @Test
  void aLongLogGetsLargerFilesAndStaysWhole() {
    for (long index = 1; index <= 2 * ROUNDS; index++) {
      store.write(
          unsynced(
              append(1, entries(1, 1, index, index, PAYLOAD_BYTES), index),
              append(2, entries(2, 1, index, index, PAYLOAD_BYTES / 4), index)));
    }

    Waiting.until(() ->
        store.files().db().getLiveFilesMetaData().stream()
            .anyMatch(file -> file.level() > 1 && file.size() >= OPTIONS.fileBytes() / 4));
    assertThat(store.read(2, 1, 2 * ROUNDS, Long.MAX_VALUE)).hasSize(2 * ROUNDS);
  }

  @Test
  void aDirectoryKeepsTheNumberOfItsFamilies() {
    store.write(synced(append(3, entries(3, 1, 1, 5, 100), 5)));
    store.close();

    store = RocksLogStore.open(temp.resolve("live"), StoreOptions.defaults());

    assertThat(store.files().logs()).hasSize(OPTIONS.logs());
    assertThat(store.restore()).hasSize(3).allMatch(group -> group.damage() == null);
    assertThat(store.read(3, 1, 5, Long.MAX_VALUE)).hasSize(5);
  }

  private static GroupWrite startAt(long index) {
    EntryId id = new EntryId(1, index);
    LogStart start = new LogStart(id, index, 1000 * index);
    Checkpoint checkpoint = new Checkpoint(id, new byte[1]);
    return new GroupWrite(1, null, false, null, null, 0, List.of(), index, start, checkpoint);
  }

  /** In gibibytes; what is moved without being written does not count. */
  private double writtenByMerges(long groupId) throws RocksDBException {
    ColumnFamilyHandle log = store.files().log(groupId);
    Map<String, String> told = store.files().db().getMapProperty(log, "rocksdb.cfstats");
    double all = Double.parseDouble(told.get("compaction.Sum.WriteGB"));
    // By flushes: all others write to levels below.
    return all - Double.parseDouble(told.get("compaction.L0.WriteGB"));
  }

  private int filesOf(long groupId) {
    ColumnFamilyHandle log = store.files().log(groupId);
    List<LevelMetaData> levels = store.files().db().getColumnFamilyMetaData(log).levels();
    return levels.stream().mapToInt(level -> level.files().size()).sum();
  }
}
