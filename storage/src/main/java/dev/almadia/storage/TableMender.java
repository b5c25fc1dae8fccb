// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes damaged table files out of RocksDB, before the journal is replayed. Such a file would stop
 * compactions, and block the older rows in its range of keys.
 *
 * <ol>
 *   <li>Its readable rows are written again ({@link TableFile}), and {@link LostRows} deals with
 *       the others.
 *   <li>A flush makes them durable.
 *   <li>The file is set aside, its {@link Hole}s are noted, and it leaves the manifest.
 * </ol>
 *
 * <p>Each row is written with the value that it has anyway, so a start after a crash repeats all
 * steps. A file that cannot go stays in RocksDB, and its family is not compacted. That is also the
 * end of a mending that exceeds its {@link MendingBudget}.
 */
final class TableMender {
  private static final Logger LOG = LoggerFactory.getLogger(TableMender.class);

  /** Why a file has to stay in RocksDB for now. */
  static class Obstacle extends Exception {
    private static final long serialVersionUID = 1;

    Obstacle(String message) {
      super(message);
    }
  }

  private final DataDirectory directory;
  private final StoreOptions options;
  private final @Nullable GroupTable running;
  private final LongFunction<MendingBudget> budgets;
  private final Set<Long> begun = new HashSet<>();
  private final Map<Long, String> obstacles = new HashMap<>();

  /** A store that reopens passes its groups; a start passes null. */
  TableMender(DataDirectory directory, StoreOptions options, @Nullable GroupTable running) {
    this(directory, options, running, MendingBudget::ofBroker);
  }

  /** Takes the budget for each file's size from a function. */
  TableMender(
      DataDirectory directory,
      StoreOptions options,
      @Nullable GroupTable running,
      LongFunction<MendingBudget> budgets) {
    this.directory = directory;
    this.options = options;
    this.running = running;
    this.budgets = budgets;
  }

  /** Why the run has left files in RocksDB, by their numbers. */
  Map<Long, String> obstacles() {
    return obstacles;
  }

  /** Mends the files that were noted since the last run. RocksDB must be closed. */
  void run() throws RocksDBException, IOException {
    for (DamagedTable table : DamagedTables.read(directory)) {
      if (table.isUnknown() && !begun.contains(table.number())) {
        mend(table.number());
      }
    }
  }

  private void mend(long number) throws RocksDBException, IOException {
    begun.add(number);
    for (long other = tryToMend(number); other != 0; other = tryToMend(number)) {
      mend(other);
    }
  }

  /** Returns another damaged file that has to go first; 0 if there is none. */
  private long tryToMend(long number) throws RocksDBException, IOException {
    ManifestEditor.Place place = null;
    List<Hole> holes = new ArrayList<>(DamagedTables.holes(directory));
    List<Hole> own = holes.stream().filter(hole -> hole.table() == number).toList();
    holes.removeAll(own);
    try (RocksFiles files = RocksFiles.openToMend(directory, options)) {
      LiveFileMetaData table = files.tables().get(number);
      try {
        if (table != null) {
          holes.addAll(rewrite(files, table, number));
          place =
              new ManifestEditor.Place(
                  files.family(files.familyOf(table)).getID(), table.level(), number);
        } else if (own.stream().anyMatch(hole -> hole.unreadPosition() >= 0)) {
          holes.addAll(readAgain(files, number, own));
        } else {
          holes.addAll(own);
        }
      } catch (Obstacle e) {
        return leave(files, number, e);
      } catch (RocksDBException | StoreException e) {
        long other = StoreErrors.damagedTable(e);
        if (other == 0) {
          throw e;
        }
        return files.tablesBehind(other).stream()
            .filter(one -> !begun.contains(one))
            .findFirst()
            .orElseGet(() -> leave(files, number, e));
      }
    }
    DamagedTables.keepHoles(directory, holes);
    if (place != null) {
      DamagedTables.setAside(directory, number);
      ManifestEditor.remove(Recovery.storeOf(directory), place);
      LOG.warn(
          "the readable rows of a damaged table file were written again, and it is now {}",
          DamagedTables.setAsidePath(directory, number));
    }
    DamagedTables.keep(directory, number, null);
    return 0;
  }

  private long leave(RocksFiles files, long number, Exception obstacle) {
    String why =
        ("the damaged table file " + DamagedTable.nameOf(number))
            + (" cannot be repaired yet: " + obstacle.getMessage());
    LOG.error("{}", why);
    obstacles.put(number, why);
    LiveFileMetaData table = files.tables().get(number);
    if (table == null) {
      DamagedTables.keep(directory, number, null);
    } else {
      boolean isCostly = obstacle instanceof MendingBudget.Exceeded;
      DamagedTables.keep(directory, new DamagedTable(number, files.familyOf(table), isCostly));
    }
    return 0;
  }

  private void checkRoom(long fileBytes) throws Obstacle {
    if (directory.path().toFile().getUsableSpace() < 2 * fileBytes + options.journalFileBytes()) {
      throw new Obstacle("the disk has no space for its rows");
    }
  }

  private List<Hole> rewrite(RocksFiles files, LiveFileMetaData table, long number)
      throws RocksDBException, IOException, Obstacle {
    checkRoom(table.size());
    try (MendedRows rows = new MendedRows(files, number, files.familyOf(table), options)) {
      LostRows lost = new LostRows(files, table, rows, running, budgets.apply(table.size()));
      List<TableFile.Gap> gaps =
          TableFile.of(files, table)
              .<RocksDBException>scan((key, value) -> {
                if (!lost.isTrimmed(key)) {
                  rows.keep(key, value);
                }
              });
      try {
        return lost.replace(gaps);
      } finally {
        // The readable rows are flushed even if the file must stay, because reads then find them.
        rows.flush();
      }
    }
  }

  /**
   * Fills holes from a file that was set aside. Logs may have changed since, so only the headers
   * can tell which rows belong.
   */
  private List<Hole> readAgain(RocksFiles files, long number, List<Hole> holes)
      throws RocksDBException, IOException, Obstacle {
    Path path = DamagedTables.setAsidePath(directory, number);
    checkRoom(path.toFile().length());
    int family = files.logOf(holes.get(0).entries().groupId());
    TableFile file = new TableFile(path, family, Keys.entry(0, 0), Keys.entry(Long.MAX_VALUE, 0));
    try (MendedRows rows = new MendedRows(files, number, family, options)) {
      List<TableFile.Gap> gaps =
          file.<RocksDBException>scan((key, value) -> {
            if (value != null
                && holes.stream()
                    .anyMatch(hole -> hole.holds(Keys.groupOfEntry(key), Keys.indexOfEntry(key)))
                && HeaderCodec.belongsTo(value, files.get(RocksFiles.HEADERS, key))) {
              rows.put(key, value);
            }
          });
      rows.flush();
      LOG.info("{} was read again, because a read error has passed", path);
      return holes.stream()
          .map(hole -> new Hole(number, unreadPosition(gaps, hole), hole.entries()))
          .toList();
    }
  }

  private static long unreadPosition(List<TableFile.Gap> gaps, Hole hole) {
    return gaps.stream()
        .mapToLong(TableFile.Gap::unreadPosition)
        .filter(position -> position >= hole.unreadPosition())
        .findFirst()
        .orElse(-1);
  }
}
