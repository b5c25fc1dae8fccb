// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.DiskRelief.Disk;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.StartOperation;
import dev.almadia.v1.OperationState;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the replicas of brokers that stay down on the other brokers. Each rebuild is an
 * operation of ordinary moves, and one runs at a time. The dead broker stays a member.
 *
 * <p>Runs on the metadata leader, and is new in each term. Its only state is since when it has seen
 * each broker down, so a new leader waits the whole time again. One thread at a time.
 */
public final class Rebuilds {
  /** Partitions in one operation; the next one takes the rest. */
  private static final int MOVES_MAX = 2_000;

  /** A cancellation exempts the broker for at least this long. */
  private static final long CANCELLED_MILLIS = 3_600_000;

  private final long afterMillis;
  private final long stuckMillis;
  private final NavigableMap<Integer, Long> downSince = new TreeMap<>();

  /**
   * Begins without a memory.
   *
   * @param afterMillis how long a broker must be down; 0 to begin no rebuild
   * @param stuckMillis how long a rebuild waits for a broker that it needs
   */
  public Rebuilds(long afterMillis, long stuckMillis) {
    this.afterMillis = afterMillis;
    this.stuckMillis = stuckMillis;
  }

  /**
   * Notes which brokers are down, and returns whether {@link #next} may have work. The time does
   * not count while they are no minority: brokers that return from a large outage come one by one.
   */
  public boolean look(MetadataImage image, ClusterFacts facts) {
    NavigableSet<Integer> down = facts.unreachable(image.brokers().keySet());
    if (!isMinority(image, facts)) {
      down.clear();
    }
    downSince.keySet().retainAll(down);
    down.forEach(broker -> downSince.putIfAbsent(broker, facts.nowMillis()));
    return running(image) != null || !dead(image, facts).isEmpty();
  }

  private static boolean isMinority(MetadataImage image, ClusterFacts facts) {
    return facts.unreachable(image.brokers().keySet()).size() * 2 < image.brokers().size();
  }

  /** A drained broker is down on purpose, and a decommissioned one has an operation of its own. */
  private NavigableSet<Integer> dead(MetadataImage image, ClusterFacts facts) {
    NavigableSet<Integer> dead = new TreeSet<>();
    if (afterMillis > 0 && isMinority(image, facts)) {
      downSince.forEach((broker, since) -> {
        if (facts.nowMillis() - since >= afterMillis
            && facts.isGoneFor(broker, afterMillis)
            && image.isActive(broker)
            && !isExempt(image, broker, facts.wallMillis())) {
          dead.add(broker);
        }
      });
    }
    return dead;
  }

  private boolean isExempt(MetadataImage image, int broker, long wallMillis) {
    return image.operations().values().stream()
        .anyMatch(one ->
            one.kind() == OperationKind.REBUILD
                && one.brokerId() == broker
                && one.state() == OperationState.OPERATION_STATE_CANCELLED
                && wallMillis - one.endTimeMs() < Math.max(CANCELLED_MILLIS, afterMillis));
  }

  private static @Nullable OperationImage running(MetadataImage image) {
    return image.runningOperations().stream()
        .filter(one -> one.kind() == OperationKind.REBUILD)
        .findFirst()
        .orElse(null);
  }

  /** Whether a Raft group has a leader. If that has reported, most voters must be connected too. */
  static boolean hasMajority(long raftGroupId, ClusterFacts facts) {
    RaftGroupReport report = facts.reportOf(raftGroupId);
    if (report == null || !facts.hasLeader(raftGroupId)) {
      return facts.hasLeader(raftGroupId);
    }
    List<Integer> voters = PartitionImage.brokersOf(report.config().voters());
    return voters.stream().filter(facts::isConnected).count() * 2 > voters.size();
  }

  /** The Raft groups on which {@link #next} needs reports. */
  public List<Long> candidates(MetadataImage image, ClusterFacts facts) {
    NavigableSet<Integer> dead = dead(image, facts);
    if (dead.isEmpty() || running(image) != null) {
      return List.of();
    }
    Set<Long> taken = new TreeSet<>();
    image.runningOperations().stream()
        .filter(one -> one.kind().hasMoves())
        .forEach(one -> one.moves().forEach(move -> taken.add(move.raftGroupId())));
    return image.partitionsByRaftGroup().values().stream()
        .map(PartitionOfTopic::partition)
        .filter(one -> one.replicas().stream().anyMatch(dead::contains))
        .filter(one -> dead.containsAll(facts.unreachable(one.replicas())))
        .filter(one -> facts.hasLeader(one.raftGroupId()) && !taken.contains(one.raftGroupId()))
        .filter(one -> !destinations(image, facts, one, dead).isEmpty())
        .map(PartitionImage::raftGroupId)
        .limit(MOVES_MAX)
        .toList();
  }

