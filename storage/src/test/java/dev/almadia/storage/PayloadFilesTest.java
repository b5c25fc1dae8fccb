// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.CONFIG;
import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.destroy;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unsynced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.RollingGroups;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Large payloads stay in the journal's files, which are freed when the logs no longer need them.
 */
@Tag("integration")
class PayloadFilesTest {
  private static final StoreOptions OPTIONS = StoreOptions.small().withMemtableBytes(256 << 10);
  private static final int BYTES = 15_000;
  private static final int ENTRIES = 160;

  @TempDir Path temp;
  private RocksLogStore store;

  @BeforeEach
  void open() {
    store = RocksLogStore.open(temp, OPTIONS);
    store.write(synced(create(1), create(2)));
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void restart() {
    store.close();
    store = RocksLogStore.open(temp, OPTIONS);
  }

  /** Interleaves two groups, and hands their files over from the journal. */
  private void fill() throws Exception {
    store.allowNewestFormat();
    for (int index = 1; index <= ENTRIES; index += 4) {
      store.write(
          synced(
              append(1, entries(1, 1, index, index + 3, BYTES), index),
              append(2, entries(2, 1, index, index + 3, BYTES))));
    }
    flush();
    restart();
    collect();
  }

  private void flush() {
    PayloadWork.flush(store);
  }

  private void collect() {
    PayloadWork.collect(store);
  }

  private void awaitStep() {
    Waiting.until(() -> {
      store.payloads().collect();
      return store.payloads().wantsSync();
    });
  }

  private List<Path> payloadFiles() throws IOException {
    return JournalFile.payloadFiles(temp.resolve("journal")).stream()
        .map(JournalFile::payloadPath)
        .toList();
  }

  private long tableBytes() {
    return new Image(temp).files("sst").stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private void assertHolds(long groupId, long term, int from, int to) {
    assertThat(store.read(groupId, from, to, Long.MAX_VALUE))
        .extracting(Entry::header)
        .isEqualTo(entries(groupId, term, from, to, BYTES).stream().map(Entry::header).toList());
  }

  private void trim(long groupId, long index) {
    EntryId id = new EntryId(1, index);
    store.write(
        synced(
            new GroupWrite(
                groupId,
                null,
                false,
                null,
                null,
                0,
                List.of(),
                index,
                new LogStart(id, index, 1000 * index),
                new Checkpoint(id, new byte[0]))));
  }

  @Test
  void aPayloadFileKeepsOnlyAShortStaleEnd() throws Exception {
    fill();
    JournalFile file = JournalFile.payloadFiles(temp.resolve("journal")).get(0);
    int usedBytes = (int) Files.size(file.payloadPath());

    for (int part : List.of(32, 128)) {
      Files.move(file.payloadPath(), file.path());
      Files.write(file.path(), new byte[usedBytes / part], StandardOpenOption.APPEND);

      assertThat(store.payloads().keep(file, usedBytes)).isTrue();
      assertThat(file.payloadPath()).hasSize(usedBytes + (part == 32 ? 0 : usedBytes / part));
    }
  }

  /** The directory is not synced after the rename, so the truncation may be on the disk alone. */
  @Test
  void aPowerLossMayUndoTheRenamesOfPayloadFiles() throws Exception {
    fill();
    store.close();
    List<Path> before = payloadFiles();
    List<JournalFile> files = JournalFile.payloadFiles(temp.resolve("journal"));
    assertThat(files).hasSizeGreaterThan(10);
    for (JournalFile file : files) {
      if (file.number() % 3 != 0) {
        Files.move(file.payloadPath(), file.path());
      }
    }

    store = RocksLogStore.open(temp, OPTIONS);
    collect();
    assertHolds(1, 1, 1, ENTRIES);
    flush();
    restart();

    assertThat(payloadFiles()).isEqualTo(before);
    assertHolds(1, 1, 1, ENTRIES);
    assertHolds(2, 1, 1, ENTRIES);
  }

  @Test
  void aPowerLossMayUndoTheDeletionsOfPayloadFiles() throws Exception {
    fill();
    Map<Path, byte[]> deleted = new HashMap<>();
    for (Path file : payloadFiles()) {
      deleted.put(file, Files.readAllBytes(file));
    }
    store.write(synced(destroy(1)));
    collect();
    store.close();
    deleted.keySet().removeAll(payloadFiles());
    assertThat(deleted).hasSizeGreaterThan(Journal.FREE_FILES_MAX);
    for (Map.Entry<Path, byte[]> file : deleted.entrySet()) {
      Files.write(file.getKey(), file.getValue());
    }

    store = RocksLogStore.open(temp, OPTIONS);
    collect();
    restart();

    assertThat(deleted.keySet())
        .filteredOn(Files::exists)
        .as("those that wait to be recycled")
        .hasSizeLessThanOrEqualTo(Journal.FREE_FILES_MAX);
    assertHolds(2, 1, 1, ENTRIES);
  }

  @Test
  void largePayloadsAreInNoTableFile() throws Exception {
    fill();
    assertThat(tableBytes()).isLessThan(ENTRIES * BYTES / 10);
    assertThat(LogSpace.ofAll(store.files())).isZero();
    assertHolds(1, 1, 1, ENTRIES);
    assertThat(store.logBytes(2)).isBetween((long) ENTRIES * BYTES, ENTRIES * BYTES * 11L / 10);
  }

  @Test
  void smallPayloadsStayInTheJournalIfTheirReadersHaveACopy() {
    store.allowNewestFormat();
    store.setRolling(new RollingGroups(Set.of(1L, 2L), Set.of(1L)));
    List<Entry> copied = entries(1, 1, 1, 4, 3_000);
    store.write(synced(append(1, copied), append(2, entries(2, 1, 1, 4, 3_000))));
    flush();
    restart();

    EntryReader reader = new EntryReader(store.files());
    assertThat(reader.placedRow(1, 4).place()).isNotNull();
    assertThat(HeaderTable.one(store.files(), 2, 4).place()).isNull();
    assertThat(store.read(1, 1, 4, Long.MAX_VALUE))
        .extracting(Entry::header)
        .isEqualTo(copied.stream().map(Entry::header).toList());
  }

  @Test
  void filesThatARollingGroupNeedsAreLeftToDie() throws Exception {
    fill();
    long packedBytes = store.packedBytes(2);
    store.setRolling(new RollingGroups(Set.of(2L), Set.of()));
    store.write(synced(destroy(1)));
    collect();

    assertThat(packedBytes).isGreaterThan(ENTRIES * BYTES * 8L / 10);
    assertThat(store.packedBytes(2)).isLessThan(packedBytes / 4);
    assertThat(HeaderTable.one(store.files(), 2, 1).place()).isNotNull();
    int files = payloadFiles().size();

    store.setRolling(RollingGroups.NONE);
    collect();
    assertThat(payloadFiles()).hasSizeLessThan(files);
    assertHolds(2, 1, 1, ENTRIES);
  }

  @Test
  void theFormatRisesOnlyOnceItIsAllowedAndNeeded() throws Exception {
    Path identity = temp.resolve(IdentityFiles.NAME);
    store.write(synced(append(1, entries(1, 1, 1, 1, BYTES))));
    restart();
    store.allowNewestFormat();
    store.write(synced(append(2, entries(2, 1, 1, 1, JournalPlace.BYTES))));
    assertThat(identity).content().contains("format=5");
    store.write(synced(append(1, entries(1, 1, 2, 2, BYTES))));
    assertThat(identity).content().contains("format=8");
    assertHolds(1, 1, 1, 2);
    assertThat(store.read(2, 1, 1, 1).get(0).payload()).hasSize(JournalPlace.BYTES);
  }

  @Test
  void oneReadReturnsLargeAndSmallPayloadsInTheirOrder() {
    store.allowNewestFormat();
    List<Entry> written = new ArrayList<>();
    for (int index = 1; index <= 12; index++) {
      written.addAll(entries(1, 1, index, index, index % 4 < 2 ? 10 : BYTES));
    }
    store.write(synced(append(1, written)));

    for (int last : List.of(12, 11)) {
      restart();
      assertThat(store.read(1, 1, last, Long.MAX_VALUE))
          .extracting(Entry::header)
          .isEqualTo(written.stream().limit(last).map(Entry::header).toList());
      store.write(synced(new GroupWrite(1, null, false, null, last, List.of(), 0)));
    }
  }

  /** Removing a damaged table file can uncover such a row. */
  @Test
  void aFormerRowDoesNotHideTheLargePayloadThatReplacedIt() throws Exception {
    store.allowNewestFormat();
    store.write(synced(append(1, entries(1, 1, 1, 2, 10))));
    RocksFiles files = store.files();
    PayloadWork.drain(store);
    byte[] former = files.db().get(files.log(1), Keys.entry(1, 2));
    store.write(synced(new GroupWrite(1, null, false, null, 2, entries(1, 2, 2, 2, BYTES), 0)));
    files.db().put(files.log(1), Keys.entry(1, 2), former);

    assertThat(store.read(1, 1, 2, Long.MAX_VALUE)).extracting(Entry::term).containsExactly(1L, 2L);
  }

  @Test
  void placesOfFormat7AreReadAndMoved() throws Exception {
    fill();
    RocksFiles files = store.files();
    for (int index = 1; index <= ENTRIES; index++) {
      byte[] key = Keys.entry(2, index);
      byte[] row = files.db().get(files.headers(), key);
      byte[] log =
          ByteBuffer.allocate(HeaderCodec.HEADER_BYTES + JournalPlace.BYTES)
              .put(row, 0, HeaderCodec.HEADER_BYTES)
              .put(row, HeaderCodec.ROW_BYTES, JournalPlace.BYTES)
              .array();
      files.db().put(files.log(2), key, log);
      files.db().put(files.headers(), key, Arrays.copyOf(row, HeaderCodec.ROW_BYTES));
    }
    flush();
    restart();
    assertHolds(2, 1, 1, ENTRIES);

    store.write(synced(destroy(1)));
    collect();

    assertThat(store.counters().movedBytes()).isGreaterThan(ENTRIES * BYTES / 2L);
    restart();
    assertHolds(2, 1, 1, ENTRIES);
  }

  @Test
  void aFlushedRoundSurvivesTheLossOfItsUnsyncedJournal() throws Exception {
    store.allowNewestFormat();
    Path journal = store.journal().path();
    long syncedEnd = store.journal().position();
    store.write(unsynced(append(1, entries(1, 1, 1, 2, BYTES))));
    flush();
    Image.cut(journal, syncedEnd);
    restart();
    assertHolds(1, 1, 1, 2);
  }

  @Test
  void trimmedFilesAreFreedWithoutMovingAPayload() throws Exception {
    fill();
    trim(1, 2);
    trim(2, 3);
    collect();
    assertHolds(1, 1, 3, ENTRIES);
    for (int index = 10; index < ENTRIES; index += 10) {
      trim(1, index);
      trim(2, index);
    }
    collect();
    assertThat(store.counters().movedBytes()).isZero();
    restart();
    assertThat(payloadFiles()).hasSizeLessThanOrEqualTo(3 + 8);
    assertHolds(2, 1, ENTRIES - 9, ENTRIES);
  }

  @Test
  void noFileIsFreedBeforeItsLastUseHasEndedOnStableStorage() throws Exception {
    fill();
    List<Path> before = payloadFiles();
    store.write(unsynced(destroy(1), destroy(2)));
    awaitStep();
    store.write(unsynced());
    store.close();
    assertThat(payloadFiles()).isEqualTo(before);
  }

  @Test
  void aDeletedLogFreesTheFilesThatItSharedWhileTheOtherIsRead() throws Exception {
    fill();
    int before = payloadFiles().size();
    AtomicBoolean isDone = new AtomicBoolean();
    CompletableFuture<Void> reader =
        CompletableFuture.runAsync(() -> {
          while (!isDone.get()) {
            assertHolds(2, 1, 1, ENTRIES);
          }
        });
    store.write(synced(destroy(1)));
    collect();
    isDone.set(true);
    reader.get();
    assertThat(store.counters().movedBytes())
        .isBetween(ENTRIES * BYTES / 2L, (long) ENTRIES * BYTES);
    restart();
    assertThat(payloadFiles()).hasSizeLessThan(before * 2 / 3);
    assertHolds(2, 1, 1, ENTRIES);
  }

  /** Fills files in which group 1 has a twentieth of the bytes. */
  private void fillUnevenly() {
    fillUnevenly(16);
  }

  private void fillUnevenly(int rounds) {
    store.close();
    store = RocksLogStore.open(temp, StoreOptions.small().withMemtableBytes(4 << 20));
    store.allowNewestFormat();
    for (int index = 1; index <= rounds; index++) {
      store.write(
          synced(
              append(1, entries(1, 1, index, index, BYTES), index),
              append(2, entries(2, 1, 22L * index - 21, 22L * index, BYTES))));
    }
    flush();
    restart();
  }

  /** The broker refuses records from now on. */
  private void lackSpace() {
    store.setReserve(Long.MAX_VALUE);
    store.makeRoom();
    collect();
  }

  @Test
  void aSmallDeletedLogIsFreedOnlyWhileRecordsAreRefused() throws Exception {
    fillUnevenly();
    store.write(synced(destroy(1)));
    collect();
    assertThat(store.counters().movedBytes()).isZero();
    List<Path> before = payloadFiles();

    lackSpace();

    Waiting.until(() -> before.stream().noneMatch(Files::exists));
    assertHolds(2, 1, 1, 22 * 16);
  }

  @Test
  void aSmallTrimFreesItsFilesWhileRecordsAreRefusedAndNoOthers() throws Exception {
    fillUnevenly();
    List<Path> before = payloadFiles();
    trim(1, 1);

    lackSpace();

    Waiting.until(() -> Files.notExists(before.get(0)));
    assertThat(before.subList(1, before.size())).isNotEmpty().allMatch(Files::exists);
    assertHolds(1, 1, 2, 16);
  }

  @Test
  void movesEndOnceNothingIsLacking() throws Exception {
    fillUnevenly(48);
    // Lent files get no holes.
    for (JournalFile file : JournalFile.payloadFiles(temp.resolve("journal"))) {
      assertThat(store.files().payloads().lend(file)).isNotNull();
    }
    store.write(synced(destroy(1)));
    collect();
    store.setReserve(Long.MAX_VALUE);
    awaitStep();

    store.setReserve(0);
    collect();

    // The collector is at most five steps ahead, which are three files of six rounds.
    assertThat(store.counters().movedBytes()).isBetween(1L, 3L * 6 * 22 * BYTES);
    assertHolds(2, 1, 1, 22 * 48);
  }

  @Test
  void aRunThatPlansHolesMovesNothing() {
    fillUnevenly();
    store.write(synced(destroy(1)));
    collect();
    store.setReserve(Long.MAX_VALUE);

    awaitStep();
    assertThat(store.payloads().collector().poll(0).holes()).isNotEmpty();
    Waiting.until(() -> store.payloads().isIdle() || store.payloads().wantsSync());

    assertThat(store.payloads().wantsSync()).isFalse();
    assertThat(store.payloads().collector().isUnfinished()).isTrue();
  }

  @Test
  void aFullDiskWithoutDeadPayloadsIsNotRewritten() {
    fillUnevenly();

    lackSpace();

    assertThat(store.counters().movedBytes()).isZero();
    assertThat(store.payloads().collector().isUnfinished()).isFalse();
  }

  @Test
  void onlyAsManyFilesAreEmptiedAsTheDiskLacks() throws Exception {
    fillUnevenly();
    store.write(synced(destroy(1)));
    Map<Long, Long> sizes = new HashMap<>();
    for (JournalFile file : JournalFile.payloadFiles(temp.resolve("journal"))) {
      sizes.put(file.number(), Files.size(file.payloadPath()));
    }
    GroupTable groups = new GroupTable();
    groups.update(store.states());

    PayloadCensus census = new PayloadCensus(store.files(), sizes, groups, Set.of());

    assertThat(census.filesToEmpty(Long.MAX_VALUE, 0)).isEmpty();
    assertThat(census.filesToEmpty(Long.MAX_VALUE, 1)).hasSize(1);
  }

  @Test
  void aMoveDoesNotBringBackATruncatedEntry() throws Exception {
    fill();
    store.write(synced(destroy(1)));
    awaitStep();
    // This round takes three of the four queued steps, so the fourth meets replaced rows.
    List<Entry> replacements = entries(2, 2, 2, 16, OPTIONS.largePayloadBytes());
    store.write(synced(new GroupWrite(2, null, false, null, 2, replacements, 0)));
    collect();
    assertHolds(2, 1, 1, 1);
    assertThat(store.read(2, 2, 16, Long.MAX_VALUE)).extracting(Entry::term).containsOnly(2L);
  }

  @Test
  void aRebuiltReplicaDoesNotKeepItsFormerFiles() throws Exception {
    fill();
    store.write(synced(destroy(1), destroy(2)));
    store.write(synced(create(1, new NewReplica(ReplicaId.of(1, 1), CONFIG))));
    store.write(synced(append(1, entries(1, 1, 1, 4, BYTES))));
    flush();
    restart();
    collect();
    assertThat(store.logBytes(1)).isBetween(4L * BYTES, 8L * BYTES);
    assertHolds(1, 1, 1, 4);
  }

  @Test
  void aMissingFileHarmsOnlyTheReplicasThatNeedIt() throws Exception {
    fill();
    trim(1, 8);
    Files.delete(payloadFiles().get(1));
    restart();
    collect();
    assertThat(store.takeDamage()).extracting(Damage::groupId).containsOnly(2L);
    assertThatThrownBy(() -> store.read(2, 5, 5, 1))
        .hasMessageContaining("index 5")
        .hasMessageContaining("is missing");
    assertHolds(1, 1, 9, ENTRIES);

    store.write(
        TestLog.repair(
            2,
            TestLog.unreadable(store, 2).stream()
                .map(index -> TestLog.entry(2, 1, index, BYTES))
                .toList()));
    collect();
    restart();
    collect();
    assertHolds(2, 1, 1, ENTRIES);
    assertThat(store.takeDamage()).as("once its entries are repaired").isEmpty();
  }

  @Test
  void aDamagedPayloadIsReportedAndKeepsItsFile() throws Exception {
    fill();
    List<Path> files = payloadFiles();
    files.forEach(file -> Image.flip(file, 5 * BYTES + BYTES / 2));
    assertHolds(1, 1, 1, ENTRIES);
    store.write(synced(destroy(1)));
    collect();
    collect();
    assertThat(store.takeDamage()).extracting(Damage::groupId).containsOnly(2L);
    assertThatThrownBy(() -> store.read(2, 2, 2, 1)).hasMessageContaining("checksum");
    assertHolds(2, 1, 3, 5);
    store.close();
    assertThat(payloadFiles()).isEqualTo(files);
  }

  @Test
  void aPayloadThatWasFoundDamagedInTheJournalDoesNotPreventARestart() throws Exception {
    store.allowNewestFormat();
    store.write(synced(append(1, entries(1, 1, 1, 1, BYTES))));
    store.write(synced(append(2, entries(2, 1, 1, 1, BYTES))));
    RocksFiles files = store.files();
    JournalPlace place = HeaderTable.find(files, 1, 1).place();
    Path journal = JournalFile.all(files.journalFolder()).get(0).path();
    Image.flip(journal, place.position() + BYTES / 2);
    assertThatThrownBy(() -> store.read(1, 1, 1, 1)).hasMessageContaining("checksum");
    assertThat(files.flushedRound()).isNull();

    store.makeRoom();
    Waiting.until(() -> files.flushedRound() != null);

    assertThatThrownBy(() -> store.read(1, 1, 1, 1)).hasMessageContaining("checksum");
    assertThat(files.hasUnflushedDamage()).as("the same damage asks for no second flush").isFalse();
    restart();
    assertHolds(2, 1, 1, 1);
    assertThatThrownBy(() -> store.read(1, 1, 1, 1)).hasMessageContaining("checksum");
  }

  @Test
  void aFewLargePayloadsAmongSmallOnesKeepNoFiles() throws Exception {
    store.allowNewestFormat();
    for (int index = 1; index <= 20; index++) {
      store.write(
          synced(
              append(1, entries(1, 1, index, index, BYTES)),
              append(2, entries(2, 1, 20L * index - 19, 20L * index, 2_000))));
    }
    flush();
    restart();
    assertThat(payloadFiles()).hasSize(1);
  }

  @Test
  void aLentFileIsDeletedAndNeverWrittenAgain() throws Exception {
    fill();
    List<ReadBuffers.Origin> origins = new ArrayList<>();
    ReadBuffers noting =
        new ReadBuffers() {
          @Override
          public ByteBuffer take(int bytes) {
            return ByteBuffer.allocate(bytes);
          }

          @Override
          public void onFilled(ByteBuffer buffer, Origin file, long position) {
            origins.add(file);
          }
        };
    assertThat(store.read(1, 1, ENTRIES, Long.MAX_VALUE, noting)).hasSize(ENTRIES);
    List<Path> lent =
        origins.stream().map(ReadBuffers.Origin::lend).filter(Objects::nonNull).distinct().toList();
    assertThat(lent).isNotEmpty();
    Map<Path, byte[]> held = new HashMap<>();
    for (Path file : lent) {
      // A link sees what a sender would see that has the file open.
      held.put(
          Files.createLink(temp.resolve("held-" + held.size()), file), Files.readAllBytes(file));
    }

    store.write(synced(destroy(1), destroy(2)));
    collect();
    store.write(synced(create(3)));
    for (int index = 1; index <= 2 * ENTRIES; index += 4) {
      store.write(synced(append(3, entries(3, 1, index, index + 3, BYTES))));
    }

    assertThat(origins).allMatch(origin -> origin.lend() == null);
    Waiting.until(() -> lent.stream().noneMatch(Files::exists));
    held.forEach((link, bytes) -> assertThat(link).hasBinaryContent(bytes));
  }
}
