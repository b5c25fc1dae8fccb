// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.StoreException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds payload files to free, in a background thread. A file is freed when no log needs it. If
 * partly needed files waste too much, their payloads move into RocksDB, so a payload moves at most
 * once. While the broker refuses records for lack of space, files first get {@link PayloadHoles},
 * and payloads move if that is not enough. The collector only reads; the log writer carries out its
 * {@link Step}s.
 */
final class PayloadCollector implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadCollector.class);

  private static final int URGENT_PART = 10;

  static final int STEP_BYTES = 1 << 20;
  private static final int STEPS_MAX = 4;

  /** Waste may reach this part of the needed bytes, and of the free disk space. */
  private static final int WASTE_PART = 4;

  /**
   * This many files of waste are normal, because a topic's partitions are not trimmed at the same
   * moment.
   */
  private static final int WASTE_FILES = 8;

  /**
   * A run may outlast the pause after its census by this much, so that the next census soon frees
   * trimmed files.
   */
  private static final long RUN_NANOS_MAX = 4_000_000_000L;

  /** An entry to store in RocksDB, if its row still points to this place. */
  record Move(long groupId, Entry entry, JournalPlace from) {}

  /** Moves, the files that no log needs after them, and the holes for other files. */
  record Step(List<Move> moves, List<Long> emptiedFiles, List<PayloadHoles.Plan> holes) {
    Step(List<Move> moves, List<Long> emptiedFiles) {
      this(moves, emptiedFiles, List.of());
    }
  }

  private final RocksFiles files;
  private final GroupTable groups;
  private final DiskSpaceManager room;
  private final long fileBytes;
  private final EntryReader reader;
  private final BlockingQueue<Step> steps = new ArrayBlockingQueue<>(STEPS_MAX);

  /**
   * By file, an entry that could not be moved. The file is tried again once that is readable or
   * gone.
   */
  private final Map<Long, Damage> unreadable = new HashMap<>();

  private final TableFileTasks work = new TableFileTasks();

  private volatile Map<Long, Long> neededByGroup = Map.of();
  private volatile @Nullable Map<Long, Long> packedByGroup;
  private volatile long pauseNanos;
  private volatile boolean isMoving;
  private volatile boolean isUnfinished;
  private volatile boolean isClosed;
  private boolean hasFailed;
  private Set<Long> lostFiles = Set.of();

  PayloadCollector(RocksFiles files, GroupTable groups, DiskSpaceManager room, long fileBytes) {
    this.files = files;
    this.groups = groups;
    this.room = room;
    this.fileBytes = fileBytes;
    this.reader = new EntryReader(files);
  }

  /** Whether the last run has ended, and all its steps are taken. */
  boolean isIdle() {
    return work.isDone() && steps.isEmpty();
  }

  /** Whether the last run failed, planned holes, or left a file that it had chosen to empty. */
  boolean isUnfinished() {
    return isUnfinished;
  }

  /** Throws if a run has ended with an Error. */
  void check() {
    work.check();
  }

  /** The shortest time from the start of the last census to the next. */
  long pauseNanos() {
    return pauseNanos;
  }

  /** Whether a step is ready or being read. */
  boolean hasSteps() {
    return isMoving || !steps.isEmpty();
  }

  /** Starts a run over these payload files. The files of earlier steps must be freed by now. */
  void start(Map<Long, Long> fileSizes) {
    work.add(() -> run(fileSizes));
  }

  /** The next step; null if none is ready within this time. */
  @Nullable Step poll(long waitMs) {
    try {
      return steps.poll(isMoving ? waitMs : 0, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
  }

  private void run(Map<Long, Long> fileSizes) {
    long startNanos = System.nanoTime();
    var threads = ManagementFactory.getThreadMXBean();
    long startCpuNanos = threads.getCurrentThreadCpuTime();
    try {
      PayloadCensus census;
      try {
        unreadable.values().removeIf(this::hasEnded);
        census = new PayloadCensus(files, fileSizes, groups, unreadable.keySet());
        packedByGroup = census.packedByGroup(files);
      } finally {
        // On a nearly full disk, processor time does not lengthen the pause: space is more urgent.
        boolean isUrgent = room.freeBytes() < room.deviceBytes() / URGENT_PART;
        long cpuNanos = isUrgent ? 0 : threads.getCurrentThreadCpuTime() - startCpuNanos;
        pauseNanos = CensusSchedule.pauseAfter(System.nanoTime() - startNanos, cpuNanos);
      }
      neededByGroup = census.neededByGroup();
      reportLostFiles(census);
      isUnfinished = !collect(census);
      hasFailed = false;
    } catch (RocksDBException | RuntimeException e) {
      files.damage().suspect(e);
      if (!hasFailed) {
        LOG.error(
            "payload files cannot be freed: {}; if this lasts, the disk will fill up: {}",
            e.toString(),
            DataDirectory.RESEED);
      }
      isUnfinished = true;
      hasFailed = true;
    } finally {
      isMoving = false;
    }
  }

  private boolean hasEnded(Damage damage) {
    GroupState state = groups.states().get(damage.groupId());
    try {
      return state == null
          || !state.holds(damage.fromIndex())
          || reader.check(
                  damage.groupId(), HeaderTable.one(files, damage.groupId(), damage.fromIndex()))
              > 0;
    } catch (StoreException e) {
      return false;
    }
  }

  private void reportLostFiles(PayloadCensus census) throws RocksDBException {
    for (long file : census.lostFiles()) {
      if (lostFiles.contains(file)) {
        continue;
      }
      String cause = new JournalFile(files.journalFolder(), file).payloadPath() + " is missing";
      LOG.error("{} and held records; they are copied if other brokers have them", cause);
      for (PayloadShare share : PayloadShare.inFile(files, file)) {
        long fromIndex = census.firstNeededIndex(share);
        if (fromIndex <= share.lastIndex()) {
          files.damage().add(new Damage(share.groupId(), fromIndex, share.lastIndex(), cause));
        }
      }
    }
    lostFiles = census.lostFiles();
  }

  /** Returns whether the waste is within its limit afterwards. */
  private boolean collect(PayloadCensus census) throws RocksDBException {
    // Unneeded files are freed first, which may be enough.
    long lackingBytes = Math.max(0, room.lackingBytes() - census.unneededBytes());
    List<Long> unneeded = census.unneededFiles();
    if (!unneeded.isEmpty()) {
      submit(new Step(List.of(), unneeded));
    }
    for (long file : census.lostFiles()) {
      // A missing file is emptied too, so that its shares are deleted once all its entries are
      // repaired.
      if (!census.isPinned(file)) {
        empty(file, census);
      }
    }
    long usualWaste = Math.max(WASTE_FILES * fileBytes, neededBytes() / WASTE_PART);
    long endNanos = System.nanoTime() + pauseNanos + RUN_NANOS_MAX;
    if (maybePunch(census, lackingBytes, endNanos)) {
      // Only the next run can tell whether anything is still lacking.
      return false;
    }
    Set<Long> wasteful = new TreeSet<>(census.lastingFilesToEmpty(usualWaste));
    wasteful.addAll(census.filesToEmpty(room.freeBytes() / WASTE_PART, lackingBytes));
    boolean isFinished = true;
    for (long file : wasteful) {
      // Moves take space before they free any, so they must not outlast the lack that chose them.
      if (isOver(endNanos) || (lackingBytes > 0 && room.lackingBytes() == 0)) {
        return false;
      }
      if (room.canMove(census.neededBytes(file), census.waste(file))) {
        isMoving = true;
        empty(file, census);
      } else {
        isFinished = false;
      }
    }
    return isFinished;
  }

  /** Plans holes until they cover the lack or the time is up, and returns whether there are any. */
  private boolean maybePunch(PayloadCensus census, long lackingBytes, long endNanos)
      throws RocksDBException {
    PayloadHoles holes = files.payloadHoles();
    List<PayloadHoles.Plan> plans = new ArrayList<>();
    long freedBytes = 0;
    for (long file : lackingBytes > 0 ? census.filesToPunch() : List.<Long>of()) {
      if (freedBytes >= lackingBytes || isOver(endNanos)) {
        break;
      }
      long beforeBytes = holes.bytes(file);
      PayloadHoles.Plan plan = holes.plan(file, census);
      if (holes.bytes(file) > beforeBytes) {
        freedBytes += holes.bytes(file) - beforeBytes;
        plans.add(plan);
      }
    }
    if (!plans.isEmpty()) {
      submit(new Step(List.of(), List.of(), plans));
    }
    return !plans.isEmpty();
  }

  private boolean isOver(long endNanos) {
    return isClosed || System.nanoTime() - endNanos > 0;
  }

  private void empty(long file, PayloadCensus census) throws RocksDBException {
    List<Move> moves = new ArrayList<>();
    long bytes = 0;
    for (PayloadShare share : PayloadShare.inFile(files, file)) {
      long groupId = share.groupId();
      long index = census.firstNeededIndex(share);
      try {
        for (; index <= share.lastIndex() && !isClosed; index++) {
          HeaderTable.Row row = reader.placedRow(groupId, index);
          if (row != null && row.place() != null && row.place().file() == file) {
            Entry entry = reader.load(groupId, row.header(), row.place(), ReadBuffers.NEW);
            moves.add(new Move(groupId, entry, row.place()));
            bytes += entry.costBytes();
          }
          if (bytes >= STEP_BYTES) {
            submit(new Step(List.copyOf(moves), List.of()));
            moves.clear();
            bytes = 0;
          }
        }
      } catch (StoreException e) {
        LOG.error("payload file {} is kept, because it cannot be read: {}", file, e.getMessage());
        files.damage().add(groupId, e, share.lastIndex());
        unreadable.put(file, new Damage(groupId, index, index, String.valueOf(e.getMessage())));
        return;
      }
    }
    submit(new Step(moves, List.of(file)));
  }

  private void submit(Step step) {
    try {
      if (!isClosed) {
        steps.put(step);
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("nothing interrupts this thread", e);
    }
  }

  /** A group's bytes in the journal's files, as of the last census. Any thread. */
  long neededBytes(long groupId) {
    return neededByGroup.getOrDefault(groupId, 0L);
  }

  /** Those of them that lie in files with little waste; all until the first census. Any thread. */
  long packedBytes(long groupId) {
    Map<Long, Long> known = packedByGroup;
    return known == null ? Long.MAX_VALUE : known.getOrDefault(groupId, 0L);
  }

  long neededBytes() {
    return neededByGroup.values().stream().mapToLong(Long::longValue).sum();
  }

  @Override
  public void close() {
    isClosed = true;
    steps.clear();
    work.close();
  }
}
