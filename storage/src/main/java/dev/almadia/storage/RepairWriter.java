// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.log.Checkpoint;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Writes the rows of a repair into RocksDB's memory. They reach the disk in one flush, or never.
 */
final class RepairWriter implements AutoCloseable {
  private final RocksFiles files;
  private final PayloadPlacer placer;
  private final long incarnation;
  private final JournalPlace end;
  private final RoundRecord record = new RoundRecord();
  private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
  private final WriteBatch batch = new WriteBatch();

  /**
   * Makes a writer.
   *
   * @param end a place behind all that the journal has ever held
   */
  RepairWriter(RocksFiles files, PayloadPlacer placer, long incarnation, JournalPlace end) {
    this.files = files;
    this.placer = placer;
    this.incarnation = incarnation;
    this.end = end;
  }

  /**
   * Writes a round with all payloads into RocksDB, so nothing new points into a damaged journal.
   */
  void replay(ByteBuffer round, JournalPlace place) throws RocksDBException {
    batch.clear();
    placer.begin(place, round.remaining(), false);
    RoundRecord.apply(round, files, placer, batch);
    files.db().write(withoutLog, batch);
  }

  void write(Consumer<RoundRecord> operations) throws RocksDBException {
    record.begin(new RoundStamp(incarnation, 0, 0));
    operations.accept(record);
    replay(record.seal(), end);
  }

  void putMeta(long groupId, GroupMeta meta) throws RocksDBException {
    write(round -> round.put(RocksFiles.META, Keys.group(groupId), meta.encode(groupId)));
  }

  void putCheckpoint(long groupId, @Nullable Checkpoint checkpoint) throws RocksDBException {
    write(round -> {
      if (checkpoint == null) {
        round.delete(RocksFiles.STATE, Keys.state(groupId));
      } else {
        round.put(
            RocksFiles.STATE, Keys.state(groupId), CheckpointCodec.encode(groupId, checkpoint));
      }
    });
  }

  void deleteEntries(long groupId, long fromIndex) throws RocksDBException {
    byte[] from = Keys.entry(groupId, fromIndex);
    byte[] to = Keys.entry(groupId, Long.MAX_VALUE);
    write(round -> {
      round.deleteRange(files.logOf(groupId), from, to);
      round.deleteRange(RocksFiles.HEADERS, from, to);
    });
  }

  /** Leaves nothing of a group, not even a tombstone. */
  void remove(long groupId) throws RocksDBException {
    deleteEntries(groupId, 0);
    putCheckpoint(groupId, null);
    write(round -> round.delete(RocksFiles.META, Keys.group(groupId)));
  }

  /** Makes everything durable as this round. Recovery then ignores the journal up to it. */
  void flush(long round) throws RocksDBException {
    record.begin(new RoundStamp(incarnation, round, round));
    replay(record.seal(), end);
    try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
      files.db().flush(waiting, files.all());
    }
  }

  @Override
  public void close() {
    batch.close();
    withoutLog.close();
  }
}
