// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationEnd;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.StartOperation;
import dev.almadia.v1.OperationState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Moves replicas from a broker that stays low on disk space to brokers with free space. It moves a
 * few at a time, and only as many as needed. Each step is a move operation that names the broker,
 * so operators can see and cancel it, and older brokers can continue it. After a cancellation, that
 * broker is skipped for an hour.
 *
 * <p>Runs on the metadata leader. Its only state is the time since which each disk is low. One
 * thread.
 */
public final class DiskRelief {
  /** How long a disk must stay low. Retention and merges may free space within this time. */
  public static final long SHORT_MILLIS = 120_000;

  /** A disk has enough space when a tenth of it is free beyond the reserve. */
  private static final int ROOM_PART = 10;

  private static final int MOVES_MAX = 4;
  private static final long CANCELLED_MILLIS = 3_600_000;

  /** Files of replicas that have left go a little later. */
  private static final long PAUSE_MILLIS = 30_000;

  private final long shortMillis;

  /** By broker: monotonic milliseconds since which its disk is low. */
  private final NavigableMap<Integer, Long> shortSince = new TreeMap<>();

  /**
   * Begins without a memory.
   *
   * @param shortMillis how long a disk has to be short
   */
  public DiskRelief(long shortMillis) {
    this.shortMillis = shortMillis;
  }

  /**
   * A disk, as its broker tells of it.
   *
   * @param freeBytes what is free
   * @param reserveBytes of these, what is not for records
   * @param deviceBytes its size
   */
  public record Disk(long freeBytes, long reserveBytes, long deviceBytes) {
    long roomBytes() {
      return freeBytes - reserveBytes;
    }

    long wantedBytes() {
      return deviceBytes / ROOM_PART;
    }
  }

  /** Records the brokers' disk reports; a missing broker did not respond. */
  public void look(NavigableMap<Integer, Disk> disks, long nowMillis) {
    shortSince.keySet().retainAll(disks.keySet());
    disks.forEach((broker, disk) -> {
      if (disk.roomBytes() < 0) {
        shortSince.putIfAbsent(broker, nowMillis);
      } else if (disk.roomBytes() >= disk.wantedBytes() / 2) {
        shortSince.remove(broker);
      }
    });
  }

  /** The broker that is to give replicas away now; 0 if none is. */
  public int brokerToRelieve(MetadataImage image, ClusterFacts facts) {
    if (!image.leaderBalancing() || running(image) != null) {
      return 0;
    }
    for (var entry : shortSince.entrySet()) {
      BrokerImage broker = image.brokers().get(entry.getKey());
      if (broker != null
          && broker.isActive()
          && facts.nowMillis() - entry.getValue() >= shortMillis
          && !isLeftAlone(image, broker.brokerId(), facts.wallMillis())) {
        return broker.brokerId();
      }
    }
    return 0;
  }

  private static boolean isOurs(OperationImage operation) {
    return operation.kind() == OperationKind.MOVE && operation.brokerId() != 0;
  }

  private static @Nullable OperationImage running(MetadataImage image) {
    return image.runningOperations().stream().filter(DiskRelief::isOurs).findFirst().orElse(null);
  }

