// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TargetRules;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.raft.core.config.ReplicaId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next placement of each partition. It combines pending moves, decommissioned brokers
 * and changed replication factors. Each turn computes it again from image and facts, so a leader
 * change loses nothing.
 */
final class TargetPlanner {
  private final MetadataImage image;
  private final ReplicaPlacement placement;
  private final NavigableSet<Integer> leavers = new TreeSet<>();
  private final NavigableMap<Long, Move> pending = new TreeMap<>();
  private final NavigableMap<Long, List<Integer>> awaited = new TreeMap<>();

  /** The Raft groups whose pending moves belong to a rebuild. */
  private final NavigableSet<Long> rebuilt = new TreeSet<>();

  /** Topics whose replication factor is being changed. */
  private final NavigableSet<String> growing = new TreeSet<>();

  TargetPlanner(MetadataImage image, ClusterFacts facts) {
    this.image = image;
    NavigableSet<Integer> usable = new TreeSet<>(ReplicaPlacement.activeBrokers(image));
    usable.removeAll(facts.unreachable(image.brokers().keySet()));
    placement = new ReplicaPlacement(image, usable, Map.of());
    for (BrokerImage broker : image.brokers().values()) {
      if (broker.isDecommissioning()) {
        leavers.add(broker.brokerId());
      }
    }
    for (OperationImage operation : image.runningOperations()) {
      if (operation.kind() == OperationKind.REPLICATION) {
        growing.add(operation.topic());
      }
      for (Move move : operation.moves()) {
        // A decommission's moves only suggest places. They yield to orders, and to lost brokers.
        boolean yields =
            operation.kind() == OperationKind.DECOMMISSION
                && (pending.containsKey(move.raftGroupId())
                    || !move.after().stream()
                        .allMatch(id -> usable.contains(id) || move.before().contains(id)));
        boolean isRebuild = operation.kind() == OperationKind.REBUILD;
        boolean waits = isRebuild && !Rebuilds.hasMajority(move.raftGroupId(), facts);
        if (isPending(image, move) && !yields && !waits) {
          pending.put(move.raftGroupId(), move);
          if (isRebuild) {
            rebuilt.add(move.raftGroupId());
          }
        }
      }
    }
  }

  /** Whether the move was not begun, and nothing else was done to its partition. */
  static boolean isPending(MetadataImage image, Move move) {
    PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
    return placed != null
        && !move.before().equals(move.after())
        && placed.partition().replicas().equals(move.before());
  }

  /** Whether a rebuild is about to replace a replica of this partition. */
  boolean isRebuilt(PartitionOfTopic placed) {
    return rebuilt.contains(placed.partition().raftGroupId());
  }

  /** Whether anything is asked of this partition, or its target cannot stay. */
  boolean isConcerned(PartitionOfTopic placed) {
    PartitionImage partition = placed.partition();
    return pending.containsKey(partition.raftGroupId())
        || partition.target().size() != placed.topic().replicationFactor()
        || mustLeave(partition.replicas());
  }

  /**
   * Replaces a destination that is down, if the cluster chose it for a decommission or a new
   * replication factor. The cluster waits for a destination that an operator named, and for a
   * replica that is being rebuilt.
   *
   * @param gone destinations that lack the replica and have been down for long
   * @return null if the partition is in no such move, or no other broker can take it and keep its
   *     zones
   */
  @Nullable List<Integer> instead(PartitionOfTopic placed, NavigableSet<Integer> gone) {
    PartitionImage partition = placed.partition();
    if (gone.isEmpty() || partition.isSettled() || !choseItself(placed)) {
      return null;
    }
    NavigableSet<Integer> avoided = new TreeSet<>(leavers);
    avoided.addAll(gone);
    return unlessWaiting(
        placed, placement.refit(placed, placed.topic().replicationFactor(), avoided));
  }

  private boolean choseItself(PartitionOfTopic placed) {
    return placed.partition().leaving().stream()
            .anyMatch(replica -> leavers.contains(ReplicaId.broker(replica)))
        || growing.contains(placed.topic().name());
  }

  /** Whether one of these brokers is to give its replicas away. */
  boolean mustLeave(List<Integer> brokerIds) {
    return brokerIds.stream().anyMatch(leavers::contains);
  }

  /**
   * The partition's next brokers, possibly its current ones; null if too few brokers are usable, or
   * it waits for a zone. The result counts as load in later calls.
   */
  @Nullable List<Integer> next(PartitionOfTopic placed) {
    PartitionImage partition = placed.partition();
    Move move = pending.get(partition.raftGroupId());
    int factor = placed.topic().replicationFactor();
    if (move != null && !TargetRules.check(image, placed, move.after(), factor).isRefused()) {
      if (!mustLeave(move.after())) {
        return move.after();
      }
    }
    List<Integer> present = partition.replicas();
    if (present.size() == factor && !mustLeave(present)) {
      return present;
    }
    NavigableSet<Integer> avoided = new TreeSet<>(leavers);
    if (present.size() < factor) {
      // It may leave a damaged replica. That one would be taken back as it is.
      avoided.addAll(PartitionImage.brokersOf(partition.leaving()));
    }
    return unlessWaiting(placed, placement.refit(placed, factor, avoided));
  }

  private @Nullable List<Integer> unlessWaiting(
      PartitionOfTopic placed, @Nullable List<Integer> after) {
    if (after == null) {
      return null;
    }
    List<Integer> brokerIds = Zones.awaited(image, placed.partition(), after, leavers);
    awaited.put(placed.partition().raftGroupId(), brokerIds);
    return brokerIds.isEmpty() ? after : null;
  }

  /** The brokers for whose zones {@link #next} has left this partition waiting. */
  List<Integer> awaitedBy(PartitionOfTopic placed) {
    return awaited.getOrDefault(placed.partition().raftGroupId(), List.of());
  }
}
