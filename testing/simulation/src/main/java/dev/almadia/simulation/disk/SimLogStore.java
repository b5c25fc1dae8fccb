// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.core.log.TermRun;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.LogExtent;
import dev.almadia.raft.store.LogStore;
import dev.almadia.raft.store.Probe;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.ScrubStep;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.WriteRound;
import dev.almadia.storage.LogDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One process's log store on a {@link SimDisk}. It depends on the same rows as the real store, so
 * the same calls meet damage. One thread.
 */
public final class SimLogStore implements LogStore {
  private static final int SCRUB_BLUR_ENTRIES = 8;

  private final SimDisk disk;
  private final long openedRound;
  private final Map<Long, String> damages = new TreeMap<>();

  /** What the start and the scrub have met, until it is taken. */
  private final List<Damage> met = new ArrayList<>();

  private long lastNumber;
  private boolean closed;
  private boolean dead;
  private @Nullable Throwable failure;

  SimLogStore(SimDisk disk, long openedRound) {
    this.disk = disk;
    this.openedRound = openedRound;
  }

  /** The process is gone; whatever still calls is a defect. */
  void die() {
    dead = true;
  }

  @Override
  public void write(WriteRound round) {
    checkWritable(round);
    try {
      disk.write(round, lastNumber + 1, damages.keySet());
      lastNumber = round.number();
      round.groups().forEach(write -> damages.remove(write.groupId()));
    } catch (RuntimeException | Error e) {
      failure = e;
      throw e;
    }
  }

  /**
   * The process or the machine ends while this round is being written: it is there as a whole,
   * synced or not, or not at all; nobody is told. The caller ends the process at once.
   */
  public void writeCutShort(WriteRound round) {
    checkWritable(round);
    disk.writeCutShort(round, lastNumber + 1, damages.keySet());
    failure = new IllegalStateException("the process ended in a write");
  }

  private void checkWritable(WriteRound round) {
    checkOpen();
    if (failure != null) {
      throw new StoreException(
          Reason.IO, "an earlier write failed (" + failure.getMessage() + ")", failure);
    }
    for (GroupWrite write : round.groups()) {
      String damage = damages.get(write.groupId());
      if (damage != null && !write.destroy() && write.create() == null) {
        ContractBroken broken =
            new ContractBroken("group " + write.groupId() + " is damaged: " + damage);
        disk.noteBroken(broken);
        failure = broken;
        throw broken;
      }
    }
  }

  /** Reads what the real store reads of each Raft group when it opens. */
  void loadDamages() {
    for (StoredGroup group : disk.groups()) {
      note(group, () -> readEnds(group));
    }
  }

  private static void readEnds(StoredGroup group) {
    if (group.isStateBad()) {
      throw Flaw.WRONG_BYTES.failure("group " + group.groupId() + ", checkpoint");
    }
    if (group.holds(group.lastIndex())) {
      readEntry(group, group.lastIndex());
      readHeader(group, group.firstIndex());
    }
  }

  private void note(StoredGroup group, Runnable reads) {
    try {
      reads.run();
    } catch (StoreException e) {
      damages.put(group.groupId(), String.valueOf(e.getMessage()));
      if (e.index() > 0) {
        met.addAll(damageIn(group, e.index(), e.index()));
      }
    }
  }

  @Override
  public List<RestoredGroup> restore() {
    checkOpen();
    loadDamages();
    List<RestoredGroup> restored = new ArrayList<>();
    for (StoredGroup group : disk.groups()) {
      if (!group.isDestroyed() && !damages.containsKey(group.groupId())) {
        note(group, () -> restored.add(new RestoredGroup(group.groupId(), logOf(group))));
      }
    }
    damages.forEach(
        (groupId, damage) -> restored.add(new RestoredGroup(groupId, damage, selfIdOf(groupId))));
    return restored;
  }

  @Override
  public RestoredGroup restore(long groupId) {
    StoredGroup group = reading(groupId);
    if (damages.remove(groupId) == null) {
      throw new StoreException(Reason.NOT_FOUND, "group " + groupId + " has no fault");
    }
    note(
        group,
        () -> {
          readEnds(group);
          logOf(group);
        });
    String damage = damages.get(groupId);
    return damage == null
        ? new RestoredGroup(groupId, logOf(group))
        : new RestoredGroup(groupId, damage, group.selfId());
  }

