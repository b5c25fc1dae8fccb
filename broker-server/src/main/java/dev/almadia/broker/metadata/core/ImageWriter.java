// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.MetadataState;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.StoredBroker;
import dev.almadia.internal.v1.StoredMembers;
import dev.almadia.internal.v1.StoredNote;
import dev.almadia.internal.v1.StoredOperation;
import dev.almadia.internal.v1.StoredPartition;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.StoredTopic;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.SettingSources;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicDefaults;
import java.util.TreeMap;

/**
 * Writes an image as a checkpoint, which {@link ImageReader} reads. Equal images give equal bytes.
 */
public final class ImageWriter {
  private ImageWriter() {}

  public static byte[] write(MetadataImage image) {
    MetadataGroupImage raftGroup = image.metadataGroup();
    MetadataState.Builder state =
        MetadataState.newBuilder()
            .setRevision(image.revision())
            .setClusterId(image.clusterId())
            .setFeatureLevel(image.featureLevel())
            .setFeatureVersion(image.featureVersion())
            .setUniqueIdsRevision(image.uniqueIdsRevision())
            .setNextGroupId(image.nextRaftGroupId())
            .setMembers(
                members(raftGroup.members(), raftGroup.targetRevision(), raftGroup.isSettled()))
            .setVoterCount(raftGroup.voters().size())
            .putAllFormedWith(raftGroup.formedWith())
            .setLeaderBalancing(image.leaderBalancing())
            .setAccess(image.access().asChange())
            .setAccessRevision(image.access().revision());
    if (image.catalogs().last() != Lineage.NONE) {
      state.setCatalogs(image.catalogs().state());
    }
    if (image.hasTopicDefaults()) {
      TopicDefaults defaults = image.topicDefaults();
      state.setTopicDefaults(
          defaults.toBuilder()
              .clearKafkaConfigs()
              .putAllKafkaConfigs(new TreeMap<>(defaults.getKafkaConfigsMap())));
    }
    Skips skips = image.skips();
    if (!skips.equals(Skips.NONE)) {
      state
          .getSkipsBuilder()
          .setRevisions(skips.revisions())
          .putAllGroupIds(skips.raftGroupIds())
          .setBarred(skips.barred())
          .setAwaitsTime(skips.awaitsTime());
    }
    image.queueGroups().values().forEach(group -> state.addQueueGroups(withSortedConfigs(group)));
    state.addAllMirrors(image.mirrors().values());
    image.brokers().values().forEach(broker -> state.addBrokers(broker(broker)));
    image.topics().values().forEach(topic -> state.addTopics(topic(topic)));
    image.operations().values().forEach(operation -> state.addOperations(operation(operation)));
    image.forced().forEach(note -> state.addForced(note(note)));
    for (FormerDisk disk : image.formerDisks()) {
      state
          .addFormerDisksBuilder()
          .setBrokerId(disk.brokerId())
          .setIncarnation(disk.incarnation())
          .putAllReplicas(disk.replicas());
    }
    image
        .givenUp()
        .forEach((broker, disks) ->
            disks.forEach(disk ->
                state.addGivenUp(
                    BrokerRegistration.newBuilder().setBrokerId(broker).setIncarnation(disk))));
    return state.build().toByteArray();
  }

  /** Protobuf writes a map in the order in which it was filled. */
  private static StoredQueueGroup withSortedConfigs(StoredQueueGroup group) {
    QueueConfig config = group.getConfig();
    return config.getKafkaConfigsCount() == 0
        ? group
        : group.toBuilder()
            .setConfig(
                config.toBuilder()
                    .clearKafkaConfigs()
                    .putAllKafkaConfigs(new TreeMap<>(config.getKafkaConfigsMap())))
            .build();
  }

  private static StoredBroker.Builder broker(BrokerImage broker) {
    return StoredBroker.newBuilder()
        .setState(broker.state())
        .setRegistration(broker.registration());
  }

  private static StoredTopic.Builder topic(TopicImage topic) {
    StoredTopic.Builder stored =
        StoredTopic.newBuilder()
            .setTopic(
                Topic.newBuilder()
                    .setTopic(topic.name())
                    .setReplicationFactor(topic.replicationFactor())
                    .setReplicationGoal(topic.replicationGoal())
                    .setConfig(topic.config())
                    .putAllLabels(new TreeMap<>(topic.labels())))
            .setCreateTimeMs(topic.createTimeMs())
            .setTopicId(topic.topicId())
            .setRevision(topic.revision())
            .setChangeRevision(topic.changeRevision())
            .setCreatedBy(topic.createdBy());
    SettingSources sources = topic.sources();
    if (sources != null) {
      stored.getTopicBuilder().setSources(sources);
    }
    topic
        .growths()
        .forEach(growth -> stored.putGrowths(growth.partitionsBefore(), growth.revision()));
    for (PartitionImage partition : topic.partitions()) {
      stored.addPartitions(
          StoredPartition.newBuilder()
              .setGroupId(partition.raftGroupId())
              .setMembers(
                  members(partition.members(), partition.targetRevision(), partition.isSettled()))
              .addAllCreatedWith(partition.createdWith()));
    }
    return stored;
  }

  private static StoredMembers.Builder members(
      Members members, long targetRevision, boolean isSettled) {
    return StoredMembers.newBuilder()
        .addAllTarget(members.target())
        .addAllLeaving(members.leaving())
        .putAllLives(members.lives())
        .addAllReturned(members.returned())
        .setTargetRevision(targetRevision)
        .setSettled(isSettled);
  }

  private static StoredOperation.Builder operation(OperationImage operation) {
    OperationRecord.Builder asked =
        OperationRecord.newBuilder()
            .setKind(operation.kind().apiName())
            .setBrokerId(operation.brokerId())
            .setTopic(operation.topic())
            .setRequestedBy(operation.requestedBy())
            .setThrottleBytesPerSecond(operation.throttleBytesPerSecond())
            .setReplicationFactor(operation.replicationFactorBefore());
    for (OperationImage.Move move : operation.moves()) {
      asked.addMoves(
          GroupTarget.newBuilder()
              .setGroupId(move.raftGroupId())
              .addAllExpectedBrokerIds(move.before())
              .addAllBrokerIds(move.after()));
    }
    return StoredOperation.newBuilder()
        .setId(operation.id())
        .setRecord(asked)
        .setTotal(operation.total())
        .setDone(operation.done())
        .setState(operation.state())
        .setStartTimeMs(operation.startTimeMs())
        .setEndTimeMs(operation.endTimeMs())
        .setMessage(operation.message());
  }

  private static StoredNote.Builder note(ForcedNote note) {
    return StoredNote.newBuilder()
        .setIndex(note.index())
        .setTimeMs(note.timeMs())
        .setNote(NoteForced.newBuilder().setGroupId(note.raftGroupId()).setMessage(note.message()));
  }
}
