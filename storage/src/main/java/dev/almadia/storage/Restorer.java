// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.RestoredLog;
import dev.almadia.raft.store.ReadBuffers;
import dev.almadia.raft.store.RestoredGroup;
import dev.almadia.raft.store.StoreException;
import dev.almadia.raft.store.StoreException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Finds all Raft groups of an opened store, with a few seeks per group however long its log is. A
 * fault is recorded for its group and does not affect the others.
 */
final class Restorer {
  private final RocksFiles files;
  private final EntryReader reader;
  private final Map<Long, GroupState> states;
  private final Map<Long, GroupFault> faults;

  /** Starts with the groups that are already known. A store that was just opened has none. */
  Restorer(RocksFiles files, Map<Long, GroupState> states, Map<Long, GroupFault> faults) {
    this.files = files;
    this.reader = new EntryReader(files);
    this.states = new TreeMap<>(states);
    this.faults = new TreeMap<>(faults);
  }

  /**
   * Reads the bounds of all groups.
   *
   * @throws StoreException CORRUPT if the list of groups cannot be read
   */
  void load() {
    MetaRows.forEach(files, this::load);
    TreeSet<Long> known = new TreeSet<>(faults.keySet());
    known.addAll(states.keySet());
    findOrphans(files.headers(), "headers", known);
    for (ColumnFamilyHandle log : files.logs()) {
      findOrphans(
          log,
          "log",
          known.stream().filter(groupId -> files.log(groupId).getID() == log.getID()).toList());
    }
  }

  private void load(long groupId, byte[] row) {
    GroupMeta meta;
    try {
      meta = GroupMeta.decode(row, groupId);
    } catch (NewerVersionException e) {
      faults.put(groupId, new GroupFault(e.found(), true));
      return;
    } catch (IllegalArgumentException e) {
      faults.put(groupId, GroupFault.damage("meta record: " + e.getMessage()));
      return;
    }
    if (!meta.destroyed()) {
      load(groupId, meta);
    }
  }

  /** Reads the bounds of one group. */
  void load(long groupId, GroupMeta meta) {
    try {
      states.put(groupId, stateOf(groupId, meta));
    } catch (StoreException e) {
      GroupState state = boundsOf(groupId, meta);
      states.put(groupId, state);
      addFault(groupId, state, e);
    }
  }

