// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.RocksDBException;

/**
 * The damaged table files that exceeded a broker's {@link MendingBudget}. A repair mends them by
 * the same steps without a limit, so it loses nothing more and forgets no vote. The store must be
 * closed.
 */
public final class CostlyTables {
  private CostlyTables() {}

  /**
   * The names of these files. The list is empty if the journal or the manifest is damaged too,
   * because RocksDB may then be opened only on the copy of a {@link StoreRepair}.
   *
   * @throws StoreException if this user may not repair the directory
   */
  public static List<String> names(DataDirectory directory) {
    List<String> names =
        noted(directory).stream().map(table -> DamagedTable.nameOf(table.number())).toList();
    return names.isEmpty() || passesCheck(directory) ? names : List.of();
  }

  private static List<DamagedTable> noted(DataDirectory directory) {
    return DamagedTables.read(directory).stream().filter(DamagedTable::isCostly).toList();
  }

  private static boolean passesCheck(DataDirectory directory) {
    try {
      new RepairFiles(directory).checkUser();
      var _ = new StoreCheck(directory, true);
      return true;
    } catch (IOException e) {
      throw failure(directory, e);
    } catch (StoreException e) {
      if (e.reason() != Reason.CORRUPT) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Mends these files, and returns the folder that keeps them.
   *
   * @throws StoreException if one of them stays for another reason
   */
  public static Path mend(DataDirectory directory, StoreOptions options) {
    List<DamagedTable> tables = noted(directory);
    TableMender mender =
        new TableMender(directory, options, null, bytes -> new MendingBudget(Long.MAX_VALUE));
    try {
      var _ = new StoreCheck(directory, true).accept();
      for (DamagedTable table : tables) {
        // The file stays noted as costly, so that a repair that is cut short can be repeated.
        DamagedTables.keep(directory, new DamagedTable(table.number(), DamagedTable.UNKNOWN, true));
      }
      mender.run();
    } catch (RocksDBException e) {
      throw Recovery.doesNotOpen(Recovery.storeOf(directory), e);
    } catch (IOException e) {
      throw failure(directory, e);
    }
    for (DamagedTable table : tables) {
      String obstacle = mender.obstacles().get(table.number());
      if (obstacle != null) {
        throw new StoreException(
            Reason.IO,
            obstacle + "; start the broker, and follow 'almadia cluster health' to its next step");
      }
    }
    return directory.path().resolve(SetAside.TABLES);
  }

  private static StoreException failure(DataDirectory directory, IOException cause) {
    return new StoreException(Reason.IO, "cannot repair " + directory.path() + ": " + cause, cause);
  }
}
