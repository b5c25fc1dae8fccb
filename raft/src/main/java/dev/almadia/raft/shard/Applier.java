// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Effects;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.Invariant;
import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.raft.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to one Raft group's state machine, once each and in order, and decides
 * when to take a checkpoint. Shard thread only.
 *
 * <p>Entries come from the cache. At startup or after eviction they come from the store, one page
 * at a time. Each turn applies a bounded number.
 *
 * <p><b>A state ahead of the log.</b> After a reset, the leader's checkpoint may cover entries that
 * this log has yet to receive. They are committed, so the same entries will arrive, and are
 * skipped. Different entries can arrive only after {@code forceConfig}:
 *
 * <pre>
 *   leader 1   start 100, state of 150, lost with its quorum
 *   2          reset: log 101..120, state of 150; is forced to lead, and appends its own 121..
 * </pre>
 *
 * <p>The forced leader continues from its log's end ({@link #endAt}). Other replicas notice at
 * entry 150, whose term differs from the checkpoint's. They report a problem and stop serving.
 *
 * <p><b>Entries that were given up.</b> If a {@link StandIn} names a state, the machine takes that
 * state instead of the entries up to it. It first waits until those are committed here, so this
 * state is never ahead of the log.
 */
final class Applier {
  /** More would delay the other groups of the shard. */
  private static final int ENTRIES_PER_TURN_MAX = 1024;

  private static final long BYTES_PER_TURN_MAX = 4 * 1024 * 1024;

  /**
   * Many groups read at once after a crash, and share a bound; most of them have little to read.
   */
  private static final long PAGE_BYTES = 256 * 1024;

  /**
   * The checkpoint interval grows with the state's size, because each one writes the whole state.
   */
  private static final long PAUSE_STATES = 16;

  private static final long PAUSE_BYTES_MAX = 16 * 1024 * 1024;

  private final GroupSlot slot;
  private final StateMachine machine;
  private final TailCache.GroupTail tail;

  private long appliedIndex;
  private long appliedTerm;
  private boolean loading;
  private List<Entry> page = List.of();

  /** Index of the newest checkpoint that was given out. */
  private long savedIndex;

  private long savedBytes;
  private long bytesSinceSaved;

  /** The state came from outside of the log, and was not compared with it yet. */
  private boolean isForeign;

  /** Whether the state is unusable: it belongs to another log, or needs a newer version. */
  private boolean isLost;

  /** The next entry is this stand-in, and its state is to be read from the carrier. */
  private record Detour(Entry standIn, long carrierIndex, EntryId stateId) {}

  private @Nullable Detour detour;

  /** Index of the last state that came from a carrier. It is saved at once. */
  private long carriedIndex;

  Applier(GroupSlot slot, StateMachine machine, TailCache.GroupTail tail, RestoredLog restored) {
    this.slot = slot;
    this.machine = machine;
    this.tail = tail;
    this.appliedIndex = restored.prev().index();
    this.appliedTerm = restored.prev().term();
    Checkpoint checkpoint = restored.checkpoint();
    if (checkpoint != null) {
      restore(checkpoint);
    }
    Invariant.check(
        appliedIndex >= restored.prev().index(),
        "state of {}, the log starts behind {}",
        appliedIndex,
        restored.prev().index());
  }

  private void restore(Checkpoint checkpoint) {
    machine.restore(checkpoint.state());
    appliedIndex = checkpoint.index();
    appliedTerm = checkpoint.id().term();
    page = List.of();
    isForeign = true;
    saved(checkpoint);
  }

  private void saved(Checkpoint checkpoint) {
    savedIndex = checkpoint.index();
    savedBytes = checkpoint.state().length;
    bytesSinceSaved = 0;
  }

  /** The last index that the state machine has applied; 0 if its state is unusable. */
  long appliedIndex() {
    return isLost ? 0 : appliedIndex;
  }

  /** Whether the state machine needs all entries, so that the log must not be trimmed. */
  boolean keepsLog() {
    return machine.keepsLog();
  }

