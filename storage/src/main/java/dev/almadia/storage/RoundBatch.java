// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.LogReset;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.Repair;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.WriteRound;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Turns a round into one journal record and the resulting group states. It also checks the
 * contract; otherwise a gap, a falling term or a truncation of committed entries would be found
 * only after the acknowledgement.
 *
 * <p>Log writer thread only.
 */
final class RoundBatch {
  /** Trimmed entries may reach a fifth of the retained ones before their headers are deleted. */
  private static final int GONE_SHARE = 5;

  /**
   * A log gets at most one range delete for so many entries, because each slows all reads of
   * headers.
   */
  static final int DELETE_STEP_ENTRIES = 256;

  private final RocksFiles files;
  private final Map<Long, GroupState> states;
  private final Map<Long, GroupFault> faults;
  private final Map<Long, GroupState> changed = new HashMap<>();
  private final Map<Long, Long> freed = new HashMap<>();
  private final RoundRecord record = new RoundRecord();
  private int entries;
  private int largestPayloadBytes;
  private boolean removesRows;
  private boolean revives;

  /**
   * Makes an empty one.
   *
   * @param states the groups as they are on disk
   * @param faults why some of them cannot be used, and others whose state is not known
   */
  RoundBatch(RocksFiles files, Map<Long, GroupState> states, Map<Long, GroupFault> faults) {
    this.files = files;
    this.states = states;
    this.faults = faults;
  }

  /** Replaces the content by this round. */
  void fill(WriteRound round, RoundStamp stamp, PayloadFiles payloads) {
    clear();
    record.begin(stamp);
    payloads.addSteps(record, round);
    for (GroupWrite write : round.groups()) {
      StoreErrors.check(
          write.reset() == null || round.sync(), write.groupId(), "is reset in an unsynced round");
      add(write);
    }
    for (Repair repair : round.repairs()) {
      add(repair, round, payloads.hasFormat());
    }
  }

  /**
   * Adds the repaired entries that still fit the log. It writes them as moves, which keeps them out
   * of the payload files, unless the format is that of version 0.1, which cannot replay a move.
   */
  private void add(Repair repair, WriteRound round, boolean canMove) {
    long groupId = repair.groupId();
    GroupState before = states.get(groupId);
    GroupFault fault = faults.get(groupId);
    if (before == null || (fault != null && fault.isNewer())) {
      return;
    }
    GroupState after = changed.getOrDefault(groupId, before);
    long endIndex = before.meta().selfId() == repair.replicaId() ? before.lastIndex() + 1 : 0;
    // The round's own writes are checked too, because the stored headers do not show yet what they
    // replace.
    for (GroupWrite write : round.groups()) {
      if (write.groupId() == groupId && (write.create() != null || write.reset() != null)) {
        return;
      }
      if (write.groupId() == groupId && write.truncateFrom() > 0) {
        endIndex = Math.min(endIndex, write.truncateFrom());
      }
    }
    for (Entry entry : repair.entries()) {
      if (entry.index() < endIndex
          && after.holds(entry.index())
          && entry.isIntact(groupId)
          && fits(groupId, entry)) {
        if (canMove) {
          record.move(files.logOf(groupId), groupId, entry);
        } else {
          record.append(files.logOf(groupId), groupId, entry);
        }
        // A repair counts as a removal, so that no reader pairs the former header with a stand-in.
        removesRows = true;
      }
    }
  }

  private boolean fits(long groupId, Entry entry) {
    try {
      return entry.mayReplace(HeaderTable.one(files, groupId, entry.index()).header());
    } catch (StoreException e) {
      return StoreErrors.isDamage(e);
    }
  }

  private void clear() {
    changed.clear();
    freed.clear();
    entries = 0;
    largestPayloadBytes = 0;
    removesRows = false;
    revives = false;
  }

