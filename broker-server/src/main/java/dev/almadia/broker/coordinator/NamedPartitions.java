// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.routing.Async;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Finds the partitions that requests name. Any thread; nothing blocks. */
public final class NamedPartitions {
  /** Most that one request may name. */
  static final int PARTITIONS_MAX = 10_000;

  private final PositionLookup positions;

  public NamedPartitions(PositionLookup positions) {
    this.positions = positions;
  }

  /**
   * Refuses a list in which a partition stands twice, or that is too long.
   *
   * @param field its name in the request
   */
  public static void check(String field, List<TopicPartition> named) {
    if (named.size() > PARTITIONS_MAX) {
      throw new BrokerException(
          Errors.invalid(field, named.size() + " partitions", "must be at most " + PARTITIONS_MAX));
    }
    Set<TopicPartition> seen = new HashSet<>();
    for (TopicPartition one : named) {
      if (!seen.add(one)) {
        throw new BrokerException(
            Errors.invalid(
                field,
                one.getTopic() + "/" + one.getPartition(),
                "must name each partition at most once"));
      }
    }
  }

  /** One answer for each, in their order: the partition, or why there is none. Never fails. */
  public CompletableFuture<List<Decision<PartitionOfTopic>>> find(List<TopicPartition> named) {
    Map<String, CompletableFuture<Decision<TopicImage>>> topics = new HashMap<>();
    List<CompletableFuture<Decision<PartitionOfTopic>>> found = new ArrayList<>();
    Map<String, Integer> highest = new HashMap<>();
    named.forEach(one -> highest.merge(one.getTopic(), one.getPartition(), Math::max));
    for (TopicPartition one : named) {
      found.add(
          topics
              .computeIfAbsent(one.getTopic(), name -> topic(name, highest.getOrDefault(name, 0)))
              .thenApply(lookup -> lookup.then(topic -> partition(topic, one.getPartition()))));
    }
    return Async.all(found);
  }

  /** Finds a topic. Internal topics do not exist for clients. */
  private CompletableFuture<Decision<TopicImage>> topic(String name, int partition) {
    Decision<Ok> nameCheck = TopicNames.check("topic", name);
    if (nameCheck.isRefused()) {
      return CompletableFuture.completedFuture(Decision.refuse(nameCheck.error()));
    }
    return positions.topic(name, partition);
  }

  private static Decision<PartitionOfTopic> partition(TopicImage topic, int partition) {
    return partition < 0 || partition >= topic.partitions().size()
        ? Decision.refuse(
            Errors.partitionNotFound(topic.name(), partition, topic.partitions().size()))
        : Decision.accept(new PartitionOfTopic(topic, topic.partitions().get(partition)));
  }
}
