// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.log.Checkpoint;
import dev.almadia.raft.core.log.LogStart;
import dev.almadia.raft.core.log.StandIn;
import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.ReadBuffers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Puts stand-ins where missing rounds have left a hole in the log of a replica that is alone. The
 * entries behind the hole are then kept, and readers are told of the lost offsets. A replica with
 * peers keeps the hole as damage, which their copies repair.
 */
public final class GapFiller {
  /** Record offsets that a log skips; the end is exclusive. */
  public record Gap(long fromOffset, long toOffset) {}

  private final Set<Long> groups;
  private final ToLongFunction<Entry> firstOffset;
  private final Map<Long, List<Gap>> gaps = new TreeMap<>();
  private final List<Damage> holes = new ArrayList<>();

  /**
   * Makes a filler for one repair.
   *
   * @param groups those whose logs may have stand-ins or holes
   * @param firstOffset where the records of an entry begin
   */
  public GapFiller(Set<Long> groups, ToLongFunction<Entry> firstOffset) {
    this.groups = Set.copyOf(groups);
    this.firstOffset = firstOffset;
  }

  /** Lets every log end at its first hole. */
  public static GapFiller none() {
    return new GapFiller(Set.of(), Entry::nextOffset);
  }

  /** Leaves these entries to the group's other replicas, if its log may have holes. */
  boolean maybeLeave(long groupId, long fromIndex, long toIndex) {
    return groups.contains(groupId)
        && holes.add(
            new Damage(groupId, fromIndex, toIndex, "its round in the journal was damaged"));
  }

  /** The entries that are left to other replicas. */
  public List<Damage> holes() {
    return List.copyOf(holes);
  }

  /** What it has filled in a group's log, ascending. */
  public List<Gap> gaps(long groupId) {
    return List.copyOf(gaps.getOrDefault(groupId, List.of()));
  }

  /**
   * The stand-ins for the hole before these entries; none if there is no hole, or it cannot be
   * filled.
   */
  List<Entry> fill(
      RocksFiles files,
      long groupId,
      GroupMeta meta,
      @Nullable Checkpoint state,
      GroupSalvage.Written behind) {
    long start = meta.prev().index();
    long stateIndex = state == null ? 0 : state.index();
    if (!groups.contains(groupId) || stateIndex < start) {
      return List.of();
    }
    long last = behind.from() - 1;
    while (last > start && HeaderTable.find(files, groupId, last) == null) {
      last--;
    }
    if (last == behind.from() - 1 || isTrimmedWithin(files, groupId, last, behind)) {
      return List.of();
    }
    Entry next = read(files, groupId, behind.from());
    Gap gap =
        new Gap(
            last == start
                ? meta.startOffset()
                : HeaderTable.one(files, groupId, last).header().nextOffset(),
            firstOffset.applyAsLong(next));
    List<Entry> standIns = new ArrayList<>();
    for (long index = last + 1; index < next.index(); index++) {
      // Any term will do that agrees with the neighbours and with the checkpoint.
      long term =
          state != null && index <= stateIndex
              ? Math.min(state.id().term(), next.term())
              : next.term();
      EntryHeader header =
          new EntryHeader(
              index, term, EntryKind.LOST, gap.toOffset(), next.header().maxTimestampMs(), 0, 0);
      standIns.add(
          new StandIn(EntryKind.LOST, standIns.isEmpty() ? gap.fromOffset() : gap.toOffset())
              .replacing(groupId, header));
    }
    gaps.computeIfAbsent(groupId, id -> new ArrayList<>()).add(gap);
    return Collections.unmodifiableList(standIns);
  }

  /**
   * Whether a later trim ends inside the hole. Such a hole is not filled, because the trim names
   * the exact offset of its entry, which a stand-in would not have.
   */
  private static boolean isTrimmedWithin(
      RocksFiles files, long groupId, long last, GroupSalvage.Written behind) {
    for (long index = behind.from(); index <= behind.to(); index++) {
      if (HeaderTable.one(files, groupId, index).header().kind() == EntryKind.LOG_START) {
        long start = LogStart.decode(read(files, groupId, index).payload()).index();
        if (start > last && start < behind.from()) {
          return true;
        }
      }
    }
    return false;
  }

  private static Entry read(RocksFiles files, long groupId, long index) {
    return new EntryReader(files).read(groupId, index, index, 1, ReadBuffers.NEW).get(0);
  }
}
