// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks free disk space and the space that the store needs for data it has accepted. A flush
 * writes table files before the journal releases the same rounds, and a compaction writes its
 * output before it deletes its input. Callers check {@link #neededBytes} before they add records.
 *
 * <p>If the disk fills up anyway, the store must still accept writes that free space. Compactions
 * that do not fit are postponed, and memtables are flushed while they still fit.
 *
 * <p>Any thread, except {@link #onJournalFile}.
 */
final class DiskSpaceManager {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSpaceManager.class);

  /**
   * RocksDB limits compactions by a maximum total file size, but also stops when files reach it.
   * This amount is added both to that maximum, so that it is never reached, and to the space that
   * compactions must leave.
   */
  private static final long NEVER_REACHED_BYTES = 1L << 50;

  /** Files that a compaction below level 1 reads of the next level for one of its own. */
  private static final int WIDTH = 10;

  /** The spare file takes at most 1/SPARE_PART of the device. */
  private static final int SPARE_PART = 32;

  private static final long SPARE_JOURNAL_BYTES_MAX = 32 << 20;

  /** Compactions are estimated again whenever this many journal files have been filled. */
  private static final int ESTIMATE_INTERVAL_FILES = 8;

  private final Path directory;

  /**
   * The directory, to ask for its device's room. Not as a FileStore: that looks for the mount
   * point, which a root changed by chroot may not have.
   */
  private final File device;

  private final RocksFiles files;
  private final StoreOptions sizes;

  /** Held while the journal's spare file grows, and while the journal takes it. */
  private final Object spareLock = new Object();

  private int journalFiles;

  // Written under this object's lock, read by any thread.
  private volatile long compactionBytes;

  /** RocksDB's version at the last estimate. Every flush and compaction changes it. */
  private long estimatedVersion = -1;

  // Written by each check of the free space, read by the log writer.
  private volatile boolean isScarce;

  // Written by the broker's guard of the disk, read by any thread.
  private volatile long reserveBytes;

  DiskSpaceManager(Path directory, RocksFiles files, StoreOptions sizes) {
    this.directory = directory;
    this.device = directory.toFile();
    this.files = files;
    this.sizes = sizes;
  }

  /** Whether space is so scarce that the journal should delete every file that it can. */
  boolean isScarce() {
    return isScarce;
  }

  /** See {@link dev.almadia.raft.store.LogStore#setReserve}. */
  void setReserve(long bytes) {
    reserveBytes = bytes;
  }

  /**
   * How much must be freed so that the broker takes records again; 0 while it takes them. That
   * includes the room for the last moved payloads, which stay in the journal until a flush.
   */
  long lackingBytes() {
    long bytes = reserveBytes - freeBytes();
    return bytes > 0 ? bytes + Math.min(journalBytes(), Long.MAX_VALUE - bytes) : 0;
  }

  long freeBytes() {
    long bytes = device.getUsableSpace();
    if (bytes == 0) {
      // Java also returns 0 if it cannot tell. In that case, deviceBytes throws.
      long _ = deviceBytes();
    }
    return bytes;
  }

  long deviceBytes() {
    long bytes = device.getTotalSpace();
    if (bytes == 0) {
      throw new StoreException(Reason.IO, "cannot read the disk space of " + device);
    }
    return bytes;
  }

  /** Space for a flush, then the largest compaction, plus the journal's growth meanwhile. */
  long neededBytes() throws RocksDBException {
    return files.memoryBytes() + compactionBytes + journalBytes();
  }

  /** Whether the disk lacks the space that the store needs. */
  boolean isShort() throws RocksDBException {
    return freeBytes() < neededBytes();
  }

  /** Lets the journal go on in its spare file if a round fits into that. Log writer thread. */
  boolean giveSpareTo(Journal journal, int roundBytes) throws IOException {
    synchronized (spareLock) {
      if (!journal.goOnInAllocated(SpareFile.in(files.journalFolder()), roundBytes)) {
        return false;
      }
    }
    LOG.warn("the disk of {} is full: the journal goes on in its spare file", directory);
    return true;
  }

  /**
   * Whether so many bytes of payloads may move into RocksDB. They need space in the journal and for
   * a flush. They must also leave space for their compaction, because RocksDB blocks all writes
   * once too many files wait for one. A move that frees much more than it takes only helps with
   * that.
   *
   * @param wasteBytes the space that the move frees
   */
  boolean canMove(long bytes, long wasteBytes) throws RocksDBException {
    estimateCompactions();
    long memoryBytes = files.memoryBytes();
    long flushBytes = memoryBytes + 2 * bytes + sizes.journalFileBytes();
    boolean isGain = wasteBytes >= 2 * bytes;
    return freeBytes() > flushBytes + (isGain ? 0 : compactionBytes + memoryBytes + bytes);
  }

  private long journalBytes() {
    return 2 * sizes.journalFileBytes();
  }

  /**
   * Flushes if need be, and estimates compactions again at every eighth journal file, because their
   * size changes only with what is written. Log writer thread.
   */
  void onJournalFile(Map<Long, GroupState> groups) throws RocksDBException {
    if (journalFiles++ % ESTIMATE_INTERVAL_FILES == 0) {
      estimateCompactions();
    }
    maybeFlushEarly(groups);
  }

  private synchronized void estimateCompactions() throws RocksDBException {
    long version = files.db().getAggregatedLongProperty("rocksdb.current-super-version-number");
    if (version != estimatedVersion) {
      estimatedVersion = version;
      long largest = 0;
      for (ColumnFamilyHandle family : files.all()) {
        boolean hasPayloads = files.logs().contains(family);
        long bytes = largestCompaction(family, hasPayloads);
        // Near the reserve, it is worth listing the files. Otherwise moved payloads would raise the
        // reserve by more than they free.
        if (bytes > largest
            && !(hasPayloads && freeBytes() - 2 * bytes < reserveBytes && onlyMovesFiles(family))) {
          largest = bytes;
        }
      }
      compactionBytes = largest;
    }
  }

  /**
   * Whether each file in levels 0 and 1 of a log family has one group's rows, and overlaps no
   * other. RocksDB then moves these files down as they are, which needs no space.
   */
  private boolean onlyMovesFiles(ColumnFamilyHandle family) {
    List<SstFileMetaData> tables =
        files.db().getColumnFamilyMetaData(family).levels().stream()
            .filter(level -> level.level() <= 1)
            .flatMap(level -> level.files().stream())
            .sorted(Comparator.comparing(SstFileMetaData::smallestKey, Arrays::compareUnsigned))
            .toList();
    byte[] lastKey = {};
    for (SstFileMetaData table : tables) {
      if (Arrays.compareUnsigned(table.smallestKey(), lastKey) <= 0
          || Keys.groupOfEntry(table.smallestKey()) != Keys.groupOfEntry(table.largestKey())) {
        return false;
      }
      lastKey = table.largestKey();
    }
    return true;
  }

  /** Flushes memtables while they still fit, and when the journal is long or damaged. */
  private void maybeFlushEarly(Map<Long, GroupState> groups) throws RocksDBException {
    long memoryBytes = files.memoryBytes();
    // Space is scarce if memtables of twice the present size could no longer be flushed. It is also
    // scarce while the broker refuses records: moved payloads must leave the memtables and the
    // journal soon, and emptied files must be deleted and not recycled.
    isScarce = freeBytes() < Math.max(reserveBytes, 2 * memoryBytes + 2 * journalBytes());
    long placedBytes = files.placedBytes();
    if ((isScarce && memoryBytes + placedBytes > sizes.journalFileBytes())
        || placedBytes >= sizes.memtableTotalBytes()
        || files.hasUnflushedDamage()) {
      maybeFlush(groups);
    }
  }

  /**
   * The bytes of a family's largest compaction. For a log family only levels 0 and 1 count, because
   * its files move further down without being rewritten.
   */
  private long largestCompaction(ColumnFamilyHandle family, boolean hasPayloads)
      throws RocksDBException {
    long[] levels = files.levelBytes(family);
    long largest = levels[0] + levels[1];
    for (int level = 1; level + 1 < levels.length && !hasPayloads; level++) {
      long fileBytes = Math.min(levels[level], sizes.fileBytes());
      largest = Math.max(largest, fileBytes + Math.min(levels[level + 1], WIDTH * fileBytes));
    }
    return largest;
  }

  /** Writes memtables to files, if there is room for all of them. */
  void maybeFlush() throws RocksDBException {
    if (files.memoryBytes() < freeBytes()) {
      files.flush();
    }
  }

  /** Flushes also if there is space only for the rows that have not been deleted since. */
  private void maybeFlush(Map<Long, GroupState> groups) throws RocksDBException {
    if (files.memoryBytes() >= freeBytes()
        && keptBytes(groups) + sizes.journalFileBytes() < freeBytes()) {
      files.flush();
    } else {
      maybeFlush();
    }
  }

  /** Payload bytes that a flush would write: the untrimmed entries of existing logs. */
  private long keptBytes(Map<Long, GroupState> groups) {
    long bytes = 0;
    for (Map.Entry<Long, GroupState> group : groups.entrySet()) {
      GroupState state = group.getValue();
      if (state.lastIndex() >= state.firstIndex()) {
        bytes += LogSpace.inMemory(files, group.getKey(), state.firstIndex());
      }
    }
    return bytes;
  }

  /**
   * Adapts compactions, flushes and the spare file to the free space. One thread, once a second.
   */
  void look(Map<Long, GroupState> groups) {
    try {
      // The estimate is repeated here, because compactions go on even while the broker refuses
      // records and fills no journal files.
      estimateCompactions();
      long freeBytes = freeBytes();
      files.limitCompactions(freeBytes + NEVER_REACHED_BYTES, NEVER_REACHED_BYTES + journalBytes());
      maybeFlushEarly(groups);
      if (files.holdsFlushes() && files.memoryBytes() > sizes.memtableTotalBytes() / 2) {
        maybeFlush(groups);
      }
      SpareFile.maybeGiveUp(directory);
      long spareBytes = Math.min(journalBytes(), deviceBytes() / SPARE_PART);
      SpareFile.grow(directory, spareBytes, freeBytes);
      synchronized (spareLock) {
        SpareFile.grow(
            files.journalFolder(), Math.min(2 * spareBytes, SPARE_JOURNAL_BYTES_MAX), freeBytes);
      }
    } catch (IOException e) {
      LOG.debug("the disk's room is not known", e);
    } catch (RocksDBException e) {
      throw new UncheckedIOException(new IOException(e));
    }
  }
}
