// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives RocksDB the rows of rounds, in order. Log writer thread only, except {@link #hasBacklog}.
 *
 * <p>After a flush has found no space, RocksDB refuses all writes. It looks for space every five
 * seconds, repeats the flush, and then takes writes again. Meanwhile the rows wait here, and
 * readers find them in the {@link Backlog}. The journal has their rounds, so a crash loses nothing.
 * The rows of {@link DeferredRounds} wait in the same way.
 */
final class RowWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RowWriter.class);

  /** Rounds wait while the backlog is larger. Its batches take as much again outside the heap. */
  static final long BACKLOG_BYTES_MAX = 32 << 20;

  private static final long STALL_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final RocksFiles files;
  private final DiskSpaceManager room;
  private final Deque<WriteBatch> waiting = new ArrayDeque<>();
  private final DeferredRounds deferred = new DeferredRounds();

  /** Fails instead of stalling, because a stalled write would hang until a full disk has space. */
  private final WriteOptions prompt = new WriteOptions().setDisableWAL(true).setNoSlowdown(true);

  private final WriteOptions patient = new WriteOptions().setDisableWAL(true);

  /** Whether RocksDB only delays writes. They then use {@link #patient}, since prompt ones fail. */
  private boolean isSlowed;

  /** Why RocksDB has last refused to take rows now. */
  private @Nullable RocksDBException refusal;

  private boolean isHeld;

  // Written by the log writer, read by any thread.
  private volatile boolean hasBacklog;

  RowWriter(RocksFiles files, DiskSpaceManager room) {
    this.files = files;
    this.room = room;
  }

  /**
   * Makes a round's rows readable.
   *
   * @param record the round from which the rows were made, at this place of the journal
   */
  void write(WriteBatch rows, ByteBuffer record, JournalPlace place, boolean removesRows)
      throws RocksDBException {
    if (drain() && offer(rows)) {
      if (removesRows) {
        // A new backlog begins, so that a reader that still sees the removed rows does not find
        // later ones.
        files.setBacklog(new Backlog());
      }
      return;
    }
    onRefused();
    waiting.add(new WriteBatch(rows.data()));
    Backlog backlog = removesRows ? files.backlog().copy() : files.backlog();
    backlog.add(record, place);
    files.setBacklog(backlog);
  }

  /**
   * Makes the rows of a small round readable without RocksDB, unless too many wait. The round may
   * only put rows.
   */
  boolean maybeDefer(ByteBuffer record) {
    if (!waiting.isEmpty() || !deferred.maybeAdd(record)) {
      return false;
    }
    files.backlog().addPuts(record);
    return true;
  }

  /** Whether rows wait that RocksDB should get now. */
  boolean isDue() {
    return deferred.isEmpty() ? !waiting.isEmpty() : deferred.isDue();
  }

  private void onRefused() {
    if (!hasBacklog) {
      LOG.warn(
          "RocksDB has no space, so rows wait in memory and records are refused: {}",
          String.valueOf(refusal));
      hasBacklog = true;
    }
  }

  /** Gives RocksDB the waiting rows, and returns whether it has taken all. */
  private boolean drain() throws RocksDBException {
    if (!deferred.isEmpty()) {
      waiting.add(deferred.take(files));
    }
    if (waiting.isEmpty()) {
      return true;
    }
    while (!waiting.isEmpty()) {
      if (!offer(waiting.element())) {
        onRefused();
        return false;
      }
      waiting.remove().close();
    }
    files.setBacklog(new Backlog());
    if (hasBacklog) {
      hasBacklog = false;
      LOG.info("RocksDB has space again, and has taken the rows that waited");
    }
    return true;
  }

  /** Drains what it can between rounds. Returns false if the next round will meet a failure. */
  boolean tryDrain() {
    try {
      boolean _ = drain();
      return true;
    } catch (RocksDBException e) {
      return false;
    }
  }

  private boolean offer(WriteBatch rows) throws RocksDBException {
    while (!isHeld) {
      try {
        files.db().write(isSlowed ? patient : prompt, rows);
        isSlowed = isSlowed && files.slowsWrites();
        return true;
      } catch (RocksDBException e) {
        refusal = e;
        if (FullDisk.isCause(e)) {
          return false;
        }
        if (!StoreErrors.has(e, Status.Code.Incomplete)) {
          throw e;
        }
      }
      isSlowed = files.slowsWrites();
      if (!isSlowed) {
        if (room.isShort() && files.stopsWrites()) {
          return false;
        }
        LockSupport.parkNanos(STALL_PAUSE_NANOS);
      }
    }
    return false;
  }

  /** For tests: lets rows wait as if RocksDB had no space. */
  void hold(boolean held) {
    isHeld = held;
  }

  /** Whether the next round has to wait, so that memory stays bounded. */
  boolean isFull() {
    return hasBacklog && tryDrain() && files.backlog().bytes() > BACKLOG_BYTES_MAX;
  }

  boolean hasBacklog() {
    return hasBacklog;
  }

  @Override
  public void close() {
    waiting.forEach(WriteBatch::close);
    prompt.close();
    patient.close();
  }
}
