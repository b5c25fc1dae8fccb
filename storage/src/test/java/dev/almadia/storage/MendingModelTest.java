// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static dev.almadia.storage.TestLog.synced;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.LogReset;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.TableMenderTest.Harm;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random logs with truncations, resets and new lives lose one or two table files. */
@Tag("integration")
class MendingModelTest {
  private static final int LOG_FAMILY = 6;
  private static final List<Harm> HARMS =
      List.of(Harm.TWO_BITS, Harm.ZEROS, Harm.FOOTER, Harm.MISSING);

  @TempDir Path temp;
  private final List<Log> logs = LongStream.range(0, 12).mapToObj(n -> new Log(2 + 4 * n)).toList();
  private final List<String> story = new ArrayList<>();
  private SplittableRandom random;
  private Path logFile;
  private boolean mayLackEntries;

  /** One group's entries. As in Raft, a term begins with a small entry, and is used once. */
  private final class Log {
    final long id;
    final NavigableMap<Long, Entry> entries = new TreeMap<>();
    EntryId prev;
    long commitIndex;
    int life;
    int terms;

    Log(long id) {
      this.id = id;
    }

    EntryId last() {
      return entries.isEmpty()
          ? prev
          : new EntryId(entries.lastEntry().getValue().term(), entries.lastKey());
    }

    void clear(EntryId start) {
      entries.clear();
      prev = start;
      commitIndex = start.index();
    }

    GroupWrite create() {
      clear(new EntryId(0, 0));
      return TestLog.create(id, new NewReplica(ReplicaId.of(1, ++life), TestLog.CONFIG));
    }

    /** It may be lower than the terms of truncated entries. */
    long newTerm() {
      return (last().term() / 100 + random.nextInt(1, 4)) * 100 + ++terms;
    }

    GroupWrite reset() {
      clear(new EntryId(newTerm(), commitIndex + 1));
      LogStart start = new LogStart(prev, commitIndex, 1000 * commitIndex);
      return new GroupWrite(
          id,
          null,
          false,
          null,
          new LogReset(start, TestLog.CONFIG, 0),
          0,
          List.of(),
          0,
          null,
          new Checkpoint(prev, new byte[1]));
    }

    GroupWrite replaceTail() {
      long from = random.nextLong(commitIndex, last().index() + 1) + 1;
      entries.tailMap(from).clear();
      long term = newTerm();
      for (long index = from, end = from + random.nextInt(1, 8); index < end; index++) {
        entries.put(
            index,
            TestLog.entry(id, term, index, index > from && random.nextBoolean() ? 9_000 : 50));
      }
      commitIndex = Math.min(last().index(), commitIndex + random.nextInt(3));
      return new GroupWrite(
          id, null, false, null, from, List.copyOf(entries.tailMap(from).values()), commitIndex);
    }
  }

  /** Each of the first seeds needs another rule against a replaced entry. */
  static LongStream seeds() {
    return LongStream.concat(
        LongStream.of(11, 18, 22, 23),
        LongStream.range(0, Long.getLong("almadia.mending.seeds", 0)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void eachReadIsRightOrFailsAndAStartedLogKeepsItsEnd(long seed) {
    harmAndCheck(seed, false);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aMendingThatExceedsItsBudgetHarmsNoLaterOne(long seed) {
    harmAndCheck(seed, true);
  }

  private void harmAndCheck(long seed, boolean cutsMendings) {
    random = new SplittableRandom(seed);
    try (DataDirectory directory = DataDirectory.open(temp, 1)) {
      List<Path> victims;
      try (RepairingLogStore store = RepairingLogStore.open(directory, StoreOptions.small())) {
        fill(store);
        victims = new ArrayList<>(List.of(anyTable(store, RocksFiles.HEADERS)));
        int turn = random.nextInt(2);
        logFile = anyTable(store, LOG_FAMILY);
        victims.add(turn, logFile);
      }
      for (Path victim : victims) {
        Harm harm = HARMS.get(random.nextInt(HARMS.size()));
        if (victim.toFile().exists()) {
          story.add(victim.getFileName() + " " + harm);
          harm.action.accept(victim);
          mayLackEntries |= victim.equals(logFile);
          if (cutsMendings) {
            long budgetRows = random.nextInt(victim.equals(logFile) ? 300 : 3_000);
            story.add("a budget of " + budgetRows);
            TableMenderTest.mendWithin(directory, budgetRows, victim);
            // Without the mark, the next start tries the file again at once.
            DamagedTables.read(directory).stream()
                .filter(DamagedTable::isCostly)
                .forEach(table -> DamagedTables.keep(directory, table.number(), table.family()));
          }
        }
        if (victim.equals(victims.get(1)) || random.nextBoolean()) {
          mendAndCheck(directory);
        }
      }
    }
  }

  private void fill(RepairingLogStore store) {
    store.allowNewestFormat();
    store.write(synced(logs.stream().map(Log::create).toArray(GroupWrite[]::new)));
    for (int file = 0; file < 3; file++) {
      for (Log log : logs) {
        switch (random.nextInt(6)) {
          case 0 -> store.write(synced(log.reset()));
          case 1 -> {
            store.write(synced(TestLog.destroy(log.id)));
            store.write(synced(log.create()));
          }
          case 2 -> store.write(synced(log.replaceTail()));
          default -> {}
        }
      }
      store.write(synced(logs.stream().map(Log::replaceTail).toArray(GroupWrite[]::new)));
      PayloadWork.flush(store.opened());
    }
  }

  private Path anyTable(RepairingLogStore store, int family) {
    RocksFiles files = store.opened().files();
    List<Path> all =
        files.tables().descendingMap().values().stream()
            .filter(table -> files.familyOf(table) == family)
            .map(RocksFiles::pathOf)
            .toList();
    story.add("family " + family + " has " + all.stream().map(Path::getFileName).toList());
    return all.get(random.nextBoolean() ? 0 : random.nextInt(all.size()));
  }

  private void mendAndCheck(DataDirectory directory) {
    story.add("start");
    try (RepairingLogStore store = RepairingLogStore.open(directory, StoreOptions.small())) {
      check(store);
      for (String next = ""; next != null; ) {
        next = store.scrub(next, 1 << 20, true).next();
      }
      store.lookNow();
      store.write(synced());
      check(store);
      if (!mayLackEntries) {
        logs.forEach(log ->
            assertThat(
                    store.read(log.id, log.entries.firstKey(), log.last().index(), Long.MAX_VALUE))
                .as("group %d after %s", log.id, story)
                .hasSize(log.entries.size()));
      }
    }
  }

  private void check(RepairingLogStore store) {
    List<Long> started =
        store.restore().stream()
            .filter(group -> group.log() != null)
            .map(RestoredGroup::groupId)
            .toList();
    story.add(started.size() + " started");
    for (Log log : logs) {
      GroupState state = store.opened().states().get(log.id);
      if (started.contains(log.id)) {
        assertThat(state.last())
            .as("end of group %d after %s", log.id, story)
            .isEqualTo(log.last());
      }
      for (long index = state.firstIndex(); index <= state.lastIndex(); index++) {
        try {
          assertThat(store.read(log.id, index, index, 1).get(0).header())
              .as("group %d after %s", log.id, story)
              .isIn(log.entries.values().stream().map(Entry::header).toList());
        } catch (StoreException e) {
          assertThat(e).matches(failure -> StoreErrors.isDamage(e));
        }
      }
    }
  }
}