  private static boolean isLeftAlone(MetadataImage image, int brokerId, long wallMillis) {
    for (OperationImage operation : image.operations().values()) {
      boolean isCancelled = operation.state() == OperationState.OPERATION_STATE_CANCELLED;
      if (isOurs(operation)
          && operation.brokerId() == brokerId
          && wallMillis - operation.endTimeMs() < (isCancelled ? CANCELLED_MILLIS : PAUSE_MILLIS)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Ends the current step if a deletion or the first moves freed enough space. Moves in progress
   * are reverted. Returns null if there is nothing to end.
   */
  public @Nullable MetadataCommand end(
      MetadataImage image, NavigableMap<Integer, Disk> disks, long wallMillis) {
    OperationImage operation = running(image);
    Disk disk = operation == null ? null : disks.get(operation.brokerId());
    if (operation == null || disk == null || disk.roomBytes() < disk.wantedBytes()) {
      return null;
    }
    Decision<MetadataCommand> cancel = Operations.cancel(image, operation.name(), wallMillis);
    if (!cancel.isRefused()) {
      MetadataCommand.Builder command = cancel.value().toBuilder();
      int done = command.getEndOperation().getDone();
      command
          .getEndOperationBuilder()
          .setEnd(OperationEnd.OPERATION_END_DONE)
          .setMessage(
              ("broker " + operation.brokerId() + " has room again; " + done + " of ")
                  + (operation.total() + " were moved"));
      return command.build();
    }
    return null;
  }

  /**
   * The next step: replicas that leave a broker, and where they go.
   *
   * @param facts with reports of the Raft groups on that broker, which say how large they are
   * @return null if no other broker has room for any of them
   */
  public @Nullable MetadataCommand next(
      MetadataImage image, ClusterFacts facts, NavigableMap<Integer, Disk> disks, int brokerId) {
    Disk full = disks.get(brokerId);
    if (full == null) {
      return null;
    }
    NavigableMap<Integer, Long> room = roomByBroker(image, facts, disks);
    List<PartitionOfTopic> left = movable(image, facts, brokerId);
    long missingBytes = full.wantedBytes() - full.roomBytes();
    List<GroupTarget> moves = new ArrayList<>();
    while (missingBytes > 0 && moves.size() < MOVES_MAX && !left.isEmpty()) {
      PartitionOfTopic chosen = left.remove(best(left, facts, missingBytes));
      long bytes = bytesOf(chosen, facts);
      List<Integer> after = replicasAfterMove(image, chosen, brokerId, brokersWith(room, bytes));
      if (after != null) {
        List<Integer> before = chosen.partition().replicas();
        moves.add(
            GroupTarget.newBuilder()
                .setGroupId(chosen.partition().raftGroupId())
                .addAllBrokerIds(after)
                .addAllExpectedBrokerIds(before)
                .build());
        after.stream()
            .filter(broker -> !before.contains(broker))
            .forEach(broker -> room.merge(broker, -bytes, Long::sum));
        missingBytes -= bytes;
      }
    }
    return moves.isEmpty() ? null : command(facts, brokerId, moves);
  }

  private static MetadataCommand command(
      ClusterFacts facts, int brokerId, List<GroupTarget> moves) {
    return MetadataCommand.newBuilder()
        .setTimeMs(facts.wallMillis())
        .setStartOperation(
            StartOperation.newBuilder()
                .setOperation(
                    OperationRecord.newBuilder()
                        .setKind(OperationKind.MOVE.apiName())
                        .setBrokerId(brokerId)
                        .setRequestedBy("the cluster: the disk of broker " + brokerId + " is full")
                        .addAllMoves(moves)))
        .build();
  }

  /** Returns the bytes that each other broker can take without running short of space. */
  private NavigableMap<Integer, Long> roomByBroker(
      MetadataImage image, ClusterFacts facts, NavigableMap<Integer, Disk> disks) {
    NavigableMap<Integer, Long> room = new TreeMap<>();
    for (int broker : ReplicaPlacement.activeBrokers(image)) {
      Disk disk = disks.get(broker);
      if (disk != null && facts.isConnected(broker) && !shortSince.containsKey(broker)) {
        room.put(broker, disk.roomBytes() - disk.wantedBytes());
      }
    }
    return room;
  }

  private static NavigableSet<Integer> brokersWith(NavigableMap<Integer, Long> room, long bytes) {
    NavigableSet<Integer> brokers = new TreeSet<>();
    room.forEach((broker, free) -> {
      if (free > bytes) {
        brokers.add(broker);
      }
    });
    return brokers;
  }

  /** Null if none of these brokers can take it and keep its zones. */
  private static @Nullable List<Integer> replicasAfterMove(
      MetadataImage image, PartitionOfTopic placed, int from, NavigableSet<Integer> usable) {
    List<Integer> after =
        new ReplicaPlacement(image, usable, Map.of())
            .refit(placed, placed.topic().replicationFactor(), Set.of(from));
    return after == null || Zones.isWorse(image, placed.partition().replicas(), after)
        ? null
        : after;
  }

  /** Non-empty replicas that no other operation moves, smallest first. */
  private static List<PartitionOfTopic> movable(
      MetadataImage image, ClusterFacts facts, int brokerId) {
    Set<Long> taken = new TreeSet<>();
    image
        .runningOperations()
        .forEach(operation -> operation.moves().forEach(move -> taken.add(move.raftGroupId())));
    List<PartitionOfTopic> movable = new ArrayList<>();
    for (PartitionOfTopic placed : image.partitionsByRaftGroup().values()) {
      if (placed.partition().isSettled()
          && placed.partition().wants(brokerId)
          && placed.partition().target().size() == placed.topic().replicationFactor()
          && !taken.contains(placed.partition().raftGroupId())
          && bytesOf(placed, facts) > 0) {
        movable.add(placed);
      }
    }
    movable.sort(Comparator.comparingLong(placed -> bytesOf(placed, facts)));
    return movable;
  }

  private static long bytesOf(PartitionOfTopic placed, ClusterFacts facts) {
    RaftGroupReport report = facts.reportOf(placed.partition().raftGroupId());
    return report == null ? 0 : report.logBytes();
  }

  /** The smallest replica that frees enough space, or else the largest. */
  private static int best(List<PartitionOfTopic> ascending, ClusterFacts facts, long wantedBytes) {
    for (int i = 0; i < ascending.size(); i++) {
      if (bytesOf(ascending.get(i), facts) >= wantedBytes) {
        return i;
      }
    }
    return ascending.size() - 1;
  }
}
