// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.frozen.FrozenTopics;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What commands about topics do. */
final class TopicChanges {
  /** Ids of groups are kept free for so many. */
  private static final int COORDINATORS_MAX =
      (int) (MetadataImage.FIRST_PARTITION_GROUP - MetadataImage.FIRST_COORDINATOR_GROUP);

  private TopicChanges() {}

  static @Nullable BrokerError create(ImageEdit edit, CreateTopic create) {
    MetadataImage image = edit.before();
    BrokerError error = refusalOf(image, create);
    if (error != null) {
      return error;
    }
    Topic topic = create.getTopic();
    List<PartitionImage> partitions = new ArrayList<>(create.getAssignmentsCount());
    // Coordinators have ids of their own: a broker that starts must know what a group on its disk
    // is before it has any metadata. Their topic is never deleted, so these are not used twice
    // either.
    boolean isInternal = FrozenTopics.isInternal(topic.getTopic());
    long groupId = isInternal ? MetadataImage.FIRST_COORDINATOR_GROUP : image.nextGroupId();
    for (Assignment assignment : create.getAssignmentsList()) {
      partitions.add(
          PartitionImage.created(
              partitions.size(), groupId++, assignment.getBrokerIdsList(), edit.index()));
    }
    edit.setNextGroupId(isInternal ? image.nextGroupId() : groupId);
    edit.putTopic(
        new TopicImage(
            topic.getTopic(),
            edit.index(),
            topic.getReplicationFactor(),
            FrozenTopics.withDefaults(topic.getConfig()),
            topic.getLabelsMap(),
            partitions,
            edit.index(),
            edit.index(),
            edit.timeMs()));
    return null;
  }

  private static @Nullable BrokerError refusalOf(MetadataImage image, CreateTopic create) {
    Topic topic = create.getTopic();
    boolean isInternal = FrozenTopics.isInternal(topic.getTopic());
    if (!isInternal && !FrozenTopics.isName(topic.getTopic())) {
      return Errors.invalid("topic.topic", topic.getTopic(), "is no name of a topic");
    }
    if (image.topic(topic.getTopic()) != null) {
      return TopicErrors.exists(topic.getTopic());
    }
    int count = create.getAssignmentsCount();
    if (count < 1 || count != topic.getPartitions()) {
      return Errors.invalid(
          "assignments", String.valueOf(count), "there must be one for each partition");
    }
    if (isInternal && count > COORDINATORS_MAX) {
      return Errors.invalid(
          "assignments",
          String.valueOf(count),
          "must be at most " + COORDINATORS_MAX + " for this topic");
    }
    int current = image.partitionsByGroup().size();
    if (count > FrozenLimits.PARTITIONS_OF_CLUSTER_MAX - current) {
      return TopicErrors.partitionLimit(count, current, FrozenLimits.PARTITIONS_OF_CLUSTER_MAX);
    }
    for (Assignment assignment : create.getAssignmentsList()) {
      BrokerError error = refusalOf(image, assignment, topic.getReplicationFactor());
      if (error != null) {
        return error;
      }
    }
    return null;
  }

  private static @Nullable BrokerError refusalOf(
      MetadataImage image, Assignment assignment, int replicationFactor) {
    List<Integer> ids = assignment.getBrokerIdsList();
    if (ids.size() != replicationFactor
        || ids.isEmpty()
        || new HashSet<>(ids).size() != ids.size()
        || !image.brokers().keySet().containsAll(ids)) {
      return Errors.invalid(
          "assignments", ids.toString(), "must name replication_factor different known brokers");
    }
    for (int id : ids) {
      BrokerImage broker = image.brokers().get(id);
      if (broker != null && !broker.isActive()) {
        return ClusterErrors.brokerDraining(id, broker.stateName());
      }
    }
    return null;
  }

  static @Nullable BrokerError update(ImageEdit edit, UpdateTopic command) {
    TopicImage old = edit.before().topic(command.getTopic());
    BrokerError error = refusalOf(edit.before(), command.getTopic(), command.getExpectedRevision());
    if (old == null || error != null) {
      return error;
    }
    edit.putTopic(
        new TopicImage(
            old.name(),
            old.topicId(),
            old.replicationFactor(),
            FrozenTopics.withDefaults(command.getConfig()),
            command.getLabelsMap(),
            old.partitions(),
            edit.index(),
            edit.index(),
            old.createTimeMs()));
    return null;
  }

  static @Nullable BrokerError delete(ImageEdit edit, DeleteTopic command) {
    TopicImage old = edit.before().topic(command.getTopic());
    BrokerError error = refusalOf(edit.before(), command.getTopic(), command.getExpectedRevision());
    if (old != null && FrozenTopics.isInternal(old.name())) {
      return Errors.invalid("topic", old.name(), "is the brokers' own topic");
    }
    if (old != null && error == null) {
      edit.removeTopic(old);
    }
    return error;
  }

  private static @Nullable BrokerError refusalOf(
      MetadataImage image, String name, long expectedRevision) {
    TopicImage topic = image.topic(name);
    if (topic == null) {
      return TopicErrors.notFound(name);
    }
    if (expectedRevision != 0 && expectedRevision != topic.revision()) {
      return BrokerError.of(
          ErrorReason.ERROR_REASON_ETAG_MISMATCH,
          "Topic '" + SafeText.of(name) + "' has changed since; its etag is " + topic.revision(),
          "topic",
          SafeText.of(name),
          "etag",
          topic.revision());
    }
    return null;
  }
}