  /** The bounds of a damaged group. It keeps its life and indexes, so that it can be repaired. */
  private GroupState boundsOf(long groupId, GroupMeta meta) {
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      return GroupState.empty(meta)
          .withLastIndex(Math.max(meta.prev().index(), headers.lastIndex()));
    } catch (StoreException e) {
      return GroupState.empty(meta).withLastIndex(meta.commitIndex());
    }
  }

  private void addFault(long groupId, GroupState state, StoreException failure) {
    faults.put(groupId, GroupFault.of(failure));
    long index = failure.index();
    if (state.holds(index)) {
      // Damage in the uncommitted tail is reported up to the log's end, because the group needs all
      // those entries to start.
      files
          .damage()
          .add(groupId, failure, index > state.meta().commitIndex() ? state.lastIndex() : index);
    }
  }

  private GroupState stateOf(long groupId, GroupMeta meta) {
    GroupState empty = GroupState.empty(meta);

    Checkpoint checkpoint = checkpointOf(groupId, meta);
    if (checkpoint != null) {
      empty = empty.withCheckpoint(checkpoint.index());
    }
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      long prevIndex = meta.prev().index();
      // The last index is at least the start, because trimmed rows may still lie below it.
      long lastIndex = Math.max(prevIndex, headers.lastIndex());
      if (reader.hasRowAfter(groupId, lastIndex)) {
        long lastLogIndex = Math.max(prevIndex, reader.lastIndex(groupId));
        throw StoreErrors.corrupt(
            groupId, lastIndex + 1, "headers end at " + lastIndex + ", entries at " + lastLogIndex);
      }
      if (lastIndex < meta.commitIndex()) {
        throw StoreErrors.corrupt(
            groupId, lastIndex + 1, "entry is missing; committed up to " + meta.commitIndex());
      }
      if (lastIndex == prevIndex) {
        return empty;
      }
      EntryHeader first = headers.get(empty.firstIndex());
      GroupState state = empty.withLast(headers.get(lastIndex));
      if (first.term() > state.last().term()) {
        throw StoreErrors.corrupt(groupId, lastIndex, "term falls");
      }
      if (checkpoint != null && state.holds(checkpoint.index())) {
        long term = headers.get(checkpoint.index()).term();
        if (term != checkpoint.id().term()) {
          throw StoreErrors.corrupt(
              groupId, checkpoint.index(), checkpoint + ", but the entry is of term " + term);
        }
      }
      return state;
    }
  }

  /**
   * The group's checkpoint. An unreadable one is ignored if the log was never trimmed, because the
   * entries give the same state.
   */
  @Nullable Checkpoint checkpointOf(long groupId, GroupMeta meta) {
    long startIndex = meta.prev().index();
    try {
      byte[] row = files.get(RocksFiles.STATE, Keys.state(groupId));
      Checkpoint checkpoint = row == null ? null : CheckpointCodec.decode(groupId, row);
      if (startIndex > 0 && (checkpoint == null || checkpoint.index() < startIndex)) {
        throw StoreErrors.corrupt(
            groupId, startIndex, "entries up to here are gone, and there is no checkpoint of them");
      }
      return checkpoint;
    } catch (NewerVersionException e) {
      throw new StoreException(Reason.NEWER_VERSION, e.found(), e);
    } catch (IllegalArgumentException e) {
      if (startIndex > 0) {
        throw StoreErrors.corrupt(groupId, startIndex, e);
      }
      return null;
    } catch (RocksDBException e) {
      StoreException error = StoreErrors.of(e, "checkpoint of group " + groupId);
      if (startIndex > 0 || !StoreErrors.isDamage(error)) {
        throw error;
      }

      return null;
    }
  }

  /**
   * Finds the rows of groups that meta does not know: their term and vote are lost. It seeks only
   * between the known groups, because a seek reads the entry at which it stops.
   */
  private void findOrphans(ColumnFamilyHandle family, String name, Iterable<Long> known) {
    byte[] from = Keys.entry(0, 0);
    for (long groupId : known) {
      findOrphans(family, name, from, groupId);
      from = Keys.entry(groupId, Long.MAX_VALUE);
    }
    findOrphans(family, name, from, Long.MAX_VALUE);
  }

  private void findOrphans(ColumnFamilyHandle family, String name, byte[] from, long endGroup) {
    try (Slice bound = new Slice(Keys.entry(endGroup, 0));
        ReadOptions options = EntryReader.upTo(bound);
        RocksIterator rows = files.db().newIterator(family, options)) {
      rows.seek(from);
      while (rows.isValid()) {
        long groupId = Keys.groupOfEntry(rows.key());
        addOrphan(groupId, name);
        rows.seek(Keys.entry(groupId, Long.MAX_VALUE));
      }
      rows.status();
    } catch (RocksDBException e) {
      StoreException error = StoreErrors.of(e, "the groups in " + name + " cannot be listed");
      // A damaged block does not fail the start. The readers of its group will meet it.
      files.damage().suspect(e);
      if (error.reason() != Reason.CORRUPT && StoreErrors.damagedTable(e) == 0) {
        throw error;
      }
    }
  }

  private void addOrphan(long groupId, String name) {
    if (!faults.containsKey(groupId)) {
      faults.put(
          groupId,
          GroupFault.damage(
              "it has rows in " + name + " but no meta record: its term and vote are lost"));
      states.computeIfAbsent(groupId, id -> MetaRows.tombstone(files, id));
    }
  }

  /**
   * Groups whose meta can be read, damaged ones included. A destroyed one is here only with a
   * fault.
   */
  Map<Long, GroupState> states() {
    return states;
  }

  /** The faults of the groups that cannot be used. */
  Map<Long, GroupFault> faults() {
    return faults;
  }

  /** Everything that the groups need to start. */
  List<RestoredGroup> restore() {
    List<RestoredGroup> groups = new ArrayList<>();
    for (Map.Entry<Long, GroupState> group : new ArrayList<>(states.entrySet())) {
      long groupId = group.getKey();
      if (faults.containsKey(groupId)) {
        continue;
      }
      try {
        groups.add(new RestoredGroup(groupId, logOf(groupId, group.getValue())));
      } catch (StoreException e) {
        addFault(groupId, group.getValue(), e);
      }
    }
    faults.forEach((groupId, fault) -> groups.add(fault.restored(groupId, states.get(groupId))));
    return groups;
  }

  private RestoredLog logOf(long groupId, GroupState state) {
    GroupMeta meta = state.meta();
    long commitIndex = Math.max(meta.commitIndex(), meta.prev().index());
    long commitNextOffset = meta.startOffset();
    long commitTimestampMs = meta.startTimestampMs();
    try (HeaderTable headers = new HeaderTable(files, groupId)) {
      if (state.holds(commitIndex)) {
        EntryHeader header = headers.get(commitIndex);
        commitNextOffset = header.nextOffset();
        commitTimestampMs = header.maxTimestampMs();
      }
      return new RestoredLog(
          meta.hardState(),
          meta.selfId(),
          meta.committedConfig().config(),
          meta.committedConfig().index(),
          meta.prev(),
          meta.startOffset(),
          meta.startTimestampMs(),
          headers.termRuns(state.firstIndex(), state.lastIndex()),
          commitIndex,
          commitNextOffset,
          commitTimestampMs,
          tailOf(groupId, commitIndex, state.lastIndex()),
          checkpointOf(groupId, meta));
    }
  }

  private List<Entry> tailOf(long groupId, long commitIndex, long lastIndex) {
    List<Entry> tail = new ArrayList<>();
    while (commitIndex + tail.size() < lastIndex) {
      tail.addAll(
          reader.readPrefix(
              groupId, commitIndex + tail.size() + 1, lastIndex, Long.MAX_VALUE, ReadBuffers.NEW));
    }
    return tail;
  }
}