  /**
   * Whether a log that starts elsewhere can be taken, with the state that comes with it.
   *
   * @throws NewerVersionException if only a newer version can take it
   */
  boolean canTake(Message.ResetLog reset) {
    Checkpoint checkpoint = reset.checkpoint();
    return checkpoint != null
        && checkpoint.index() >= reset.start().index()
        && machine.canRestore(checkpoint.state());
  }

  /** Restarts the state for a log reset. The write of the reset also stores the state. */
  void reset(Effects.Reset reset) {
    Checkpoint checkpoint = reset.checkpoint();
    if (checkpoint == null) {
      throw new InvariantViolation("a machine lost the entries up to " + reset.start());
    }
    detour = null;
    isLost = false;
    restore(checkpoint);
  }

  /**
   * Accepts that the entries after this one are lost; new ones will replace them.
   *
   * @return whether the state was ahead, and must be stored as the state at this entry
   */
  boolean endAt(EntryId last) {
    if (isLost || appliedIndex <= last.index()) {
      return false;
    }
    appliedIndex = last.index();
    appliedTerm = last.term();
    isForeign = false;
    return true;
  }

  /** The state as it is now, to be kept by the caller. */
  Checkpoint takeCheckpoint() {
    Checkpoint checkpoint = checkpoint();
    saved(checkpoint);
    return checkpoint;
  }

  /** The state as it is now. */
  Checkpoint checkpoint() {
    Invariant.check(!keepsLog() && !isLost, "no checkpoint at {}", appliedIndex);
    return new Checkpoint(new EntryId(appliedTerm, appliedIndex), machine.checkpoint());
  }

  /** Whether the state has changed since the newest checkpoint. */
  boolean isChanged() {
    return !keepsLog() && !isLost && savedIndex != appliedIndex;
  }

  /** Whether the log has grown enough since the newest checkpoint to justify another one. */
  boolean isCheckpointDue() {
    return hasGrownBy(slot.limits().checkpointBytes())
        || (savedIndex < carriedIndex && isChanged());
  }

  /**
   * Whether so many bytes were applied since the newest checkpoint, or more if the state is large.
   */
  boolean hasGrownBy(long bytes) {
    long pauseBytes = Math.min(PAUSE_BYTES_MAX, PAUSE_STATES * savedBytes);
    return isChanged() && bytesSinceSaved >= Math.max(bytes, pauseBytes);
  }

  /** The lowest index of a checkpoint that will do for a log that starts after this index. */
  long checkpointIndexMin(long startIndex) {
    return Math.max(Math.max(startIndex, carriedIndex), machine.checkpointIndexMin());
  }

  /** Index of the newest checkpoint that was given out, 0 for none. */
  long savedIndex() {
    return savedIndex;
  }

  /**
   * Applies what it can up to the commit index.
   *
   * @return true if it stopped for fairness and should be called again soon
   */
  boolean advance(long commitIndex) {
    if (isForeign && commitIndex >= appliedIndex) {
      compareWithLog();
    }
    if (isLost) {
      return false;
    }
    int applied = 0;
    long bytes = 0;
    while (appliedIndex < commitIndex) {
      if (applied >= ENTRIES_PER_TURN_MAX || bytes >= BYTES_PER_TURN_MAX) {
        return true;
      }
      if (detour != null
          && commitIndex < detour.stateId().index()
          && mayReach(detour.stateId(), commitIndex)) {
        return false;
      }
      Entry entry =
          detour == null || mayReach(detour.stateId(), commitIndex) ? next() : detour.standIn();
      if (entry == null) {
        load(commitIndex);
        return false;
      }
      try {
        if (detour == null && entry.kind() != EntryKind.LOST) {
          apply(entry);
        } else {
          follow(entry, commitIndex);
        }
      } catch (NewerVersionException e) {
        // Half applied perhaps: nobody may ask for this state any more.
        isLost = true;
        slot.newer(e.found() + " at index " + entry.index());
        return false;
      }
      applied++;
      bytes += entry.costBytes();
      bytesSinceSaved += entry.costBytes();
    }
    page = List.of();
    return false;
  }

