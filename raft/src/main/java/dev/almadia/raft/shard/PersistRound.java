// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Effects;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.Invariant;
import dev.almadia.raft.core.LogMark;
import dev.almadia.raft.core.Message;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.LogReset;
import dev.almadia.raft.store.NewReplica;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the writes of many Raft groups, and the messages that must wait for them. Shard thread
 * only. A round is open while turns fill it, sealed while it is written, and then released to its
 * groups once.
 *
 * <p>A group's effects from several turns become one write. Entries are concatenated. A truncation
 * removes pending entries, and reaches the store only if it starts below them. The newest hard
 * state, log start, checkpoint and mark win, because the round is atomic. A reset discards the
 * pending changes to the old log.
 */
final class PersistRound {
  /** One group in the round. */
  private static final class Part {
    final RoundOwner owner;
    @Nullable NewReplica create;
    boolean destroy;
    @Nullable HardState hardState;
    @Nullable LogReset reset;
    @Nullable LogStart logStart;
    @Nullable Checkpoint checkpoint;
    long truncateFrom;
    final List<Entry> entries = new ArrayList<>();
    @Nullable LogMark mark;
    final List<Message> messages = new ArrayList<>();
    boolean synced;
    long bytes;

    Part(RoundOwner owner) {
      this.owner = owner;
    }

    boolean writesNothing() {
      return create == null
          && !destroy
          && hardState == null
          && reset == null
          && logStart == null
          && checkpoint == null
          && truncateFrom == 0
          && entries.isEmpty();
    }

    GroupWrite write() {
      return new GroupWrite(
          owner.groupId(),
          create,
          destroy,
          hardState,
          reset,
          truncateFrom,
          entries,
          owner.commitIndex(),
          logStart,
          checkpoint);
    }
  }

  private final Map<Long, Part> parts = new LinkedHashMap<>();
  private long bytes;

  /** Adds a Raft group's writes, and the messages to send after them. */
  void add(RoundOwner owner, Effects effects, boolean entriesSynced) {
    Part part = part(owner);
    HardState hardState = effects.hardState();
    if (hardState != null) {
      part.hardState = hardState;
      part.synced = true;
    }
    Effects.Reset reset = effects.reset();
    if (reset != null) {
      reset(part, reset);
      part.synced = true;
    }
    if (effects.logStart() != null) {
      part.logStart = effects.logStart();
    }
    if (effects.truncateFrom() != 0) {
      truncate(part, effects.truncateFrom());
      part.synced |= entriesSynced;
    }
    if (!effects.appended().isEmpty()) {
      append(part, effects.appended());
      part.synced |= entriesSynced;
    }
    if (effects.appendMark() != null) {
      part.mark = effects.appendMark();
    }
    part.messages.addAll(effects.sendAfterPersist());
  }

  /** Adds a checkpoint that covers entries of this round or earlier ones. */
  void save(RoundOwner owner, Checkpoint checkpoint) {
    save(part(owner), checkpoint);
  }

  private void save(Part part, @Nullable Checkpoint checkpoint) {
    count(part, bytesOf(checkpoint) - bytesOf(part.checkpoint));
    part.checkpoint = checkpoint;
  }

  private void count(Part part, long more) {
    part.bytes += more;
    bytes += more;
  }

  private static int bytesOf(@Nullable Checkpoint checkpoint) {
    return checkpoint == null ? 0 : checkpoint.state().length;
  }

  /** Starts a group in this round. */
  void create(RoundOwner owner, NewReplica replica, long term) {
    Part part = part(owner);
    part.create = replica;
    if (term > 0) {
      part.hardState = new HardState(term, 0);
    }
    part.synced = true;
  }

  /** Removes a group in this round; what else it wanted written no longer matters. */
  void destroy(RoundOwner owner) {
    Part before = parts.remove(owner.groupId());
    Part part = new Part(owner);
    part.create = before == null ? null : before.create;
    part.destroy = true;
    part.synced = true;
    parts.put(owner.groupId(), part);
    bytes -= before == null ? 0 : before.bytes;
  }

