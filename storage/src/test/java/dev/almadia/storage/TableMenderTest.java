// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.destroy;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.repair;
import static dev.almadia.storage.TestLog.synced;
import static dev.almadia.storage.TestLog.unreadable;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/**
 * Each family has two files. The newer one is harmed, and has the deletes that hide rows of the
 * older one.
 */
@Tag("integration")
class TableMenderTest {
  private static final long LARGE = 1;
  private static final long SMALL = 2;
  private static final long NEIGHBOUR = 6;
  private static final long DESTROYED = 10;
  private static final int LOG = 6;
  private static final int BYTES = 200;
  private static final int LARGE_BYTES = 9_000;

  enum Harm {
    BIT(file -> Image.flip(file, 20)),
    TWO_BITS(file -> {
      Image.flip(file, 20);
      Image.flip(file, 21);
    }),
    ZEROS(file -> Image.blank(file, 0, 64)),
    FOOTER(file -> Image.flip(file, Image.size(file) - 3)),
    PROPERTIES(file -> Image.flip(file, Image.size(file) - 500)),
    // RocksDB names no file for the next two.
    UNSORTED(file -> Image.blank(file, Image.find(file, "merge.op".getBytes(US_ASCII)), 1)),
    HANDLES(file -> Image.blank(file, Image.size(file) - 53, 12)),
    CUT(file -> Image.cut(file, Image.size(file) - 600)),
    MISSING(file -> assertThat(file.toFile().delete()).isTrue());

    @SuppressWarnings("ImmutableEnumChecker")
    final Consumer<Path> action;

    Harm(Consumer<Path> action) {
      this.action = action;
    }
  }

  @TempDir Path temp;
  private DataDirectory directory;
  private RepairingLogStore store;

  @BeforeEach
  void fill() {
    directory = DataDirectory.open(temp, 1);
    store = RepairingLogStore.open(directory, StoreOptions.small());
    store.allowNewestFormat();
    store.write(synced(create(LARGE), create(SMALL), create(NEIGHBOUR), create(DESTROYED)));
    store.write(
        synced(
            append(LARGE, entries(LARGE, 1, 1, 9, LARGE_BYTES), 2),
            append(SMALL, entries(SMALL, 1, 1, 100, BYTES), 90),
            append(NEIGHBOUR, entries(NEIGHBOUR, 1, 1, 9, BYTES), 9),
            append(DESTROYED, entries(DESTROYED, 1, 1, 9, BYTES))));
    PayloadWork.flush(store.opened());
    store.write(
        synced(
            new GroupWrite(
                LARGE,
                null,
                false,
                new HardState(2, 3),
                3,
                entries(LARGE, 2, 3, 6, LARGE_BYTES),
                4),
            new GroupWrite(
                SMALL,
                null,
                false,
                new HardState(2, 3),
                91,
                entries(SMALL, 2, 91, 300, BYTES),
                300),
            trim(2),
            destroy(DESTROYED)));
    PayloadWork.flush(store.opened());
  }

  private static GroupWrite trim(long index) {
    EntryId id = new EntryId(1, index);
    return new GroupWrite(
        NEIGHBOUR,
        null,
        false,
        null,
        null,
        0,
        List.of(),
        0,
        new LogStart(id, index, 1000 * index),
        new Checkpoint(id, new byte[150]));
  }

  @AfterEach
  void close() {
    store.close();
    directory.close();
  }

  private Path newestTable(int family) {
    RocksFiles files = store.opened().files();
    return files.tables().descendingMap().values().stream()
        .filter(table -> files.familyOf(table) == family)
        .map(RocksFiles::pathOf)
        .findFirst()
        .orElseThrow();
  }

  private List<RestoredGroup> restart(Runnable meanwhile) {
    store.close();
    meanwhile.run();
    store = RepairingLogStore.open(directory, StoreOptions.small());
    return store.restore();
  }

  private void scrubAndMend() {
    for (String next = ""; next != null; ) {
      next = store.scrub(next, 1 << 20, true).next();
    }
    store.lookNow();
    store.write(synced());
  }