  private void apply(Entry entry) {
    Invariant.check(entry.index() == appliedIndex + 1, "applied out of order: {}", entry.index());
    machine.apply(entry);
    appliedIndex++;
    appliedTerm = entry.term();
  }

  /** Takes a stand-in, or the carrier that it names. That one may have been given up in turn. */
  private void follow(Entry entry, long commitIndex) {
    Detour taken = detour;
    Entry first = taken == null ? entry : taken.standIn();
    StandIn standIn = entry.kind() == EntryKind.LOST ? StandIn.of(entry) : null;
    Checkpoint state = standIn == null ? null : standIn.state();
    detour = null;
    if (standIn == null
        || state == null
        || !mayReach(state.id(), commitIndex)
        || (taken != null && !mayReach(taken.stateId(), commitIndex))) {
      apply(first);
    } else if (standIn.carrierIndex() > entry.index() || commitIndex < state.index()) {
      detour = new Detour(first, standIn.carrierIndex(), state.id());
    } else {
      machine.restore(state.state());
      appliedIndex = state.index();
      appliedTerm = state.id().term();
      carriedIndex = appliedIndex;
    }
  }

  /** False if this log will never have the entry, because an unsafe recovery has cut it off. */
  private boolean mayReach(EntryId id, long commitIndex) {
    return commitIndex >= id.index()
        ? slot.termAt(id.index()) == id.term()
        : slot.termAt(commitIndex) <= id.term() && !(slot.leads() && slot.lastIndex() < id.index());
  }

  private long nextIndex() {
    return detour == null ? appliedIndex + 1 : detour.carrierIndex();
  }

  /** See {@link RaftGroups#memory}. */
  ReplicaMemory memory(List<Long> indexes) {
    EntryLoader.Anchor start = slot.logStart();
    Map<Long, Long> terms = new TreeMap<>();
    indexes.stream()
        .filter(index -> index > start.id().index() && index <= slot.lastIndex())
        .forEach(index -> terms.put(index, slot.termAt(index)));
    return new ReplicaMemory(
        keepsLog() || isLost ? null : checkpoint(), start.id().index(), start.nextOffset(), terms);
  }

  private void compareWithLog() {
    isForeign = false;
    long term = slot.termAt(appliedIndex);
    if (term != appliedTerm) {
      isLost = true;
      slot.problem(
          "its derived state is of entry "
              + (appliedTerm + "/" + appliedIndex)
              + (", where the log has one of term " + term));
    }
  }

  private @Nullable Entry next() {
    long index = nextIndex();
    if (!page.isEmpty()) {
      long first = page.get(0).index();
      if (index >= first && index < first + page.size()) {
        return page.get((int) (index - first));
      }
      page = List.of();
    }
    Entry cached = tail.get(index);
    return cached == null ? slot.entryInMemory(index) : cached;
  }

  private void load(long commitIndex) {
    if (loading || slot.loads().isWaiting()) {
      return;
    }
    // What is committed may not be durable here yet: a leader can be the slowest of its quorum.
    long toIndex = Math.min(commitIndex, slot.durableIndex());
    if (toIndex >= nextIndex()) {
      loading =
          slot.loads()
              .read(
                  new EntryLoader.Page(
                      slot.groupId(), nextIndex(), toIndex, PAGE_BYTES, EntryLoader.Anchor.NONE),
                  this::loaded);
      if (!loading) {
        slot.loads().waitForRoom(machine.isVital());
      }
    }
  }

  /** If it failed, the next tick tries again. */
  private void loaded(EntryLoader.Loaded loaded) {
    loading = false;
    page = loaded.entries();
    StoreException failure = loaded.failure();
    if (failure != null) {
      slot.loads().report(failure);
    }
  }
}
