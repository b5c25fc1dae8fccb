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
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

/**
 * Stores the logs of all Raft groups of a broker in one RocksDB. Only the log writer thread may
 * write; any thread may read.
 *
 * <p>A round is one record in the {@link Journal}. It is therefore atomic, and one sync makes it
 * durable for all its groups. RocksDB then gets the round as one write batch over these column
 * families: {@code log0} to {@code log63} hold entries with their payload or its place, {@code
 * headers} the same entries without payload, {@code meta} each group's hard state and bounds, and
 * {@code state} its checkpoint.
 *
 * <p>This class opens and closes the store. {@link Recovery} replays the journal at startup, {@link
 * RoundWriter} writes rounds, {@link Housekeeping} runs after each round, and {@link StoreReader}
 * serves reads.
 */
public final class RocksLogStore implements LogStore {
  private static final long DIGEST_STEP_BYTES = 4 << 20;

  /** The space that a reopening needs, because RocksDB then rewrites its manifest and options. */
  private static final long REOPEN_BYTES = 16 << 20;

  private final DataDirectory directory;
  private final boolean ownsDirectory;
  private final StoreOptions options;
  private final RocksFiles files;
  private final Journal journal;
  private final SyncedMark mark;
  private final StoreReader reader;
  private final RoundWriter writer;
  private final StoreCounters counters;
  private final GroupTable groups = new GroupTable();
  private final DiskSpaceManager room;
  private final SpaceWaiter spaceWaiter;

  /** Read-locked during each call, write-locked by close. */
  private final ReentrantReadWriteLock lifecycle = new ReentrantReadWriteLock();

  private final long openedRound;
  private boolean closed;

  private RocksLogStore(
      DataDirectory directory,
      boolean ownsDirectory,
      StoreOptions options,
      @Nullable RocksLogStore former,
      Recovery.Opened opened)
      throws IOException {
    this.directory = directory;
    this.ownsDirectory = ownsDirectory;
    this.options = options;
    this.counters = former == null ? new StoreCounters() : former.counters;
    this.spaceWaiter = former == null ? new SpaceWaiter() : former.spaceWaiter;
    this.files = opened.files();
    this.mark = opened.mark();
    this.journal = opened.journal();
    this.room = opened.room();
    this.openedRound = journal.lastRound();
    this.reader = new StoreReader(files, groups, counters);
    this.writer = new RoundWriter(directory, opened, options, groups, counters, spaceWaiter);
  }

  /**
   * Opens the store of a directory, and makes it if the directory is new. The caller closes the
   * store first and then the directory.
   *
   * @throws StoreException CORRUPT, WRONG_DIRECTORY, INACCESSIBLE or IO, with one line for people
   */
  public static RocksLogStore open(DataDirectory directory, StoreOptions options) {
    return open(directory, false, options, null);
  }

  /**
   * Opens and locks any broker's directory and its store, for tools and tests.
   *
   * @throws StoreException LOCKED, CORRUPT, WRONG_DIRECTORY or IO
   */
  public static RocksLogStore open(Path dir, StoreOptions options) {
    return open(dir, options, CrashPoints.NONE);
  }

