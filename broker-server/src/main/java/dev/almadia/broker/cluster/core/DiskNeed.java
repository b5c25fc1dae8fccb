// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.cluster.core.health.Obstacles;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.FormerDisk;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.codec.text.Quantities;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.v1.ErrorReason;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What the cluster needs a broker's disk for: the Raft groups whose other replicas have no
 * majority, or no log without known damage. A majority has every committed entry. Pure.
 *
 * @param neededFor the end of a sentence; empty if the disk is not needed
 * @param silent brokers that did not answer, and hold replicas of those Raft groups
 */
public record DiskNeed(String neededFor, List<Integer> silent, List<Long> raftGroups) {
  /** What a disk is needed for until the other copies have been read. Brokers compare this text. */
  public static final String BEING_READ = "the time in which the other brokers read their copies";

  public DiskNeed {
    silent = List.copyOf(silent);
    raftGroups = List.copyOf(raftGroups);
  }

  /**
   * Judges one broker's disk.
   *
   * @param reports by broker and Raft group; a broker that did not answer is not in it
   */
  public static DiskNeed of(
      MetadataImage image, int brokerId, Map<Integer, Map<Long, ReplicaReport>> reports) {
    List<Long> needing =
        raftGroupsOn(image, brokerId).stream()
            .filter(id -> !new OtherCopies(id, brokerId, reports).suffice())
            .toList();
    Set<Integer> holders = new TreeSet<>();
    for (long raftGroupId : needing) {
      PartitionOfTopic placed = image.partitionOf(raftGroupId);
      holders.addAll(
          placed == null
              ? image.metadataGroup().voterBrokers()
              : PartitionImage.brokersOf(placed.partition().present()));
    }
    holders.remove(brokerId);
    holders.removeAll(reports.keySet());
    return new DiskNeed(nameOf(image, needing), List.copyOf(holders), needing);
  }

  /** The Raft groups that may have a replica on a broker, ascending. */
  public static List<Long> raftGroupsOn(MetadataImage image, int brokerId) {
    return Stream.concat(
            Stream.of(MetadataImage.METADATA_GROUP),
            image.partitionsByRaftGroup().values().stream()
                .map(PartitionOfTopic::partition)
                .filter(partition -> partition.touches(brokerId))
                .map(PartitionImage::raftGroupId))
        .toList();
  }

  /** Names the Raft groups that need a disk; empty if there are none. */
  public static String nameOf(MetadataImage image, List<Long> raftGroups) {
    if (raftGroups.contains(MetadataImage.METADATA_GROUP)) {
      return "the metadata, which has no majority without it";
    }
    List<PartitionOfTopic> partitions =
        raftGroups.stream().map(image::partitionOf).filter(Objects::nonNull).toList();
    // An operator knows the users' topics better.
    return partitions.stream()
        .min(Comparator.comparing(placed -> TopicNames.isInternal(placed.topic().name())))
        .map(first ->
            "partition "
                + first.partition().partition()
                + " of "
                + first.topic().name()
                + (partitions.size() < 2
                    ? ""
                    : " and " + Quantities.count(partitions.size() - 1, "more partition")))
        .orElse("");
  }

  /**
   * Refuses a former disk on another machine, unless it has a replica that is needed. Otherwise a
   * replaced machine would take the broker's id whenever its successor restarts.
   *
   * @param isMember whether the metadata group still has the replica of that disk
   * @param successor the internal address of the machine with the registered disk
   */
  public Decision<Ok> checkReturn(FormerDisk disk, boolean isMember, String successor) {
    if (raftGroups.stream()
        .anyMatch(id ->
            id == MetadataImage.METADATA_GROUP ? isMember : disk.replicas().containsKey(id))) {
      return Decision.ok();
    }
    return Decision.refuse(
        BrokerError.of(
                ErrorReason.ERROR_REASON_BROKER_ID_IN_USE,
                "Broker id "
                    + disk.brokerId()
                    + " has passed to the machine at "
                    + successor
                    + ", and no partition needs the replaced disk",
                "broker_id",
                disk.brokerId(),
                "endpoint",
                successor)
            .with(
                Obstacles.HINT,
                "stop the replaced machine, and start the one at "
                    + successor
                    + "; to use the replaced machine instead, give it an empty data directory"));
  }

  /** Refuses another disk of the broker while its last one is needed. */
  public Decision<Ok> checkReplace(int brokerId) {
    if (neededFor.isEmpty()) {
      return Decision.ok();
    }
    String first =
        silent.isEmpty()
            ? ""
            : "start " + ClusterErrors.named(silent).toLowerCase(Locale.ROOT) + "; ";
    return Decision.refuse(
        ClusterErrors.quorumAtRisk(
                "its data directory is new, and its last one is needed for " + neededFor,
                "brokers/" + brokerId,
                1)
            .with(Obstacles.HINT, first + Obstacles.missingDiskHint(brokerId)));
  }
}