  /** A partition must stay in as many zones. So a zone that is down as a whole is not replaced. */
  private static List<Integer> destinations(
      MetadataImage image, ClusterFacts facts, PartitionImage partition, Set<Integer> dead) {
    List<Integer> staying = partition.replicas().stream().filter(id -> !dead.contains(id)).toList();
    Set<String> covered = Zones.of(image, staying).keySet();
    boolean losesZone = covered.size() < Zones.of(image, partition.replicas()).size();
    return image.brokers().values().stream()
        .filter(broker -> broker.isActive() && facts.isConnected(broker.brokerId()))
        .filter(broker -> !partition.touches(broker.brokerId()))
        .filter(broker -> !losesZone || !covered.contains(broker.zone()))
        .map(BrokerImage::brokerId)
        .toList();
  }

  /**
   * The command that begins a rebuild, or ends one that should not go on; null if there is none.
   *
   * @param disks by broker; one that is missing gets no replica
   */
  public @Nullable MetadataCommand next(
      MetadataImage image, ClusterFacts facts, Map<Integer, Disk> disks) {
    OperationImage running = running(image);
    return running == null ? begin(image, facts, disks) : end(image, facts, disks, running);
  }

  private @Nullable MetadataCommand begin(
      MetadataImage image, ClusterFacts facts, Map<Integer, Disk> disks) {
    NavigableSet<Integer> dead = dead(image, facts);
    Map<Integer, Long> room = new TreeMap<>();
    disks.forEach((broker, disk) -> room.put(broker, disk.roomBytes() - disk.wantedBytes()));
    ReplicaPlacement placement = new ReplicaPlacement(image, image.brokers().keySet(), Map.of());
    OperationRecord.Builder operation =
        OperationRecord.newBuilder().setKind(OperationKind.REBUILD.apiName());
    for (long raftGroupId : candidates(image, facts)) {
      PartitionOfTopic placed = Objects.requireNonNull(image.partitionOf(raftGroupId));
      List<Integer> before = placed.partition().replicas();
      int broker = before.stream().filter(dead::contains).min(Integer::compare).orElseThrow();
      RaftGroupReport report = facts.reportOf(raftGroupId);
      if (report == null
          || !hasMajority(raftGroupId, facts)
          || (operation.getBrokerId() != 0 && operation.getBrokerId() != broker)) {
        continue;
      }
      Set<Integer> avoided = new TreeSet<>(image.brokers().keySet());
      before.stream().filter(id -> !dead.contains(id)).forEach(avoided::remove);
      destinations(image, facts, placed.partition(), dead).stream()
          .filter(id -> room.getOrDefault(id, 0L) > report.logBytes())
          .forEach(avoided::remove);
      List<Integer> after = placement.refit(placed, placed.topic().replicationFactor(), avoided);
      if (after != null && !Zones.isWorse(image, before, after)) {
        after.stream()
            .filter(id -> !before.contains(id))
            .forEach(id -> room.merge(id, -report.logBytes(), Long::sum));
        operation
            .setBrokerId(broker)
            .addMovesBuilder()
            .setGroupId(raftGroupId)
            .addAllBrokerIds(after)
            .addAllExpectedBrokerIds(before);
      }
    }
    operation.setRequestedBy("the cluster: broker " + operation.getBrokerId() + " stays down");
    return operation.getMovesCount() == 0
        ? null
        : MetadataCommand.newBuilder()
            .setTimeMs(facts.wallMillis())
            .setStartOperation(StartOperation.newBuilder().setOperation(operation))
            .build();
  }

  /** Moves in progress are reverted, and completed ones stay. The next rebuild plans anew. */
  private @Nullable MetadataCommand end(
      MetadataImage image, ClusterFacts facts, Map<Integer, Disk> disks, OperationImage running) {
    if (!isMinority(image, facts)) {
      return ended(
          image, facts, running, OperationEnd.OPERATION_END_FAILED, "too many brokers are down");
    }
    for (Move move : running.moves()) {
      PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
      if (placed == null
          || (placed.partition().isSettled() && !TargetPlanner.isPending(image, move))) {
        continue;
      }
      for (int broker : move.before()) {
        if (!move.after().contains(broker) && facts.isConnected(broker)) {
          return ended(
              image,
              facts,
              running,
              OperationEnd.OPERATION_END_DONE,
              "broker " + broker + " is back");
        }
      }
      for (int broker : move.after()) {
        Disk disk = disks.get(broker);
        boolean isFull = !move.before().contains(broker) && disk != null && disk.roomBytes() < 0;
        if (isFull || facts.isGoneFor(broker, stuckMillis)) {
          String why = "broker " + broker + (isFull ? " is full" : " is down too");
          return ended(image, facts, running, OperationEnd.OPERATION_END_FAILED, why);
        }
      }
    }
    return null;
  }

  private static MetadataCommand ended(
      MetadataImage image,
      ClusterFacts facts,
      OperationImage running,
      OperationEnd end,
      String why) {
    MetadataCommand.Builder command =
        Operations.cancel(image, running.name(), facts.wallMillis()).value().toBuilder();
    int done = command.getEndOperation().getDone();
    command
        .getEndOperationBuilder()
        .setEnd(end)
        .setMessage(why + "; " + done + " of " + running.total() + " were rebuilt and stay");
    return command.build();
  }
}
