// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.disk;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import dev.almadia.raft.store.WriteRound;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The disk of a simulated machine. It outlives processes and fails as real disks do. It keeps the
 * contract of {@link dev.almadia.raft.store.LogStore} and guarantees no more than the real store.
 *
 * <p>The disk holds the readable state of each Raft group and an undo record for each unsynced
 * round. A power loss undoes some of these rounds, newest first.
 *
 * <p>Writes take effect immediately. {@link #writeNanos} gives the time that the caller must wait
 * before it writes, or before it reports the write. One thread.
 */
public final class SimDisk {
  private static final long ROW_COST_BYTES = 128;

  /** Corruption affects all rows in a table block of this size. */
  private static final long BLOCK_BYTES = 16 << 10;

  private final SimRandom random;
  private final DiskSpeed speed;
  private final SimSegments segments;
  private final long capacityBytes;
  private final TreeMap<Long, StoredGroup> groups = new TreeMap<>();
  private final Deque<Written> unsynced = new ArrayDeque<>();
  private final List<DiskWatcher> watchers = new ArrayList<>();
  private @Nullable SimLogStore opened;
  private @Nullable ContractBroken contractBroken;
  private String incarnation;
  private String clusterId = "";
  private SortedMap<Integer, String> formedWith = new TreeMap<>();
  private SortedMap<String, byte[]> notes = new TreeMap<>();

  /** Rounds that are there, counted over the disk's whole life. */
  private long rounds;

  private long usedBytes;
  private long ballastBytes;
  private long damagedRows;
  private boolean failNextWrite;
  private boolean failNextSync;
  private boolean logDamaged;
  private boolean isPutBack;

  /**
   * Whether a failed sync left data only in the page cache, marked clean, so that later syncs skip
   * it.
   */
  private boolean onlyShown;

  /** Whether such cache-only rounds precede synced ones. */
  private boolean hole;

  /** The round whose write failed, until it is decided what became of it. */
  private @Nullable WriteRound unsettled;

  private boolean unsettledSync;

  private record Written(List<GroupChange> changes, List<Rewrite> rewrites) {}

  public record Backup(
      String incarnation,
      SortedMap<Long, StoredGroup> groups,
      String clusterId,
      SortedMap<Integer, String> formedWith,
      SortedMap<String, byte[]> notes,
      Map<SimSegments.Name, byte[]> segments,
      long rounds,
      long usedBytes) {}

  /**
   * A new, empty disk.
   *
   * @param random chance of this disk
   * @param capacityBytes what it holds
   */
  public SimDisk(SimRandom random, long capacityBytes) {
    this.random = random.split("disk");
    this.speed = new DiskSpeed(random.split("disk speed"));
    this.segments = new SimSegments(random.split("segments"), this::freeBytes);
    this.capacityBytes = capacityBytes;
    this.incarnation = newIncarnation();
  }

  private String newIncarnation() {
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }

  /**
   * Opens the store. All content is durable afterwards, because the real store rewrites and syncs
   * everything not known to be synced.
   *
   * @throws StoreException LOCKED if a process has it open; CORRUPT if the write-ahead log is
   *     damaged; IO if the disk is full or failing
   */
  public SimLogStore open() {
    if (opened != null) {
      throw new StoreException(Reason.LOCKED, "the disk is in use by another process");
    }
    settle();
    if (logDamaged) {
      throw new StoreException(Reason.CORRUPT, "write-ahead log damaged; the disk is to be wiped");
    }
    if (isRefused(ROW_COST_BYTES, true)) {
      throw new StoreException(Reason.IO, "the store does not open: the disk refuses");
    }
    writeAnew();
    syncAll();
    SimLogStore store = new SimLogStore(this, rounds);
    rounds++;
    opened = store;
    store.loadDamages();
    return store;
  }

  /** The process with the store ends at once, as by kill -9: what was written stays. */
  public void processEnds() {
    if (opened != null) {
      opened.die();
      opened = null;
    }
    settle();
  }

  /**
   * Cuts the power and ends the process. A prefix of the unsynced rounds survives. A torn round
   * counts as lost, because the next start truncates it.
   */
  public void powerLoss() {
    processEnds();
    int kept =
        switch (random.below(3)) {
          case 0 -> 0;
          case 1 -> unsynced.size();
          default -> random.between(0, unsynced.size());
        };
    segments.powerLoss();
    logDamaged |= hole;
    loseBehind(kept);
    writeAnew();
    syncAll();
  }

  /** Replaces the disk with an empty one and ends the process that had it open. */
  public void wipe() {
    if (opened != null) {
      opened.die();
      opened = null;
    }
    unsettled = null;
    groups.clear();
    unsynced.clear();
    clusterId = "";
    formedWith = new TreeMap<>();
    notes = new TreeMap<>();
    rounds = 0;
    segments.putBack(Map.of());
    incarnation = newIncarnation();
    usedBytes = 0;
    logDamaged = false;
    onlyShown = false;
    hole = false;
    isPutBack = false;
    watchers.forEach(DiskWatcher::onWiped);
  }

  /** Copies the current content. The store may be open. */
  public Backup backup() {
    return new Backup(
        incarnation,
        copy(groups),
        clusterId,
        formedWith(),
        new TreeMap<>(notes),
        segments.backup(),
        rounds,
        usedBytes);
  }

  private static SortedMap<Long, StoredGroup> copy(SortedMap<Long, StoredGroup> groups) {
    SortedMap<Long, StoredGroup> copy = new TreeMap<>();
    groups.forEach((id, group) -> copy.put(id, group.copy()));
    return copy;
  }

  /** How many synced rounds a restore of this backup would lose. */
  public long roundsSince(Backup backup) {
    return Math.max(0, syncedRound() - backup.rounds());
  }

  /** Restores a backup. The store must be closed. */
  public void putBack(Backup backup) {
    if (opened != null || !backup.incarnation().equals(incarnation)) {
      throw new IllegalStateException("in use, or a backup of another disk");
    }
    unsettled = null;
    groups.clear();
    groups.putAll(copy(backup.groups()));
    clusterId = backup.clusterId();
    formedWith = new TreeMap<>(backup.formedWith());
    notes = new TreeMap<>(backup.notes());
    segments.putBack(backup.segments());
    rounds = backup.rounds();
    usedBytes = backup.usedBytes();
    isPutBack = true;
    onlyShown = false;
    hole = false;
    watchers.forEach(DiskWatcher::onPutBack);
    syncAll();
  }

  /** Whether a restore discarded data that the broker may have acknowledged. */
  public boolean isPutBack() {
    return isPutBack;
  }

  private void loseBehind(int kept) {
    while (unsynced.size() > kept) {
      Written round = unsynced.removeLast();
      for (int i = round.rewrites().size() - 1; i >= 0; i--) {
        Rewrite rewrite = round.rewrites().get(i);
        group(rewrite.groupId()).undo(rewrite);
        usedBytes -= bytesAdded(rewrite);
      }
      List<GroupChange> lost = round.changes();
      rounds--;
      for (GroupChange change : lost) {
        if (change.created()) {
          StoredGroup former = group(change.groupId()).former();
          if (former == null) {
            groups.remove(change.groupId());
          } else {
            groups.put(change.groupId(), former);
            usedBytes += bytes(former.entries());
          }
        } else {
          group(change.groupId()).undo(change);
        }
        usedBytes -= bytesAdded(change);
      }
      watchers.forEach(watcher -> watcher.onLost(lost));
    }
  }

  private StoredGroup group(long groupId) {
    StoredGroup group = groups.get(groupId);
    if (group == null) {
      throw new IllegalStateException("group " + groupId + " was never here");
    }
    return group;
  }

  /** Decides what became of a write that failed. */
  private void settle() {
    WriteRound round = unsettled;
    if (round == null) {
      return;
    }
    unsettled = null;
    if (!unsettledSync) {
      if (random.chance(0.5)) {
        apply(round, false);
      }
    } else if (random.chance(0.5)) {
      apply(round, false);
      onlyShown = true;
    } else {
      // A page whose sync failed may be marked clean and dropped: what it held is gone, and with
      // it all behind it, also rounds that were written before without sync.
      loseBehind(random.between(0, unsynced.size()));
      onlyShown = !unsynced.isEmpty();
    }
  }

  /** Called by the store of the process. */
  void write(WriteRound round, long expectedNumber, Set<Long> damaged) {
    check(round, expectedNumber, damaged);
    long bytes = bytes(round);
    if (isRefused(bytes, round.sync())) {
      unsettled = round;
      throw new StoreException(Reason.IO, "the disk refuses; the round's fate is unknown");
    }
    apply(round, round.sync());
  }

  /** Called by the store of the process: the process ends before the write returns. */
  void writeCutShort(WriteRound round, long expectedNumber, Set<Long> damaged) {
    check(round, expectedNumber, damaged);
    if (!isRefused(bytes(round), false) && random.chance(0.6)) {
      apply(round, round.sync() && random.chance(0.5));
    }
  }

  private boolean isRefused(long bytes, boolean sync) {
    boolean writeFails = failNextWrite || bytes > freeBytes();
    boolean syncFails = sync && failNextSync;
    unsettledSync = !writeFails && syncFails;
    failNextWrite = false;
    failNextSync &= !syncFails;
    return writeFails || syncFails;
  }

  private void check(WriteRound round, long expectedNumber, Set<Long> damaged) {
    try {
      if (round.number() != expectedNumber) {
        throw new ContractBroken("round " + round.number() + ", expected " + expectedNumber);
      }
      Set<Long> seen = new LinkedHashSet<>();
      for (GroupWrite write : round.groups()) {
        long groupId = write.groupId();
        ContractBroken.check(seen.add(groupId), groupId, "is twice in one round");
        ContractBroken.check(
            write.reset() == null || round.sync(), groupId, "is reset in an unsynced round");
        StoredGroup.check(groups.get(groupId), write, damaged.contains(groupId));
      }
      for (Repair repair : round.repairs()) {
        for (Entry copy : repair.entries()) {
          ContractBroken.check(
              copy.isIntact(repair.groupId()), repair.groupId(), "the copy ", copy, " is damaged");
        }
      }
    } catch (ContractBroken e) {
      noteBroken(e);
      throw e;
    }
  }

  void noteBroken(ContractBroken broken) {
    contractBroken = contractBroken == null ? broken : contractBroken;
  }

  private void apply(WriteRound round, boolean synced) {
    List<GroupChange> changes = new ArrayList<>(round.groups().size());
    for (GroupWrite write : round.groups()) {
      StoredGroup group = groups.get(write.groupId());
      if (write.create() != null) {
        // What a destroyed one has is nothing; a damaged one is replaced with all that it has.
        usedBytes -= group == null ? 0 : bytes(group.entries());
        group = new StoredGroup(write.groupId(), write.create(), group);
        groups.put(write.groupId(), group);
      }
      GroupChange change = group(write.groupId()).apply(write);
      usedBytes += bytesAdded(change);
      changes.add(change);
    }
    List<Rewrite> rewrites = new ArrayList<>();
    for (Repair repair : round.repairs()) {
      if (groups.containsKey(repair.groupId())) {
        rewrites.addAll(group(repair.groupId()).repair(repair));
      }
    }
    rewrites.forEach(rewrite -> usedBytes += bytesAdded(rewrite));
    unsynced.add(new Written(changes, rewrites));
    rounds++;
    if (synced) {
      markAllSynced();
    }
    watchers.forEach(watcher -> watcher.onRound(changes, synced));
    watchers.forEach(watcher -> rewrites.forEach(watcher::onRewritten));
  }

  private void markAllSynced() {
    hole |= onlyShown;
    for (Written round : unsynced) {
      for (GroupChange change : round.changes()) {
        group(change.groupId()).markSynced();
      }
    }
    unsynced.clear();
  }

  /** Rewrites all content, including pages that are marked clean. */
  private void writeAnew() {
    onlyShown = false;
  }

  /** Makes all content durable, except pages skipped after a failed sync. */
  private void syncAll() {
    hole |= onlyShown;
    unsynced.clear();
    groups.values().forEach(StoredGroup::markSynced);
    watchers.forEach(DiskWatcher::onSynced);
  }

  /** The store of the process ends in good order. */
  void closed(boolean failed) {
    opened = null;
    if (!failed) {
      if (isRefused(0, true)) {
        throw new StoreException(Reason.IO, "cannot sync at the end");
      }
      syncAll();
    }
  }

  private static long bytes(WriteRound round) {
    long bytes = ROW_COST_BYTES;
    for (GroupWrite write : round.groups()) {
      Checkpoint checkpoint = write.checkpoint();
      bytes += ROW_COST_BYTES + bytes(write.entries());
      bytes += checkpoint == null ? 0 : ROW_COST_BYTES + checkpoint.state().length;
    }
    for (Repair repair : round.repairs()) {
      bytes += bytes(repair.entries());
    }
    return bytes;
  }

  private static long bytesAdded(Rewrite rewrite) {
    return (long) rewrite.after().header().payloadBytes()
        - rewrite.before().header().payloadBytes();
  }

  private static long bytesAdded(GroupChange change) {
    return bytes(change.appended()) - bytes(change.removed()) - bytes(change.removedBelow());
  }

  private static long bytes(List<Entry> entries) {
    long bytes = 0;
    for (Entry entry : entries) {
      bytes += ROW_COST_BYTES + entry.header().payloadBytes();
    }
    return bytes;
  }

  /** Made with the disk; another one after {@link #wipe}. */
  public String incarnation() {
    return incarnation;
  }

  /** The cluster that its broker belongs to; empty as long as that is not known. */
  public String clusterId() {
    return clusterId;
  }

  /**
   * Keeps the cluster's id for ever; on stable storage when it returns.
   *
   * @throws StoreException WRONG_DIRECTORY if it has another one already
   */
  public void setClusterId(String id) {
    if (id.isEmpty()) {
      throw new IllegalArgumentException("not a cluster id: " + id);
    }
    if (!clusterId.isEmpty() && !clusterId.equals(id)) {
      throw new StoreException(
          Reason.WRONG_DIRECTORY,
          "the disk belongs to cluster " + clusterId + ", this is cluster " + id);
    }
    clusterId = id;
  }

  /** Brokers that its broker formed the cluster with and their incarnations. */
  public SortedMap<Integer, String> formedWith() {
    return new TreeMap<>(formedWith);
  }

  /** Keeps who formed the cluster; on stable storage when it returns. */
  public void setFormedWith(SortedMap<Integer, String> incarnations) {
    formedWith = new TreeMap<>(incarnations);
  }

  /** Reads a small named value of the broker; null if absent. */
  public byte @Nullable [] note(String name) {
    return notes.get(name);
  }

  /** Durably stores a small named value. */
  public void keepNote(String name, byte[] content) {
    notes.put(name, content);
  }

  /** The last round that no power loss takes. */
  long syncedRound() {
    return rounds - unsynced.size();
  }

  /** The next write fails. The process cannot know what became of the round. */
  public void failNextWrite() {
    failNextWrite = true;
  }

  /**
   * Makes the next sync fail. If the round is lost, earlier unsynced rounds may be lost too. If it
   * survives, it is only in the page cache and must be rewritten before a sync covers it.
   */
  public void failNextSync() {
    failNextSync = true;
  }

  /** Fills the disk, so that every write fails. */
  public void fill() {
    fill(0);
  }

  /** Fills the disk, leaving this many bytes free. */
  public void fill(long remainingBytes) {
    ballastBytes = Math.max(0, capacityBytes - usedBytes - segments.bytes() - remainingBytes);
  }

  public void free() {
    ballastBytes = 0;
  }

  public void slow(int factor) {
    speed.slow(factor);
  }

  public void normal() {
    speed.slow(1);
  }

  /** The next start finds the write-ahead log damaged and refuses. */
  public void damageLog() {
    logDamaged = true;
  }

  public boolean isLogDamaged() {
    return logDamaged;
  }

  /** Takes {@link #damageLog} back, as if the damage had been in a cable. */
  public void mendLog() {
    logDamaged = false;
  }

  /**
   * Does what a repair does to a journal that is lost from the moment of this backup on. The notes
   * stay, and each replica forgets its vote. The store must be closed.
   *
   * @param skippedRounds how far the rounds go on beyond the last one
   */
  public void repairLog(Backup intact, long skippedRounds) {
    Backup now = backup();
    putBack(
        new Backup(
            incarnation,
            intact.groups(),
            clusterId,
            formedWith,
            notes,
            now.segments(),
            rounds + skippedRounds,
            intact.usedBytes()));
    isPutBack = false;
    logDamaged = false;
    groups.values().forEach(StoredGroup::forgetVote);
  }

  /** Reverts pending failures, passing read errors, filled space and slowness. Corruption stays. */
  public void heal() {
    failNextWrite = false;
    failNextSync = false;
    free();
    normal();
    endPassingErrors();
  }

  /** Makes the row with an entry's payload unreadable. Its header has another row. */
  public void damagePayload(long groupId, long index, Flaw flaw) {
    group(groupId).harm(index, false, flaw);
    damagedRows++;
  }

  /** Makes the row of an entry's header unreadable. The row with the payload has a copy. */
  public void damageHeader(long groupId, long index, Flaw flaw) {
    group(groupId).harm(index, true, flaw);
    damagedRows++;
  }

  /** Makes the checkpoint of a group unreadable, so that its replica never starts again. */
  public void damageState(long groupId) {
    group(groupId).harmState();
  }

  /** How often a row was damaged, over the whole life of the disk. */
  public long damagedRows() {
    return damagedRows;
  }

  /** Ends each {@link Flaw#PASSING_ERROR}. */
  public void endPassingErrors() {
    groups.values().forEach(StoredGroup::endPassingErrors);
    segments.endPassingErrors();
  }

  /**
   * One bit of a table changes. Reads of the block around it give CORRUPT: one entry or some
   * neighbours of one group, all of which the filter allows; either the whole entries or the
   * headers alone.
   *
   * @return whether there was anything that may be harmed
   */
  public boolean flipBit(EntryFilter filter) {
    long count = 0;
    for (StoredGroup group : groups.values()) {
      count += countHarmable(group, filter);
    }
    if (count == 0) {
      return false;
    }
    long chosen = random.below(count);
    for (StoredGroup group : groups.values()) {
      for (long index = group.firstIndex(); index <= group.lastIndex(); index++) {
        if (filter.mayHarm(group.groupId(), index) && chosen-- == 0) {
          harm(group, index, filter);
          return true;
        }
      }
    }
    throw new IllegalStateException("the filter changes its mind");
  }

  private static long countHarmable(StoredGroup group, EntryFilter filter) {
    long count = 0;
    for (long index = group.firstIndex(); index <= group.lastIndex(); index++) {
      count += filter.mayHarm(group.groupId(), index) ? 1 : 0;
    }
    return count;
  }

  private void harm(StoredGroup group, long index, EntryFilter filter) {
    boolean header = random.chance(0.25);
    long bytes = 0;
    long first = index - random.below(4);
    for (long i = Math.max(group.firstIndex(), first);
        i <= Math.min(group.lastIndex(), first + 4);
        i++) {
      bytes += ROW_COST_BYTES + (header ? 0 : group.entry(i).header().payloadBytes());
      if (i == index || (bytes <= BLOCK_BYTES && filter.mayHarm(group.groupId(), i))) {
        group.harm(i, header, Flaw.WRONG_BYTES);
        damagedRows++;
      }
    }
  }

  /** Draws the duration of a round. Call it once per round, since it advances the generator. */
  public long writeNanos(WriteRound round) {
    return speed.nanos(bytes(round), round.sync());
  }

  public long freeBytes() {
    return Math.max(0, capacityBytes - usedBytes - segments.bytes() - ballastBytes);
  }

  public SimSegments segments() {
    return segments;
  }

  /** Registers an observer of all later changes. */
  public void watch(DiskWatcher watcher) {
    watchers.add(watcher);
  }

  /** The first rule of the store's contract that its user broke; null if none. */
  public @Nullable ContractBroken contractBroken() {
    return contractBroken;
  }

  /** Groups by id, the destroyed ones included; live. */
  public Collection<StoredGroup> groups() {
    return Collections.unmodifiableCollection(groups.values());
  }

  /** The group, also a destroyed one; null if it was never here. */
  public @Nullable StoredGroup find(long groupId) {
    return groups.get(groupId);
  }

  /** Rounds that a power loss may take. */
  public int unsyncedRounds() {
    return unsynced.size();
  }
}