  private List<String> logs(List<RestoredGroup> groups) {
    assertThat(groups).extracting(RestoredGroup::damage).containsOnlyNulls();
    return groups.stream()
        .map(group ->
            store.opened().states().get(group.groupId())
                + " "
                + store.read(group.groupId(), 3, 999, Long.MAX_VALUE).stream()
                    .map(Entry::header)
                    .toList())
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "0,BIT",
    "0,ZEROS",
    "0,MISSING",
    "0,UNSORTED",
    "1,BIT",
    "1,UNSORTED",
    "2,UNSORTED",
    "2,HANDLES",
    "6,UNSORTED",
    "1,FOOTER",
    "2,BIT",
    "2,ZEROS",
    "2,FOOTER",
    "2,MISSING",
    "3,BIT",
    "6,PROPERTIES",
    "6,CUT"
  })
  void damageOutsideOfEntriesCostsNothing(int family, Harm harm) throws RocksDBException {
    List<String> before = logs(store.restore());
    Path table = newestTable(family);

    assertThat(logs(restart(() -> harm.action.accept(table)))).isEqualTo(before);
    scrubAndMend();

    assertThat(store.opened().files().tables()).doesNotContainKey(numberOf(table));
    assertThat(logs(restart(() -> {}))).isEqualTo(before);
    assertThat(PayloadShare.inFile(store.opened().files(), 1))
        .anyMatch(share -> share.lastIndex() == 6);
  }

  /** Mends a file as a start does, but with a budget of this many rows. */
  static void mendWithin(DataDirectory directory, long budgetRows, Path table) {
    DamagedTables.keep(directory, numberOf(table), DamagedTable.UNKNOWN);
    try {
      new TableMender(directory, StoreOptions.small(), null, bytes -> new MendingBudget(budgetRows))
          .run();
    } catch (RocksDBException | IOException e) {
      throw new IllegalStateException(e);
    }
  }

  @ParameterizedTest
  @CsvSource({"0,ZEROS", "0,MISSING", "2,ZEROS", "2,MISSING", "6,PROPERTIES"})
  void aFileThatExceedsItsBudgetStaysUntilARepairMendsItWithoutLoss(int family, Harm harm) {
    List<String> before = logs(store.restore());
    Path table = newestTable(family);
    store.close();
    harm.action.accept(table);

    mendWithin(directory, 20, table);
    assertThat(CostlyTables.names(directory)).containsExactly(table.getFileName().toString());

    var unused = CostlyTables.mend(directory, StoreOptions.small());
    assertThat(DamagedTables.read(directory)).isEmpty();
    store = RepairingLogStore.open(directory, StoreOptions.small());
    assertThat(store.opened().files().tables()).doesNotContainKey(numberOf(table));
    assertThat(logs(store.restore())).isEqualTo(before);
  }

  @ParameterizedTest
  @CsvSource({"0,BIT,0", "2,BIT,200"})
  void aFlippedBitCostsNoScanOfOtherRows(int family, Harm harm, long budgetRows) {
    List<String> before = logs(store.restore());
    Path table = newestTable(family);

    List<RestoredGroup> groups =
        restart(() -> {
          harm.action.accept(table);
          mendWithin(directory, budgetRows, table);
          assertThat(DamagedTables.read(directory)).isEmpty();
        });

    assertThat(logs(groups)).isEqualTo(before);
  }

  @Test
  void aStartDoesNotSpendTheBudgetOfACostlyFileAgain() {
    Path table = newestTable(RocksFiles.SHARES);

    restart(() -> {
      Harm.ZEROS.action.accept(table);
      mendWithin(directory, 0, table);
    });
    scrubAndMend();

    assertThat(store.lastingDamage()).isEqualTo(table.getFileName().toString());
    assertThat(DamagedTables.read(directory)).singleElement().matches(DamagedTable::isCostly);
  }

  @Test
  void theSearchForSharesEndsAtTheFileWithTheWantedIndex() throws Exception {
    for (long index = 7; index < 307; index += 10) {
      store.write(synced(append(LARGE, entries(LARGE, 2, index, index + 9, LARGE_BYTES))));
    }
    PayloadWork.flush(store.opened());
    RocksFiles files = store.opened().files();
    assertThat(PayloadShare.inFile(files, 4)).isNotEmpty();

    try (ShareSearch search = new ShareSearch(files, new MendingBudget(1), Map.of(LARGE, 306L))) {
      assertThat(search.nextFile()).singleElement().matches(share -> share.lastIndex() == 306);
      assertThat(search.nextFile()).isEmpty();
    }
  }

  @Test
  void aFileThatStaysForAnotherReasonIsLeftToTheRepairOfTheStore() {
    Path table = newestTable(RocksFiles.STATE);
    Image.blank(table, 0, (int) Image.size(table));

    scrubAndMend();

    assertThat(store.lastingDamage()).isNotEmpty();
    assertThat(CostlyTables.names(directory)).isEmpty();
  }

  private static long numberOf(Path table) {
    return DamagedTable.numberOf(table.getFileName().toString());
  }

  @Test
  void aRunningStoreReplacesLostMetaRowsFromMemory() {
    List<String> before = logs(store.restore());
    Path table = newestTable(RocksFiles.META);
    Image.blank(table, 0, (int) Image.size(table));
    store.write(synced());

    scrubAndMend();

    assertThat(logs(restart(() -> {}))).isEqualTo(before);
  }

  @Test
  void aFileWithTheOnlyCheckpointStaysUntilThereIsANewOne() {
    Path table = newestTable(RocksFiles.STATE);
    Image.blank(table, 0, (int) Image.size(table));

    scrubAndMend();
    assertThat(store.lastingDamage()).isEqualTo(table.getFileName().toString());

    store.write(synced(trim(3)));
    assertThat(restart(() -> {})).extracting(RestoredGroup::damage).containsOnlyNulls();
    assertThat(store.lastingDamage()).isEmpty();
  }

  @Test
  void aMissingFileCostsOnlyItsOwnEntriesAndUncoversNoTruncatedOnes() {
    Path table = newestTable(LOG);

    assertThat(restart(() -> Harm.MISSING.action.accept(table)))
        .hasSize(3)
        .allMatch(group -> group.log() != null);

    assertThat(unreadable(store, SMALL)).hasSize(210).startsWith(91L);
    assertThat(unreadable(store, NEIGHBOUR)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTruncatedEntryStaysHiddenIfItsSuccessorLosesRowAndHeader(boolean isAtOnce) {
    Path log = newestTable(LOG);
    Path headers = newestTable(RocksFiles.HEADERS);
    Harm.MISSING.action.accept(log);
    if (!isAtOnce) {
      restart(() -> {});
    }

    restart(() -> Harm.MISSING.action.accept(headers));

    assertThat(unreadable(store, SMALL)).contains(91L, 100L);
  }

  /**
   * The position of a byte before the payload of an entry whose key shares less with the one before
   * it.
   */
  private static long beforePayload(Path table, int bytes) {
    return Image.find(table, TestLog.entry(SMALL, 2, 256, BYTES).payload()) - bytes;
  }

  @Test
  void aFlippedLengthCostsOneEntryUntilThatIsGivenUp() {
    Path table = newestTable(LOG);
    Image.flip(table, beforePayload(table, HeaderCodec.HEADER_BYTES + 12));

    scrubAndMend();
    assertThat(unreadable(store, SMALL)).containsExactly(256L);
    assertThat(store.probe(SMALL, 256, 256, 1).damage().get(0).cause())
        .contains(table.getFileName().toString());
    assertThat(DamagedTables.setAsidePath(directory, numberOf(table))).exists();

    store.write(
        repair(
            SMALL,
            List.of(
                Entry.seal(
                    SMALL,
                    new EntryId(2, 256),
                    new EntryDraft(EntryKind.LOST, 256, 256_000, new byte[0])))));
    store.lookNow();
    assertThat(DamagedTables.holes(directory)).isEmpty();
    assertThat(store.read(SMALL, 1, 300, Long.MAX_VALUE)).hasSize(300);
  }

  @Test
  void aFailedReadIsFinalOnlyAfterTheMending() {
    Path table = newestTable(LOG);
    restart(() -> {});
    Image.flip(table, beforePayload(table, 0));
    assertThatThrownBy(() -> store.read(SMALL, 256, 256, 1))
        .matches(e -> store.awaitsMending((StoreException) e));

    scrubAndMend();

    assertThatThrownBy(() -> store.read(SMALL, 256, 256, 1))
        .matches(e -> !store.awaitsMending((StoreException) e));
  }

  @Test
  void aFlippedBitOfTheMetadataCostsNothing() {
    store.write(synced(create(0)));
    store.write(synced(append(0, entries(0, 1, 1, 9, BYTES), 9)));
    PayloadWork.flush(store.opened());
    Image.flip(newestTable(store.opened().files().logOf(0)), 100);

    scrubAndMend();
    assertThat(store.read(0, 1, 9, Long.MAX_VALUE)).hasSize(9);
  }

  @Test
  void aHoleIsFilledOnceTheDeviceDeliversItsBytes() {
    Path table = newestTable(LOG);
    long position = beforePayload(table, 0);
    Image.flip(table, position);
    scrubAndMend();
    Hole hole = DamagedTables.holes(directory).get(0);

    restart(() -> {
      DamagedTables.keepHoles(directory, List.of(new Hole(hole.table(), position, hole.entries())));
      Image.flip(DamagedTables.setAsidePath(directory, hole.table()), position);
    });
    store.lookNow();
    store.write(synced());

    assertThat(unreadable(store, SMALL)).isEmpty();
  }
}
