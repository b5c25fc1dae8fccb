// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.broker.core.TopicErrors;
import dev.almadia.broker.metadata.core.GrowthRules;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.TopicQuotas;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.Assignment;
import dev.almadia.internal.v1.CreateTopic;
import dev.almadia.internal.v1.DeleteTopic;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.UpdateTopic;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.ReplicaAssignment;
import dev.almadia.v1.SecurityMode;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.UpdateTopicRequest;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/**
 * Validates requests that change topics, and creates their commands. Call it on the metadata leader
 * with the newest image. A command names the revision that it was made for, so a concurrent change
 * is detected when it is applied.
 */
public final class TopicCommands {
  /** Most partitions of one topic. */
  public static final int TOPIC_PARTITIONS_MAX = 100_000;

  /** Replication factor of a topic that does not say, in a cluster without a default. */
  public static final int REPLICATION_FACTOR_DEFAULT = 3;

  /** Partitions of the topic that keeps the consumer groups. */
  public static final int COORDINATORS = 16;

  /** The number of Raft group ids reserved for coordinators. */
  public static final int COORDINATORS_MAX =
      (int) (MetadataImage.FIRST_PARTITION_RAFT_GROUP - MetadataImage.FIRST_COORDINATOR_RAFT_GROUP);

  private static final List<String> PATHS =
      Stream.of(
              List.of(
                  "config",
                  "config.durability",
                  "config.max_batch_bytes",
                  "config.compression",
                  "config.dedup_window_ms",
                  "config.retention_time_ms",
                  "config.retention_bytes",
                  "config.retention_records",
                  "config.retention_group",
                  "config.retention_group_max_bytes"),
              TopicCompaction.PATHS,
              TopicTiering.PATHS,
              TopicSchemas.PATHS,
              List.of("labels"))
          .flatMap(List::stream)
          .toList();

  private TopicCommands() {}

  /**
   * A new topic must fit these limits.
   *
   * @param partitionsMax partitions that the cluster may have
   * @param isReachable whether a broker can be reached now
   */
  public record CreateLimits(int partitionsMax, IntPredicate isReachable) {}

  /**
   * Creates a topic, with replicas placed. Refused if a majority of each partition's replicas could
   * not be reached now: it would be born without a leader, and if one of these brokers came back
   * with an empty disk, could never get one.
   *
   * @param limits what the cluster may hold and whom it can reach
   * @param nowMs wall clock, milliseconds since 1970
   */
  public static Decision<MetadataCommand> create(
      MetadataImage image, CreateTopicRequest request, CreateLimits limits, long nowMs) {
    return check(image, request.getTopic(), limits.partitionsMax())
        .then(ok ->
            request.getAssignmentsCount() == 0
                ? place(image, request.getTopic(), limits.isReachable(), nowMs)
                : placeAsAssigned(image, request, limits.isReachable(), nowMs));
  }

  /** Makes a new topic count for the caller's quota. It counts for nobody while security is off. */
  public static Decision<MetadataCommand> chargeTo(
      Caller caller, MetadataImage image, MetadataCommand create) {
    if (image.access().mode() == SecurityMode.SECURITY_MODE_OFF
        || caller.kind() == Caller.Kind.SYSTEM) {
      return Decision.accept(create);
    }
    MetadataCommand.Builder charged = create.toBuilder();
    charged.getCreateTopicBuilder().setCreatedBy(caller.principal());
    return TopicQuotas.check(
            image, caller.principal(), 1, create.getCreateTopic().getAssignmentsCount())
        .map(ok -> charged.build());
  }

  /**
   * Creates the topic whose partitions keep the consumer groups. Its number of partitions never
   * changes: it says where a Raft group is. Refused while brokers that hold the metadata are not
   * registered yet: it would begin with too few replicas.
   */
  public static Decision<MetadataCommand> createCoordinators(
      MetadataImage image, IntPredicate isReachable, long nowMs) {
    Topic topic =
        Topic.newBuilder().setTopic(TopicNames.GROUPS).setPartitions(COORDINATORS).build();
    return createInternal(image, topic, isReachable, nowMs);
  }

  /** Creates the topic of the schema registry. It is refused like that of the groups. */
  public static Decision<MetadataCommand> createSchemas(
      MetadataImage image, IntPredicate isReachable, long nowMs) {
    Topic.Builder topic = Topic.newBuilder().setTopic(TopicNames.SCHEMAS).setPartitions(1);
    topic
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setMaxBatchBytes(TopicConfigs.MAX_BATCH_BYTES_MAX);
    return createInternal(image, topic.build(), isReachable, nowMs)
        .map(create -> create.toBuilder().setCreateSchemaTopic(create.getCreateTopic()).build());
  }