  /** Opens the store with crash points, for tests that kill the process midway. */
  static RocksLogStore open(Path dir, StoreOptions options, CrashPoints points) {
    DataDirectory directory = DataDirectory.openAny(dir, points);
    try {
      return open(directory, true, options, null);
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  /**
   * Reopens a closed store and keeps its group states and counters. Recovery writes a round that
   * RocksDB had refused. Log writer thread only.
   */
  static RocksLogStore reopen(RocksLogStore former) {
    return open(former.directory, former.ownsDirectory, former.options, former);
  }

  private static RocksLogStore open(
      DataDirectory directory,
      boolean ownsDirectory,
      StoreOptions options,
      @Nullable RocksLogStore former) {
    Recovery.Opened opened =
        Recovery.open(directory, options, former == null ? null : former.groups);
    RocksLogStore store = null;
    try {
      store = new RocksLogStore(directory, ownsDirectory, options, former, opened);
      if (former == null) {
        store.loadGroups();
      } else {
        store.takeGroups(former);
      }
      // An empty round is written and marked, so that the loss of the newest journal file is
      // noticed.
      store.write(new WriteRound(0, List.of(), true));
      store.writer.advanceMark();
      if (!directory.isReady()) {
        directory.setReady();
      }
      return store;
    } catch (IOException e) {
      abandon(store, opened);
      throw new StoreException(Reason.IO, "cannot write " + directory.path() + ": " + e, e);
    } catch (RuntimeException e) {
      abandon(store, opened);
      throw e;
    }
  }

  /**
   * Closes a store that has failed to open. Its background tasks must end before RocksDB closes.
   */
  private static void abandon(@Nullable RocksLogStore store, Recovery.Opened opened) {
    if (store != null) {
      store.writer.close();
    }
    opened.close();
  }

  /** Reads the groups from RocksDB. None of them may run yet. */
  void loadGroups() {
    Restorer restorer = new Restorer(files, Map.of(), Map.of());
    restorer.load();
    groups.update(restorer.states());
    groups.faults().putAll(restorer.faults());
  }

  private void takeGroups(RocksLogStore former) {
    // The journal may be longer than before, because a failed attempt to open the store may have
    // added an empty round.
    if (openedRound < former.journal.lastRound()) {
      throw new StoreException(
          Reason.CORRUPT,
          "the journal ends at round " + openedRound + ", not " + former.journal.lastRound());
    }
    former.takeDamage().forEach(files.damage()::add);
    former.files.damage().takeTables().forEach(files.damage()::suspect);
    groups.states().putAll(former.groups.states());
    groups.faults().putAll(former.groups.faults());
    if (former.isRefused()) {
      // The refused round was in the journal, so recovery has given it to RocksDB.
      groups.update(former.writer.lastChanges());
    }
  }

  @Override
  public void write(WriteRound round) {
    write(round, () -> {});
  }

  @Override
  public void write(WriteRound round, Runnable onWritten) {
    runWhileOpen(() -> writer.write(round, onWritten));
  }

  /**
   * Syncs all rounds, and flushes them if RocksDB still can, so that a mending sees the newest
   * rows. Log writer thread only.
   */
  void settle() {
    runWhileOpen(() -> {
      try (FlushOptions waiting = new FlushOptions().setAllowWriteStall(true)) {
        journal.sync();
        if (writer.rowWriter().tryDrain() && !writer.lacksSpace() && !room.isShort()) {
          files.db().flush(waiting, files.all());
        }
      } catch (IOException e) {
        throw new StoreException(Reason.IO, "cannot sync the journal: " + e, e);
      } catch (RocksDBException e) {
        if (StoreErrors.damagedTable(e) == 0 && !FullDisk.isCause(e)) {
          throw StoreErrors.of(e, "the memtables cannot be flushed");
        }
      }
    });
  }

  @Override
  public boolean wantsSync() {
    return whileOpen(writer::wantsSync);
  }

  @Override
  public List<RestoredGroup> restore() {
    return whileOpen(() -> {
      // Deferred rows go to RocksDB first, because the restorer scans only that.
      boolean _ = writer.rowWriter().tryDrain();
      Restorer restorer = new Restorer(files, groups.states(), groups.faults());
      List<RestoredGroup> restored = restorer.restore();
      groups.faults().putAll(restorer.faults());
      return restored;
    });
  }

  @Override
  public RestoredGroup restore(long groupId) {
    return whileOpen(() -> {
      GroupFault fault = groups.faults().get(groupId);
      GroupState state = groups.states().get(groupId);
      if (fault == null) {
        return LogStore.super.restore(groupId);
      }
      if (state == null || state.meta().destroyed()) {
        return fault.restored(groupId, state);
      }
      Restorer restorer = new Restorer(files, Map.of(), Map.of());
      restorer.load(groupId, state.meta());
      RestoredGroup found = restorer.restore().get(0);
      return found.log() == null
              || groups.maybeEndFault(
                  groupId, state, restorer.states().getOrDefault(groupId, state))
          ? found
          : LogStore.super.restore(groupId);
    });
  }

  @Override
  public Optional<Checkpoint> checkpoint(long groupId) {
    try {
      return whileOpen(() ->
          Optional.ofNullable(groups.states().get(groupId))
              .map(state ->
                  new Restorer(files, Map.of(), Map.of()).checkpointOf(groupId, state.meta())));
    } catch (StoreException e) {
      if (e.reason() == Reason.INACCESSIBLE) {
        throw e;
      }
      return Optional.empty();
    }
  }

  @Override
  public Probe probe(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return whileOpen(() -> reader.probe(groupId, fromIndex, toIndex, maxBytes));
  }

  @Override
  public List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    return read(groupId, fromIndex, toIndex, maxBytes, ReadBuffers.NEW);
  }

  @Override
  public List<Entry> read(
      long groupId, long fromIndex, long toIndex, long maxBytes, ReadBuffers buffers) {
    return whileOpen(() -> reader.read(groupId, fromIndex, toIndex, maxBytes, buffers));
  }

  @Override
  public EntryHeader header(long groupId, long index) {
    return whileOpen(() -> reader.header(groupId, index));
  }

  @Override
  public long indexOfOffset(long groupId, long offset) {
    return whileOpen(() -> reader.indexOfOffset(groupId, offset));
  }

  @Override
  public long indexOfTimestamp(long groupId, long timestampMs) {
    return whileOpen(() -> reader.indexOfTimestamp(groupId, timestampMs));
  }

  @Override
  public byte[] digest(long groupId, long fromIndex, long toIndex) {
    LogDigest digest = new LogDigest();
    long index = fromIndex;
    while (index <= toIndex) {
      // In steps, so that memory and the time inside the locks stay bounded.
      List<Entry> entries = read(groupId, index, toIndex, DIGEST_STEP_BYTES);
      entries.forEach(digest::add);
      index += entries.size();
    }
    return digest.value();
  }

  private void runWhileOpen(Runnable body) {
    whileOpen(() -> {
      body.run();
      return 0;
    });
  }

  <T> T whileOpen(Supplier<T> body) {
    lifecycle.readLock().lock();
    try {
      checkOpen();
      return body.get();
    } finally {
      lifecycle.readLock().unlock();
    }
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the store is closed");
    }
  }

