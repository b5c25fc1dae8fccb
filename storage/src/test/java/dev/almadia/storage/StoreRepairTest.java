// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.create;
import static dev.almadia.storage.TestLog.entries;
import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.WriteOptions;

/** What a repair keeps of a damaged store. */
@Tag("integration")
class StoreRepairTest {
  private static final StoreOptions OPTIONS = StoreOptions.small();
  private static final NewReplica ALONE = new NewReplica(1, GroupConfig.ofVoters(List.of(1)));
  private static final long STATE_GROUP = 0;

  @TempDir Path temp;

  /** Writes each round, and wipes the start of those with these numbers. */
  private Path damage(List<WriteRound> rounds, int... damaged) {
    Path root = temp.resolve("data");
    List<Long> starts = new ArrayList<>();
    Path journal;
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS)) {
      for (WriteRound round : rounds) {
        starts.add(store.journal().position());
        store.write(round);
      }
      journal = store.journal().path();
    }
    for (int number : damaged) {
      Image.blank(journal, starts.get(number), Long.BYTES);
    }
    return root;
  }

  static Map<Long, StoreRepair.Group> repair(Path root, boolean isTrial, Runnable prepare) {
    try (DataDirectory directory = DataDirectory.openExisting(root);
        StoreRepair repair =
            StoreRepair.open(
                directory, OPTIONS, new StoreRepair.Order(STATE_GROUP, null, isTrial))) {
      if (!isTrial) {
        repair.commit(prepare);
      }
      return repair.groups();
    }
  }

  private static Map<Long, RestoredLog> restore(Path root) {
    Map<Long, RestoredLog> logs = new TreeMap<>();
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS)) {
      for (RestoredGroup group : store.restore()) {
        assertThat(group.damage()).isNull();
        RestoredLog log = group.log();
        logs.put(group.groupId(), log);
        if (lastIndex(log) > log.prev().index()) {
          assertThat(store.read(group.groupId(), log.prev().index() + 1, lastIndex(log), 1 << 30))
              .hasSize((int) (lastIndex(log) - log.prev().index()));
        }
      }
    }
    return logs;
  }

  private static void commit(Path root, GapFiller filler) {
    try (DataDirectory directory = DataDirectory.openExisting(root);
        StoreRepair repair =
            StoreRepair.open(
                directory, OPTIONS, new StoreRepair.Order(STATE_GROUP, null, false, filler))) {
      repair.commit(() -> {});
    }
  }

  private static long lastIndex(RestoredLog log) {
    return log.commitIndex() + log.tail().size();
  }

  private static GroupWrite add(long group, long term, long from, long to, long commit) {
    return new GroupWrite(
        group, null, false, new HardState(term, 1), 0, entries(group, term, from, to, 50), commit);
  }

  private static GroupWrite save(long group, long index, long startIndex) {
    return new GroupWrite(
        group,
        null,
        false,
        null,
        null,
        0,
        List.of(),
        index,
        startIndex == 0
            ? null
            : new LogStart(new EntryId(1, startIndex), startIndex, 1000 * startIndex),
        new Checkpoint(new EntryId(1, index), new byte[] {(byte) index}));
  }

  static Map<Path, String> contentOf(Path root) throws IOException {
    Map<Path, String> content = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        content.put(root.relativize(file), "" + Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return content;
  }

  @Test
  void aCutSparesTheEntriesBehindAHeaderThatNoStartNeeds() throws Exception {
    Path root = temp.resolve("data");
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS);
        WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
        FlushOptions flush = new FlushOptions()) {
      store.write(synced(create(1)));
      store.write(synced(add(1, 1, 1, 9, 6)));
      PayloadWork.flush(store);
      RocksFiles files = store.files();
      for (long index : List.of(2, 9)) {
        files.db().put(files.headers(), unlogged, Keys.entry(1, index), new byte[1]);
        files.db().delete(files.log(1), unlogged, Keys.entry(1, index));
      }
      files.db().flush(flush, files.all());
    }

    try (DataDirectory directory = DataDirectory.openExisting(root);
        StoreRepair repair =
            StoreRepair.open(directory, OPTIONS, new StoreRepair.Order(STATE_GROUP, null, true))) {
      repair.cutLogs(Set.of(1L));

      assertThat(repair.groups().get(1L).endOffset()).isEqualTo(8);
    }
  }

  @Test
  void replicasStartAgainWithoutTheirCheckpointOrAnUncommittedEntry() throws Exception {
    Path root = temp.resolve("data");
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS);
        WriteOptions unlogged = new WriteOptions().setDisableWAL(true)) {
      store.write(synced(create(1), create(2), create(3)));
      store.write(synced(add(1, 1, 1, 9, 6), add(2, 1, 1, 9, 6), add(3, 1, 1, 9, 6)));
      store.write(synced(save(1, 6, 4)));
      PayloadWork.flush(store);
      RocksFiles files = store.files();
      files.db().delete(files.state(), unlogged, Keys.state(1));
      files.db().delete(files.log(2), unlogged, Keys.entry(2, 8));
      PayloadWork.flush(store);
    }

    List<Long> replayed = new ArrayList<>();
    try (DataDirectory directory = DataDirectory.openExisting(root);
        StoreRepair repair =
            StoreRepair.open(directory, OPTIONS, new StoreRepair.Order(STATE_GROUP, null, false))) {
      repair.remakeStates(
          Set.of(1L),
          (groupId, log) -> {
            log.forEach(entry -> replayed.add(entry.index()));
            return new byte[1];
          });
      repair.cutLogs(Set.of(2L));
      assertThat(repair.groups().get(2L).lostEntries()).isEqualTo(2);
      repair.commit(() -> {});
    }

    Map<Long, RestoredLog> logs = restore(root);
    assertThat(replayed).containsExactly(5L, 6L, 7L, 8L, 9L);
    assertThat(logs.values().stream().map(StoreRepairTest::lastIndex)).containsExactly(9L, 7L, 9L);
    assertThat(logs.values().stream().map(RestoredLog::hardState))
        .containsExactly(HardState.forgotten(1), HardState.forgotten(1), new HardState(1, 1));
  }

  @Test
  void aBadRoundCostsOnlyItsOwnGroupsTheirLaterEntries() throws IOException {
    Path root =
        damage(
            List.of(
                synced(create(1, ALONE), create(2, ALONE), create(3), create(5, ALONE)),
                synced(add(1, 1, 1, 3, 0), add(2, 1, 1, 3, 0), add(3, 1, 1, 3, 0)),
                synced(add(1, 1, 4, 5, 3), add(5, 1, 1, 2, 0), create(4)),
                synced(add(1, 1, 6, 9, 8), add(2, 2, 4, 6, 5), add(3, 1, 4, 6, 5)),
                synced(save(1, 8, 0), add(4, 1, 1, 2, 2))),
            2);
    Map<Path, String> before = contentOf(root);

    Map<Long, StoreRepair.Group> plan = repair(root, true, () -> {});

    assertThat(contentOf(root)).as("a trial changes nothing").isEqualTo(before);
    assertThat(plan.get(1L)).isEqualTo(new StoreRepair.Group(1, true, 3, 6, 9, null));
    assertThat(plan.get(5L))
        .as("known from the damaged bytes")
        .isEqualTo(new StoreRepair.Group(1, true, 0, 2, 2, null));
    assertThat(repair(root, false, () -> {})).isEqualTo(plan);
    Map<Long, RestoredLog> logs = restore(root);
    assertThat(logs.values().stream().map(StoreRepairTest::lastIndex))
        .containsExactly(3L, 6L, 6L, 2L, 0L);
    assertThat(logs.get(1L).checkpoint()).isNull();
    assertThat(logs.values()).allMatch(log -> log.hardState().isForgotten());
    assertThat(Files.readString(root.resolve(IdentityFiles.NAME))).contains("format=10");
    assertThat(contentOf(root).values())
        .as("the damaged files are kept")
        .contains(before.get(Path.of("journal/00000001.journal")));
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS)) {
      assertThat(store.openedRound()).isGreaterThan(StoreRepair.SKIPPED_ROUNDS);
    }
  }

  @Test
  void standInsKeepTheLaterEntriesOfAReplicaThatIsAlone() {
    Path root =
        damage(
            List.of(
                synced(create(1, ALONE), create(2)),
                synced(add(1, 1, 1, 3, 0), add(2, 1, 1, 3, 0)),
                synced(add(1, 1, 4, 5, 3), add(2, 1, 4, 5, 3)),
                synced(add(1, 2, 6, 9, 4), add(2, 1, 6, 9, 3)),
                synced(save(1, 4, 0))),
            2);
    GapFiller filler = new GapFiller(Set.of(1L, 2L), entry -> entry.nextOffset() - 1);

    commit(root, filler);

    assertThat(filler.gaps(1)).containsExactly(new GapFiller.Gap(3, 5));
    assertThat(restore(root).values().stream().map(StoreRepairTest::lastIndex))
        .containsExactly(9L, 3L);
  }

  @Test
  void aCommittedHoleWithinOneTermIsLeftToTheOtherReplicas() {
    Path root =
        damage(
            List.of(
                synced(create(1), create(2)),
                synced(add(1, 1, 1, 3, 0), add(2, 1, 1, 3, 0)),
                synced(add(1, 1, 4, 5, 3), add(2, 1, 4, 5, 3)),
                synced(add(1, 1, 6, 9, 8), add(2, 2, 6, 9, 8))),
            2);
    commit(root, new GapFiller(Set.of(1L, 2L), Entry::nextOffset));

    try (DataDirectory directory = DataDirectory.openExisting(root);
        RepairingLogStore store = RepairingLogStore.open(directory, OPTIONS)) {
      assertThat(store.restore())
          .extracting(group -> lastIndex(group.log()))
          .containsExactly(9L, 3L);
      assertThat(store.takeDamage()).anyMatch(hole -> hole.fromIndex() == 4 && hole.toIndex() == 5);
      store.write(
          new WriteRound(0, List.of(), true, List.of(new Repair(1, 1, entries(1, 1, 4, 5, 50)))));
      assertThat(store.read(1, 1, 9, Long.MAX_VALUE)).hasSize(9);
    }
  }

  @Test
  void entriesThatAMissingRoundMayHaveReplacedAreNeitherContinuedNorCommitted() {
    GroupWrite replace =
        new GroupWrite(1, null, false, new HardState(2, 0), 3, entries(1, 2, 3, 4, 50), 0);
    Path root =
        damage(
            List.of(
                synced(create(1)),
                synced(add(1, 1, 1, 4, 2)),
                synced(replace),
                synced(add(1, 2, 5, 6, 6))),
            2);

    repair(root, false, () -> {});

    RestoredLog log = restore(root).get(1L);
    assertThat(log.commitIndex()).isEqualTo(2);
    assertThat(lastIndex(log)).isEqualTo(4);
    assertThat(log.hardState().term()).isEqualTo(2);
  }

  @Test
  void checkpointsBridgeAGapOfTheStateGroupAndALostTrimIsTakenBack() {
    Path root =
        damage(
            List.of(
                synced(create(STATE_GROUP, ALONE), create(1, ALONE)),
                synced(add(STATE_GROUP, 1, 1, 2, 2), add(1, 1, 1, 5, 5)),
                synced(add(STATE_GROUP, 1, 3, 4, 4), save(1, 5, 3)),
                synced(add(STATE_GROUP, 1, 5, 7, 6), add(1, 1, 6, 7, 7)),
                synced(save(STATE_GROUP, 6, 0))),
            2);

    repair(root, false, () -> {});

    Map<Long, RestoredLog> logs = restore(root);
    assertThat(logs.get(STATE_GROUP).prev().index()).isEqualTo(6);
    assertThat(logs.get(1L).prev().index()).isZero();
    assertThat(logs.values().stream().map(StoreRepairTest::lastIndex)).containsExactly(7L, 7L);
  }

  @Test
  void aRepairThatIsCutShortKeepsTheStoreClosedAndCanBeRepeated() {
    Path root =
        damage(
            List.of(
                synced(create(1), create(2)),
                synced(add(1, 1, 1, 3, 3)),
                synced(add(2, 1, 1, 3, 3))),
            1);
    Runnable crash =
        () -> {
          throw new IllegalStateException("killed");
        };

    assertThatThrownBy(() -> repair(root, false, crash)).hasMessage("killed");
    assertThatThrownBy(() -> restore(root)).hasMessageContaining("synced.mark is missing");
    repair(root, false, () -> {});

    assertThat(restore(root).values().stream().map(StoreRepairTest::lastIndex))
        .containsExactly(0L, 3L);
  }

  /** Whatever rounds are lost, each log is a prefix of one that the replica once had. */
  @Test
  void randomGapsLeaveOnlyLogsThatExisted() throws IOException {
    for (int seed = 0; seed < 6; seed++) {
      Random random = new Random(seed);
      List<WriteRound> rounds = new ArrayList<>();
      Map<Long, List<List<Long>>> history = new TreeMap<>();
      for (long group = 1; group <= 12; group++) {
        rounds.add(synced(create(group)));
        history.put(group, new ArrayList<>(List.of(List.of())));
      }
      long[] terms = new long[13];
      long[] commits = new long[13];
      for (int round = 0; round < 120; round++) {
        int group = 1 + random.nextInt(12);
        List<List<Long>> logs = history.get((long) group);
        List<Long> log = new ArrayList<>(logs.get(logs.size() - 1));
        long cut = 0;
        if (terms[group] == 0 || random.nextInt(3) == 0) {
          terms[group]++;
          cut = commits[group] + 1 + random.nextInt(log.size() - (int) commits[group] + 1);
          log.subList((int) cut - 1, log.size()).clear();
        }
        int from = log.size() + 1;
        log.addAll(Collections.nCopies(1 + random.nextInt(3), terms[group]));
        commits[group] += random.nextInt(log.size() - (int) commits[group] + 1) / 2;
        logs.add(log);
        rounds.add(
            synced(
                new GroupWrite(
                    group,
                    null,
                    false,
                    new HardState(terms[group], 0),
                    cut,
                    entries(group, terms[group], from, log.size(), 10),
                    commits[group])));
      }
      Path root = damage(rounds, random.ints(0, rounds.size()).distinct().limit(12).toArray());
      repair(root, false, () -> {});
      try (RocksLogStore store = RocksLogStore.open(root, OPTIONS)) {
        for (RestoredGroup group : store.restore()) {
          assertThat(group.damage()).as("seed %d", seed).isNull();
          List<Long> kept = new ArrayList<>();
          for (long index = 1; index <= lastIndex(group.log()); index++) {
            kept.add(store.read(group.groupId(), index, index, 1).get(0).term());
          }
          List<List<Long>> logs = history.get(group.groupId());
          int commit = (int) group.log().commitIndex();
          assertThat(logs)
              .as("seed %d, group %d has %s", seed, group.groupId(), kept)
              .anyMatch(log -> Collections.indexOfSubList(log, kept) == 0);
          assertThat(Collections.indexOfSubList(logs.get(logs.size() - 1), kept.subList(0, commit)))
              .as("seed %d, group %d has committed", seed, group.groupId())
              .isZero();
        }
      }
      Recovery.deleteTree(root);
    }
  }

  @Test
  void aDamagedTableCostsTheStateGroupOnlyWhatNoCheckpointCovers() throws Exception {
    Path root = temp.resolve("data");
    List<Entry> log = entries(STATE_GROUP, 1, 1, 300, 500);
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS);
        FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
      store.write(synced(create(STATE_GROUP, ALONE), create(1, ALONE)));
      store.write(
          synced(new GroupWrite(STATE_GROUP, null, false, new HardState(1, 1), 0, log, 300)));
      store.write(synced(save(STATE_GROUP, 100, 0)));
      PayloadWork.drain(store);
      store.files().db().flush(waiting, store.files().all());
    }
    Path table =
        new Image(root).files("sst").stream().max(Comparator.comparing(Image::size)).orElseThrow();
    Image.flip(table, Image.find(table, log.get(49).payload()));
    Image.flip(table, Image.find(table, log.get(199).payload()));

    long lost = repair(root, false, () -> {}).get(STATE_GROUP).lostEntries();

    Map<Long, RestoredLog> logs = restore(root);
    assertThat(logs.get(STATE_GROUP).prev().index()).isEqualTo(100);
    assertThat(lastIndex(logs.get(STATE_GROUP))).isBetween(180L, 199L).isEqualTo(300 - lost);
    assertThat(logs.get(1L).hardState().isForgotten()).isFalse();
    try (RocksLogStore store = RocksLogStore.open(root, OPTIONS)) {
      store.write(synced(add(STATE_GROUP, 2, 301 - lost, 250, 250)));
    }
    assertThat(lastIndex(restore(root).get(STATE_GROUP))).isEqualTo(250);
  }

  @Test
  void aRepairThatIsKilledAtItsLastStepReportsTheSameLossAgain() throws IOException {
    Path root =
        damage(
            List.of(
                synced(create(1, ALONE)), synced(add(1, 1, 1, 1, 0)), synced(add(1, 1, 2, 10, 1))),
            1);
    CrashPoints kill =
        (step, done) -> {
          if (step == DurableStep.MARK_WRITE) {
            throw new IllegalStateException("killed");
          }
        };
    try (DataDirectory directory = DataDirectory.openAny(root, kill);
        StoreRepair repair =
            StoreRepair.open(directory, OPTIONS, new StoreRepair.Order(STATE_GROUP, null, false))) {
      assertThatThrownBy(() -> repair.commit(() -> {})).hasMessage("killed");
    }

    assertThat(repair(root, false, () -> {}).get(1L).lostEntries()).isEqualTo(10);

    assertThat(SetAside.usage(root).asideFolders()).isOne();
    assertThat(restore(root)).containsOnlyKeys(1L);
  }

  @Test
  void aStoreWithoutAnyFileIsRefused() throws IOException {
    Path root = damage(List.of(synced(create(1))));
    Recovery.deleteTree(root.resolve("store"));

    assertThatThrownBy(() -> repair(root, true, () -> {}))
        .hasMessageContaining("does not open")
        .hasMessageNotContaining("repair.tmp");
    assertThat(root.resolve("repair.tmp")).doesNotExist();
  }
}