  private static Decision<MetadataCommand> createInternal(
      MetadataImage image, Topic topic, IntPredicate isReachable, long nowMs) {
    if (image.topic(topic.getTopic()) != null) {
      return Decision.refuse(TopicErrors.exists(topic.getTopic()));
    }
    int wanted = Math.min(REPLICATION_FACTOR_DEFAULT, image.metadataGroup().voters().size());
    int brokers = NewReplicas.factorMax(image);
    if (brokers < wanted) {
      return Decision.refuse(NewReplicas.notEnoughBrokers(wanted, brokers));
    }
    Topic.Builder replicated = topic.toBuilder();
    ReplicationGoals.ask(replicated, REPLICATION_FACTOR_DEFAULT);
    return place(image, replicated.build(), isReachable, nowMs);
  }

  /** A topic without a factor gets as much of its goal as the brokers allow. */
  private static Decision<MetadataCommand> place(
      MetadataImage image, Topic topic, IntPredicate isReachable, long nowMs) {
    int goal = goalOf(topic, image);
    int factor =
        goal == 0 ? topic.getReplicationFactor() : Math.min(goal, NewReplicas.factorMax(image));
    int unmet = goal > factor && Features.isUsed(Feature.REPLICATION_GOALS, image) ? goal : 0;
    return NewReplicas.assign(image, topic.getPartitions(), factor, isReachable)
        .map(placed -> command(topic, placed, unmet, nowMs));
  }

  private static int goalOf(Topic topic, MetadataImage image) {
    if (topic.getReplicationFactor() > 0) {
      return 0;
    }
    return topic.getReplicationGoal() > 0
        ? topic.getReplicationGoal()
        : ReplicationGoals.defaultFactor(image, 0);
  }

  private static Decision<MetadataCommand> placeAsAssigned(
      MetadataImage image, CreateTopicRequest request, IntPredicate isReachable, long nowMs) {
    Topic topic = request.getTopic();
    if (request.getAssignmentsCount() != topic.getPartitions()) {
      return Decision.refuse(
          Errors.invalid(
              "assignments",
              String.valueOf(request.getAssignmentsCount()),
              "there must be one for each partition"));
    }
    int factor =
        topic.getReplicationFactor() == 0
            ? request.getAssignments(0).getBrokerIdsCount()
            : topic.getReplicationFactor();
    return ManualAssignments.check(image, request.getAssignmentsList(), factor, isReachable)
        .map(assignments -> command(topic, assignments, 0, nowMs));
  }

  private static MetadataCommand command(
      Topic topic, List<Assignment> assignments, int goal, long nowMs) {
    Topic.Builder complete =
        Topic.newBuilder()
            .setTopic(topic.getTopic())
            .setPartitions(topic.getPartitions())
            .setReplicationFactor(assignments.get(0).getBrokerIdsCount())
            .setReplicationGoal(goal)
            .setConfig(
                TopicConfigs.withDefaults(
                    TopicConfigs.withRecordLimit(TopicTiering.ofNewTopic(topic.getConfig()))))
            .putAllLabels(topic.getLabelsMap());
    if (topic.hasSources()) {
      complete.setSources(TopicSources.of(complete.setSources(topic.getSources()).build()));
    }
    return MetadataCommand.newBuilder()
        .setTimeMs(nowMs)
        .setCreateTopic(CreateTopic.newBuilder().setTopic(complete).addAllAssignments(assignments))
        .build();
  }

