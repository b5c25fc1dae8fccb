// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.BrokerRegistration;
import dev.almadia.internal.v1.MetadataState;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.StoredBroker;
import dev.almadia.internal.v1.StoredDisk;
import dev.almadia.internal.v1.StoredMembers;
import dev.almadia.internal.v1.StoredNote;
import dev.almadia.internal.v1.StoredOperation;
import dev.almadia.internal.v1.StoredPartition;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.internal.v1.StoredSkips;
import dev.almadia.internal.v1.StoredTopic;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.v1.Topic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the checkpoint that {@link ImageWriter} wrote. */
final class ImageReader {
  private ImageReader() {}

  /**
   * The image; null if the bytes are no checkpoint.
   *
   * @throws NewerVersionException if the cluster uses a feature level that this version lacks
   */
  static @Nullable MetadataImage read(byte[] bytes) {
    MetadataState state;
    try {
      state = MetadataState.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
    if (state.getFeatureLevel() > FeatureLevels.NEWEST) {
      throw new NewerVersionException("metadata of version " + state.getFeatureVersion());
    }
    return state.getFeatureLevel() < FrozenLevels.CHECKPOINTS ? null : image(state);
  }

  private static MetadataImage image(MetadataState state) {
    List<TopicImage> topics = state.getTopicsList().stream().map(ImageReader::topic).toList();
    NavigableMap<Integer, List<String>> givenUp = new TreeMap<>();
    for (BrokerRegistration disk : state.getGivenUpList()) {
      givenUp.merge(
          disk.getBrokerId(),
          List.of(disk.getIncarnation()),
          (older, one) -> Stream.concat(older.stream(), one.stream()).toList());
    }
    return new MetadataImage(
        state.getRevision(),
        state.getClusterId(),
        byKey(state.getBrokersList().stream().map(ImageReader::broker), BrokerImage::brokerId),
        byKey(topics.stream(), TopicImage::name),
        byKey(
            topics.stream()
                .flatMap(topic ->
                    topic.partitions().stream()
                        .map(partition -> new PartitionOfTopic(topic, partition))),
            placed -> placed.partition().raftGroupId()),
        state.getNextGroupId(),
        metadataGroup(state),
        byKey(state.getOperationsList().stream().map(ImageReader::operation), OperationImage::id),
        state.getLeaderBalancing(),
        state.getForcedList().stream().map(ImageReader::note).toList(),
        Collections.unmodifiableNavigableMap(givenUp),
        state.getFormerDisksList().stream().map(ImageReader::disk).toList(),
        state.getFeatureLevel(),
        state.getFeatureVersion(),
        AccessImage.EMPTY.apply(state.getAccessRevision(), state.getAccess()),
        byKey(state.getQueueGroupsList().stream(), StoredQueueGroup::getGroup),
        new Lineage(state.getCatalogs()),
        skips(state.getSkips()),
        state.getUniqueIdsRevision(),
        byKey(state.getMirrorsList().stream(), stored -> stored.getMirror().getMirror()),
        state.hasTopicDefaults() ? state.getTopicDefaults() : MetadataImage.NO_TOPIC_DEFAULTS);
  }

  private static Skips skips(StoredSkips stored) {
    return new Skips(
        stored.getRevisions(),
        new TreeMap<>(stored.getGroupIdsMap()),
        stored.getBarred(),
        stored.getAwaitsTime());
  }

  private static <K, V> NavigableMap<K, V> byKey(Stream<V> values, Function<V, K> keyOf) {
    NavigableMap<K, V> map = new TreeMap<>();
    values.forEach(value -> map.put(keyOf.apply(value), value));
    return Collections.unmodifiableNavigableMap(map);
  }

  private static FormerDisk disk(StoredDisk stored) {
    return new FormerDisk(
        stored.getBrokerId(), stored.getIncarnation(), new TreeMap<>(stored.getReplicasMap()));
  }

  private static BrokerImage broker(StoredBroker stored) {
    return BrokerImage.of(stored.getRegistration(), stored.getState());
  }

  private static TopicImage topic(StoredTopic stored) {
    Topic topic = stored.getTopic();
    List<PartitionImage> partitions = new ArrayList<>();
    for (StoredPartition partition : stored.getPartitionsList()) {
      StoredMembers members = partition.getMembers();
      partitions.add(
          new PartitionImage(
              partitions.size(),
              partition.getGroupId(),
              members.getTargetList(),
              members.getLeavingList(),
              new TreeMap<>(members.getLivesMap()),
              members.getReturnedList(),
              partition.getCreatedWithList(),
              members.getTargetRevision(),
              members.getSettled()));
    }
    return new TopicImage(
        topic.getTopic(),
        stored.getTopicId(),
        topic.getReplicationFactor(),
        topic.getConfig(),
        topic.getLabelsMap(),
        partitions,
        stored.getRevision(),
        stored.getChangeRevision(),
        stored.getCreateTimeMs(),
        stored.getCreatedBy(),
        new TreeMap<>(stored.getGrowthsMap())
            .entrySet().stream()
                .map(growth -> new TopicImage.Growth(growth.getKey(), growth.getValue()))
                .toList(),
        topic.hasSources() ? topic.getSources() : null,
        topic.getReplicationGoal());
  }

  private static MetadataGroupImage metadataGroup(MetadataState state) {
    StoredMembers members = state.getMembers();
    return new MetadataGroupImage(
        members.getTargetList().subList(0, state.getVoterCount()),
        members.getTargetList().subList(state.getVoterCount(), members.getTargetCount()),
        members.getLeavingList(),
        new TreeMap<>(members.getLivesMap()),
        members.getReturnedList(),
        new TreeMap<>(state.getFormedWithMap()),
        members.getTargetRevision(),
        members.getSettled());
  }

  private static OperationImage operation(StoredOperation stored) {
    OperationRecord asked = stored.getRecord();
    return new OperationImage(
        stored.getId(),
        Objects.requireNonNull(OperationKind.of(asked.getKind())),
        asked.getBrokerId(),
        asked.getTopic(),
        asked.getMovesList().stream()
            .map(move ->
                new OperationImage.Move(
                    move.getGroupId(), move.getExpectedBrokerIdsList(), move.getBrokerIdsList()))
            .toList(),
        stored.getTotal(),
        stored.getDone(),
        asked.getReplicationFactor(),
        stored.getState(),
        stored.getStartTimeMs(),
        stored.getEndTimeMs(),
        stored.getMessage(),
        asked.getRequestedBy(),
        asked.getThrottleBytesPerSecond());
  }

  private static ForcedNote note(StoredNote stored) {
    return new ForcedNote(
        stored.getIndex(),
        stored.getTimeMs(),
        stored.getNote().getGroupId(),
        stored.getNote().getMessage());
  }
}
