// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the journal when a store opens. It checks for damage, rewrites rounds that may be only in
 * the page cache, truncates a torn end, and replays the rest into RocksDB.
 */
final class JournalScan {
  private static final Logger LOG = LoggerFactory.getLogger(JournalScan.class);

  private final Path folder;
  private final List<JournalFile> files;
  private final long incarnation;
  private final long flushedRound;
  private final JournalValidator trail;

  /** Files in which the device has refused a page. */
  private final Set<JournalFile> unreadable = new HashSet<>();

  private LongPredicate mayLackPayloads = round -> false;

  /** The buffer for one whole file. */
  private ByteBuffer content = ByteBuffer.allocateDirect(0);

  /** One round, followed by the spare bytes that the journal needs. */
  private ByteBuffer copy = ByteBuffer.allocateDirect(0);

  /**
   * Reads a journal. Changes nothing.
   *
   * @param incarnation of the directory, as in the rounds
   * @param flushedRound the newest round in RocksDB's files
   * @param markedRound at least this round was synced
   */
  JournalScan(Path folder, long incarnation, long flushedRound, long markedRound)
      throws IOException {
    this.folder = folder;
    this.files = Files.isDirectory(folder) ? JournalFile.all(folder) : List.of();
    this.incarnation = incarnation;
    this.flushedRound = flushedRound;
    JournalValidator strict = follow(markedRound);
    if (strict.damage() == null) {
      this.trail = strict;
    } else {
      // A second pass accepts synced rounds that lack only payloads. Only the first pass could tell
      // which of the bad rounds were synced.
      mayLackPayloads = strict::misses;
      this.trail = follow(markedRound);
    }
  }

  private JournalValidator follow(long markedRound) throws IOException {
    JournalValidator validator = new JournalValidator(flushedRound, markedRound);
    for (JournalFile file : files) {
      FileContent found = read(file);
      validator.follow(file.path(), found, roundsOf(found));
    }
    return validator;
  }

  /** The content is valid until the next read. */
  FileContent read(JournalFile file) throws IOException {
    FileContent found = file.read(content);
    content = found.bytes();
    if (!found.isWhole()) {
      unreadable.add(file);
    }
    return found;
  }

  RoundCursor roundsOf(FileContent found) {
    return new RoundCursor(found.bytes(), incarnation, mayLackPayloads);
  }

  /** Whether every read of this file has succeeded. */
  boolean wasReadable(JournalFile file) {
    return !unreadable.contains(file);
  }

  List<JournalFile> files() {
    return files;
  }

  long flushedRound() {
    return flushedRound;
  }

  JournalValidator trail() {
    return trail;
  }

  /** Why a round that may have been acknowledged cannot be used; null if all can. */
  @Nullable String damage() {
    if (!Files.isDirectory(folder)) {
      return folder + " is missing";
    }
    String damage = trail.damage();
    return damage == null ? null : "journal damaged: " + damage;
  }

  /** The last round that is there. */
  long lastRound() {
    return trail.lastRound();
  }

  /**
   * Returns the journal to continue with, once all valid rounds are on stable storage. Rounds not
   * known to be synced are copied to a new file, and truncated from the old one with its torn tail.
   *
   * <p>Syncing the old file is not enough. After a failed sync, the kernel still serves the
   * unwritten pages and marks them clean, so the next sync succeeds without writing them. A power
   * loss would then lose a round that precedes acknowledged ones.
   */
  Journal settle(long fileBytes, CrashPoints points) throws IOException {
    Journal journal = Journal.open(folder, trail.syncedRound(), fileBytes, points);
    for (JournalFile file : unreadable) {
      LOG.warn(
          "the device cannot read all of {}, so it is not used again: check the disk", file.path());
      journal.retire(file);
    }
    try {
      points.before(DurableStep.JOURNAL_SYNC);
      writeAnew(journal);
      journal.sync();
      points.after(DurableStep.JOURNAL_SYNC);
      JournalValidator.End end = trail.end();
      if (end != null) {
        cutBehind(end, points);
      }
      return journal;
    } catch (IOException | RuntimeException e) {
      journal.close();
      throw e;
    }
  }

