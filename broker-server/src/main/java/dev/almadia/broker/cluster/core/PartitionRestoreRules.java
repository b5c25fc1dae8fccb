// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.placement.ReplicaPlacement;
import dev.almadia.broker.metadata.core.topics.TopicQueries;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.RestorePartition;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.v1.PartitionSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a partition may be restored in place, and how its new Raft group begins. Pure.
 */
public final class PartitionRestoreRules {
  /**
   * Clients ignore leaders with lower terms than they have seen. The last term may be lost with the
   * replicas, so the new Raft group leaves room for this many elections that nobody remembers.
   */
  private static final long UNKNOWN_TERMS_MAX = 10_000;

  private PartitionRestoreRules() {}

  /** Finds the partition, if its topic can be restored. */
  public static Decision<PartitionOfTopic> find(MetadataImage image, String name, int partition) {
    return TopicQueries.topic(image, name)
        .then(topic -> {
          if (partition < 0 || partition >= topic.partitions().size()) {
            return Decision.refuse(
                Errors.partitionNotFound(name, partition, topic.partitions().size()));
          }
          return TopicTiering.wasEverOn(topic.config())
              ? Decision.accept(new PartitionOfTopic(topic, topic.partitions().get(partition)))
              : Decision.refuse(
                  Errors.invalid(
                      "topic",
                      name,
                      "has never had tiering, so the object store has none of its records"));
        });
  }

  /** The brokers whose present disks may hold a replica. */
  public static List<Integer> holders(MetadataImage image, PartitionImage partition) {
    return image.brokers().values().stream()
        .filter(broker ->
            partition.replicaOn(broker.brokerId()) != 0
                && !image.wasGivenUp(broker.brokerId(), broker.incarnation()))
        .map(BrokerImage::brokerId)
        .toList();
  }

  /**
   * Refuses unless each of the {@link #holders} says that its replica is empty. An empty replica
   * can get entries only from another one, so the answer stays true.
   *
   * @param reports by broker; null if it has not reported the replica
   */
  public static Decision<Ok> checkLost(
      MetadataImage image, PartitionOfTopic placed, IntFunction<@Nullable ReplicaReport> reports) {
    for (int broker : holders(image, placed.partition())) {
      ReplicaReport report = reports.apply(broker);
      if (report == null) {
        return refuse(
            placed,
            broker,
            "does not report it; start that broker, or give up its disk with 'almadia partitions unsafe-recover --lost "
                + broker
                + " --dry-run'");
      }
      if (!report.getProblem().isEmpty()) {
        return refuse(
            placed, broker, "has one that is out of service; see 'almadia cluster health'");
      }
      if (report.getLastIndex() > 0 || knowsMembers(report)) {
        return refuse(
            placed,
            broker,
            "still has one; if the majority is lost for good, see 'almadia partitions unsafe-recover --help'");
      }
    }
    return Decision.ok();
  }

  private static boolean knowsMembers(ReplicaReport report) {
    return !report.getConfig().isEmpty()
        && !GroupConfigCodec.decode(report.getConfig().toByteArray()).voters().isEmpty();
  }

  private static Decision<Ok> refuse(PartitionOfTopic placed, int broker, String why) {
    return Decision.refuse(
        ClusterErrors.quorumAtRisk(
            "A replica of "
                + placed.resource()
                + " may have more than the object store: broker "
                + broker
                + " "
                + why,
            placed.resource(),
            1));
  }

  /** The new replicas are on running brokers only. The controller adds the missing ones later. */
  public static Decision<Assignment> place(
      MetadataImage image, PartitionOfTopic placed, IntPredicate isReachable) {
    List<Integer> usable = usable(image, isReachable);
    int count = Math.min(usable.size(), placed.topic().replicationFactor());
    return count == 0
        ? Decision.refuse(noBroker(placed.resource()))
        : Decision.accept(ReplicaPlacement.place(image, 1, count, usable).get(0));
  }

  /** Places partitions that start empty. Each stays on those of its brokers that run. */
  public static Decision<List<Assignment>> placeEmpty(
      MetadataImage image, List<PartitionOfTopic> partitions, IntPredicate isReachable) {
    List<Integer> usable = usable(image, isReachable);
    if (usable.isEmpty()) {
      return Decision.refuse(noBroker("cluster"));
    }
    List<Integer> others =
        image.brokers().keySet().stream().filter(id -> !usable.contains(id)).toList();
    ReplicaPlacement placement = new ReplicaPlacement(image, usable, Map.of());
    List<Assignment> assignments = new ArrayList<>();
    for (PartitionOfTopic placed : partitions) {
      int count = Math.min(usable.size(), placed.topic().replicationFactor());
      List<Integer> brokers = Objects.requireNonNull(placement.refit(placed, count, others));
      assignments.add(Assignment.newBuilder().addAllBrokerIds(brokers).build());
    }
    return Decision.accept(assignments);
  }

  private static List<Integer> usable(MetadataImage image, IntPredicate isReachable) {
    return image.brokers().values().stream()
        .filter(broker ->
            broker.isActive()
                && isReachable.test(broker.brokerId())
                && !image.wasGivenUp(broker.brokerId(), broker.incarnation()))
        .map(BrokerImage::brokerId)
        .toList();
  }

  private static BrokerError noBroker(String resource) {
    return ClusterErrors.quorumAtRisk(
        "No running broker may take a replica; undrain or add one", resource, 1);
  }

  /**
   * The command that starts a partition empty; it still lacks its assignment.
   *
   * @param knownTerm the highest that is known of the lost Raft group
   */
  public static RestorePartition.Builder emptyStart(
      PartitionOfTopic lost, long offset, long knownTerm) {
    PartitionSource before =
        TopicTiering.restoreInPlace(lost.topic().config(), lost.partition().partition());
    return RestorePartition.newBuilder()
        .setGroupId(lost.partition().raftGroupId())
        .setReplacedStartTerm(before.getStartTerm())
        .setEndOffset(offset)
        .setSource(
            PartitionSource.newBuilder()
                .setStartOffset(offset)
                .setStartTerm(startTerm(lost, knownTerm)));
  }

  /**
   * The term in which the new Raft group begins.
   *
   * @param knownTerm the highest that is known of the lost one
   */
  public static long startTerm(PartitionOfTopic placed, long knownTerm) {
    PartitionSource before =
        TopicTiering.restoreInPlace(placed.topic().config(), placed.partition().partition());
    return Math.max(knownTerm, before.getStartTerm()) + UNKNOWN_TERMS_MAX;
  }

  /** The catalog's oldest unfinished offsets in the partition, by queue group. */
  public static Map<String, Long> queueOffsets(
      MetadataImage image, PartitionOfTopic placed, Catalog catalog) {
    int number = placed.partition().partition();
    Map<String, Long> offsets = new TreeMap<>();
    Map<String, StoredQueueGroup> saved = new TreeMap<>();
    catalog.getQueueGroupsList().forEach(group -> saved.put(group.getGroup(), group));
    for (String group : image.queueGroups().keySet()) {
      QueueImage queue = QueueImage.find(image, group, placed.topic().name());
      if (queue != null) {
        offsets.put(group, queue.savedOffset(saved.get(group), number));
      }
    }
    return offsets;
  }
}
