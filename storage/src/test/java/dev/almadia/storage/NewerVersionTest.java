// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.append;
import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a newer version wrote is told from damage, stays as it is, and harms no other group. */
@Tag("integration")
class NewerVersionTest {
  @TempDir Path live;

  /** Groups 1 to 3 with 40 entries, 30 of them committed, and a checkpoint at 20. */
  @BeforeEach
  void fill() {
    try (RocksLogStore store = RocksLogStore.open(live, StoreOptions.small())) {
      for (long group = 1; group <= 3; group++) {
        store.write(synced(create(group)));
        store.write(synced(append(group, entries(group, 1, 1, 40, 50), 30)));
        Checkpoint checkpoint = new Checkpoint(new EntryId(1, 20), new byte[] {7});
        store.write(
            synced(
                new GroupWrite(group, null, false, null, null, 0, List.of(), 0, null, checkpoint)));
      }
    }
  }

  private static Map<Long, RestoredGroup> groups(RocksLogStore store) {
    return store.restore().stream()
        .collect(Collectors.toMap(RestoredGroup::groupId, Function.identity()));
  }

  /** Group 2 is newer, is refused to writes, and the others go on. */
  private void assertNewer(String found) {
    try (RocksLogStore store = RocksLogStore.open(live, StoreOptions.small())) {
      Map<Long, RestoredGroup> groups = groups(store);
      assertThat(groups.get(2L).newer()).isEqualTo(found);
      assertThat(groups.get(2L).damage()).isNull();
      assertThat(groups.get(2L).log()).isNull();
      for (long other : List.of(1L, 3L)) {
        assertThat(groups.get(other).log()).isNotNull();
        store.write(synced(append(other, entries(other, 1, 41, 41, 50))));
      }
      assertFailsAsNewer(() -> store.read(2, 1, 9, 99));
    }
  }

  private static void assertFailsAsNewer(Runnable read) {
    assertThatThrownBy(read::run)
        .isInstanceOfSatisfying(
            StoreException.class, e -> assertThat(e.reason()).isEqualTo(Reason.NEWER_VERSION));
  }

  private void assertWhole() {
    try (RocksLogStore store = RocksLogStore.open(live, StoreOptions.small())) {
      assertThat(groups(store).get(2L).log()).isNotNull();
      assertThat(store.read(2, 1, 40, Long.MAX_VALUE))
          .usingRecursiveComparison()
          .isEqualTo(entries(2, 1, 1, 40, 50));
    }
  }

  @Test
  void anEntryOfAnUnknownKindBehindTheCommitIndexKeepsItsGroupFromRunning() {
    NewerRows.setKind(live, 2, 35, 9);
    assertNewer("an entry of kind 9 at index 35");

    NewerRows.setKind(live, 2, 35, 2);
    assertWhole();
  }

  @Test
  void aCommittedOneIsMetByWhoeverReadsIt() {
    NewerRows.setKind(live, 2, 7, 200);

    try (RocksLogStore store = RocksLogStore.open(live, StoreOptions.small())) {
      assertThat(groups(store).get(2L).log()).isNotNull();
      assertThat(store.read(2, 1, 6, Long.MAX_VALUE)).hasSize(6);
      assertFailsAsNewer(() -> store.read(2, 5, 9, Long.MAX_VALUE));
      assertFailsAsNewer(() -> store.header(2, 7));
      assertThat(store.counters().corruptReads()).isZero();
    }
  }

  @Test
  void aMetaRecordOfANewerVersionKeepsItsGroupFromRunning() {
    NewerRows.setVersion(live, NewerRows.ColumnFamily.META, Keys.group(2), 2, 3);
    assertNewer("a meta record of version 3");

    NewerRows.setVersion(live, NewerRows.ColumnFamily.META, Keys.group(2), 2, 2);
    assertWhole();
  }

  @Test
  void aCheckpointOfANewerVersionKeepsItsGroupFromRunning() {
    NewerRows.setVersion(live, NewerRows.ColumnFamily.STATE, Keys.state(2), 2, 2);
    assertNewer("a checkpoint of version 2");

    NewerRows.setVersion(live, NewerRows.ColumnFamily.STATE, Keys.state(2), 2, 1);
    assertWhole();
  }

  /** A kind that is a flipped bit belongs to no version. */
  @Test
  void aDamagedKindIsDamage() throws Exception {
    try (RocksLogStore store = RocksLogStore.open(live, StoreOptions.small());
        org.rocksdb.WriteOptions options = new org.rocksdb.WriteOptions().setDisableWAL(true)) {
      byte[] row = store.files().db().get(store.files().log(2), Keys.entry(2, 7));
      row[HeaderCodec.HEADER_BYTES - 1] ^= 64;
      store.files().db().put(store.files().log(2), options, Keys.entry(2, 7), row);

      assertThatThrownBy(() -> store.read(2, 7, 7, Long.MAX_VALUE))
          .isInstanceOfSatisfying(
              StoreException.class, e -> assertThat(e.reason()).isEqualTo(Reason.CORRUPT));
    }
  }
}
