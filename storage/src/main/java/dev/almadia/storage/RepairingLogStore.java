// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.LogExtent;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.RollingGroups;
import dev.almadia.raft.store.ScrubStep;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link RocksLogStore} running when a table file is damaged. It notes the file and opens
 * the store again, which lets the {@link TableMender} take the file out. Reads and writes wait
 * meanwhile.
 *
 * <p>A compaction that meets damage makes RocksDB refuse writes, so that file is mended at once.
 * The {@link TableWatch} names those that reads and the scrub have met.
 *
 * <p>The threading rules are those of {@link RocksLogStore}.
 */
public final class RepairingLogStore implements LogStore {
  private static final Logger LOG = LoggerFactory.getLogger(RepairingLogStore.class);
  private static final long LOOK_NANOS = 1_000_000_000;

  private final DataDirectory directory;
  private final long openedRound;
  private final StoreScrub scrub = new StoreScrub();
  private final TableWatch watch;
  private final TableFileTasks watching = new TableFileTasks();
  private long lookedNanos = System.nanoTime();

  /** Read-locked while the store is used, and write-locked while it is closed and opened again. */
  private final ReentrantReadWriteLock replacing = new ReentrantReadWriteLock();

  // Changed by the log writer thread, read by any.
  private volatile RocksLogStore store;

  private RepairingLogStore(DataDirectory directory, RocksLogStore store) {
    this.directory = directory;
    this.store = store;
    this.openedRound = store.openedRound();
    this.watch = new TableWatch(directory);
  }

  /**
   * Opens the store of a directory, see {@link RocksLogStore#open(DataDirectory, StoreOptions)}.
   *
   * @throws StoreException CORRUPT, WRONG_DIRECTORY, INACCESSIBLE or IO, with one line for people
   */
  public static RepairingLogStore open(DataDirectory directory, StoreOptions options) {
    return new RepairingLogStore(
        directory, openWith(directory, () -> RocksLogStore.open(directory, options)));
  }

  /** Tries once more for each damaged table file that keeps the store from opening. */
  private static RocksLogStore openWith(DataDirectory directory, Supplier<RocksLogStore> opener) {
    Set<Long> tried = new HashSet<>();
    while (true) {
      try {
        return opener.get();
      } catch (StoreException e) {
        long number = StoreErrors.damagedTable(e);
        if (number == 0) {
          throw e;
        }
        List<Long> numbers =
            number == StoreErrors.UNNAMED ? findDamaged(directory) : List.of(number);
        if (!tried.addAll(numbers)) {
          // An IOException as the cause tells the caller that the failed read may be temporary.
          String what = String.valueOf(e.getMessage());
          throw new StoreException(
              Reason.CORRUPT, what, what.contains("While pread") ? new IOException(what, e) : e);
        }
        for (long damaged : numbers) {
          tell(damaged, e);
          DamagedTables.keep(directory, damaged, DamagedTable.UNKNOWN);
        }
      }
    }
  }

  private static List<Long> findDamaged(DataDirectory directory) {
    Path folder = Recovery.storeOf(directory);
    try {
      return TableBounds.damaged(RocksManifest.tableFiles(folder).values().stream());
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot list " + folder + ": " + e, e);
    }
  }