  @Override
  public long freeBytes() {
    return writer.lacksSpace() ? 0 : room.freeBytes();
  }

  @Override
  public boolean waitsForSpace() {
    return spaceWaiter.isWaiting();
  }

  SpaceWaiter spaceWaiter() {
    return spaceWaiter;
  }

  /** Whether the disk has the space to close the store and open it again. */
  boolean hasRoomToReopen() {
    return freeBytes() > options.journalFileBytes() + REOPEN_BYTES;
  }

  @Override
  public void makeRoom() {
    runWhileOpen(() -> room.look(groups.states()));
  }

  @Override
  public void setReserve(long bytes) {
    room.setReserve(bytes);
  }

  @Override
  public void setRolling(RollingGroups rolling) {
    files.setRolling(rolling);
  }

  @Override
  public long packedBytes(long groupId) {
    return payloads().hasFormat() ? payloads().collector().packedBytes(groupId) : 0;
  }

  @Override
  public StoreSpace space() {
    lifecycle.readLock().lock();
    try {
      checkOpen();
      return new StoreSpace(
          freeBytes(),
          room.deviceBytes(),
          LogSpace.ofAll(files) + payloads().collector().neededBytes(),
          room.neededBytes());
    } catch (RocksDBException e) {
      throw StoreErrors.of(e, "the store's files are not known");
    } finally {
      lifecycle.readLock().unlock();
    }
  }

  @Override
  public long logBytes(long groupId) {
    return whileOpen(() -> LogSpace.ofGroup(files, groupId))
        + payloads().collector().neededBytes(groupId);
  }

  @Override
  public void allowNewestFormat() {
    writer.allowPayloadFiles();
  }

  @Override
  public long term(long groupId) {
    GroupState state = groups.states().get(groupId);
    return state == null ? 0 : state.meta().hardState().term();
  }

  @Override
  public Optional<LogExtent> extent(long groupId) {
    return Optional.ofNullable(groups.states().get(groupId))
        .filter(state -> !state.meta().destroyed())
        .map(state ->
            new LogExtent(state.firstIndex(), state.lastIndex(), state.meta().commitIndex()));
  }

  @Override
  public List<Damage> takeDamage() {
    return files.damage().takeRanges();
  }

  StoreReader reader() {
    return reader;
  }

  /** Whether a group's log can be read; any thread. */
  boolean isSound(long groupId) {
    return groups.states().containsKey(groupId) && !groups.faults().containsKey(groupId);
  }

  /** Starts to write the memtables to table files, if there is room. */
  void maybeFlush() throws RocksDBException {
    room.maybeFlush();
  }

  PayloadFiles payloads() {
    return writer.payloads();
  }

  public StoreCounters counters() {
    return counters;
  }

  /** Its RocksDB. Tests also use it to damage table files. */
  RocksFiles files() {
    return files;
  }

  /**
   * Whether RocksDB has refused a round that the journal has: a compaction or a flush has failed.
   * Log writer thread.
   */
  boolean isRefused() {
    return writer.isRefused();
  }

  /** Groups as of the last round; any thread. */
  Map<Long, GroupState> states() {
    return groups.states();
  }

  /** For tests that make rows wait. */
  RowWriter rowWriter() {
    return writer.rowWriter();
  }

  /** For tests that start a search. */
  TrimmedRowRemover trimmedRows() {
    return writer.trimmedRows();
  }

  /** For tests that block the background tasks. */
  TableFileTasks fileWork() {
    return writer.fileWork();
  }

  /** For tests that damage the journal. */
  Journal journal() {
    return journal;
  }

  @Override
  public long openedRound() {
    return openedRound;
  }

  @Override
  public long syncedRound() {
    return writer.syncedRound();
  }

  /** Number of the last round, counted over the whole life of the directory. Writer thread. */
  long lastRound() {
    return writer.lastRound();
  }

  /**
   * Waits for running calls, syncs all rounds and closes. After a failed write it writes nothing. A
   * write that waits for space fails.
   */
  @Override
  public void close() {
    spaceWaiter.end();
    closeFiles();
  }

  /** Closes the store, but not its {@link SpaceWaiter}, which {@link #reopen} passes on. */
  void closeFiles() {
    lifecycle.writeLock().lock();
    try {
      // A second close would use native objects that the first has freed.
      if (!closed) {
        closed = true;
        syncAndCloseAll();
      }
    } finally {
      lifecycle.writeLock().unlock();
    }
  }

  private void syncAndCloseAll() {
    try {
      writer.syncBeforeClose();
    } catch (IOException e) {
      throw new StoreException(Reason.IO, "cannot sync at the end: " + e, e);
    } finally {
      closeAll();
    }
  }

  private void closeAll() {
    writer.close();
    files.close();
    mark.close();
    journal.close();
    if (ownsDirectory) {
      directory.close();
    }
  }
}