  private int selfIdOf(long groupId) {
    StoredGroup group = disk.find(groupId);
    return group == null ? 0 : group.selfId();
  }

  private static RestoredLog logOf(StoredGroup group) {
    long commitIndex = group.commitIndex();
    LogStart start = group.origin().start();
    EntryHeader committed = group.holds(commitIndex) ? readHeader(group, commitIndex) : null;
    List<TermRun> runs = termRuns(group);
    for (long index = commitIndex + 1; index <= group.lastIndex(); index++) {
      readEntry(group, index);
    }
    return new RestoredLog(
        group.hardState(),
        group.selfId(),
        group.config(),
        group.configIndex(),
        start.id(),
        start.nextOffset(),
        start.maxTimestampMs(),
        runs,
        commitIndex,
        committed == null ? start.nextOffset() : committed.nextOffset(),
        committed == null ? start.maxTimestampMs() : committed.maxTimestampMs(),
        group.tail(commitIndex + 1),
        group.checkpoint());
  }

  private static List<TermRun> termRuns(StoredGroup group) {
    List<TermRun> runs = new ArrayList<>();
    long start = group.holds(group.lastIndex()) ? group.firstIndex() : 0;
    while (start != 0) {
      long term = readHeader(group, start).term();
      runs.add(new TermRun(start, term));
      start = firstIndex(group, start, header -> header.term() > term);
    }
    return runs;
  }

