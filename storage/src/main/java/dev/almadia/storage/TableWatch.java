// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.Probe;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when table files are to be mended, and ends the holes that are repaired or trimmed. One
 * thread at a time looks; any thread may use {@link #due}.
 */
final class TableWatch {
  private static final Logger LOG = LoggerFactory.getLogger(TableWatch.class);

  /** One look reads about this many bytes, shared among all holes. */
  private static final long LOOK_BYTES = 16 << 20;

  /**
   * A file that was not mended waits for so many looks, and twice as long each time, because a try
   * pauses the store.
   */
  private static final long RETRY_LOOKS = 10;

  /**
   * A file that has exceeded its budget waits for an hour, also after a start, because each try
   * pauses the store for the whole budget.
   */
  private static final long COSTLY_RETRY_LOOKS = 3_600;

  private static final long PATIENCE_LOOKS = 120;

  private record Retry(long atLook, long pauseLooks) {}

  private final DataDirectory directory;
  private final Set<Long> due = new ConcurrentSkipListSet<>();
  private final Map<Long, Retry> retries = new HashMap<>();
  private long looks;

  /** The next look that may search for an unnamed damaged file. A search reads all files. */
  private long nextSearchLook;

  private long outageLooks;

  TableWatch(DataDirectory directory) {
    this.directory = directory;
  }

  /** The numbers of the files to mend. The log writer removes them. */
  Set<Long> due() {
    return due;
  }

  /** Suspects the files that are missing or short, which RocksDB notices only in a read. */
  static void checkSizes(RocksFiles files) {
    files
        .tables()
        .forEach((number, table) -> {
          if (!RocksFiles.isWhole(table)) {
            files.damage().suspect(number, RocksFiles.pathOf(table) + " is missing or cut short");
          }
        });
  }

  /** Call it about once a second. It reads nothing while there is no damage. */
  void look(RocksLogStore store) {
    looks++;
    RocksFiles files = store.files();
    lookAtTables(files);
    List<Hole> left = new ArrayList<>();
    for (Hole hole : files.holes()) {
      Damage range = hole.entries();
      Probe probe =
          store.probe(
              range.groupId(),
              range.fromIndex(),
              range.toIndex(),
              LOOK_BYTES / files.holes().size());
      long index = probe.damage().isEmpty() ? probe.nextIndex() : probe.damage().get(0).fromIndex();
      if (index <= range.toIndex()) {
        left.add(hole.from(index));
      }
      if (!probe.damage().isEmpty()
          && hole.unreadPosition() >= 0
          && DeviceBytes.isReadable(
              DamagedTables.setAsidePath(directory, hole.table()), hole.unreadPosition())) {
        boolean _ = maybeMakeDue(hole.table());
      }
    }
    if (!left.equals(files.holes())) {
      DamagedTables.keepHoles(directory, left);
      files.setHoles(left);
    }
  }

  void lookAtTables(RocksFiles files) {
    Map<Long, String> suspects = files.damage().takeTables();
    String unnamed = suspects.remove(StoreErrors.UNNAMED);
    if (unnamed != null && looks >= nextSearchLook) {
      List<Long> found = files.tablesBehind(StoreErrors.UNNAMED);
      found.forEach(number -> suspects.put(number, unnamed));
      nextSearchLook = retries.keySet().containsAll(found) ? looks + PATIENCE_LOOKS : 0;
    }
    if (!suspects.isEmpty()) {
      suspects.keySet().retainAll(files.tables().keySet());
    }
    for (DamagedTable table : files.damagedTables()) {
      suspects.putIfAbsent(table.number(), "it is not repaired yet");
      Retry retry = retries.get(table.number());
      if (table.isCostly() && (retry == null || retry.pauseLooks() < COSTLY_RETRY_LOOKS)) {
        retries.put(table.number(), new Retry(looks + COSTLY_RETRY_LOOKS, 2 * COSTLY_RETRY_LOOKS));
        LOG.error(
            "the damaged table file {} waits for 'almadia repair': stop the broker, and run that",
            DamagedTable.nameOf(table.number()));
      }
    }
    outageLooks = suspects.isEmpty() ? 0 : outageLooks;
    if (suspects.isEmpty() || waitsForDevice(files)) {
      suspects.forEach(files.damage()::suspect);
      return;
    }
    suspects.forEach((number, cause) -> {
      if (maybeMakeDue(number)) {
        LOG.error("table file {} is damaged: {}", DamagedTable.nameOf(number), cause);
      }
    });
  }

  /**
   * Whether mending must wait, because the store might not open again. It waits while the whole
   * device refuses reads, and for a limited time while several files without entries do.
   */
  private boolean waitsForDevice(RocksFiles files) {
    if (!DeviceBytes.isReadable(Recovery.storeOf(directory).resolve("CURRENT"), 0)) {
      return true;
    }
    return looks > 0
        && outageLooks++ < PATIENCE_LOOKS
        && files.tables().values().stream()
                .filter(
                    table -> !RocksFiles.isLog(files.familyOf(table)) && RocksFiles.isWhole(table))
                .filter(
                    table -> !DeviceBytes.isReadable(RocksFiles.pathOf(table), table.size() - 1))
                .limit(2)
                .count()
            == 2;
  }

  private boolean maybeMakeDue(long number) {
    Retry retry = retries.getOrDefault(number, new Retry(0, RETRY_LOOKS));
    if (looks < retry.atLook() || !due.add(number)) {
      return false;
    }
    retries.put(number, new Retry(looks + retry.pauseLooks(), 2 * retry.pauseLooks()));
    return true;
  }
}
