// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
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

/** Applies the metadata commands about topics. */
final class TopicChanges {
  /** The number of Raft group ids reserved for coordinators. */
  private static final int COORDINATORS_MAX =
      (int) (MetadataImage.FIRST_PARTITION_GROUP - MetadataImage.FIRST_COORDINATOR_GROUP);

  private TopicChanges() {}

  static Decision<Ok> create(ImageEdit edit, CreateTopic create) {
    MetadataImage image = edit.before();
    Decision<Ok> checked = check(image, create);
    if (checked.isRefused()) {
      return checked;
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
            edit.timeMs(),
            create.getCreatedBy()));
    return Decision.ok();
  }

  private static Decision<Ok> check(MetadataImage image, CreateTopic create) {
    Topic topic = create.getTopic();
    boolean isInternal = FrozenTopics.isInternal(topic.getTopic());
    if (!isInternal && !FrozenTopics.isName(topic.getTopic())) {
      return Decision.refuse(
          Errors.invalid("topic.topic", topic.getTopic(), "is no name of a topic"));
    }
    if (image.topic(topic.getTopic()) != null) {
      return Decision.refuse(TopicErrors.exists(topic.getTopic()));
    }
    int count = create.getAssignmentsCount();
    if (count < 1 || count != topic.getPartitions()) {
      return Decision.refuse(
          Errors.invalid(
              "assignments", String.valueOf(count), "there must be one for each partition"));
    }
    if (isInternal && count > COORDINATORS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "assignments",
              String.valueOf(count),
              "must be at most " + COORDINATORS_MAX + " for this topic"));
    }
    int current = image.partitionsByGroup().size();
    if (count > FrozenLimits.PARTITIONS_OF_CLUSTER_MAX - current) {
      return Decision.refuse(
          TopicErrors.partitionLimit(count, current, FrozenLimits.PARTITIONS_OF_CLUSTER_MAX));
    }
    for (Assignment assignment : create.getAssignmentsList()) {
      Decision<Ok> checked = check(image, assignment, topic.getReplicationFactor());
      if (checked.isRefused()) {
        return checked;
      }
    }
    return TopicQuotas.check(image, create.getCreatedBy(), 1, count);
  }

  private static Decision<Ok> check(
      MetadataImage image, Assignment assignment, int replicationFactor) {
    List<Integer> ids = assignment.getBrokerIdsList();
    if (ids.size() != replicationFactor
        || ids.isEmpty()
        || new HashSet<>(ids).size() != ids.size()
        || !image.brokers().keySet().containsAll(ids)) {
      return Decision.refuse(
          Errors.invalid(
              "assignments",
              ids.toString(),
              "must name replication_factor different known brokers"));
    }
    for (int id : ids) {
      BrokerImage broker = image.brokers().get(id);
      if (broker != null && !broker.isActive()) {
        return Decision.refuse(ClusterErrors.brokerDraining(id, broker.stateName()));
      }
    }
    return Decision.ok();
  }

  static Decision<Ok> update(ImageEdit edit, UpdateTopic command) {
    TopicImage old = edit.before().topic(command.getTopic());
    Decision<Ok> checked = check(edit.before(), command.getTopic(), command.getExpectedRevision());
    if (old == null || checked.isRefused()) {
      return checked;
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
            old.createTimeMs(),
            old.createdBy()));
    return Decision.ok();
  }

  static Decision<Ok> delete(ImageEdit edit, DeleteTopic command) {
    TopicImage old = edit.before().topic(command.getTopic());
    Decision<Ok> checked = check(edit.before(), command.getTopic(), command.getExpectedRevision());
    if (old != null && FrozenTopics.isInternal(old.name())) {
      return Decision.refuse(Errors.invalid("topic", old.name(), "is the brokers' own topic"));
    }
    if (old != null && !checked.isRefused()) {
      edit.removeTopic(old);
    }
    return checked;
  }

  private static Decision<Ok> check(MetadataImage image, String name, long expectedRevision) {
    TopicImage topic = image.topic(name);
    if (topic == null) {
      return Decision.refuse(TopicErrors.notFound(name));
    }
    if (expectedRevision != 0 && expectedRevision != topic.revision()) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_ETAG_MISMATCH,
              "Topic '"
                  + SafeText.of(name)
                  + "' has changed since; its etag is "
                  + topic.revision(),
              "topic",
              SafeText.of(name),
              "etag",
              topic.revision()));
    }
    return Decision.ok();
  }
}