  private void add(GroupWrite write) {
    long groupId = write.groupId();
    StoreErrors.check(groupId >= 0, groupId, "group ids are not negative");
    StoreErrors.check(!changed.containsKey(groupId), groupId, "is twice in one round");
    GroupState before = states.get(groupId);
    GroupState state = before;
    if (faults.containsKey(groupId)) {
      state = replaceDamaged(write, state);
    } else if (write.create() != null) {
      state =
          create(
              groupId, state == null ? MetaRows.tombstone(files, groupId) : state, write.create());
    }
    if (state == null || state.meta().destroyed()) {
      throw new IllegalStateException("group " + groupId + ": does not exist");
    }
    if (write.destroy()) {
      state = destroy(groupId, state);
    } else {
      state = addHardState(write, state);
      state = reset(write, state);
      state = truncate(write, state);
      for (Entry entry : write.entries()) {
        state = append(groupId, state, entry);
      }
      state = addCommit(write, state);
      state = moveStart(write, state);
      state = putCheckpoint(write, state);
    }
    putMeta(groupId, before, state);
    changed.put(groupId, state);
  }

  /**
   * Creates a replica. After a tombstone it must be of a later life, because the destroyed
   * replica's votes and entries are gone.
   */
  private GroupState create(long groupId, @Nullable GroupState former, NewReplica replica) {
    if (former != null) {
      revives = true;
      int formerId = former.meta().selfId();
      StoreErrors.check(
          former.meta().destroyed(), groupId, "exists, as replica " + ReplicaId.show(formerId));
      StoreErrors.check(
          ReplicaId.life(replica.selfId()) > ReplicaId.life(formerId),
          groupId,
          ("existed as replica " + ReplicaId.show(formerId))
              + (" and cannot come back as " + ReplicaId.show(replica.selfId())));
    }
    return GroupState.empty(GroupMeta.created(replica));
  }

  /**
   * A damaged replica is destroyed, or replaced by a later life. If even its life is unreadable,
   * the write must name it.
   */
  private @Nullable GroupState replaceDamaged(GroupWrite write, @Nullable GroupState former) {
    long groupId = write.groupId();
    NewReplica replica = write.create();
    StoreErrors.check(
        replica != null || write.destroy(), groupId, "cannot be written: " + faults.get(groupId));
    if (replica == null) {
      StoreErrors.check(former != null, groupId, "is destroyed, but nobody says as which life");
      return former;
    }
    int life = ReplicaId.life(replica.selfId());
    int formerLife = former == null ? 0 : ReplicaId.life(former.meta().selfId());
    StoreErrors.check(
        life > formerLife || (write.destroy() && life == formerLife),
        groupId,
        "is damaged, and cannot come back as " + ReplicaId.show(replica.selfId()));
    revives = true;
    deleteAllRows(groupId);
    return GroupState.empty(GroupMeta.created(replica));
  }

  private GroupState destroy(long groupId, GroupState state) {
    deleteAllRows(groupId);
    freed.put(groupId, Long.MAX_VALUE);
    return GroupState.empty(state.meta().withDestroyed());
  }

  private void deleteAllRows(long groupId) {
    deleteRows(files.logOf(groupId), groupId, 0, Long.MAX_VALUE);
    deleteRows(RocksFiles.HEADERS, groupId, 0, Long.MAX_VALUE);
    record.delete(RocksFiles.STATE, Keys.state(groupId));
  }

  /** Deletes rows with one range delete, however many they are. */
  private void deleteRows(int family, long groupId, long fromIndex, long endIndex) {
    record.deleteRange(family, Keys.entry(groupId, fromIndex), Keys.entry(groupId, endIndex));
    removesRows = true;
  }

  private GroupState reset(GroupWrite write, GroupState state) {
    LogReset reset = write.reset();
    if (reset == null) {
      return state;
    }
    long groupId = write.groupId();
    StoreErrors.check(
        reset.start().index() > state.meta().commitIndex(),
        groupId,
        "reset to " + reset.start() + ", but " + state.meta().commitIndex() + " is committed");
    StoreErrors.check(
        reset.configIndex() <= reset.start().index(), groupId, "configuration behind " + reset);
    StoreErrors.check(write.truncateFrom() == 0, groupId, "reset and truncation in one write");
    deleteAllRows(groupId);
    freed.put(groupId, reset.start().index() + 1);
    return GroupState.empty(state.meta().withReset(reset));
  }

