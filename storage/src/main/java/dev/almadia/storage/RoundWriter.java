// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Writes the rounds of a {@link RocksLogStore}. Log writer thread only, except {@link #syncedRound}
 * and {@link #lacksSpace}.
 *
 * <p>A round goes to the journal, is synced if it asks for that, and is published to RocksDB and to
 * readers. It is then reported as written. {@link Housekeeping} comes last, so that the round's
 * acknowledgements do not wait for it. After a failure in any step, every later write fails. A lack
 * of space is no failure: the step uses a reserve, or waits.
 */
final class RoundWriter implements AutoCloseable {
  private final DataDirectory directory;
  private final RocksFiles files;
  private final Journal journal;
  private final GroupTable groups;
  private final StoreCounters counters;
  private final Housekeeping housekeeping;
  private final RoundBatch batch;
  private final PayloadPlacer placer;
  private final PayloadFiles payloads;
  private final DiskSpaceManager room;
  private final SpaceWaiter space;
  private final RowWriter rowWriter;
  private final StoreOptions options;
  private final WriteBatch rows = new WriteBatch();

  /** Number of the last round that both the journal and readers have. */
  private long lastRound;

  /** Number of the last round on stable storage; never falls. Read by any thread. */
  private volatile long syncedRound;

  /** The first failure, null if none; never cleared. */
  private @Nullable Throwable failure;

  /** Whether RocksDB refuses writes because a flush or a compaction has failed. */
  private boolean isRefused;

  RoundWriter(
      DataDirectory directory,
      Recovery.Opened opened,
      StoreOptions options,
      GroupTable groups,
      StoreCounters counters,
      SpaceWaiter space)
      throws IOException {
    this.directory = directory;
    this.files = opened.files();
    this.journal = opened.journal();
    this.groups = groups;
    this.counters = counters;
    this.placer = opened.placer();
    this.room = opened.room();
    this.space = space;
    this.options = options;
    this.rowWriter = new RowWriter(files, room);
    this.payloads = new PayloadFiles(opened, options, groups, counters, directory.points());
    this.housekeeping = new Housekeeping(opened, options, groups, counters, payloads);
    this.batch = new RoundBatch(files, groups.states(), groups.faults());
    this.lastRound = journal.lastRound();
    this.syncedRound = journal.syncedRound();
  }

  void write(WriteRound round, Runnable onWritten) {
    guarded(() -> {
      long startNanos = System.nanoTime();
      batch.fill(round, nextStamp(), payloads);
      if (batch.revives()) {
        housekeeping.awaitFileRemovals();
      }
      writeBatch(round.sync(), startNanos, onWritten);
    });
  }

  private RoundStamp nextStamp() {
    return new RoundStamp(Recovery.incarnationOf(directory), lastRound + 1, syncedRound);
  }

  private void guarded(SpaceWaiter.Write write) {
    if (failure != null) {
      throw new StoreException(
          Reason.IO, "an earlier write failed (" + failure.getMessage() + ")", failure);
    }
    long round = lastRound + 1;
    try {
      write.run();
    } catch (RocksDBException e) {
      failure = e;
      throw StoreErrors.of(e, describeFailure(round));
    } catch (IOException e) {
      failure = e;
      throw new StoreException(Reason.IO, describeFailure(round) + ": " + e, e);
    } catch (RuntimeException | Error e) {
      failure = e;
      throw e;
    }
  }

  private String describeFailure(long round) {
    return round == lastRound
        ? "housekeeping after round " + round + " failed"
        : "round " + round + " failed, its outcome is unknown";
  }

  private void writeBatch(boolean sync, long startNanos, Runnable onWritten)
      throws RocksDBException, IOException {
    space.retry(this::checkBacklog);
    ByteBuffer record = batch.seal();
    int bytes = record.remaining();
    long syncNanos = appendToJournal(record, sync);
    placer.begin(journal.lastPlace(), bytes, sync);
    publish(record);
    lastRound++;
    housekeeping.add(bytes, batch.freed());
    counters.onRound(batch.entries(), bytes, System.nanoTime() - startNanos);
    syncedRound = journal.syncedRound();
    if (sync) {
      counters.onSync(syncNanos);
      // The mark advances before the acknowledgement. Without it, recovery would not notice the
      // loss of a whole journal file that holds an acknowledged round.
      space.retry(housekeeping::markNewJournalFile);
    }
    onWritten.run();
    boolean startsFile = journal.firstRound() == lastRound;
    space.retry(() -> housekeeping.run(sync, startsFile));
  }

  private void checkBacklog() throws IOException {
    if (rowWriter.isFull()) {
      throw FullDisk.failure("RocksDB cannot write its table files");
    }
  }

  /** Appends a round. On a full disk it continues in a file whose space is already allocated. */
  private void append(ByteBuffer record, boolean sync) throws IOException {
    try {
      journal.append(record.duplicate(), sync);
    } catch (IOException e) {
      int bytes = record.remaining();
      if (!FullDisk.isCause(e)
          || !(journal.goOnInFreeFile(bytes) || room.giveSpareTo(journal, bytes))) {
        throw e;
      }
      journal.append(record.duplicate(), sync);
    }
  }

  /** Writes a round to the journal. Returns the duration of the sync in nanoseconds, 0 if none. */
  private long appendToJournal(ByteBuffer record, boolean sync)
      throws RocksDBException, IOException {
    CrashPoints points = directory.points();
    DurableStep step = batch.removesRows() ? DurableStep.ROUND_CUT : DurableStep.ROUND_WRITE;
    points.before(step);
    space.retry(() -> append(record, sync));
    points.after(step);
    if (!sync) {
      return 0;
    }
    long startNanos = System.nanoTime();
    points.before(DurableStep.ROUND_SYNC);
    journal.sync();
    points.after(DurableStep.ROUND_SYNC);
    return System.nanoTime() - startNanos;
  }

  /** Gives a round to RocksDB and to readers. */
  private void publish(ByteBuffer record) throws RocksDBException {
    if (batch.onlyAppends()
        && record.remaining() < options.smallRoundBytes()
        && !placer.wants(batch)
        && rowWriter.maybeDefer(record)) {
      groups.update(batch.changed());
      return;
    }
    rows.clear();
    RoundRecord.apply(record, files, placer, rows);
    if (batch.removesRows()) {
      groups.removalLock().writeLock().lock();
    }
    try {
      rowWriter.write(rows, record, journal.lastPlace(), batch.removesRows());
      groups.update(batch.changed());
    } catch (RocksDBException e) {
      isRefused = true;
      throw e;
    } finally {
      if (batch.removesRows()) {
        groups.removalLock().writeLock().unlock();
      }
    }
  }

  RowWriter rowWriter() {
    return rowWriter;
  }

  PayloadFiles payloads() {
    return payloads;
  }

  TableFileTasks fileWork() {
    return housekeeping.fileWork();
  }

  TrimmedRowRemover trimmedRows() {
    return housekeeping.trimmedRows();
  }

  void allowPayloadFiles() {
    placer.allow();
  }

  boolean wantsSync() {
    // Waiting rows are drained here, because an idle log writer calls nothing else. After a failure
    // it is asked for a round, which then throws that failure.
    return (rowWriter.isDue() && !rowWriter.tryDrain()) || housekeeping.wantsSync();
  }

  /** Whether rounds or their rows wait for space. Any thread. */
  boolean lacksSpace() {
    return space.isWaiting() || rowWriter.hasBacklog();
  }

  void advanceMark() throws IOException {
    housekeeping.advanceMark();
  }

  boolean isRefused() {
    return isRefused;
  }

  /** The group states of the last round, even if RocksDB refused that round. */
  Map<Long, GroupState> lastChanges() {
    return batch.changed();
  }

  long lastRound() {
    return lastRound;
  }

  long syncedRound() {
    return syncedRound;
  }

  /** Syncs and marks all rounds. Does nothing after a failure. */
  void syncBeforeClose() throws IOException {
    if (failure == null) {
      directory.points().before(DurableStep.CLOSE_SYNC);
      journal.sync();
      directory.points().after(DurableStep.CLOSE_SYNC);
      syncedRound = lastRound;
      advanceMark();
    }
  }

  @Override
  public void close() {
    rows.close();
    rowWriter.close();
    housekeeping.close();
  }
}
