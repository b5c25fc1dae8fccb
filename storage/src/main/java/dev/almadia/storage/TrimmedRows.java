// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.SstFileMetaData;

/**
 * The rows of trimmed entries and of deleted logs in the table files of one family.
 *
 * @param gaps the ranges of keys that hold them
 * @param deadBytes their size, about
 * @param touchedBytes the size of the files that hold them
 * @param allBytes the size of all files of the family
 */
record TrimmedRows(
    ColumnFamilyHandle family, List<Gap> gaps, long deadBytes, long touchedBytes, long allBytes) {
  /** On a low disk, up to this many bytes are written to free one. */
  private static final int LOW_DISK_TIMES = 4;

  /** The keys from the start of one group to an entry of the same or a later one. */
  record Gap(long fromGroupId, long groupId, long endIndex) {
    byte[] from() {
      return Keys.entry(fromGroupId, 0);
    }

    byte[] end() {
      return Keys.entry(groupId, endIndex);
    }

    long bytesIn(RocksFiles files, ColumnFamilyHandle family) {
      return LogSpace.inFiles(files, family, from(), end());
    }

    boolean overlaps(SstFileMetaData table) {
      return Arrays.compareUnsigned(table.largestKey(), from()) >= 0
          && Arrays.compareUnsigned(table.smallestKey(), end()) < 0;
    }
  }

  /**
   * Measures a family.
   *
   * @param firstIndexes the first needed index of each group that has its rows in the family
   */
  static TrimmedRows of(
      RocksFiles files, ColumnFamilyHandle family, SortedMap<Long, Long> firstIndexes) {
    List<Gap> all = new ArrayList<>();
    long fromGroupId = 0;
    for (Map.Entry<Long, Long> log : firstIndexes.entrySet()) {
      all.add(new Gap(fromGroupId, log.getKey(), log.getValue()));
      fromGroupId = log.getKey() + 1;
    }
    all.add(new Gap(fromGroupId, Long.MAX_VALUE, 0));
    List<Gap> gaps = new ArrayList<>();
    long deadBytes = 0;
    for (Gap gap : all) {
      long bytes = gap.bytesIn(files, family);
      if (bytes > 0) {
        gaps.add(gap);
        deadBytes += bytes;
      }
    }
    long touchedBytes = 0;
    var tables = files.db().getColumnFamilyMetaData(family);
    for (var level : tables.levels()) {
      for (SstFileMetaData table : level.files()) {
        touchedBytes += gaps.stream().anyMatch(gap -> gap.overlaps(table)) ? table.size() : 0;
      }
    }
    return new TrimmedRows(family, gaps, deadBytes, touchedBytes, tables.size());
  }

  /**
   * Whether they are as large as the family's needed rows, so that a compaction frees more than it
   * writes. On a low disk, a quarter of the needed rows in the same files is enough.
   */
  boolean areWorthCompacting(boolean isDiskLow) {
    return isDiskLow
        ? deadBytes * LOW_DISK_TIMES >= touchedBytes - deadBytes
        : deadBytes >= allBytes - deadBytes;
  }
}