  /** Whether the group has a part in this round. */
  boolean contains(long groupId) {
    return parts.containsKey(groupId);
  }

  @SuppressWarnings("ReferenceEquality")
  private Part part(RoundOwner owner) {
    Part part = parts.computeIfAbsent(owner.groupId(), id -> new Part(owner));
    Invariant.check(part.owner == owner, "two lives of a group in one round: {}", owner.groupId());
    return part;
  }

  /** Drops the pending entries, which were never stored, and removes the whole stored log. */
  private void reset(Part part, Effects.Reset reset) {
    dropEntries(part, 0);
    part.truncateFrom = 0;
    part.logStart = null;
    part.reset = new LogReset(reset.start(), reset.config(), reset.configIndex());
    save(part, reset.checkpoint());
  }

  private void truncate(Part part, long fromIndex) {
    List<Entry> entries = part.entries;
    boolean reachesStore = entries.isEmpty() || fromIndex <= entries.get(0).index();
    if (reachesStore && part.reset == null) {
      part.truncateFrom =
          part.truncateFrom == 0 ? fromIndex : Math.min(part.truncateFrom, fromIndex);
    }
    // Example: entries 10..14 wait, truncate from 12: 10 and 11 stay, the store is not touched.
    dropEntries(part, fromIndex);
  }

  private void dropEntries(Part part, long fromIndex) {
    List<Entry> entries = part.entries;
    while (!entries.isEmpty() && entries.get(entries.size() - 1).index() >= fromIndex) {
      count(part, -entries.remove(entries.size() - 1).costBytes());
    }
  }

  private void append(Part part, List<Entry> appended) {
    long first = appended.get(0).index();
    List<Entry> entries = part.entries;
    Invariant.check(
        entries.isEmpty() || entries.get(entries.size() - 1).index() + 1 == first,
        "entries to persist have a gap: {}",
        first);
    for (Entry entry : appended) {
      entries.add(entry);
      count(part, entry.costBytes());
      // A control entry may allow the deletion of files, which no power cut takes back.
      part.synced |= entry.kind() == EntryKind.CONTROL;
    }
  }

  boolean isEmpty() {
    return parts.isEmpty();
  }

  /** Whether any group in the round needs an fsync. */
  boolean synced() {
    return parts.values().stream().anyMatch(part -> part.synced);
  }

  long bytes() {
    return bytes;
  }

  int entryCount() {
    return parts.values().stream().mapToInt(part -> part.entries.size()).sum();
  }

  /**
   * Takes out the groups with much to write, so that the others need not wait until the disk is
   * done with it. Groups have nothing to do with each other, so their order is free.
   *
   * @param bytesMin what counts as much
   * @return those groups; none if there are no others
   */
  PersistRound takeLarge(long bytesMin) {
    PersistRound large = new PersistRound();
    for (Part part : parts.values()) {
      if (part.bytes >= bytesMin) {
        large.parts.put(part.owner.groupId(), part);
        large.bytes += part.bytes;
      }
    }
    if (large.parts.size() == parts.size()) {
      return new PersistRound();
    }
    parts.keySet().removeAll(large.parts.keySet());
    bytes -= large.bytes;
    return large;
  }

  /** Seals the round, and returns its writes. */
  List<GroupWrite> writes() {
    List<GroupWrite> writes = new ArrayList<>(parts.size());
    for (Part part : parts.values()) {
      if (!part.writesNothing()) {
        writes.add(part.write());
      }
    }
    return writes;
  }

  /** Notifies the round's Raft groups that it is written, or had nothing to write. */
  int release() {
    for (Part part : parts.values()) {
      part.owner.persisted(part.mark, part.messages);
    }
    return parts.size();
  }
}
