// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.SubscriptionStart;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Gives a Kafka group the offset 0 in each partition that is younger than its offsets in the topic.
 * Without an offset a consumer follows auto.offset.reset, whose default skips all that was written
 * before the consumer noticed the partition. Stateless.
 *
 * <p>A group that has committed nothing in the topic gets no offset. It may want only new records,
 * and would otherwise read the added partitions again after each rebalance.
 */
public final class AddedPartitions {
  private AddedPartitions() {}

  /** A copy in which the added partitions without an offset have the offset 0, and no time. */
  public static GroupRecord withOffsets(GroupRecord group, MetadataImage image) {
    Map<String, TopicImage> grown = grownTopics(group, image);
    if (grown.isEmpty()) {
      return group;
    }
    Map<GroupSource, PartitionRecord> partitions = new LinkedHashMap<>();
    group.getPartitionsList().forEach(one -> partitions.put(one.getSource(), one));
    for (TopicImage topic : grown.values()) {
      long startRevision = startOf(group, topic.name());
      for (int number = topic.partitionsAt(0); number < topic.partitions().size(); number++) {
        GroupSource source = sourceOf(topic, number);
        PartitionRecord known =
            partitions.getOrDefault(source, PartitionRecord.getDefaultInstance());
        if (!known.hasCommittedOffset()
            && !known.hasNegativeOffset()
            && topic.createdRevision(number) > startRevision) {
          partitions.put(source, known.toBuilder().setSource(source).setCommittedOffset(0).build());
        }
      }
    }
    return group.toBuilder().clearPartitions().addAllPartitions(partitions.values()).build();
  }

  /** The topics that have grown, and in which the group has an offset. */
  private static Map<String, TopicImage> grownTopics(GroupRecord group, MetadataImage image) {
    Map<String, TopicImage> grown = new LinkedHashMap<>();
    for (PartitionRecord one : group.getPartitionsList()) {
      TopicImage topic = image.topic(one.getSource().getTopic());
      if (topic != null
          && topic.growthCount() > 0
          && topic.topicId() == one.getSource().getTopicId()
          && one.hasCommittedOffset()) {
        grown.put(topic.name(), topic);
      }
    }
    return grown;
  }

  /** A group records a start only for a topic that it took up after the topic had grown. */
  private static long startOf(GroupRecord group, String topic) {
    return group.getSubscriptionStartsList().stream()
        .filter(start -> start.getTopic().equals(topic))
        .mapToLong(SubscriptionStart::getMetadataRevision)
        .findAny()
        .orElse(group.getMetadataRevision());
  }

  private static GroupSource sourceOf(TopicImage topic, int partition) {
    return GroupSource.newBuilder()
        .setTopicId(topic.topicId())
        .setTopic(topic.name())
        .setPartition(partition)
        .build();
  }
}