  private static Decision<Ok> check(MetadataImage image, Topic topic, int partitionsMax) {
    Decision<Ok> nameCheck = TopicNames.check("topic.topic", topic.getTopic());
    if (nameCheck.isRefused()) {
      return nameCheck;
    }
    int partitions = topic.getPartitions();
    if (partitions < 1 || partitions > TOPIC_PARTITIONS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "topic.partitions",
              String.valueOf(partitions),
              "must be from 1 to " + TOPIC_PARTITIONS_MAX));
    }
    if (topic.getReplicationFactor() < 0) {
      return Decision.refuse(
          Errors.invalid(
              "topic.replication_factor",
              String.valueOf(topic.getReplicationFactor()),
              "must be at least 1, or 0 for the default"));
    }
    Decision<Ok> values =
        TopicConfigs.check(topic.getConfig()).then(ok -> TopicLabels.check(topic.getLabelsMap()));
    if (values.isRefused()) {
      return values;
    }
    if (image.topic(topic.getTopic()) != null) {
      return Decision.refuse(TopicErrors.exists(topic.getTopic()));
    }
    return checkRoom(image, partitions, partitionsMax);
  }

  private static Decision<Ok> checkRoom(MetadataImage image, int partitions, int partitionsMax) {
    int current = image.partitionsByRaftGroup().size();
    return partitions > partitionsMax - current
        ? Decision.refuse(TopicErrors.partitionLimit(partitions, current, partitionsMax))
        : Decision.ok();
  }

  /**
   * Changes a topic. The command names the revision that it was made from, also if the request has
   * no etag, because it carries all settings; refused with ETAG_MISMATCH in that case, the caller
   * makes it again from the newer image.
   */
  public static Decision<MetadataCommand> update(
      MetadataImage image, UpdateTopicRequest request, long nowMs) {
    Topic wanted = request.getTopic();
    Decision<TopicImage> found = findWithEtag(image, wanted.getTopic(), request.getEtag());
    if (found.isRefused()) {
      return Decision.refuse(found.error());
    }
    TopicImage topic = found.value();
    List<String> paths = request.getUpdateMask().getPathsList();
    if (paths.isEmpty() || !PATHS.containsAll(paths)) {
      return Decision.refuse(
          Errors.invalid(
              "update_mask",
              String.join(",", paths),
              "must name some of " + String.join(", ", PATHS) + "; or partitions alone"));
    }
    Topic.Builder named =
        Topics.toProto(topic).toBuilder()
            .setConfig(merged(topic.config(), wanted.getConfig(), paths));
    if (paths.contains("labels")) {
      named.clearLabels().putAllLabels(wanted.getLabelsMap());
    }
    Topic resolved = TopicInheritance.ofChange(topic, named.build(), request, image);
    TopicConfig merged = resolved.getConfig();
    boolean setsBatchLimit =
        paths.contains("config.max_batch_bytes")
            || merged.getMaxBatchBytes() != topic.config().getMaxBatchBytes();
    TopicConfig config = setsBatchLimit ? TopicConfigs.withRecordLimit(merged) : merged;
    Map<String, String> labels =
        TopicCompaction.labelsAfter(topic.config(), config, resolved.getLabelsMap());
    Decision<Ok> values = TopicConfigs.check(config).then(ok -> TopicLabels.check(labels));
    if (values.isRefused()) {
      return Decision.refuse(values.error());
    }
    UpdateTopic.Builder update =
        UpdateTopic.newBuilder()
            .setTopic(topic.name())
            .setExpectedRevision(topic.revision())
            .setConfig(TopicConfigs.withDefaults(config))
            .putAllLabels(labels);
    if (resolved.hasSources()) {
      update.setSources(
          TopicSources.of(resolved.toBuilder().clearLabels().putAllLabels(labels).build()));
    }
    return Decision.accept(
        MetadataCommand.newBuilder().setTimeMs(nowMs).setUpdateTopic(update).build());
  }

  /** The update that makes the present replication factor the topic's own. */
  public static UpdateTopic keepFactor(TopicImage topic) {
    return UpdateTopic.newBuilder()
        .setTopic(topic.name())
        .setExpectedRevision(topic.revision())
        .setConfig(topic.config())
        .putAllLabels(topic.labels())
        .setSources(
            TopicSources.withOwn(
                TopicSources.of(Topics.toProto(topic)), TopicImage.REPLICATION_FACTOR))
        .build();
  }

  private static TopicConfig merged(TopicConfig old, TopicConfig wanted, List<String> paths) {
    boolean all = paths.contains("config");
    TopicConfig.Builder merged = old.toBuilder();
    if (all || paths.contains("config.durability")) {
      merged.setDurabilityValue(wanted.getDurabilityValue());
    }
    if (all || paths.contains("config.max_batch_bytes")) {
      merged.setMaxBatchBytes(wanted.getMaxBatchBytes());
    }
    if (all || paths.contains("config.compression")) {
      merged.setCompressionValue(wanted.getCompressionValue());
    }
    if (all || paths.contains("config.dedup_window_ms")) {
      merged.setDedupWindowMs(wanted.getDedupWindowMs());
    }
    if (all || paths.contains("config.retention_time_ms")) {
      merged.setRetentionTimeMs(wanted.getRetentionTimeMs());
    }
    if (all || paths.contains("config.retention_bytes")) {
      merged.setRetentionBytes(wanted.getRetentionBytes());
    }
    if (all || paths.contains("config.retention_records")) {
      merged.setRetentionRecords(wanted.getRetentionRecords());
    }
    if (all || paths.contains("config.retention_group")) {
      merged.setRetentionGroup(wanted.getRetentionGroup());
    }
    if (all || paths.contains("config.retention_group_max_bytes")) {
      merged.setRetentionGroupMaxBytes(wanted.getRetentionGroupMaxBytes());
    }
    TopicCompaction.merge(merged, wanted, paths);
    TopicTiering.merge(merged, wanted, paths);
    TopicConfigs.mergeNewer(merged, wanted, paths, TopicSchemas.PATHS);
    return merged.build();
  }

  /** Whether an update is one for {@link #grow}. */
  public static boolean changesPartitions(UpdateTopicRequest request) {
    return request.getUpdateMask().getPathsList().equals(List.of("partitions"));
  }

  /** Adds partitions to a topic. They are placed and limited like those of a new topic. */
  public static Decision<MetadataCommand> grow(
      MetadataImage image, UpdateTopicRequest request, CreateLimits limits, long nowMs) {
    Decision<TopicImage> found =
        findWithEtag(image, request.getTopic().getTopic(), request.getEtag());
    return found
        .then(topic -> assignAdded(image, topic, request, limits))
        .map(added ->
            MetadataCommand.newBuilder()
                .setTimeMs(nowMs)
                .setAddPartitions(
                    AddPartitions.newBuilder()
                        .setTopic(found.value().name())
                        .setExpectedRevision(found.value().revision())
                        .addAllAssignments(added))
                .build());
  }

  private static Decision<List<Assignment>> assignAdded(
      MetadataImage image, TopicImage topic, UpdateTopicRequest request, CreateLimits limits) {
    int present = topic.partitions().size();
    int wanted = request.getTopic().getPartitions();
    if (wanted < present || wanted > TOPIC_PARTITIONS_MAX) {
      return Decision.refuse(
          Errors.invalid(
              "topic.partitions",
              String.valueOf(wanted),
              "must be from "
                  + present
                  + " to "
                  + TOPIC_PARTITIONS_MAX
                  + "; a topic cannot shrink"));
    }
    int added = wanted - present;
    if (added == 0) {
      return Decision.accept(List.of());
    }
    List<ReplicaAssignment> chosen = request.getAssignmentsList();
    if (!chosen.isEmpty() && chosen.size() != added) {
      return Decision.refuse(
          Errors.invalid(
              "assignments",
              String.valueOf(chosen.size()),
              "there must be one for each new partition"));
    }
    int factor = topic.replicationFactor();
    return GrowthRules.check(image, topic, added)
        .then(ok -> checkRoom(image, added, limits.partitionsMax()))
        .then(ok ->
            chosen.isEmpty()
                ? NewReplicas.assign(image, added, factor, limits.isReachable())
                : ManualAssignments.check(image, chosen, factor, limits.isReachable()));
  }

  /** Whether an update names a limit of retention, so that records may go. */
  public static boolean changesRetention(UpdateTopicRequest request) {
    return request.getUpdateMask().getPathsList().stream()
        .anyMatch(path -> path.equals("config") || path.startsWith("config.retention_"));
  }

  public static Decision<MetadataCommand> delete(
      MetadataImage image, DeleteTopicRequest request, long nowMs) {
    return findWithEtag(image, request.getTopic(), request.getEtag())
        .map(topic ->
            MetadataCommand.newBuilder()
                .setTimeMs(nowMs)
                .setDeleteTopic(
                    DeleteTopic.newBuilder()
                        .setTopic(request.getTopic())
                        .setExpectedRevision(request.getEtag().isEmpty() ? 0 : topic.revision()))
                .build());
  }

  private static Decision<TopicImage> findWithEtag(MetadataImage image, String name, String etag) {
    return TopicNames.check("topic", name)
        .then(ok -> TopicQueries.topic(image, name))
        .then(topic -> checkEtag(topic, etag).map(ok -> topic));
  }

  private static Decision<Ok> checkEtag(TopicImage topic, String etag) {
    String name = topic.name();
    if (!etag.isEmpty() && !etag.equals(Topics.etag(topic))) {
      return Decision.refuse(
          BrokerError.of(
              ErrorReason.ERROR_REASON_ETAG_MISMATCH,
              "Topic '"
                  + name
                  + "' has changed since etag "
                  + SafeText.of(etag)
                  + "; its etag is "
                  + Topics.etag(topic),
              "topic",
              name,
              "etag",
              Topics.etag(topic)));
    }
    return Decision.ok();
  }
}
