// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.RestoredGroup;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** A merge meets a damaged block. Groups 2 and 6 share a family; 3 has another one. */
@Tag("integration")
class RepairingLogStoreTest {
  private static final StoreOptions OPTIONS = StoreOptions.small();
  private static final int MERGED_FILES = 2 * OPTIONS.level0Files();
  private static final int PAYLOAD_BYTES = 9_000;
  private static final int ENTRIES = 5;

  @TempDir Path temp;
  private final Map<Long, Long> lastIndexes = new HashMap<>();
  private DataDirectory directory;
  private RepairingLogStore store;
  private boolean isDamaged;

  @BeforeEach
  void open() {
    directory = DataDirectory.open(temp.resolve("live"), 1);
    store = RepairingLogStore.open(directory, OPTIONS);
    store.write(synced(create(2), create(3), create(6)));
  }

  @AfterEach
  void close() {
    store.close();
    directory.close();
  }

  private void appendTo(long groupId, int payloadBytes) {
    long last = lastIndexes.merge(groupId, (long) ENTRIES, Long::sum);
    AtomicInteger reports = new AtomicInteger();
    store.write(
        unsynced(
            append(groupId, entries(groupId, 1, last - ENTRIES + 1, last, payloadBytes), last)),
        reports::incrementAndGet);
    assertThat(reports).as("reports of one round, even during a repair").hasValue(1);
  }

  /**
   * One file more in each family. The new file may start a merge that meets damage before the flush
   * has returned. RocksDB then gives the merge's error to the flush, and again to the next write.
   */
  private void writeFiles() throws RocksDBException {
    for (long groupId : new long[] {2, 3, 6}) {
      appendTo(groupId, PAYLOAD_BYTES);
    }
    try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      RocksFiles files = store.opened().files();
      PayloadWork.drain(store.opened());
      files.db().flush(wait, files.all());
    } catch (RocksDBException e) {
      if (!isDamaged || e.getStatus().getCode() != Status.Code.Corruption) {
        throw e;
      }
    }
  }

  private void flipEntry(long groupId, long index) {
    byte[] payload = entries(groupId, 1, index, index, PAYLOAD_BYTES).get(0).payload();
    byte[] content = Arrays.copyOf(payload, 64);
    int found = 0;
    for (Path table : new Image(directory.path()).files("sst")) {
      long at = Image.find(table, content);
      if (at >= 0) {
        Image.flip(table, at + 30);
        found++;
      }
    }
    assertThat(found).isEqualTo(1);
    isDamaged = true;
  }

  /** The next file starts a merge. */
  private void writeDamagedFiles() throws RocksDBException {
    writeFiles();
    flipEntry(2, 3);
    for (int files = 2; files < MERGED_FILES; files++) {
      writeFiles();
    }
  }

  /** Group 3 is written until a merge has found it. */
  private void letMergeMeetDamage() throws RocksDBException {
    writeDamagedFiles();
    writeFiles();
    writeUntil(() -> !store.opened().files().holes().isEmpty());
  }

  /** Merges run beside the writer, which hears of their failure only in a write. */
  private void writeUntil(Callable<Boolean> condition) {
    Waiting.until(() -> {
      appendTo(3, 10);
      return condition.call();
    });
  }

  private void reopen() {
    store.close();
    store = RepairingLogStore.open(directory, OPTIONS);
  }

  private long level0Files(long groupId) throws RocksDBException {
    RocksFiles files = store.opened().files();
    return Long.parseLong(
        files.db().getProperty(files.log(groupId), "rocksdb.num-files-at-level0"));
  }

  private int countOf(long groupId) {
    return store.read(groupId, 1, Long.MAX_VALUE - 1, Long.MAX_VALUE).size();
  }

  @Test
  void theStoreGoesOnAndLacksOnlyTheDamagedEntry() throws RocksDBException {
    letMergeMeetDamage();

    assertThat(TestLog.unreadable(store, 2)).containsExactly(3L);
    assertThat(countOf(6)).isEqualTo(lastIndexes.get(6L).intValue());
    assertThat(countOf(3)).isEqualTo(lastIndexes.get(3L).intValue());
    assertThat(store.read(2, ENTRIES + 1, lastIndexes.get(2L), Long.MAX_VALUE)).isNotEmpty();
    assertThat(countOf(2)).isEqualTo(2);
  }

  /** The store flushes by itself, after a round or on a timer. */
  @Test
  void aFlushAfterTheFailedMergeLeavesTheRepairToTheNextWrite() throws RocksDBException {
    writeDamagedFiles();
    appendTo(2, PAYLOAD_BYTES);
    appendTo(3, PAYLOAD_BYTES);
    RocksFiles files = store.opened().files();
    try (FlushOptions soon = new FlushOptions().setWaitForFlush(false)) {
      files.db().flush(soon, files.log(2));
    }
    Waiting.until(() -> files.db().getLongProperty("rocksdb.background-errors") > 0);

    files.flush();
    store.makeRoom();
    try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
      assertThatThrownBy(() -> files.db().flush(wait, files.all()))
          .as("a flush that waits")
          .hasMessageContaining("checksum mismatch");
    }
    appendTo(3, 10);
    // That round is deferred. It stays readable while RocksDB refuses it, and asks for the write
    // that repairs.
    Waiting.until(store::wantsSync);
    assertThat(countOf(3)).isEqualTo(lastIndexes.get(3L).intValue());
    appendTo(3, 10);

    assertThat(TestLog.unreadable(store, 2)).containsExactly(3L);
    assertThat(countOf(3)).isEqualTo(lastIndexes.get(3L).intValue());
  }

  @Test
  void anotherStartReportsTheHoleAgainAndMergesGoOn() throws RocksDBException {
    letMergeMeetDamage();

    reopen();
    for (int i = 0; i < MERGED_FILES; i++) {
      writeFiles();
    }

    assertThat(store.takeDamage()).extracting(Damage::groupId).containsOnly(2L);
    assertThat(store.restore()).extracting(RestoredGroup::damage).containsOnlyNulls();
    writeUntil(() -> level0Files(2) < MERGED_FILES);
  }

  /** Merges begin at once, and most of the time fail before the journal is read. */
  @Test
  void damageThatIsMetWhileTheStoreOpensDoesNotKeepItClosed() throws RocksDBException {
    int family = store.opened().files().logOf(2);
    store.close();
    DamagedTables.keep(directory, 999_999, family);
    store = RepairingLogStore.open(directory, OPTIONS);
    writeFiles();

    flipEntry(2, 3);
    for (int files = 0; files < 2 * MERGED_FILES; files++) {
      writeFiles();
    }
    for (int i = 0; i < 20; i++) {
      appendTo(3, PAYLOAD_BYTES);
    }
    store.close();
    DamagedTables.keep(directory, 999_999, null);

    store = RepairingLogStore.open(directory, OPTIONS);

    writeUntil(() -> !store.opened().files().holes().isEmpty());
    assertThat(TestLog.unreadable(store, 2)).containsExactly(3L);
    assertThat(countOf(3)).isEqualTo(lastIndexes.get(3L).intValue());
  }
}