  private GroupState moveStart(GroupWrite write, GroupState state) {
    LogStart start = write.logStart();
    if (start == null || start.index() <= state.meta().prev().index()) {
      return state;
    }
    long groupId = write.groupId();
    StoreErrors.check(
        start.index() <= state.meta().commitIndex(),
        groupId,
        "start at " + start + ", but only " + state.meta().commitIndex() + " is committed");
    GroupState before = states.get(groupId);
    StoreErrors.check(
        before != null
            && write.reset() == null
            && before.holds(start.index())
            && (write.truncateFrom() == 0 || start.index() < write.truncateFrom()),
        groupId,
        "start at " + start + ", which is not stored");
    checkPlace(groupId, start);
    if (start.index() / DELETE_STEP_ENTRIES > state.meta().prev().index() / DELETE_STEP_ENTRIES
        && isWorthDelete(groupId, start.index() + 1)) {
      // The delete starts at index 0, so that it makes the deletes of earlier trims unnecessary.
      deleteRows(RocksFiles.HEADERS, groupId, 0, start.index() + 1);
    }
    freed.put(groupId, start.index() + 1);
    return state.withMeta(state.meta().withStart(start));
  }

  /**
   * Whether to delete trimmed headers; nothing reads below a log's start. Headers share files with
   * other Raft groups, and are deleted once the trimmed share is large. Entries are removed as
   * whole files instead. A delete would make each new file overlap all older ones of its Raft
   * group, and compactions would rewrite the whole log.
   */
  private boolean isWorthDelete(long groupId, long firstIndex) {
    long goneBytes = LogSpace.ofEntries(files, groupId, 0, firstIndex);
    long keptBytes = LogSpace.ofEntries(files, groupId, firstIndex, Long.MAX_VALUE);
    return goneBytes >= keptBytes / GONE_SHARE;
  }

  private void checkPlace(long groupId, LogStart start) {
    EntryHeader last;
    try {
      last = HeaderTable.one(files, groupId, start.index()).header();
    } catch (StoreException e) {
      // An unreadable header is not checked: the trim removes its entry anyway, and is committed.
      return;
    }

    StoreErrors.check(
        last.term() == start.id().term()
            && last.nextOffset() == start.nextOffset()
            && last.maxTimestampMs() == start.maxTimestampMs(),
        groupId,
        "start at " + start + ", but there is " + last);
  }

  private static GroupState addHardState(GroupWrite write, GroupState state) {
    if (write.hardState() == null) {
      return state;
    }
    StoreErrors.check(
        write.hardState().term() >= state.meta().hardState().term(),
        write.groupId(),
        "term fell from " + state.meta().hardState() + " to " + write.hardState());
    return state.withMeta(state.meta().withHardState(write.hardState()));
  }

  /**
   * Deletes a log's end. It reads the last index once, so that its own deletes cannot move the
   * bound and leave entries behind.
   */
  private GroupState truncate(GroupWrite write, GroupState state) {
    long fromIndex = write.truncateFrom();
    long lastIndex = state.lastIndex();
    if (fromIndex == 0) {
      return state;
    }
    long groupId = write.groupId();
    StoreErrors.check(
        fromIndex > state.meta().commitIndex(),
        groupId,
        "truncation from " + fromIndex + ", but " + state.meta().commitIndex() + " is committed");
    if (fromIndex > lastIndex) {
      return state;
    }
    removesRows = true;
    GroupState kept =
        GroupState.empty(state.meta().withoutConfigsFrom(fromIndex))
            .withCheckpoint(state.checkpointIndex());
    if (fromIndex > state.firstIndex()) {
      try {
        kept = kept.withLast(HeaderTable.one(files, groupId, fromIndex - 1).header());
      } catch (StoreException e) {
        if (write.entries().isEmpty()) {
          throw e;
        }
        files.damage().add(groupId, e, fromIndex - 1);
        kept = kept.withLastIndex(fromIndex - 1);
      }
    }
    for (long index = fromIndex; index <= lastIndex; index++) {
      byte[] key = Keys.entry(groupId, index);
      record.delete(files.logOf(groupId), key);
      record.delete(RocksFiles.HEADERS, key);
    }
    return kept;
  }

