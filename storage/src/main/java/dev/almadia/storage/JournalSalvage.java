// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.NewerVersionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * Gives RocksDB every intact round of a journal, also those behind a gap. After each run of rounds
 * that follows a gap, {@link GroupSalvage} cuts the logs that the missing rounds have broken.
 */
final class JournalSalvage implements AutoCloseable {
  private final RocksFiles files;
  private final RepairWriter writer;
  private final GroupSalvage groups;

  /** By group: the header with the highest index in the journal. */
  private final Map<Long, EntryHeader> newest = new TreeMap<>();

  /** The groups that the current run has changed. */
  private final Map<Long, GroupSalvage.Written> written = new TreeMap<>();

  /** The store at the last gap; null before the first one. */
  private @Nullable Snapshot atGap;

  private long lastRound;

  JournalSalvage(RocksFiles files, RepairWriter writer, GroupSalvage groups) {
    this.files = files;
    this.writer = writer;
    this.groups = groups;
  }

  /** Replays the rounds that are not flushed, up to {@code untilRound}. */
  void replay(JournalScan journal, long untilRound) throws IOException, RocksDBException {
    lastRound = journal.flushedRound();
    for (JournalFile file : journal.files()) {
      FileContent found = journal.read(file);
      ByteBuffer content = found.bytes();
      RoundCursor rounds = journal.roundsOf(found);
      int soundEnd = 0;
      while (rounds.next()) {
        findHeaders(content, soundEnd, rounds.start());
        soundEnd = rounds.end();
        long round = rounds.stamp().round();
        if (round > lastRound && round <= untilRound) {
          if (round > lastRound + 1) {
            journal.checkReached(lastRound);
            endRun();
            atGap = files.db().getSnapshot();
          }
          RoundRecord.forEach(rounds.record(), this::note);
          writer.replay(rounds.record(), new JournalPlace(file.number(), rounds.start()));
        }
        lastRound = Math.max(lastRound, round);
      }
      findHeaders(content, soundEnd, content.limit());
    }
    journal.checkReached(lastRound);
    endRun();
  }

  /** The highest round that the journal or the table files hold. */
  long lastRound() {
    return lastRound;
  }

  /** The newest header of a group in the journal, even in its damaged bytes; null if none. */
  @Nullable EntryHeader newest(long groupId) {
    return newest.get(groupId);
  }

  private void note(int family, ByteBuffer key, ByteBuffer value, boolean isRange) {
    if (family == RocksFiles.META || family == RocksFiles.STATE) {
      written.putIfAbsent(key.getLong(key.limit() - Long.BYTES), GroupSalvage.Written.NONE);
    } else if (family == RocksFiles.HEADERS && !isRange && value.hasRemaining()) {
      long groupId = key.getLong(0);
      long index = key.getLong(Long.BYTES);
      // A header that is already stored is no new entry: a payload that moves into RocksDB writes
      // its header again.
      if (atGap != null && !isStored(groupId, index, value)) {
        written.put(groupId, written.getOrDefault(groupId, GroupSalvage.Written.NONE).with(index));
      }
      noteHeader(groupId, index, value);
    }
  }

  /** Whether this very header is stored already. */
  private boolean isStored(long groupId, long index, ByteBuffer row) {
    try {
      byte[] stored = files.db().get(files.headers(), Keys.entry(groupId, index));
      return stored != null
          && stored.length >= row.remaining()
          && ByteBuffer.wrap(stored, 0, row.remaining()).equals(row);
    } catch (RocksDBException e) {
      return false;
    }
  }

  /** Searches damaged bytes for headers, whose own checksums show what a damaged round held. */
  private void findHeaders(ByteBuffer content, int from, int end) {
    int rowAt = Long.BYTES + Keys.ENTRY_KEY_BYTES;
    for (int at = from; at + rowAt + HeaderCodec.ROW_BYTES <= end; at++) {
      if (content.getLong(at) == RoundRecord.HEADER_PUT) {
        noteHeader(
            content.getLong(at + Long.BYTES),
            content.getLong(at + 2 * Long.BYTES),
            content.slice(at + rowAt, HeaderCodec.ROW_BYTES));
      }
    }
  }

  private void noteHeader(long groupId, long index, ByteBuffer row) {
    try {
      newest.merge(
          groupId,
          HeaderCodec.getRow(RoundRecord.bytes(row), groupId, index),
          (one, other) -> other.index() >= one.index() ? other : one);
    } catch (IllegalArgumentException | NewerVersionException e) {
      // The damage is in this header, or it cannot be understood.
    }
  }

  private void endRun() throws RocksDBException {
    if (atGap != null) {
      try (ReadOptions before = new ReadOptions().setSnapshot(atGap)) {
        for (Map.Entry<Long, GroupSalvage.Written> group : written.entrySet()) {
          groups.mend(group.getKey(), group.getValue(), before);
        }
      }
    }
    written.clear();
    close();
  }

  @Override
  public void close() {
    if (atGap != null) {
      files.db().releaseSnapshot(atGap);
      atGap = null;
    }
  }
}