  private void writeAnew(Journal journal) throws IOException {
    JournalValidator.End start = trail.end();
    long nextRound = trail.syncedRound() + 1;
    boolean isReached = false;
    for (JournalFile file : files) {
      isReached |= start != null && file.path().equals(start.file());
      if (!isReached || nextRound > lastRound()) {
        continue;
      }
      RoundCursor rounds = roundsOf(read(file));
      while (rounds.next()) {
        if (rounds.stamp().round() == nextRound) {
          journal.append(withRoom(rounds.record()), false);
          nextRound++;
        }
      }
    }
    checkReached(nextRound - 1);
  }

  /**
   * Fails if this pass over the files has ended before the first one did, as after a read error.
   */
  void checkReached(long round) {
    if (round < lastRound()) {
      throw new StoreException(
          Reason.IO,
          "round "
              + (round + 1)
              + " in "
              + folder
              + " could be read only once: check the disk, and try again");
    }
  }

  private ByteBuffer withRoom(ByteBuffer record) {
    int neededBytes = record.remaining() + Journal.PAGE_BYTES;
    if (copy.capacity() < neededBytes) {
      copy = ByteBuffer.allocateDirect(2 * neededBytes);
    }
    return copy.clear().put(record).flip();
  }

  /**
   * Truncates from the last file backwards, so that a scan after a crash reaches the same result.
   */
  private void cutBehind(JournalValidator.End end, CrashPoints points) throws IOException {
    List<JournalFile> newestFirst = new ArrayList<>(files);
    Collections.reverse(newestFirst);
    for (JournalFile file : newestFirst) {
      boolean isLast = file.path().equals(end.file());
      long soundBytes = isLast ? end.endByte() : 0;
      long bytes = Files.size(file.path());
      if (bytes > soundBytes) {
        LOG.info(
            "{}: truncated {} bytes after round {}; they were stale, unacknowledged or rewritten",
            file.path(),
            bytes - soundBytes,
            trail.syncedRound());
        SafeFiles.cut(file.path(), soundBytes, points);
      }
      if (isLast) {
        return;
      }
    }
  }

  /** Gives RocksDB the rounds that are not in its files yet; after {@link #settle}. */
  void replay(RocksFiles database, PayloadPlacer placer) throws IOException, RocksDBException {
    long nextRound = flushedRound + 1;
    try (WriteOptions options = new WriteOptions().setDisableWAL(true);
        WriteBatch batch = new WriteBatch()) {
      for (JournalFile file : JournalFile.all(folder)) {
        RoundCursor rounds = roundsOf(read(file));
        while (rounds.next()) {
          if (rounds.stamp().round() == nextRound) {
            batch.clear();
            begin(placer, file, rounds);
            RoundRecord.apply(rounds.record(), database, placer, batch);
            database.db().write(options, batch);
            nextRound++;
          }
        }
      }
    }
    checkReached(nextRound - 1);
  }

  private void begin(PayloadPlacer placer, JournalFile file, RoundCursor round) {
    // A corrected round gets no places, so its payloads go into RocksDB: the file still has the
    // flipped bit.
    placer.begin(
        new JournalPlace(file.number(), round.start()),
        round.end() - round.start(),
        round.condition() != RoundCursor.Condition.CORRECTED);
    switch (round.condition()) {
      case INTACT -> {}
      case CORRECTED ->
          LOG.warn(
              "{} at byte {}: corrected a flipped bit, and nothing is lost; check the disk",
              file.path(),
              round.start());
      case LACKS_PAYLOADS -> {
        LOG.warn(
            "{} at byte {}: a batch is damaged, and the rest of its round is kept; see 'almadia cluster health'",
            file.path(),
            round.start());
        // The payloads stay in the journal, where a later read may succeed. That raises the format
        // to one that version 0.1 refuses, which only a read error justifies.
        if (placer.hasFormat() || !wasReadable(file)) {
          placer.placeAll();
        }
      }
    }
  }
}