  // hot path
  private GroupState append(long groupId, GroupState state, Entry entry) {
    EntryHeader header = entry.header();
    if (!follows(header, state)) {
      throw new IllegalStateException(
          "group " + groupId + ": entry " + entry + " does not follow " + state);
    }
    record.append(files.logOf(groupId), groupId, entry);
    entries++;
    largestPayloadBytes = Math.max(largestPayloadBytes, entry.payload().length);
    GroupState grown = state.withLast(header);
    return header.kind() == EntryKind.CONFIG ? addConfig(groupId, grown, entry) : grown;
  }

  /** Whether an entry follows without a gap, and neither term, offset nor timestamp falls. */
  private static boolean follows(EntryHeader header, GroupState state) {
    EntryId last = state.last();
    return header.index() == last.index() + 1
        && header.term() >= last.term()
        && header.nextOffset() >= state.lastNextOffset()
        && (header.maxTimestampMs() >= state.lastTimestampMs() || last.index() == 0);
  }

  private static GroupState addConfig(long groupId, GroupState state, Entry entry) {
    try {
      GroupConfig config = GroupConfigCodec.decode(entry.payload());
      return state.withMeta(state.meta().withConfig(new PlacedConfig(entry.index(), config)));
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException("group " + groupId + ": entry " + entry, e);
    }
  }

  private static GroupState addCommit(GroupWrite write, GroupState state) {
    long commitIndex = Math.min(write.commitIndex(), state.lastIndex());
    return commitIndex <= state.meta().commitIndex()
        ? state
        : state.withMeta(state.meta().withCommitIndex(commitIndex));
  }

  /**
   * Writes the checkpoint, and checks that a trimmed log has one at or after its start. Otherwise
   * the state that was derived from the trimmed entries would be lost.
   */
  private GroupState putCheckpoint(GroupWrite write, GroupState before) {
    GroupState state = before;
    long groupId = write.groupId();
    Checkpoint checkpoint = write.checkpoint();
    if (checkpoint != null) {
      StoreErrors.check(
          write.reset() != null || checkpoint.index() <= state.lastIndex(),
          groupId,
          checkpoint + ", but the log ends at " + state.last());
      byte[] row = CheckpointCodec.encode(groupId, checkpoint);
      record.put(RocksFiles.STATE, Keys.state(groupId), row);
      state = state.withCheckpoint(checkpoint.index());
    }
    long startIndex = state.meta().prev().index();
    if (state.checkpointIndex() < startIndex) {
      throw new IllegalStateException(
          ("group " + groupId + ": starts at " + startIndex)
              + (", its checkpoint is of " + state.checkpointIndex()));
    }
    return state;
  }

  private void putMeta(long groupId, @Nullable GroupState before, GroupState after) {
    if (before == null || !before.meta().equals(after.meta())) {
      record.put(RocksFiles.META, Keys.group(groupId), after.meta().encode(groupId));
    }
  }

  /** Returns the round as bytes. Call it once, after the batch is filled. */
  ByteBuffer seal() {
    return record.seal();
  }

  /** States of the round's groups once it is written. */
  Map<Long, GroupState> changed() {
    return changed;
  }

  /** For each group that has lost rows at its start, the first index that may still be there. */
  Map<Long, Long> freed() {
    return freed;
  }

  /** Whether the round removes rows, so that a reader may see less than its bounds say. */
  boolean removesRows() {
    return removesRows;
  }

  /** Whether a group that was destroyed begins anew. */
  boolean revives() {
    return revives;
  }

  /** Whether the round appends entries, and takes nothing away. */
  boolean onlyAppends() {
    return entries > 0 && record.onlyPuts() && !removesRows && freed.isEmpty() && !revives;
  }

  int entries() {
    return entries;
  }

  int largestPayloadBytes() {
    return largestPayloadBytes;
  }
}