  @Override
  public List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    StoredGroup group = reading(groupId);
    checkHolds(group, fromIndex);
    if (toIndex < fromIndex) {
      throw new IllegalArgumentException("read from " + fromIndex + " to " + toIndex);
    }
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    for (long index = fromIndex; index <= Math.min(toIndex, group.lastIndex()); index++) {
      if (group.isEntryBad(index) && !found.isEmpty()) {
        break;
      }
      Entry entry = readEntry(group, index);
      bytes += entry.costBytes();
      if (bytes > maxBytes && !found.isEmpty()) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  @Override
  public Probe probe(long groupId, long fromIndex, long toIndex, long maxBytes) {
    checkOpen();
    long end = toIndex == Long.MAX_VALUE ? toIndex : toIndex + 1;
    StoredGroup group = disk.find(groupId);
    if (group == null) {
      return new Probe(end, List.of());
    }
    long first = Math.max(fromIndex, group.firstIndex());
    long last = Math.min(toIndex, group.lastIndex());
    long next = first;
    for (long bytes = 0; next <= last && (next == first || bytes < maxBytes); next++) {
      bytes += group.entry(next).costBytes();
    }
    return new Probe(next > last ? end : next, damageIn(group, first, next - 1));
  }

  private static List<Damage> damageIn(StoredGroup group, long fromIndex, long toIndex) {
    List<Damage> ranges = new ArrayList<>();
    long index = fromIndex;
    while (index <= toIndex) {
      long first = index;
      Flaw flaw = group.isEntryBad(index) ? group.entryFlaw(index) : group.headerFlaw(index);
      if (flaw != null) {
        while (index < toIndex && group.isBad(index + 1)) {
          index++;
        }
        ranges.add(
            new Damage(
                group.groupId(),
                first,
                index,
                String.valueOf(failure(flaw, group, first).getMessage())));
      }
      index++;
    }
    return ranges;
  }

  @Override
  public Optional<Checkpoint> checkpoint(long groupId) {
    return present(groupId).filter(group -> !group.isStateBad()).map(StoredGroup::checkpoint);
  }

  private Optional<StoredGroup> present(long groupId) {
    checkOpen();
    return Optional.ofNullable(disk.find(groupId)).filter(group -> !group.isDestroyed());
  }

  @Override
  public long term(long groupId) {
    return present(groupId).map(group -> group.hardState().term()).orElse(0L);
  }

  @Override
  public Optional<LogExtent> extent(long groupId) {
    return present(groupId)
        .map(group -> new LogExtent(group.firstIndex(), group.lastIndex(), group.commitIndex()));
  }

  @Override
  public EntryHeader header(long groupId, long index) {
    StoredGroup group = reading(groupId);
    checkHolds(group, index);
    return readHeader(group, index);
  }

  @Override
  public long indexOfOffset(long groupId, long offset) {
    StoredGroup group = reading(groupId);
    long last = group.lastIndex();
    if (!group.holds(last) || group.entry(last).nextOffset() <= offset) {
      return 0;
    }
    return firstIndex(group, group.firstIndex(), header -> header.nextOffset() > offset);
  }

  @Override
  public long indexOfTimestamp(long groupId, long timestampMs) {
    StoredGroup group = reading(groupId);
    return firstIndex(group, group.firstIndex(), header -> header.maxTimestampMs() >= timestampMs);
  }

  @Override
  public byte[] digest(long groupId, long fromIndex, long toIndex) {
    LogDigest digest = new LogDigest();
    StoredGroup group = reading(groupId);
    for (long index = fromIndex; index <= toIndex; index++) {
      checkHolds(group, index);
      digest.add(readEntry(group, index));
    }
    return digest.value();
  }

  /** A binary search that fails only if the answer depends on an unreadable header. */
  private static long firstIndex(StoredGroup group, long low, Predicate<EntryHeader> condition) {
    long below = low;
    long found = group.lastIndex() + 1;
    while (below < found) {
      long middle = below + (found - below) / 2;
      if (condition.test(group.entry(middle).header())) {
        found = middle;
      } else {
        below = middle + 1;
      }
    }
    if (found > low) {
      readHeader(group, found - 1);
    }
    return group.holds(found) ? readHeader(group, found).index() : 0;
  }

  private static Entry readEntry(StoredGroup group, long index) {
    Flaw flaw = group.entryFlaw(index);
    if (flaw != null) {
      throw failure(flaw, group, index);
    }
    return group.entry(index);
  }

  private static EntryHeader readHeader(StoredGroup group, long index) {
    return (group.isHeaderBad(index) ? readEntry(group, index) : group.entry(index)).header();
  }

  private static StoreException failure(Flaw flaw, StoredGroup group, long index) {
    return flaw.failure("group " + group.groupId() + ", index " + index).at(index);
  }

  private static void checkHolds(StoredGroup group, long index) {
    if (!group.holds(index)) {
      throw new StoreException(
          Reason.NOT_FOUND,
          "group "
              + group.groupId()
              + " holds "
              + group.firstIndex()
              + " to "
              + group.lastIndex()
              + ", not "
              + index);
    }
  }

  private StoredGroup reading(long groupId) {
    checkOpen();
    StoredGroup group = disk.find(groupId);
    if (group == null || group.isDestroyed()) {
      throw new StoreException(Reason.NOT_FOUND, "group " + groupId + " is not here");
    }
    return group;
  }

  private void checkOpen() {
    if (dead) {
      throw new IllegalStateException("the process with this store has ended");
    }
    if (closed) {
      throw new IllegalStateException("the store is closed");
    }
  }

  /** A step reads one group's log, and a position is the id of a group. */
  @Override
  public ScrubStep scrub(String position, int bytes, boolean isLastTry) {
    checkOpen();
    long from = position.isEmpty() ? 0 : Long.parseLong(position);
    for (StoredGroup group : disk.groups()) {
      if (group.groupId() >= from && !group.isDestroyed()) {
        long readBytes = 0;
        for (long index = group.firstIndex(); index <= group.lastIndex(); index++) {
          readBytes += group.entry(index).costBytes();
        }
        List<Damage> found = damageIn(group, group.firstIndex(), group.lastIndex());
        // A table tells only between which keys a bad block lies.
        for (Damage one : found) {
          met.add(
              new Damage(
                  one.groupId(),
                  Math.max(group.firstIndex(), one.fromIndex() - SCRUB_BLUR_ENTRIES),
                  Math.min(group.lastIndex(), one.toIndex() + SCRUB_BLUR_ENTRIES),
                  one.cause()));
        }
        return new ScrubStep(Long.toString(group.groupId() + 1), readBytes, found.size());
      }
    }
    return new ScrubStep(null, 0, 0);
  }

  @Override
  public List<Damage> takeDamage() {
    List<Damage> taken = List.copyOf(met);
    met.clear();
    return taken;
  }

  @Override
  public long openedRound() {
    return openedRound;
  }

  @Override
  public long syncedRound() {
    return disk.syncedRound();
  }

  @Override
  public long freeBytes() {
    checkOpen();
    return disk.freeBytes();
  }

  @Override
  public void close() {
    if (dead || closed) {
      return;
    }
    closed = true;
    disk.closed(failure != null);
  }
}
