// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.entry;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;

/**
 * Damage in the files that a start needs for all groups: the manifest, CURRENT and the tables of
 * meta.
 */
@Tag("integration")
class StoreCheckTest {
  private static final StoreOptions OPTIONS = StoreOptions.small();
  private static final int FLUSHES = 9;

  /** Each flush adds ten entries to each, and replaces five. The first two share a family. */
  private static final List<Long> GROUPS = List.of(1L, 1L + OPTIONS.logs(), 2L);

  @TempDir static Path shared;
  @TempDir Path temp;
  private Image image;

  @BeforeAll
  static void fill() throws Exception {
    try (RocksLogStore store = RocksLogStore.open(shared, OPTIONS)) {
      GROUPS.forEach(group -> store.write(synced(create(group))));
      for (int term = 1; term <= FLUSHES; term++) {
        for (long group : GROUPS) {
          long from = 10L * term - 9;
          store.write(
              synced(
                  new GroupWrite(
                      group,
                      null,
                      false,
                      new HardState(term, 1),
                      from,
                      entries(group, term, from, from + 14, 3000),
                      from)));
        }
        flush(store);
      }
    }
    releaseJournal(shared);
  }

  private static void flush(RocksLogStore store) throws Exception {
    try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
      PayloadWork.drain(store);
      store.files().db().flush(waiting, store.files().all());
    }
  }

  /** All rounds are flushed, so only the table files have them afterwards. */
  private static void releaseJournal(Path root) {
    new Image(root).journals().forEach(file -> Image.cut(file, 0));
  }

  @BeforeEach
  void copy() {
    image = Image.of(shared, temp.resolve("data"));
  }

  private Path manifest() throws IOException {
    return image.store().resolve(Files.readString(image.store().resolve("CURRENT")).strip());
  }

  private void assertComplete(boolean isHeld) {
    try (RocksLogStore store = RocksLogStore.open(image.root(), OPTIONS)) {
      assertThat(store.restore())
          .hasSameSizeAs(GROUPS)
          .allMatch(group -> group.log().hardState().isForgotten() == isHeld);
      for (long group : GROUPS) {
        for (long index = 1; index <= 10 * FLUSHES + 5; index++) {
          EntryHeader written =
              entry(group, Math.min(FLUSHES, (index + 9) / 10), index, 3000).header();
          assertThat(store.header(group, index)).isEqualTo(written);
          assertThat(store.read(group, index, index, 1).get(0).header()).isEqualTo(written);
        }
      }
    }
  }

  private void assertRefusedAndRepaired(Path named) throws IOException {
    Map<Path, String> before = StoreRepairTest.contentOf(image.root());
    assertThatThrownBy(() -> RocksLogStore.open(image.root(), OPTIONS).close())
        .hasMessageContaining(named.getFileName().toString());
    StoreRepairTest.repair(image.root(), true, () -> {});
    assertThat(StoreRepairTest.contentOf(image.root())).isEqualTo(before);

    StoreRepairTest.repair(image.root(), false, () -> {});

    assertComplete(true);
    before.keySet().removeIf(file -> !file.startsWith("store"));
    assertThat(StoreRepairTest.contentOf(image.root()).values()).containsAll(before.values());
  }

  @Test
  void anyFlippedBitOfTheManifestIsCorrected() throws IOException {
    byte[] whole = Image.contentOf(manifest());
    Object[] changes = new ManifestRecords(ByteBuffer.wrap(whole)).all().toArray();
    for (int bit = 0; bit < 8 * whole.length; bit += bit < 800 ? 1 : 101) {
      ByteBuffer content = ByteBuffer.wrap(whole.clone());
      BitFlips.maybeFlip(content, bit, () -> true);
      assertThat(Arrays.deepEquals(new ManifestRecords(content).beforeDamage().toArray(), changes))
          .as("bit %d", bit)
          .isTrue();
    }
    Image.flip(manifest(), whole.length / 2);

    assertComplete(false);
  }

  @Test
  void aDamagedOrMissingCurrentFileIsWrittenAnew() throws IOException {
    Image.flip(image.store().resolve("CURRENT"), 3);
    assertComplete(false);
    Files.delete(image.store().resolve("CURRENT"));
    assertComplete(false);
  }

  @Test
  void aManifestThatAPowerCutHasTornOpens() throws Exception {
    long syncedBytes;
    try (RocksLogStore store = RocksLogStore.open(image.root(), OPTIONS)) {
      // The next flush must be the manifest's last change.
      for (ColumnFamilyHandle family : store.files().all()) {
        store.files().db().compactRange(family);
      }
      syncedBytes = Image.size(manifest());
      store.write(synced(append(1, entries(1, FLUSHES, 96, 96, 10))));
      flush(store);
    }
    Image whole = image;
    for (long at : List.of(syncedBytes, Image.size(manifest()) - 20)) {
      image = whole.copy("torn" + at);
      Image.blank(manifest(), at, 20);

      assertComplete(false);
    }
  }

  @Test
  void aWipedPartOfTheManifestChangesNoFileAndCostsNoEntry() throws IOException {
    Image.blank(manifest(), Image.size(manifest()) / 2, 512);
    assertRefusedAndRepaired(manifest());
  }

  @Test
  void aMissingManifestIsRebuilt() throws IOException {
    Files.delete(manifest());
    assertRefusedAndRepaired(Path.of("MANIFEST"));
  }

  @Test
  void aLostRowOfMetaCostsNoEntry() throws Exception {
    try (RocksLogStore store = RocksLogStore.open(image.root(), OPTIONS)) {
      store.files().db().compactRange(store.files().meta());
      store.write(synced(append(1, entries(1, FLUSHES, 96, 96, 10), 96)));
      flush(store);
    }
    releaseJournal(image.root());
    RocksManifest manifest = RocksManifest.read(image.store());
    Path newest = manifest.pathOf(MetaTables.newestFirst(manifest).get(0).number());
    Image.blank(newest, 0, 512);

    assertRefusedAndRepaired(newest);
  }

  @Test
  void aLoneReplicaWithoutAnyMetaRowGetsOneFromItsLog() throws Exception {
    LogStart start = new LogStart(new EntryId(2, 20), 20, 20_000);
    EntryId last = new EntryId(FLUSHES, 96);
    Entry trim =
        Entry.seal(2, last, new EntryDraft(EntryKind.LOG_START, 95, 95_000, start.encode()));
    try (RocksLogStore store = RocksLogStore.open(image.root(), OPTIONS)) {
      store.write(synced(append(2, List.of(trim), 96)));
      store.write(
          synced(
              new GroupWrite(
                  2,
                  null,
                  false,
                  null,
                  null,
                  0,
                  List.of(),
                  96,
                  start,
                  new Checkpoint(last, new byte[1]))));
      flush(store);
    }
    releaseJournal(image.root());
    RocksManifest manifest = RocksManifest.read(image.store());
    MetaTables.newestFirst(manifest)
        .forEach(table -> Image.blank(manifest.pathOf(table.number()), 0, (int) table.bytes()));

    try (DataDirectory directory = DataDirectory.openExisting(image.root());
        StoreRepair repair =
            StoreRepair.open(directory, OPTIONS, new StoreRepair.Order(0, null, false))) {
      repair.adopt(Map.of(2L, new NewReplica(1, GroupConfig.ofVoters(List.of(1)))));
      repair.commit(() -> {});
    }

    try (RocksLogStore store = RocksLogStore.open(image.root(), OPTIONS)) {
      assertThat(store.states().get(2L).meta().prev()).isEqualTo(start.id());
      assertThat(store.read(2, 21, 96, Long.MAX_VALUE)).hasSize(76);
    }
  }
}
