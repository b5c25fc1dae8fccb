// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.WriteRound;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the journal files that hold large payloads once recovery no longer needs them, and frees
 * them as the {@link PayloadCollector} says. Log writer thread only.
 */
final class PayloadFiles implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadFiles.class);

  /** A round that no group waits for may wait this long for payloads to move. */
  private static final long STEP_WAIT_MS = 5;

  /** A payload file keeps a stale end of at most this part of its size. */
  private static final int STALE_PART = 64;

  private final RocksFiles files;
  private final Journal journal;
  private final GroupTable groups;
  private final DiskSpaceManager room;
  private final PayloadPlacer placer;
  private final EntryReader reader;
  private final StoreCounters counters;
  private final CrashPoints points;
  private final PayloadCollector collector;
  private final TableFileTasks deletions = new TableFileTasks();
  private final DeletionPace pace;

  /** By file number. The collector reads it. */
  private final Map<Long, Long> sizes = new ConcurrentHashMap<>();

  /** Files to free after the next sync. */
  private final List<Long> emptied = new ArrayList<>();

  /** Holes to punch after the next sync. */
  private final List<PayloadHoles.Plan> holes = new ArrayList<>();

  /** Files with a failed move in the collector's current run. */
  private final Set<Long> failed = new HashSet<>();

  private final CensusSchedule schedule = new CensusSchedule(System.nanoTime());

  PayloadFiles(
      Recovery.Opened opened,
      StoreOptions options,
      GroupTable groups,
      StoreCounters counters,
      CrashPoints points)
      throws IOException {
    this.counters = counters;
    this.points = points;
    this.files = opened.files();
    this.journal = opened.journal();
    this.room = opened.room();
    this.placer = opened.placer();
    this.groups = groups;
    pace = new DeletionPace(room::isScarce, System.nanoTime());
    reader = new EntryReader(files);
    collector = new PayloadCollector(files, groups, room, options.journalFileBytes());
    for (JournalFile file : JournalFile.payloadFiles(files.journalFolder())) {
      sizes.put(file.number(), Files.size(file.payloadPath()));
      files.payloads().onKept(file.number());
    }
  }

  /**
   * Takes over a flushed journal file if rows point into it. Both names are valid after a crash, so
   * nothing is synced.
   */
  boolean keep(JournalFile file, long usedBytes) throws IOException {
    if (!placer.hasFormat() || !mayHaveShares(file)) {
      return false;
    }
    points.before(DurableStep.PAYLOAD_RENAME);
    SafeFiles.rename(file.path(), file.payloadPath());
    points.after(DurableStep.PAYLOAD_RENAME);
    try (FileChannel channel = FileChannel.open(file.payloadPath(), StandardOpenOption.WRITE)) {
      // The stale end of a recycled file is cut off. A short one stays, so that the next use need
      // not grow the file.
      if (usedBytes < channel.size() - channel.size() / STALE_PART) {
        points.before(DurableStep.PAYLOAD_CUT);
        var _ = channel.truncate(usedBytes);
        points.after(DurableStep.PAYLOAD_CUT);
      }
      sizes.put(file.number(), channel.size());
    }
    files.payloads().onKept(file.number());
    return true;
  }

  private boolean mayHaveShares(JournalFile file) {
    try {
      return !PayloadShare.inFile(files, file.number()).isEmpty();
    } catch (RocksDBException e) {
      return true; // The file is kept, and the census reports the failure.
    }
  }

  /**
   * Adds the collector's steps to the start of a round, where the round's own changes override
   * them. It adds about as much as the round brings.
   */
  void addSteps(RoundRecord record, WriteRound round) {
    if (!collector.hasSteps()) {
      return;
    }
    long leftBytes =
        round.groups().stream()
            .flatMap(write -> write.entries().stream())
            .mapToLong(Entry::costBytes)
            .sum();
    do {
      PayloadCollector.Step step = collector.poll(round.groups().isEmpty() ? STEP_WAIT_MS : 0);
      if (step == null) {
        return;
      }
      for (PayloadCollector.Move move : step.moves()) {
        if (isCurrent(move)) {
          record.move(files.logOf(move.groupId()), move.groupId(), move.entry());
          counters.onMoved(move.entry().payload().length);
        }
        leftBytes -= move.entry().costBytes();
      }
      holes.addAll(step.holes());
      for (long file : step.emptiedFiles()) {
        if (!failed.contains(file)) {
          record.deleteRange(
              RocksFiles.SHARES, PayloadShare.fileKey(file), PayloadShare.fileKey(file + 1));
          emptied.add(file);
        }
      }
    } while (leftBytes > 0);
  }

  /**
   * Whether a move is still valid. Its entry may have been trimmed, truncated or replaced since.
   */
  private boolean isCurrent(PayloadCollector.Move move) {
    GroupState state = groups.states().get(move.groupId());
    long index = move.entry().index();
    try {
      HeaderTable.Row row =
          state != null && state.holds(index) ? reader.placedRow(move.groupId(), index) : null;
      return row != null && move.from().equals(row.place());
    } catch (StoreException e) {
      failed.add(move.from().file());
      return false;
    }
  }

  /**
   * Punches the planned holes, and recycles or deletes the emptied files. All rounds so far must be
   * on stable storage.
   */
  void freeEmptied() {
    if (!awaitsSync()) {
      return;
    }
    groups.awaitRepeatedReads();
    holes.forEach(plan -> deletions.add(() -> files.payloadHoles().punch(plan)));
    holes.clear();
    List<Long> surplus = new ArrayList<>();
    for (long file : emptied) {
      JournalFile old = new JournalFile(files.journalFolder(), file);
      Long bytes = sizes.remove(file);
      // A lent file is deleted instead of recycled: a socket may still be sending it, and must not
      // get another topic's records.
      boolean wasLent = files.payloads().recall(file);
      // So is one with holes: it lacks blocks, and a punch may still be waiting for it.
      boolean hasHoles = files.payloadHoles().forget(file);
      boolean isReusable =
          !wasLent && !hasHoles && !room.isScarce() && Files.isWritable(old.payloadPath());
      if (bytes != null && !(isReusable && journal.recycle(old, bytes))) {
        surplus.add(file);
      } else {
        files.payloads().onFreed(file);
      }
    }
    emptied.clear();
    if (!surplus.isEmpty()) {
      long dueNanos = System.nanoTime();
      deletions.add(() -> surplus.forEach(file -> delete(file, dueNanos)));
    }
  }

  /** Deletes a file without a sync. If a power loss brings it back, the next census frees it. */
  private void delete(long number, long dueNanos) {
    long stepNanos = System.nanoTime();
    Path file = new JournalFile(files.journalFolder(), number).payloadPath();
    try {
      points.before(DurableStep.PAYLOAD_DELETE);
      Files.deleteIfExists(file);
      files.payloads().onFreed(number);
      points.after(DurableStep.PAYLOAD_DELETE);
      pace.pause(dueNanos, stepNanos);
    } catch (IOException e) {
      LOG.warn("{} is not needed, but stays until the next start: {}", file, e.toString());
    }
  }

  void onRound(boolean hasTrimmed) {
    schedule.onRound(hasTrimmed);
  }

  /** Starts the collector if a census is due. Throws if a background task has failed. */
  void maybeCollect() {
    deletions.check();
    collector.check();
    if (collector.isUnfinished()) {
      schedule.onUnfinished();
    }
    if (placer.hasFormat() && schedule.isDue(System.nanoTime(), collector.pauseNanos())) {
      collect();
    }
  }

  /** Starts the collector, unless its last run is unfinished. */
  void collect() {
    if (isIdle()) {
      failed.clear();
      schedule.onStart(System.nanoTime());
      collector.start(sizes);
    }
  }

  boolean hasFormat() {
    return placer.hasFormat();
  }

  /**
   * Whether the next run may start. On a low disk it waits for holes and deletions, or it would
   * move payloads for a lack that they cure. Otherwise it does not wait, because they are paced.
   */
  boolean isIdle() {
    return !awaitsSync() && collector.isIdle() && (deletions.isDone() || room.lackingBytes() == 0);
  }

  private boolean awaitsSync() {
    return !emptied.isEmpty() || !holes.isEmpty();
  }

  /** Whether a synced round would help to free files. */
  boolean wantsSync() {
    return awaitsSync() || collector.hasSteps();
  }

  PayloadCollector collector() {
    return collector;
  }

  @Override
  public void close() {
    collector.close();
    pace.hurry(System.nanoTime());
    deletions.close();
  }
}
