// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLevels;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.RecordCatalog;
import dev.almadia.internal.v1.StoredMirror;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.TopicDefaults;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the next image while one command is applied. It copies only the maps that the command
 * changes; a copy is linear, about 0.2 ms for 10,000 partitions. It is discarded if the command is
 * refused.
 */
final class ImageEdit {
  private final MetadataImage before;
  private final long index;
  private final long timeMs;
  private final Map<String, Map<Integer, PartitionImage>> changedPartitions = new TreeMap<>();
  private String clusterId;
  private @Nullable NavigableMap<Integer, BrokerImage> brokers;
  private @Nullable NavigableMap<String, TopicImage> topics;
  private @Nullable NavigableMap<Long, PartitionOfTopic> raftGroups;
  private @Nullable NavigableMap<Long, OperationImage> operations;
  private @Nullable NavigableMap<String, StoredQueueGroup> queueGroups;
  private @Nullable NavigableMap<String, StoredMirror> mirrors;
  private long nextRaftGroupId;
  private MetadataGroupImage metadataGroup;
  private boolean leaderBalancing;
  private List<ForcedNote> forced;
  private NavigableMap<Integer, List<String>> givenUp;
  private List<FormerDisk> formerDisks;
  private int featureLevel;
  private String featureVersion;
  private AccessImage access;
  private Lineage catalogs;
  private Skips skips;
  private long uniqueIdsRevision;
  private TopicDefaults topicDefaults;

  /**
   * Begins an edit.
   *
   * @param index metadata index of the command, the revision of the result
   * @param timeMs when the command was proposed, milliseconds since 1970
   */
  ImageEdit(MetadataImage before, long index, long timeMs) {
    this.before = before;
    this.index = index;
    this.timeMs = timeMs;
    clusterId = before.clusterId();
    nextRaftGroupId = before.nextRaftGroupId();
    metadataGroup = before.metadataGroup();
    leaderBalancing = before.leaderBalancing();
    forced = before.forced();
    givenUp = before.givenUp();
    formerDisks = before.formerDisks();
    featureLevel = before.featureLevel();
    featureVersion = before.featureVersion();
    access = before.access();
    catalogs = before.catalogs();
    skips = before.skips();
    uniqueIdsRevision = before.uniqueIdsRevision();
    topicDefaults = before.topicDefaults();
  }

  MetadataImage before() {
    return before;
  }

  long index() {
    return index;
  }

  long timeMs() {
    return timeMs;
  }

  void setClusterId(String id) {
    clusterId = id;
  }

  /** Brokers, to be changed. */
  NavigableMap<Integer, BrokerImage> brokers() {
    if (brokers == null) {
      brokers = new TreeMap<>(before.brokers());
    }
    return brokers;
  }

  /** Operations, to be changed. */
  NavigableMap<Long, OperationImage> operations() {
    if (operations == null) {
      operations = new TreeMap<>(before.operations());
    }
    return operations;
  }

  /** Queue groups, to be changed. */
  NavigableMap<String, StoredQueueGroup> queueGroups() {
    if (queueGroups == null) {
      queueGroups = new TreeMap<>(before.queueGroups());
    }
    return queueGroups;
  }

  /** Mirrors, to be changed. */
  NavigableMap<String, StoredMirror> mirrors() {
    if (mirrors == null) {
      mirrors = new TreeMap<>(before.mirrors());
    }
    return mirrors;
  }

  MetadataGroupImage metadataGroup() {
    return metadataGroup;
  }

  void setMetadataGroup(MetadataGroupImage changed) {
    metadataGroup = changed;
  }

  void setLeaderBalancing(boolean on) {
    leaderBalancing = on;
  }

  void setTopicDefaults(TopicDefaults changed) {
    topicDefaults = changed;
  }

  void setForced(List<ForcedNote> notes) {
    forced = List.copyOf(notes);
  }

  /**
   * Raises what the cluster uses.
   *
   * @param version first version that has this level
   */
  void setFeatureLevel(int level, String version) {
    if (featureLevel < FrozenLevels.UNIQUE_TOPIC_IDS && level >= FrozenLevels.UNIQUE_TOPIC_IDS) {
      uniqueIdsRevision = index;
    }
    featureLevel = level;
    featureVersion = version;
  }