  /** Logs the failure's cause, without the advice that applies only if the store stops. */
  private static void tell(long number, StoreException failure) {
    LOG.error(
        "table file {} is damaged: {}",
        DamagedTable.nameOf(number),
        Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
  }

  @Override
  public void write(WriteRound round) {
    write(round, () -> {});
  }

  @Override
  public void write(WriteRound round, Runnable onWritten) {
    RocksLogStore present = store;
    long formerRound = present.lastRound();
    try {
      present.write(round, onWritten);
    } catch (StoreException e) {
      long number = StoreErrors.damagedTable(e);
      // Only files that RocksDB already lists are mended. A new file that fails its check is a
      // failed write.
      List<Long> numbers =
          number == 0 ? List.of() : present.whileOpen(() -> present.files().tablesBehind(number));
      if (numbers.stream()
          .allMatch(one -> DamagedTable.isIn(present.files().damagedTables(), one))) {
        throw e;
      }
      numbers.forEach(one -> tell(one, e));
      watch.due().addAll(numbers);
      mend();
      if (present.isRefused()) {
        // Reopening has written the round that RocksDB refused.
        onWritten.run();
      } else if (present.lastRound() == formerRound) {
        write(round, onWritten);
      }
    }
    if (isMendingDue()) {
      mend();
    }
  }

  private boolean isMendingDue() {
    if (System.nanoTime() - lookedNanos >= LOOK_NANOS && watching.isDone()) {
      lookedNanos = System.nanoTime();
      watching.check();
      watching.add(this::look);
    }
    return !watch.due().isEmpty() && store.hasRoomToReopen();
  }

  private void look() {
    try {
      with(used ->
          used.whileOpen(() -> {
            watch.look(used);
            return 0;
          }));
    } catch (StoreException e) {
      // A later look succeeds when files can be opened and written again.
      if (e.reason() != Reason.INACCESSIBLE
          && !(e.getCause() instanceof FileSystemException)
          && !FullDisk.isCause(e)) {
        throw e;
      }
      LOG.debug("the look at the table files is repeated: {}", e.getMessage());
    }
  }

  /** For tests, which do not wait for the next look. */
  void lookNow() {
    watching.add(this::look);
    watching.finish();
    watching.check();
  }

  private void mend() {
    RocksLogStore former = store;
    former.settle();
    replacing.writeLock().lock();
    try {
      former.closeFiles();
      former
          .spaceWaiter()
          .retry(() -> {
            watch
                .due()
                .forEach(number -> DamagedTables.keep(directory, number, DamagedTable.UNKNOWN));
            store = openWith(directory, () -> RocksLogStore.reopen(former));
          });
      watch.due().clear();
    } catch (IOException | RocksDBException e) {
      throw new StoreException(Reason.IO, "cannot repair a damaged table file: " + e, e);
    } finally {
      replacing.writeLock().unlock();
    }
  }

  private <T> T with(Function<RocksLogStore, T> use) {
    replacing.readLock().lock();
    try {
      return use.apply(store);
    } finally {
      replacing.readLock().unlock();
    }
  }

  @Override
  public long term(long groupId) {
    return store.term(groupId);
  }

  @Override
  public Optional<LogExtent> extent(long groupId) {
    return store.extent(groupId);
  }

  @Override
  public List<Damage> takeDamage() {
    return store.takeDamage();
  }

  @Override
  public RestoredGroup restore(long groupId) {
    return with(used -> used.restore(groupId));
  }

  @Override
  public Optional<Checkpoint> checkpoint(long groupId) {
    return with(used -> used.checkpoint(groupId));
  }

  @Override
  public Probe probe(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return with(used -> used.probe(groupId, fromIndex, toIndex, maxBytes));
  }

  @Override
  public String lastingDamage() {
    return store.files().damagedTables().stream()
        .map(table -> DamagedTable.nameOf(table.number()))
        .findFirst()
        .orElse("");
  }

  @Override
  public boolean awaitsMending(StoreException failure) {
    return StoreErrors.damagedTable(failure) > 0;
  }

  @Override
  public ScrubStep scrub(String position, int bytes, boolean isLastTry) {
    return with(used -> used.whileOpen(() -> scrub.step(used, position, bytes, isLastTry)));
  }

  @Override
  public void allowNewestFormat() {
    store.allowNewestFormat();
  }

  @Override
  public boolean wantsSync() {
    return store.wantsSync() || isMendingDue();
  }

  @Override
  public List<RestoredGroup> restore() {
    watching.finish();
    TableWatch.checkSizes(store.files());
    while (true) {
      List<RestoredGroup> restored = store.restore();
      watch.lookAtTables(store.files());
      if (watch.due().isEmpty() || !store.hasRoomToReopen()) {
        return restored;
      }
      // The files are mended first, so that no group stays down because of rows that can be
      // recovered.
      mend();
      store.loadGroups();
    }
  }

  @Override
  public List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return with(used -> used.read(groupId, fromIndex, toIndex, maxBytes));
  }

  @Override
  public List<Entry> read(
      long groupId, long fromIndex, long toIndex, long maxBytes, ReadBuffers buffers) {
    return with(used -> used.read(groupId, fromIndex, toIndex, maxBytes, buffers));
  }

  @Override
  public EntryHeader header(long groupId, long index) {
    return with(used -> used.header(groupId, index));
  }

  @Override
  public long indexOfOffset(long groupId, long offset) {
    return with(used -> used.indexOfOffset(groupId, offset));
  }

  @Override
  public long indexOfTimestamp(long groupId, long timestampMs) {
    return with(used -> used.indexOfTimestamp(groupId, timestampMs));
  }

  @Override
  public byte[] digest(long groupId, long fromIndex, long toIndex) {
    return with(used -> used.digest(groupId, fromIndex, toIndex));
  }

  @Override
  public long openedRound() {
    return openedRound;
  }

  @Override
  public long syncedRound() {
    return store.syncedRound();
  }

  @Override
  public long freeBytes() {
    return store.freeBytes();
  }

  @Override
  public boolean waitsForSpace() {
    return store.waitsForSpace();
  }

  @Override
  public void makeRoom() {
    with(used -> {
      used.makeRoom();
      return 0;
    });
  }

  @Override
  public void setReserve(long bytes) {
    store.setReserve(bytes);
  }

  @Override
  public void setRolling(RollingGroups groups) {
    store.setRolling(groups);
  }

  @Override
  public long packedBytes(long groupId) {
    return store.packedBytes(groupId);
  }

  @Override
  public StoreSpace space() {
    return with(RocksLogStore::space);
  }

  @Override
  public long logBytes(long groupId) {
    return with(used -> used.logBytes(groupId));
  }

  public StoreCounters counters() {
    return store.counters();
  }

  /** The open store, for tests that damage it. */
  RocksLogStore opened() {
    return store;
  }

  /** Lets a write fail instead of waiting for space, so that the log writer can end. Any thread. */
  public void endWaitForSpace() {
    store.spaceWaiter().end();
  }

  /** The log writer must have ended. */
  @Override
  public void close() {
    endWaitForSpace();
    watching.close();
    replacing.writeLock().lock();
    try {
      scrub.close();
      store.close();
    } finally {
      replacing.writeLock().unlock();
    }
  }
}
