// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.io.IOException;
import java.util.Map;
import org.rocksdb.RocksDBException;

/**
 * Maintains the store between rounds: advances the {@link SyncedMark}, recycles journal files, and
 * starts to remove and join table files. Log writer thread only.
 */
final class Housekeeping implements AutoCloseable {
  /** The mark also advances after this many bytes, so that large rounds leave little unmarked. */
  private static final long MARK_BYTES = 16L << 20;

  /** A step of a removal frees 32 MiB by default, or one larger file. */
  private static final int STEPS_PER_FILE = 8;

  private final RocksFiles files;
  private final Journal journal;
  private final SyncedMark mark;
  private final DiskSpaceManager room;
  private final int markRounds;
  private final Map<Long, GroupState> states;
  private final StoreCounters counters;
  private final PayloadFiles payloads;
  private final TableFileTasks fileWork = new TableFileTasks();
  private final TrimmedFileRemover freed;
  private final TrimmedRowRemover trimmedRows;
  private final SmallFileJoiner smallFiles;

  /** Bytes written to the journal since the mark last advanced. */
  private long unmarkedBytes;

  Housekeeping(
      Recovery.Opened opened,
      StoreOptions options,
      GroupTable groups,
      StoreCounters counters,
      PayloadFiles payloads) {
    this.payloads = payloads;
    this.files = opened.files();
    this.journal = opened.journal();
    this.mark = opened.mark();
    this.room = opened.room();
    this.markRounds = options.markRounds();
    this.states = groups.states();
    this.counters = counters;
    this.freed =
        new TrimmedFileRemover(
            files,
            fileWork,
            new DeletionPace(room::isScarce, System.nanoTime()),
            options.fileBytes() / STEPS_PER_FILE);
    this.trimmedRows = new TrimmedRowRemover(files, groups, room, options);
    this.smallFiles = new SmallFileJoiner(files, options, fileWork);
  }

  /** Records a written round: its size and, by group, the index below which it freed rows. */
  void add(long bytes, Map<Long, Long> freedBelow) {
    unmarkedBytes += bytes;
    freed.add(freedBelow);
    payloads.onRound(!freedBelow.isEmpty());
    if (!freedBelow.isEmpty()) {
      trimmedRows.onTrim();
    }
  }

  /** Does the work that is due after a round. No acknowledgement depends on it. */
  void run(boolean synced, boolean startsJournalFile) throws RocksDBException, IOException {
    if (synced) {
      freed.removeFiles(states);
      trimmedRows.removeRows();
      payloads.freeEmptied();
      if (unmarkedBytes >= MARK_BYTES || journal.syncedRound() - mark.round() >= markRounds) {
        advanceMark();
      }
    }
    if (startsJournalFile) {
      journal.release(flushedRound(), room.isScarce(), payloads::keep);
      smallFiles.onJournalFile(room.isScarce());
      room.onJournalFile(states);
    } else if (room.isScarce()) {
      journal.release(flushedRound(), true, payloads::keep);
    }
    payloads.maybeCollect();
    trimmedRows.maybeSearch();
  }

  /** Advances the mark if it covers no round of the current journal file. Call after a sync. */
  void markNewJournalFile() throws IOException {
    if (mark.round() < journal.firstRound()) {
      advanceMark();
    }
  }

  void advanceMark() throws IOException {
    unmarkedBytes = 0;
    mark.advance(journal.syncedRound());
    counters.onMark();
  }

  TableFileTasks fileWork() {
    return fileWork;
  }

  TrimmedRowRemover trimmedRows() {
    return trimmedRows;
  }

  void awaitFileRemovals() {
    freed.finish();
  }

  /** Whether a synced round would free disk space. */
  boolean wantsSync() {
    // Background failures are checked here, because an idle log writer calls nothing else.
    fileWork.check();
    payloads.maybeCollect();
    trimmedRows.maybeSearch();
    return freed.isWaiting()
        || trimmedRows.isWaiting()
        || payloads.wantsSync()
        || (room.isScarce() && canReleaseJournal());
  }

  private boolean canReleaseJournal() {
    try {
      return journal.canRelease(flushedRound());
    } catch (RocksDBException e) {
      throw StoreErrors.of(e, "the newest round in files is not known");
    }
  }

  private long flushedRound() throws RocksDBException {
    try {
      RoundStamp flushed = files.flushedRound();
      return flushed == null ? 0 : flushed.round();
    } catch (RocksDBException e) {
      if (StoreErrors.damagedTable(e) == 0) {
        throw e;
      }
      // With 0, the journal keeps all its files until the next flush.
      files.damage().suspect(e);
      return 0;
    }
  }

  @Override
  public void close() {
    payloads.close();
    trimmedRows.close();
    freed.finish();
    fileWork.close();
  }
}
