// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The ways out for damaged replicas and directories. Each text is true on any broker. Pure. */
public final class RepairHints {
  private static final String WAIT =
      "wait a minute, because the broker tries again; check the disk and its free space";

  private RepairHints() {}

  /** The command that salvages a directory. */
  public static String repair(String directory) {
    return "almadia repair --data " + directory;
  }

  /** The command that plans to go on without a broker's replicas. */
  public static String recover(int brokerId) {
    return Obstacles.recover(List.of(brokerId));
  }

  /** Whether a replica's own disk has enough for a new state. Other partitions need a recovery. */
  public static boolean canRemakeState(PartitionOfTopic placed) {
    return !MetadataImage.isCoordinator(placed.partition().raftGroupId())
        && !TopicTiering.wasEverOn(placed.topic().config());
  }

  /**
   * The way out for a replica that is out of service.
   *
   * @param replicas the reports of the partition, by broker
   */
  static String ofPartition(
      PartitionOfTopic placed, ReplicaReport own, SortedMap<Integer, ReplicaReport> replicas) {
    boolean isAlone = placed.partition().present().size() == 1;
    if (isAlone && own.getHeld()) {
      return "wait, because it goes on by itself; if this lasts, the broker's log says why";
    }

    boolean needsRepair =
        canRemakeState(placed)
            && replicas.values().stream().allMatch(one -> one.getConfig().isEmpty());
    return "check the disk; "
        + (isAlone
            ? "if it stays"
            : "the replica is rebuilt once the others have a majority without it, so start them; if they cannot have one")
        + (needsRepair
            ? ", stop this broker, and run: " + repair("DIR") + "; if that cannot repair it: "
            : ": ")
        + recoverAll(replicas);
  }

  /** The recovery that names each broker whose replica is out of service. */
  static String recoverAll(SortedMap<Integer, ReplicaReport> replicas) {
    return Obstacles.recover(
        replicas.entrySet().stream()
            .filter(one -> !one.getValue().getProblem().isEmpty())
            .map(Map.Entry::getKey)
            .toList());
  }

  /** Each broker knows only of its own damaged metadata, but a recovery must name them all. */
  public static SortedMap<Integer, Obstacle> joined(Map<Integer, Obstacle> obstacles) {
    SortedMap<Integer, Obstacle> all = new TreeMap<>(obstacles);
    List<Integer> damaged =
        all.entrySet().stream()
            .filter(one -> one.getValue().getHint().endsWith(recover(one.getKey())))
            .map(Map.Entry::getKey)
            .toList();
    all.replaceAll((broker, one) ->
        one.toBuilder()
            .setHint(one.getHint().replace(recover(broker), Obstacles.recover(damaged)))
            .build());
    return all;
  }

  /**
   * The way out for a damaged replica of the metadata.
   *
   * @param isAlone whether the cluster has no other broker
   */
  public static String ofMetadata(int brokerId, boolean isAlone) {
    if (isAlone) {
      return "no other broker has a copy; stop it, and run: " + repair("DIR");
    }
    return "it is rebuilt once the other voters have a majority without it, so start them; if they cannot have one: "
        + recover(brokerId);
  }

  /** The command that plans to give up what no replica can read. */
  public static String giveUp(PartitionOfTopic placed) {
    return "almadia partitions give-up "
        + placed.topic().name()
        + " "
        + placed.partition().partition()
        + " --dry-run";
  }

  /** The steps for unreadable entries, the least destructive one first. */
  static String ofEntries(PartitionOfTopic placed) {
    return WAIT
        + (placed.partition().present().size() > 1
            ? "; start the brokers of the other replicas, which may have copies"
            : "")
        + "; if no replica can read these records: "
        + giveUp(placed);
  }

  /** The steps for unreadable entries of the metadata. */
  public static String ofMetadataEntries(boolean isAlone) {
    return WAIT
        + (isAlone
            ? "; if it stays, stop the broker, and run: " + repair("DIR")
            : "; start the other brokers, which have copies");
  }
}
