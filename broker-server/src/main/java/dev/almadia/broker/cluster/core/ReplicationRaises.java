// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.DiskRelief.Disk;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationImage.Move;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.ReplicationGoals;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Raises topics toward their {@linkplain ReplicationGoals goals}. Each raise is an ordinary
 * operation, so an operator can follow it. A cancellation makes the former factor the topic's own.
 * Runs on the metadata leader, and has no state. Pure.
 */
public final class ReplicationRaises {
  /** Who has requested such an operation. */
  private static final String REQUESTER = "the cluster";

  /** Most of the cluster's 100 operations are left to operators. */
  static final int RUNNING_MAX = 8;

  /** Each plan visits all partitions, so a turn makes only so many. */
  private static final int PLANS_MAX = 32;

  /** The raises take at most this part of a disk's room, so that they never stop its writes. */
  private static final int ROOM_PART = 2;

  private ReplicationRaises() {}

  /** The raises in progress. */
  public static List<OperationImage> running(MetadataImage image) {
    return image.runningOperations().stream()
        .filter(one -> one.kind() == OperationKind.REPLICATION)
        .filter(one -> one.requestedBy().equals(REQUESTER))
        .toList();
  }

  /** The raise of this topic that is in progress; null if there is none. */
  public static @Nullable OperationImage runningFor(MetadataImage image, String topic) {
    return running(image).stream()
        .filter(one -> one.topic().equals(topic))
        .findFirst()
        .orElse(null);
  }

  /** Whether {@link #next} may have work. It needs only the facts about brokers. */
  public static boolean isDue(MetadataImage image, ClusterFacts facts) {
    return running(image).size() < RUNNING_MAX && !candidates(image, facts).isEmpty();
  }

  /** The topics that can have more replicas now. No other work may be moving their partitions. */
  private static List<TopicImage> candidates(MetadataImage image, ClusterFacts facts) {
    List<TopicImage> waiting =
        image.topics().values().stream().filter(one -> ReplicationGoals.of(one) > 0).toList();
    if (waiting.isEmpty()) {
      return waiting;
    }
    Set<Long> taken = new TreeSet<>();
    image
        .runningOperations()
        .forEach(one -> one.moves().forEach(move -> taken.add(move.raftGroupId())));
    return waiting.stream()
        .filter(topic -> nextFactor(topic, image, facts) > topic.replicationFactor())
        .filter(topic ->
            topic.partitions().stream()
                .allMatch(one ->
                    one.isSettled()
                        && !taken.contains(one.raftGroupId())
                        && facts.unreachable(one.replicas()).isEmpty()))
        .toList();
  }

  /** A drained broker gets no further replica, but keeps the ones that it has. */
  private static int nextFactor(TopicImage topic, MetadataImage image, ClusterFacts facts) {
    int brokers = Integer.MAX_VALUE;
    for (PartitionImage partition : topic.partitions()) {
      long places =
          image.brokers().values().stream()
              .filter(broker -> !broker.isDecommissioning() && facts.isConnected(broker.brokerId()))
              .filter(broker -> broker.isActive() || partition.wants(broker.brokerId()))
              .count();
      brokers = Math.min(brokers, (int) places);
    }
    return ReplicationGoals.step(ReplicationGoals.of(topic), brokers);
  }

  /**
   * The commands that begin raises. Small topics come first, because they are safe soonest.
   *
   * @param sizes bytes by Raft group; a partition that is missing has no leader, and waits
   * @param disks by broker; one that is missing gets no replica
   */
  public static List<MetadataCommand> next(
      MetadataImage image, ClusterFacts facts, Map<Long, Long> sizes, Map<Integer, Disk> disks) {
    Map<Integer, Long> room = new TreeMap<>();
    disks.forEach((broker, disk) -> room.put(broker, disk.roomBytes() / ROOM_PART));
    List<OperationImage> running = running(image);
    running.forEach(one -> take(room, bytesByBroker(one.moves(), sizes)));
    List<TopicImage> smallestFirst =
        candidates(image, facts).stream()
            .filter(topic ->
                topic.partitions().stream().allMatch(one -> sizes.containsKey(one.raftGroupId())))
            .sorted(Comparator.comparingLong(topic -> bytesOf(topic, sizes)))
            .limit(PLANS_MAX)
            .toList();
    var planner = new AdminPlanner(image, facts, new AdminPlanner.Caller(REQUESTER, 0), sizes);
    List<MetadataCommand> commands = new ArrayList<>();
    for (TopicImage topic : smallestFirst) {
      if (running.size() + commands.size() >= RUNNING_MAX) {
        break;
      }
      Decision<AdminPlan> plan = planner.replication(topic.name(), nextFactor(topic, image, facts));
      if (plan.isRefused()) {
        continue;
      }
      Map<Integer, Long> needed = bytesByBroker(plan.value().moves(), sizes);
      if (needed.entrySet().stream()
          .allMatch(one -> one.getValue() < room.getOrDefault(one.getKey(), 0L))) {
        take(room, needed);
        MetadataCommand.Builder command = plan.value().command().toBuilder();
        command
            .getStartOperationBuilder()
            .getOperationBuilder()
            .setTowardGoal(topic.replicationGoal() > 0);
        commands.add(command.build());
      }
    }
    return commands;
  }

  private static long bytesOf(TopicImage topic, Map<Long, Long> sizes) {
    return topic.partitions().stream()
        .mapToLong(one -> sizes.getOrDefault(one.raftGroupId(), 0L))
        .sum();
  }

  /** The bytes that these moves copy to each broker. */
  private static Map<Integer, Long> bytesByBroker(List<Move> moves, Map<Long, Long> sizes) {
    Map<Integer, Long> bytes = new TreeMap<>();
    for (Move move : moves) {
      move.after().stream()
          .filter(id -> !move.before().contains(id))
          .forEach(id -> bytes.merge(id, sizes.getOrDefault(move.raftGroupId(), 0L), Long::sum));
    }
    return bytes;
  }

  private static void take(Map<Integer, Long> room, Map<Integer, Long> needed) {
    needed.forEach((broker, bytes) -> room.merge(broker, -bytes, Long::sum));
  }
}
