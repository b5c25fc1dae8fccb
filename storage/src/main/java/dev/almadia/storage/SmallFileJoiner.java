// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyMetaData;
import org.rocksdb.CompactionOptions;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins the small table files of quiet Raft groups and of long logs, periodically and in the
 * background. Log writer thread only.
 *
 * <p>Each flush creates a file for every log family that was written. If a family has one group,
 * RocksDB moves its files down unchanged, so their number grows without bound. Fifteen quiet groups
 * beside a busy one had 37,000 files of 2 KiB after 2,500 flushes.
 */
final class SmallFileJoiner {
  /** This many neighbouring files are joined at once. */
  private static final int JOINED = 32;

  /** A search for small files runs once in this many journal files, which is about ten flushes. */
  private static final int JOURNAL_FILES = 64;

  /**
   * A file is small below 1/SMALL_PART of a log's even share of a flush. If all logs are busy, no
   * files are joined.
   */
  private static final int SMALL_PART = 4;

  /** Long logs are joined only in a family with this many files, since a join rewrites them. */
  private static final int MANY_FILES = 128;

  /** Joins may write this many bytes per journal byte, so they also catch up with older files. */
  private static final int JOIN_PACE = 2;

  private static final Logger LOG = LoggerFactory.getLogger(SmallFileJoiner.class);
  private static final String LEVEL_0_FILES = "rocksdb.num-files-at-level0";
  private static final String LEVEL_1_FILES = "rocksdb.num-files-at-level1";

  private final RocksFiles files;
  private final long smallBytes;

  private final TableFileTasks work;
  private final long joinedBytes;
  private final long journalFileBytes;
  private final int level0FilesMax;
  private int journalFiles;
  private boolean isSearchDue;

  // The next three belong to the tasks' thread.
  private int nextLog;
  private int joinedJournalFiles;

  /** The bytes that joins of long logs may write now. */
  private long creditBytes;

  SmallFileJoiner(RocksFiles files, StoreOptions sizes, TableFileTasks work) {
    this.files = files;
    this.work = work;
    // Twice the number that starts a compaction.
    this.level0FilesMax = 4 * sizes.level0Files();
    this.joinedBytes = sizes.fileBytes() / 4;
    this.journalFileBytes = sizes.journalFileBytes();
    this.smallBytes = sizes.logFileBytes() / SMALL_PART;
  }

  /** Starts the joins that are due. It counts journal files, not time, since writes make files. */
  void onJournalFile(boolean isScarce) {
    journalFiles++;
    isSearchDue |= journalFiles % JOURNAL_FILES == 0;
    if (!work.isDone()) {
      return;
    }
    if (isSearchDue) {
      isSearchDue = false;
      work.add(this::join);
    } else if (!isScarce) {
      int count = journalFiles;
      work.add(() -> joinLongLogs(count));
    }
  }

  /** Joins the long logs of one family only, because removals of files wait behind this task. */
  private void joinLongLogs(int journalFileCount) {
    creditBytes =
        Math.min(
            joinedBytes,
            creditBytes + JOIN_PACE * journalFileBytes * (journalFileCount - joinedJournalFiles));
    joinedJournalFiles = journalFileCount;
    List<ColumnFamilyHandle> logs = files.compactedLogs();
    if (creditBytes <= 0 || logs.isEmpty()) {
      return;
    }
    ColumnFamilyHandle log = logs.get(nextLog % logs.size());
    for (List<JoinPlan.Table> run : JoinPlan.runs(tablesIfMany(log), joinedBytes)) {
      try {
        if (creditBytes <= 0 || isCompactionBehind(logs)) {
          return;
        }
        compact(log, run.stream().map(JoinPlan.Table::name).toList(), run.get(0).level());
      } catch (RocksDBException e) {
        LOG.debug("the files of a long log are not joined: {}", e.getMessage());
        break;
      }
      creditBytes -= run.stream().mapToLong(JoinPlan.Table::bytes).sum();
    }
    nextLog = (nextLog + 1) % logs.size();
  }

  /**
   * Whether joins must wait. A join takes RocksDB's only slot for compactions, and too many files
   * in level 0 would stall writes.
   */
  private boolean isCompactionBehind(List<ColumnFamilyHandle> logs) throws RocksDBException {
    for (ColumnFamilyHandle log : logs) {
      if (Integer.parseInt(files.db().getProperty(log, LEVEL_0_FILES)) > level0FilesMax) {
        return true;
      }
    }
    return false;
  }

  private List<JoinPlan.Table> tablesIfMany(ColumnFamilyHandle log) {
    ColumnFamilyMetaData family = files.db().getColumnFamilyMetaData(log);
    List<JoinPlan.Table> tables = new ArrayList<>();
    for (LevelMetaData level : family.levels().subList(1, family.levels().size())) {
      for (SstFileMetaData file : level.files()) {
        tables.add(
            new JoinPlan.Table(
                file.fileName(),
                level.level(),
                Keys.groupOfEntry(file.smallestKey()),
                file.size()));
      }
    }
    return tables.size() < MANY_FILES ? List.of() : tables;
  }

  private void join() {
    for (ColumnFamilyHandle log : files.compactedLogs()) {
      try {
        // The count is checked first, because it is much cheaper than the list of a log's files.
        if (Integer.parseInt(files.db().getProperty(log, LEVEL_1_FILES)) >= JOINED) {
          join(log);
        }
      } catch (RocksDBException e) {
        // The next search tries again: a file was moved or removed meanwhile, or space is short.
        // After a worse failure, RocksDB refuses the next write.
        LOG.debug("small files are not joined: {}", e.getMessage());
      }
    }
  }

  /** Joins runs of small files in level 1, where they stay until they are large enough. */
  private void join(ColumnFamilyHandle log) throws RocksDBException {
    ColumnFamilyMetaData family = files.db().getColumnFamilyMetaData(log);
    List<String> neighbours = new ArrayList<>();
    long groupId = -1;
    for (SstFileMetaData file : family.levels().get(1).files()) {
      long next = Keys.groupOfEntry(file.smallestKey());
      if (next != groupId || file.size() >= smallBytes) {
        join(log, neighbours);
        neighbours.clear();
      }
      groupId = next;
      if (file.size() < smallBytes) {
        neighbours.add(file.fileName());
      }
    }
    join(log, neighbours);
  }

  private void join(ColumnFamilyHandle log, List<String> neighbours) throws RocksDBException {
    if (neighbours.size() >= JOINED) {
      compact(log, neighbours, 1);
    }
  }

  private void compact(ColumnFamilyHandle log, List<String> neighbours, int level)
      throws RocksDBException {
    try (CompactionOptions options = new CompactionOptions()) {
      files.db().compactFiles(options, log, neighbours, level, 0, null);
    }
  }
}
