// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.destroy;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Trimmed and deleted entries give their space back, although needed ones share their files. */
@Tag("integration")
class ReleasedFilesTest {
  private static final StoreOptions OPTIONS = StoreOptions.small().withMemtableBytes(4 << 20);

  /** Both groups have their rows in one family. */
  private static final long GONE = 1;

  private static final long KEPT = GONE + OPTIONS.logs();
  private static final int SMALL_BYTES = 4_000;
  private static final int LARGE_BYTES = 15_000;

  @TempDir Path temp;
  private RocksLogStore store;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp, OPTIONS);
    store.allowNewestFormat();
    store.write(synced(create(GONE), create(KEPT)));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void restart() {
    store.close();
    store = RocksLogStore.open(temp, OPTIONS);
  }

  /** Each of 20 rounds has so many entries of each group. */
  private void fill(int gone, int kept, int bytes) {
    for (int round = 1; round <= 20; round++) {
      store.write(synced(write(GONE, round, gone, bytes), write(KEPT, round, kept, bytes)));
    }
    PayloadWork.flush(store);
    restart();
  }

  private static GroupWrite write(long groupId, int round, int count, int bytes) {
    long last = (long) round * count;
    return append(groupId, entries(groupId, 1, last - count + 1, last, bytes), last);
  }

  private void trim(long groupId, long index) {
    EntryId id = new EntryId(1, index);
    var start = new LogStart(id, index, 1000 * index);
    var checkpoint = new Checkpoint(id, new byte[0]);
    store.write(
        synced(
            new GroupWrite(
                groupId, null, false, null, null, 0, List.of(), index, start, checkpoint)));
  }

  private void lackSpace() {
    store.setReserve(Long.MAX_VALUE);
    store.makeRoom();
  }

  private void removeTrimmedRows() {
    finishRemoval();
    store.trimmedRows().search();
    finishRemoval();
  }

  private void finishRemoval() {
    Waiting.until(() -> {
      if (store.trimmedRows().isWaiting()) {
        store.write(synced());
      }
      return store.trimmedRows().isIdle();
    });
  }

  private long rowBytes() {
    return store.files().db().getColumnFamilyMetaData(store.files().log(GONE)).size();
  }

  private void assertHolds(long groupId, int from, int to, int bytes) {
    assertThat(store.read(groupId, from, to, Long.MAX_VALUE))
        .extracting(Entry::header)
        .isEqualTo(entries(groupId, 1, from, to, bytes).stream().map(Entry::header).toList());
  }

  @Test
  void trimmedRowsLeaveLevel0WithoutFurtherWrites() {
    fill(9, 1, SMALL_BYTES);
    trim(GONE, 170);

    removeTrimmedRows();

    assertThat(rowBytes()).isLessThan(32L * SMALL_BYTES);
    restart();
    assertHolds(GONE, 171, 180, SMALL_BYTES);
    assertHolds(KEPT, 1, 20, SMALL_BYTES);
  }

  @Test
  void theRowsOfADeletedLogLeaveLevel0() {
    fill(9, 1, SMALL_BYTES);
    store.write(synced(destroy(GONE)));

    removeTrimmedRows();

    assertThat(rowBytes()).isLessThan(22L * SMALL_BYTES);
    assertHolds(KEPT, 1, 20, SMALL_BYTES);
  }

  @Test
  void onlyALowDiskIsWorthWritingMoreRowsThanItFrees() {
    fill(5, 5, SMALL_BYTES);
    trim(GONE, 70);
    long beforeBytes = rowBytes();

    removeTrimmedRows();
    assertThat(rowBytes()).isEqualTo(beforeBytes);
    lackSpace();
    removeTrimmedRows();

    assertThat(rowBytes()).isLessThan(135L * SMALL_BYTES);
    assertHolds(GONE, 71, 100, SMALL_BYTES);
  }

  @Test
  void aLogThatBeginsAnewAfterTheSearchKeepsItsRows() {
    fill(9, 1, SMALL_BYTES);
    trim(GONE, 170);
    finishRemoval();
    store.trimmedRows().search();
    Waiting.until(store.trimmedRows()::isWaiting);

    store.write(TestLog.unsynced(destroy(GONE)));
    var life = new NewReplica(ReplicaId.of(1, 1), TestLog.CONFIG);
    store.write(TestLog.unsynced(create(GONE, life)));
    store.write(synced(write(GONE, 1, 9, SMALL_BYTES)));
    finishRemoval();

    assertHolds(GONE, 1, 9, SMALL_BYTES);
  }

  /** Punches the holes of all payload files, and returns their size. */
  private long punch() throws Exception {
    Map<Long, Long> sizes = new HashMap<>();
    for (JournalFile file : payloadFiles()) {
      sizes.put(file.number(), Files.size(file.payloadPath()));
    }
    GroupTable groups = new GroupTable();
    groups.update(store.states());
    PayloadCensus census = new PayloadCensus(store.files(), sizes, groups, Set.of());
    PayloadHoles holes = store.files().payloadHoles();
    for (long file : census.filesToPunch()) {
      holes.punch(holes.plan(file, census));
    }
    assertThat(census.filesToPunch()).as("the files that are worth another read").isEmpty();
    return sizes.keySet().stream().mapToLong(holes::bytes).sum();
  }

  private List<JournalFile> payloadFiles() throws IOException {
    return JournalFile.payloadFiles(temp.resolve("journal"));
  }

  /** The indexes of a group's entries that the payload files have whole. */
  private List<Long> intactInFiles(long groupId) throws Exception {
    List<Long> indexes = new ArrayList<>();
    for (JournalFile file : payloadFiles()) {
      PayloadRounds.forEachEntry(
          store.files(),
          ByteBuffer.wrap(Files.readAllBytes(file.payloadPath())),
          (key, row, _) -> {
            if (key.getLong(0) == groupId
                && HeaderCodec.derive(RoundRecord.bytes(key), RoundRecord.bytes(row)) != null) {
              indexes.add(key.getLong(Long.BYTES));
            }
          });
    }
    return indexes;
  }

  @Test
  void holesTakeOnlyTrimmedPayloadsAndLeaveTheRoundsUsable() throws Exception {
    fill(1, 19, LARGE_BYTES);
    List<Long> kept = intactInFiles(KEPT);
    List<Long> gone = intactInFiles(GONE);
    trim(GONE, 10);

    assertThat(punch()).isBetween(10L * 2 * Journal.PAGE_BYTES, 10L * LARGE_BYTES);

    assertThat(intactInFiles(GONE)).isEqualTo(gone.subList(10, gone.size()));
    assertThat(intactInFiles(KEPT)).isEqualTo(kept);
    restart();
    assertHolds(GONE, 11, 20, LARGE_BYTES);
    assertHolds(KEPT, 1, 380, LARGE_BYTES);
  }

  @Test
  void aFileWithHolesIsNotRecycledAfterARestart() throws Exception {
    fill(1, 19, LARGE_BYTES);
    List<Path> before = payloadFiles().stream().map(JournalFile::payloadPath).toList();
    trim(GONE, 2);
    assertThat(punch()).isPositive();
    List<Path> withHoles = before.stream().filter(SparseFiles::mayHaveHoles).toList();
    assertThat(withHoles).containsExactly(before.getFirst());
    restart();

    store.write(synced(destroy(GONE), destroy(KEPT)));
    PayloadWork.collect(store);
    store.close();

    assertThat(before)
        .filteredOn(Files::exists)
        .as("the files that wait to be recycled")
        .isNotEmpty()
        .doesNotContainAnyElementsOf(withHoles);
  }

  @Test
  void aFileThatASocketMaySendGetsNoHoles() throws Exception {
    fill(1, 19, LARGE_BYTES);
    for (JournalFile file : payloadFiles()) {
      assertThat(store.files().payloads().lend(file)).isNotNull();
    }
    store.write(synced(destroy(GONE)));

    assertThat(punch()).isZero();
  }
}
