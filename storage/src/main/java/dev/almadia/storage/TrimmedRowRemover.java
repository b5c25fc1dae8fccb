// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the {@link TrimmedRows} that {@link TrimmedFileRemover} must leave: those in level 0, and
 * those that share a file with needed rows. RocksDB compacts them only when more is written, which
 * a full disk prevents. Log writer thread only.
 *
 * <p>A background thread searches the families. After the next sync, the log writer deletes the
 * trimmed rows of those that are due, and the background thread compacts their ranges. The deletes
 * are not in the journal, where they would discard whole logs. If a crash loses them, the next
 * search finds the rows again.
 */
final class TrimmedRowRemover implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TrimmedRowRemover.class);

  /** The pause between searches. A busy log frees most of its files by itself meanwhile. */
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The pause on a low disk, and after the last of a series of trims. */
  private static final long SHORT_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** A family keeps trimmed rows of up to this part of a journal file. */
  private static final int KEPT_PART = 32;

  private final RocksFiles files;
  private final GroupTable groups;
  private final DiskSpaceManager room;
  private final long keptBytesMax;
  private final TableFileTasks work = new TableFileTasks();

  /** A compaction must not wait for RocksDB's stalls, which last as long as a full disk. */
  private final CompactRangeOptions compaction =
      new CompactRangeOptions().setExclusiveManualCompaction(false).setAllowWriteStall(true);

  private long searchNanos = System.nanoTime();
  private long trimNanos;
  private boolean hasTrimmed;

  // Written by the background thread. The log writer takes what is due.
  private volatile List<TrimmedRows> due = List.of();
  private volatile long pauseNanosMin;

  // Set by the log writer, read by the background thread.
  private volatile boolean isClosed;

  TrimmedRowRemover(
      RocksFiles files, GroupTable groups, DiskSpaceManager room, StoreOptions options) {
    this.files = files;
    this.groups = groups;
    this.room = room;
    this.keptBytesMax = options.journalFileBytes() / KEPT_PART;
  }

  void onTrim() {
    hasTrimmed = true;
    trimNanos = System.nanoTime();
  }

  /** Starts a search if one is due. Throws if a background task has failed. */
  void maybeSearch() {
    work.check();
    long nowNanos = System.nanoTime();
    long pausedNanos = nowNanos - searchNanos;
    if (pausedNanos < Math.max(SHORT_PAUSE_NANOS, pauseNanosMin) || !isIdle()) {
      return;
    }
    if (pausedNanos >= PAUSE_NANOS
        || room.isScarce()
        || (hasTrimmed && nowNanos - trimNanos >= SHORT_PAUSE_NANOS)) {
      search();
    }
  }

  /** Starts a search. The remover must be idle. */
  void search() {
    searchNanos = System.nanoTime();
    hasTrimmed = false;
    work.add(() -> {
      long startNanos = System.nanoTime();
      due = findDue(room.isScarce());
      pauseNanosMin = CensusSchedule.pauseAfter(System.nanoTime() - startNanos, 0);
    });
  }

  boolean isIdle() {
    return work.isDone() && !isWaiting();
  }

  /** Whether rows could go if all rounds so far were on stable storage. */
  boolean isWaiting() {
    return !due.isEmpty();
  }

  private List<TrimmedRows> findDue(boolean isDiskLow) {
    SortedMap<Long, Long> firstIndexes = new TreeMap<>();
    groups.states().forEach((groupId, state) -> firstIndexes.put(groupId, state.firstIndex()));
    groups.faults().keySet().forEach(groupId -> firstIndexes.put(groupId, 0L));
    Map<ColumnFamilyHandle, SortedMap<Long, Long>> byFamily = new HashMap<>();
    firstIndexes.forEach((groupId, index) ->
        byFamily.computeIfAbsent(files.log(groupId), _ -> new TreeMap<>()).put(groupId, index));
    byFamily.put(files.headers(), firstIndexes);
    List<ColumnFamilyHandle> families = new ArrayList<>(files.compactedLogs());
    if (files.damagedTables().isEmpty()) {
      families.add(files.headers());
    }
    byte[] end = Keys.entry(Long.MAX_VALUE, 0);
    return families.stream()
        .filter(family -> LogSpace.inFiles(files, family, Keys.entry(0, 0), end) > keptBytesMax)
        .map(
            family -> TrimmedRows.of(files, family, byFamily.getOrDefault(family, new TreeMap<>())))
        .filter(rows -> rows.deadBytes() > keptBytesMax && rows.areWorthCompacting(isDiskLow))
        .toList();
  }

  /** Starts to remove the rows that were found. All rounds so far must be on stable storage. */
  void removeRows() {
    List<TrimmedRows> found = due;
    if (found.isEmpty()) {
      return;
    }
    due = List.of();
    try (WriteBatch deletes = new WriteBatch();
        WriteOptions prompt = new WriteOptions().setDisableWAL(true).setNoSlowdown(true)) {
      for (TrimmedRows rows : found) {
        for (TrimmedRows.Gap gap : rows.gaps()) {
          // The bounds are read again, because the group may have begun another life. The rows of a
          // deleted log have their delete already.
          long groupId = gap.groupId();
          GroupState state = groups.states().get(groupId);
          if (state != null && state.firstIndex() > 1 && !groups.faults().containsKey(groupId)) {
            deletes.deleteRange(
                rows.family(), Keys.entry(groupId, 0), Keys.entry(groupId, state.firstIndex()));
          }
        }
      }
      files.db().write(prompt, deletes);
      work.add(() -> compact(found));
    } catch (RocksDBException e) {
      giveWay(e);
    }
  }

  private void compact(List<TrimmedRows> found) {
    try (FlushOptions wait = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
      if (files.memoryBytes() >= room.freeBytes()) {
        return;
      }
      files.db().flush(wait, files.all());
    } catch (RocksDBException e) {
      giveWay(e);
      return;
    }
    for (TrimmedRows rows : found) {
      try {
        for (TrimmedRows.Gap gap : rows.gaps()) {
          // An earlier compaction may have had the same files.
          if (!isClosed && gap.bytesIn(files, rows.family()) > 0) {
            files.db().compactRange(rows.family(), gap.from(), gap.end(), compaction);
          }
        }
      } catch (RocksDBException e) {
        giveWay(e);
      }
    }
  }

  /** The next search tries again. After a lasting failure, RocksDB refuses the next round. */
  private void giveWay(RocksDBException failure) {
    files.damage().suspect(failure);
    LOG.debug("trimmed rows are not removed: {}", failure.getMessage());
  }

  @Override
  public void close() {
    isClosed = true;
    compaction.setCanceled(true);
    work.close();
    compaction.close();
  }
}
