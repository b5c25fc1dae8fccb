// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.metadata.core.frozen.FrozenTopics;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import java.util.HashSet;
import java.util.List;
import java.util.stream.IntStream;

/** Applies the metadata commands about topics. */
final class TopicChanges {
  /** The number of Raft group ids reserved for coordinators. */
  private static final int COORDINATORS_MAX =
      (int) (MetadataImage.FIRST_PARTITION_RAFT_GROUP - MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);

  private TopicChanges() {}

  static Decision<Ok> create(ImageEdit edit, CreateTopic create) {
    Decision<Ok> checked =
        check(edit.before(), create)
            .then(ok -> MirrorChanges.checkNew(edit.before(), create.getTopic()));
    return checked.isRefused() ? checked : add(edit, create);
  }

  /** The registry's partition is an ordinary one, so it takes the next Raft group id. */
  static Decision<Ok> createSchemas(ImageEdit edit, CreateTopic command) {
    MetadataImage image = edit.before();
    if (image.topic(FrozenTopics.SCHEMAS) != null) {
      return Decision.refuse(TopicErrors.exists(FrozenTopics.SCHEMAS));
    }
    if (command.getAssignmentsCount() != 1) {
      return Decision.refuse(
          Errors.invalid(
              "assignments", String.valueOf(command.getAssignmentsCount()), "must be 1"));
    }
    CreateTopic.Builder create = command.toBuilder().clearCreatedBy();
    create.getTopicBuilder().setTopic(FrozenTopics.SCHEMAS);
    return checkNew(image, command.getAssignmentsList(), command.getTopic().getReplicationFactor())
        .then(ok -> add(edit, create.build()));
  }

  private static Decision<Ok> add(ImageEdit edit, CreateTopic create) {
    MetadataImage image = edit.before();
    Topic topic = create.getTopic();
    // Coordinators have ids of their own: a broker that starts must know what a Raft group on its
    // disk
    // is before it has any metadata. Their topic is never deleted, so these are not used twice
    // either.
    boolean isInternal = FrozenTopics.isInternal(topic.getTopic());
    long raftGroupId =
        isInternal ? MetadataImage.FIRST_COORDINATOR_RAFT_GROUP : image.nextRaftGroupId();
    List<PartitionImage> partitions =
        created(create.getAssignmentsList(), 0, raftGroupId, edit.index());
    edit.setNextRaftGroupId(isInternal ? image.nextRaftGroupId() : raftGroupId + partitions.size());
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
            create.getCreatedBy(),
            List.of(),
            topic.hasSources() ? topic.getSources() : null,
            topic.getReplicationGoal()));
    return Decision.ok();
  }

  private static List<PartitionImage> created(
      List<Assignment> assignments, int firstNumber, long firstRaftGroupId, long index) {
    return IntStream.range(0, assignments.size())
        .mapToObj(i ->
            PartitionImage.created(
                firstNumber + i,
                firstRaftGroupId + i,
                assignments.get(i).getBrokerIdsList(),
                index))
        .toList();
  }

  static Decision<Ok> grow(ImageEdit edit, AddPartitions command) {
    MetadataImage image = edit.before();
    TopicImage old = image.topic(command.getTopic());
    List<Assignment> added = command.getAssignmentsList();
    Decision<Ok> checked = check(image, command.getTopic(), command.getExpectedRevision());
    if (old == null || checked.isRefused() || added.isEmpty()) {
      return checked;
    }
    checked =
        GrowthRules.check(image, old, added.size())
            .then(ok -> checkNew(image, added, old.replicationFactor()));
    if (!checked.isRefused()) {
      edit.putTopic(
          old.withAdded(
              created(added, old.partitions().size(), image.nextRaftGroupId(), edit.index()),
              edit.index()));
      edit.setNextRaftGroupId(image.nextRaftGroupId() + added.size());
    }
    return checked;
  }

  private static Decision<Ok> check(MetadataImage image, CreateTopic create) {
    Topic topic = create.getTopic();
    boolean isInternal = FrozenTopics.isInternal(topic.getTopic());
    if (!isInternal && !FrozenTopics.isName(topic.getTopic(), image.featureLevel())) {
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
    return checkNew(image, create.getAssignmentsList(), topic.getReplicationFactor())
        .then(ok -> TopicQuotas.check(image, create.getCreatedBy(), 1, count));
  }

  private static Decision<Ok> checkNew(
      MetadataImage image, List<Assignment> assignments, int replicationFactor) {
    int count = assignments.size();
    int current = image.partitionsByRaftGroup().size();
    if (count > FrozenLimits.PARTITIONS_OF_CLUSTER_MAX - current) {
      return Decision.refuse(
          TopicErrors.partitionLimit(count, current, FrozenLimits.PARTITIONS_OF_CLUSTER_MAX));
    }
    boolean allowsDrained = image.featureLevel() >= FrozenLevels.REPLICATION_GOALS;
    for (Assignment assignment : assignments) {
      Decision<Ok> checked = check(image, assignment, replicationFactor, allowsDrained);
      if (checked.isRefused()) {
        return checked;
      }
    }
    return Decision.ok();
  }

  static Decision<Ok> check(MetadataImage image, Assignment assignment, int replicationFactor) {
    return check(image, assignment, replicationFactor, false);
  }

  private static Decision<Ok> check(
      MetadataImage image, Assignment assignment, int replicationFactor, boolean allowsDrained) {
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
      if (broker != null && (allowsDrained ? broker.isDecommissioning() : !broker.isActive())) {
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
            old.createdBy(),
            old.growths(),
            command.hasSources() ? command.getSources() : old.sources(),
            old.replicationGoal()));
    return Decision.ok();
  }

  static Decision<Ok> setDefaults(ImageEdit edit, TopicDefaults command) {
    String etag = edit.before().topicDefaults().getEtag();
    if (!command.getEtag().equals(etag)) {
      return Decision.refuse(TopicErrors.defaultsChanged(etag));
    }
    edit.setTopicDefaults(command.toBuilder().setEtag(String.valueOf(edit.index())).build());
    return Decision.ok();
  }

  static Decision<Ok> delete(ImageEdit edit, DeleteTopic command) {
    TopicImage old = edit.before().topic(command.getTopic());
    Decision<Ok> checked = check(edit.before(), command.getTopic(), command.getExpectedRevision());
    if (old != null && FrozenTopics.isPermanent(old.name())) {
      return Decision.refuse(Errors.invalid("topic", old.name(), "is the brokers' own topic"));
    }
    if (old != null && !checked.isRefused()) {
      edit.removeTopic(old);
      QueueGroupChanges.removeQueues(edit, old.name());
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