  void changeAccess(ChangeAccess change) {
    access = access.apply(index, change);
  }

  void recordCatalog(RecordCatalog catalog) {
    catalogs = catalogs.with(catalog.getEpoch(), catalog.getNumber());
  }

  /** Notes that the disk of a broker is not to come back. */
  void giveUpDisk(int brokerId, String incarnation) {
    List<String> disks = new ArrayList<>(givenUp.getOrDefault(brokerId, List.of()));
    disks.add(incarnation);
    if (disks.size() > MetadataImage.GIVEN_UP_MAX) {
      disks.remove(0);
    }
    NavigableMap<Integer, List<String>> noted = new TreeMap<>(givenUp);
    noted.put(brokerId, List.copyOf(disks));
    givenUp = Collections.unmodifiableNavigableMap(noted);
  }

  List<FormerDisk> formerDisks() {
    return formerDisks;
  }

  void setFormerDisks(List<FormerDisk> disks) {
    formerDisks = List.copyOf(disks);
  }

  void removeTopic(TopicImage old) {
    topics().remove(old.name());
    old.partitions().forEach(partition -> raftGroups().remove(partition.raftGroupId()));
  }

  /** Adds a topic, or replaces it by one that has all its Raft groups. */
  void putTopic(TopicImage topic) {
    topics().put(topic.name(), topic);
    for (PartitionImage partition : topic.partitions()) {
      raftGroups().put(partition.raftGroupId(), new PartitionOfTopic(topic, partition));
    }
  }

  void setNextRaftGroupId(long next) {
    nextRaftGroupId = next;
  }

  void setSkips(Skips changed) {
    skips = changed;
  }

  long takeRaftGroupId() {
    return nextRaftGroupId++;
  }

  /** Replaces a partition; its topic is made anew when all of them are known. */
  void putPartition(String topic, PartitionImage partition) {
    changedPartitions
        .computeIfAbsent(topic, _ -> new TreeMap<>())
        .put(partition.partition(), partition);
  }

  /** The partition of a Raft group as this command has left it so far, null if there is none. */
  @Nullable PartitionOfTopic partitionOf(long raftGroupId) {
    PartitionOfTopic placed =
        raftGroups == null ? before.partitionOf(raftGroupId) : raftGroups.get(raftGroupId);
    if (placed == null) {
      return null;
    }
    PartitionImage changed =
        changedPartitions
            .getOrDefault(placed.topic().name(), Map.of())
            .get(placed.partition().partition());
    return changed == null ? placed : new PartitionOfTopic(placed.topic(), changed);
  }

  MetadataImage build() {
    changedPartitions.forEach(this::replacePartitions);
    return new MetadataImage(
        index,
        clusterId,
        brokers == null ? before.brokers() : Collections.unmodifiableNavigableMap(brokers),
        topics == null ? before.topics() : Collections.unmodifiableNavigableMap(topics),
        raftGroups == null
            ? before.partitionsByRaftGroup()
            : Collections.unmodifiableNavigableMap(raftGroups),
        nextRaftGroupId,
        metadataGroup,
        operations == null ? before.operations() : Collections.unmodifiableNavigableMap(operations),
        leaderBalancing,
        forced,
        givenUp,
        formerDisks,
        featureLevel,
        featureVersion,
        access,
        queueGroups == null
            ? before.queueGroups()
            : Collections.unmodifiableNavigableMap(queueGroups),
        catalogs,
        skips,
        uniqueIdsRevision,
        mirrors == null ? before.mirrors() : Collections.unmodifiableNavigableMap(mirrors),
        topicDefaults);
  }

  private void replacePartitions(String name, Map<Integer, PartitionImage> changed) {
    TopicImage topic = topics().get(name);
    if (topic != null) {
      List<PartitionImage> partitions = new ArrayList<>(topic.partitions());
      changed.forEach(partitions::set);
      putTopic(topic.withPartitions(partitions, index));
    }
  }

  private NavigableMap<String, TopicImage> topics() {
    if (topics == null) {
      topics = new TreeMap<>(before.topics());
    }
    return topics;
  }

  private NavigableMap<Long, PartitionOfTopic> raftGroups() {
    if (raftGroups == null) {
      raftGroups = new TreeMap<>(before.partitionsByRaftGroup());
    }
    return raftGroups;
  }
}
