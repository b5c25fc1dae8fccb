// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;

/**
 * Deletes table files that hold only trimmed rows, without waiting for compaction. A deletion
 * cannot be undone, so it waits until the trim's round is on stable storage. Log writer thread
 * only.
 *
 * <p>The files are deleted in the background: 10 GiB at once took the writer 1.5 s. RocksDB's own
 * background deletion waits by the wall clock, and stalls when that is set back.
 *
 * <p>A deleted file may hold tombstones for older rows elsewhere. That is harmless, because no read
 * goes below the log start. Before a log restarts, a range delete covers all its rows up to the
 * highest possible index, and no deleted file holds that range delete.
 */
final class TrimmedFileRemover {
  private final RocksFiles files;
  private final TableFileTasks work;
  private final DeletionPace pace;
  private final long stepBytes;

  /** By group, the first index that may still be there. */
  private final Map<Long, Long> pending = new LinkedHashMap<>();

  /**
   * The removals that failed because RocksDB's manifest had no space. The next sync retries them.
   */
  private final Queue<Map<Long, Long>> postponed = new ConcurrentLinkedQueue<>();

  TrimmedFileRemover(RocksFiles files, TableFileTasks work, DeletionPace pace, long stepBytes) {
    this.files = files;
    this.work = work;
    this.pace = pace;
    this.stepBytes = stepBytes;
  }

  /** Whether files could go if all rounds so far were on stable storage. */
  boolean isWaiting() {
    return !pending.isEmpty();
  }

  /**
   * Waits for all removals. Call it before a destroyed group is created again, because a late
   * removal would take its new rows for old ones.
   */
  void finish() {
    pace.hurry(System.nanoTime());
    work.finish();
  }

  /** Records, by group, the index below which a written round has freed the rows. */
  void add(Map<Long, Long> endIndexes) {
    endIndexes.forEach((groupId, endIndex) -> pending.merge(groupId, endIndex, Math::max));
  }

  /** Removes trimmed files. All rounds so far must be on stable storage. */
  void removeFiles(Map<Long, GroupState> states) {
    work.check();
    while (!postponed.isEmpty()) {
      add(postponed.remove());
    }
    if (pending.isEmpty()) {
      return;
    }
    Map<ColumnFamilyHandle, List<byte[]>> ranges = new LinkedHashMap<>();
    Map<Long, Long> trimmed = new LinkedHashMap<>();
    long dueNanos = System.nanoTime();
    pending.forEach((groupId, endIndex) -> {
      GroupState state = states.get(groupId);
      if (state == null) {
        // A destroyed group's files are deleted without pauses, because after a crash no later
        // trim would free them.
        pace.hurry(dueNanos);
      } else if (state.firstIndex() >= endIndex) {
        trimmed.put(groupId, endIndex);
      }
      // A group without a state is destroyed. One with a lower start has begun anew since.
      if (state == null || state.firstIndex() >= endIndex) {
        List<byte[]> range = List.of(Keys.entry(groupId, 0), Keys.entry(groupId, endIndex));
        for (ColumnFamilyHandle family : List.of(files.log(groupId), files.headers())) {
          ranges.computeIfAbsent(family, of -> new ArrayList<>()).addAll(range);
        }
      }
    });
    Map<Long, Long> endIndexes = Map.copyOf(pending);
    pending.clear();
    work.add(() -> {
      try {
        for (Map.Entry<Long, Long> log : trimmed.entrySet()) {
          removeInSteps(log.getKey(), log.getValue(), dueNanos);
        }
        remove(ranges);
      } catch (RocksDBException e) {
        if (!FullDisk.isCause(e)) {
          throw e;
        }
        postponed.add(endIndexes);
      }
    });
  }

  /** Removes a long trim's files in steps with pauses. A short one is left to {@link #remove}. */
  private void removeInSteps(long groupId, long endIndex, long dueNanos) throws RocksDBException {
    if (LogSpace.ofRows(files, groupId, 0, endIndex) <= stepBytes) {
      return;
    }
    for (long index = 0; index < endIndex && pace.isOn(dueNanos, System.nanoTime()); ) {
      index = stepEnd(groupId, index, endIndex);
      long stepNanos = System.nanoTime();
      remove(
          Map.of(files.log(groupId), List.of(Keys.entry(groupId, 0), Keys.entry(groupId, index))));
      pace.pause(dueNanos, stepNanos);
    }
  }

  private long stepEnd(long groupId, long fromIndex, long endIndex) {
    long low = fromIndex + 1;
    long high = endIndex;
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (LogSpace.ofRows(files, groupId, fromIndex, middle) < stepBytes) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return high;
  }

  private void remove(Map<ColumnFamilyHandle, List<byte[]>> ranges) throws RocksDBException {
    for (Map.Entry<ColumnFamilyHandle, List<byte[]>> range : ranges.entrySet()) {
      files.db().deleteFilesInRanges(range.getKey(), range.getValue(), false);
    }
  }
}
