// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.loss;

import com.google.protobuf.ByteString;
import dev.almadia.broker.partition.core.repair.EntryCopies;
import dev.almadia.internal.v1.EntryEvidence;
import dev.almadia.internal.v1.ReplicaEvidence;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.core.config.GroupConfigCodec;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Merges the copies of some entries that survive on all replicas of a Raft group. */
final class SurvivingCopies {
  /** Those whose history counts: held replicas only give copies, unless all are held. */
  private final SortedMap<Integer, ReplicaEvidence> replicas;

  /** By index and broker. Copies of another term are other entries, and are left out. */
  private final Map<Long, SortedMap<Integer, EntryEvidence>> copies = new TreeMap<>();

  /** The copies of each index, merged. */
  private final NavigableMap<Long, EntryEvidence> merged = new TreeMap<>();

  /** Those of them that have a header. */
  private final NavigableMap<Long, EntryEvidence> headed = new TreeMap<>();

  SurvivingCopies(SortedMap<Integer, ReplicaEvidence> replicas) {
    this.replicas = new TreeMap<>(replicas);
    if (replicas.values().stream().anyMatch(one -> !one.getHeld() && one.getEntriesCount() > 0)) {
      this.replicas.values().removeIf(ReplicaEvidence::getHeld);
    }
    replicas.forEach((broker, replica) ->
        replica
            .getEntriesList()
            .forEach(copy ->
                copies
                    .computeIfAbsent(copy.getIndex(), index -> new TreeMap<>())
                    .put(broker, copy)));
    copies.forEach(this::merge);
  }

  private void merge(long index, SortedMap<Integer, EntryEvidence> byBroker) {
    long term = termThatCounts(index, byBroker);
    byBroker.values().removeIf(copy -> copy.getTerm() != 0 && copy.getTerm() != term);
    EntryEvidence.Builder all = EntryEvidence.newBuilder();
    byBroker.values().stream()
        .sorted(Comparator.comparing(EntryEvidence::getReadable))
        .forEach(all::mergeFrom);
    merged.put(index, all.build());
    if (all.hasHeader()) {
      headed.put(index, all.build());
    }
  }

  /** The committed term, or else the highest. A stale replica may have another entry here. */
  private long termThatCounts(long index, SortedMap<Integer, EntryEvidence> byBroker) {
    for (Map.Entry<Integer, ReplicaEvidence> replica : replicas.entrySet()) {
      EntryEvidence copy = byBroker.get(replica.getKey());
      if (copy != null && copy.getTerm() != 0 && index <= replica.getValue().getCommitIndex()) {
        return copy.getTerm();
      }
    }
    return byBroker.values().stream().mapToLong(EntryEvidence::getTerm).max().orElse(0);
  }

  /** Null if no log has the entry, or if a trim has passed it on some replica. */
  @Nullable EntryEvidence of(long index) {
    return index <= best(ReplicaEvidence::getStartIndex).getStartIndex() ? null : merged.get(index);
  }

  /** The replica for which this number is highest. */
  ReplicaEvidence best(ToLongFunction<ReplicaEvidence> number) {
    return replicas.values().stream()
        .max(Comparator.comparingLong(number))
        .orElse(ReplicaEvidence.getDefaultInstance());
  }

  /**
   * The brokers that are proven to hold this entry. If none knows its term, the first one's log
   * decides, and the repair of the others compares theirs with it.
   */
  List<Integer> holders(long index) {
    SortedMap<Integer, EntryEvidence> all = Objects.requireNonNull(copies.get(index));
    List<Integer> proven =
        all.entrySet().stream()
            .filter(copy -> copy.getValue().getTerm() != 0)
            .map(Map.Entry::getKey)
            .toList();
    return proven.isEmpty() ? List.of(all.firstKey()) : proven;
  }

  /**
   * A broker that lacks this entry and votes, in its own configuration or in the newest; 0 if there
   * is none.
   */
  int voterWithout(long index) {
    ReplicaEvidence newest = best(ReplicaEvidence::getConfigIndex);
    for (Map.Entry<Integer, ReplicaEvidence> one : replicas.entrySet()) {
      ReplicaEvidence replica = one.getValue();
      if (!Objects.requireNonNull(copies.get(index)).containsKey(one.getKey())
          && (votes(replica, replica.getConfig()) || votes(replica, newest.getConfig()))) {
        return one.getKey();
      }
    }
    return 0;
  }

  private static boolean votes(ReplicaEvidence replica, ByteString encoded) {
    GroupConfig config =
        encoded.isEmpty() ? GroupConfig.UNKNOWN : GroupConfigCodec.decode(encoded.toByteArray());
    return config.voters().contains(replica.getReplicaId())
        || config.outgoing().contains(replica.getReplicaId());
  }

  /** False at the start of a trimmed log whose replicas do not run. */
  boolean knowsOffsetBefore(long index) {
    return headed.lowerKey(index) != null
        || index == best(ReplicaEvidence::getStartIndex).getStartIndex() + 1;
  }

  /** The last known offset before an entry. */
  long offsetBefore(long index) {
    return Math.max(
        orNone(headed.lowerEntry(index)).getHeader().getNextOffset(),
        best(ReplicaEvidence::getStartIndex).getStartOffset());
  }

  /**
   * The entry's header. If that is lost, the result is of kind LOST and fits between the
   * neighbours: it ends where the next known entry begins.
   *
   * @return null if nothing tells where its offsets end
   */
  @Nullable EntryHeader headerOf(EntryEvidence entry) {
    long index = entry.getIndex();
    if (entry.hasHeader()) {
      return EntryCopies.decode(index, entry.getHeader(), 0);
    }
    EntryEvidence before = orNone(headed.lowerEntry(index));
    EntryEvidence after = orNone(headed.higherEntry(index));
    ReplicaEvidence furthest = best(ReplicaEvidence::getCommitIndex);
    if (!after.hasHeader()) {
      return furthest.getCommitIndex() < index || entry.getTerm() == 0
          ? null
          : new EntryHeader(
              index,
              entry.getTerm(),
              EntryKind.LOST,
              furthest.getHighWatermark(),
              before.getHeader().getMaxTimestampMs(),
              0,
              0);
    }
    return new EntryHeader(
        index,
        entry.getTerm() != 0 ? entry.getTerm() : termBetween(before, index, after),
        EntryKind.LOST,
        after.hasFirstOffset() ? after.getFirstOffset() : after.getHeader().getNextOffset(),
        after.getHeader().getMaxTimestampMs(),
        0,
        0);
  }

  /** Nobody knows the term, so any will do that agrees with the neighbours and with the state. */
  private long termBetween(EntryEvidence before, long index, EntryEvidence after) {
    ReplicaEvidence newest = best(ReplicaEvidence::getStateIndex);
    boolean isBeforeState =
        index <= newest.getStateIndex() && newest.getStateIndex() < after.getIndex();
    return Math.max(before.getTerm(), isBeforeState ? newest.getStateTerm() : after.getTerm());
  }

  private static EntryEvidence orNone(Map.@Nullable Entry<Long, EntryEvidence> found) {
    return found == null ? EntryEvidence.getDefaultInstance() : found.getValue();
  }
}
