// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaPartitions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Prepares a running classic group for its first member under the consumer protocol. */
public final class Migration {
  private Migration() {}

  /**
   * The generation with the ids of its existing partitions; null if the coordinator cannot assign
   * for it.
   */
  public static @Nullable KafkaGroupRecord convertible(
      KafkaGroupRecord generation, MetadataImage image) {
    if (!generation.getProtocolType().equals(KafkaGroup.CONSUMER)
        || generation.getMembersList().stream()
            .anyMatch(member -> hasUserData(member.getAssignment()))) {
      return null;
    }
    KafkaGroupRecord.Builder resolved = generation.toBuilder();
    for (KafkaMemberRecord.Builder member : resolved.getMembersBuilderList()) {
      List<KafkaPartitions> named = member.getAssignment().getTopicsList();
      member.clearAssignment();
      for (KafkaPartitions one : named) {
        TopicImage topic = TopicNames.isValid(one.getTopic()) ? image.topic(one.getTopic()) : null;
        if (topic != null) {
          member
              .getAssignmentBuilder()
              .addTopicsBuilder()
              .setTopic(topic.name())
              .setTopicId(topic.topicId())
              .addAllPartitions(
                  one.getPartitionsList().stream()
                      .filter(number -> number >= 0 && number < topic.partitions().size())
                      .toList());
        }
      }
    }
    return resolved.build();
  }

  /**
   * An assignment is a version, its topics with their partitions, and the user data with its
   * length.
   */
  private static boolean hasUserData(KafkaAssignment assignment) {
    long bytes = Short.BYTES + 2 * Integer.BYTES;
    for (KafkaPartitions topic : assignment.getTopicsList()) {
      bytes +=
          Short.BYTES
              + topic.getTopicBytes().size()
              + Integer.BYTES * (1L + topic.getPartitionsCount());
    }
    return assignment.getData().size() > bytes;
  }
}
