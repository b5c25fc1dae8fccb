// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.partition.tier.ReplacedPartitions;
import dev.almadia.broker.queue.QueueServices;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.PartitionSource;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Gathers what a catalog holds. Any thread; nothing blocks. */
final class CatalogContent {
  private final BrokerContext broker;
  private final GroupCalls groups;
  private final QueueServices queues;
  private final ObjectStoreConfig config;

  CatalogContent(
      BrokerContext broker, GroupCalls groups, QueueServices queues, ObjectStoreConfig config) {
    this.queues = queues;
    this.broker = broker;
    this.groups = groups;
    this.config = config;
  }

  /** The present topics and rules, with the offsets and schemas of the catalog before. */
  Catalog of(MetadataImage image, Catalog before) {
    return of(
        image,
        before,
        broker.wallMillis(),
        broker.agingMillis(config.keepDeletedMs()) - config.keepDeletedMs());
  }

  /**
   * A deleted topic that may have objects stays in the catalog for a while, and so does a Raft
   * group that a restore has replaced.
   *
   * @param oldMs what was deleted until then is left out
   */
  static Catalog of(MetadataImage image, Catalog before, long nowMs, long oldMs) {
    Catalog.Builder catalog =
        Catalog.newBuilder()
            .setTimeMs(nowMs)
            .setAccess(image.access().asChange())
            .addAllGroups(before.getGroupsList())
            .addAllPackedGroups(before.getPackedGroupsList())
            .addAllQueueGroups(QueueBackups.of(image, before));
    if (before.hasRegistry()) {
      catalog.setRegistry(before.getRegistry());
    }
    if (image.hasTopicDefaults()) {
      catalog.setTopicDefaults(image.topicDefaults());
    }
    for (TopicImage topic : image.topics().values()) {
      if (!TopicNames.isInternal(topic.name())) {
        catalog
            .addTopicsBuilder()
            .setTopic(Topics.toProto(topic))
            .setCreatedBy(topic.createdBy())
            .addAllGroupIds(topic.partitions().stream().map(PartitionImage::raftGroupId).toList());
      }
    }
    Set<Long> kept = new HashSet<>();
    for (CatalogTopic topic : before.getTopicsList()) {
      long deletedMs = topic.getDeletedMs() == 0 ? nowMs : topic.getDeletedMs();
      if (isDeleted(image, topic)
          && TopicTiering.wasEverOn(topic.getTopic().getConfig())
          && deletedMs > oldMs) {
        catalog.addTopics(topic.toBuilder().setDeletedMs(deletedMs));
        kept.addAll(topic.getGroupIdsList());
      }
    }
    for (TopicImage topic : image.topics().values()) {
      for (PartitionSource source : topic.config().getRestoredFrom().getPartitionsList()) {
        if (source.getClusterId().equals(image.clusterId())
            && image.isDeleted(source.getGroupId())
            && source.getRestoreTimeMs() > oldMs
            && kept.add(source.getGroupId())) {
          catalog.addTopics(replaced(topic, source));
        }
      }
    }
    return catalog.build();
  }

  /**
   * Whether a topic is deleted. Its first Raft group alone does not show that, because a restore in
   * place deletes that group too.
   */
  private static boolean isDeleted(MetadataImage image, CatalogTopic saved) {
    TopicImage present = image.topic(saved.getTopic().getTopic());
    return image.isDeleted(saved.getGroupIds(0))
        && (present == null || present.topicId() != saved.getTopic().getTopicId());
  }

  /**
   * Describes a replaced Raft group as a deleted topic named TOPIC:PARTITION, which no real topic
   * can be. The Raft group's id tells two restores of a partition apart.
   */
  private static CatalogTopic.Builder replaced(TopicImage topic, PartitionSource source) {
    CatalogTopic.Builder saved =
        ReplacedPartitions.asTopic(topic, source.getGroupId())
            .setDeletedMs(source.getRestoreTimeMs());
    saved
        .getTopicBuilder()
        .setTopic(topic.name() + ":" + source.getPartition())
        .setTopicId(source.getGroupId())
        // It is marked as restored, so that References keeps the objects of earlier restores that
        // its manifest may name.
        .getConfigBuilder()
        .getRestoredFromBuilder()
        .setClusterId(source.getClusterId())
        .addGroupIds(source.getGroupId());
    return saved;
  }

  /** Returns the catalog with the present offsets of consumer groups and queues. */
  CompletableFuture<Catalog> readOffsets(Catalog before) {
    return readGroups(before)
        .thenCombine(
            QueueBackups.read(broker, queues, before),
            (consumers, queueGroups) ->
                before.toBuilder()
                    .clearGroups()
                    .addAllGroups(consumers.getGroupsList())
                    .clearPackedGroups()
                    .addAllPackedGroups(consumers.getPackedGroupsList())
                    .clearQueueGroups()
                    .addAllQueueGroups(queueGroups)
                    .build());
  }

  /** Reads the groups one by one. While a coordinator is down, the last offsets stay. */
  private CompletableFuture<Catalog> readGroups(Catalog before) {
    if (broker.image().topic(TopicNames.GROUPS) == null) {
      return CompletableFuture.completedFuture(Catalog.getDefaultInstance());
    }
    SavedGroups found = new SavedGroups();
    CompletableFuture<?> reading =
        groups
            .readAll(0, null)
            .thenCompose(all ->
                Async.inTurn(
                    broker,
                    all.stream()
                        .flatMap(one -> one.getGroupsList().stream())
                        .map(GroupRecord::getGroup)
                        .sorted()
                        .toList(),
                    name ->
                        groups
                            .read(name, null)
                            .thenAccept(read ->
                                read.getGroupsList().stream()
                                    .map(CatalogContent::offsetsOf)
                                    .filter(group -> group.getOffsetsCount() > 0)
                                    .forEach(found::add))));
    return Async.orElse(reading.thenApply(ok -> found.build()), before);
  }

  private static CatalogGroup offsetsOf(GroupRecord group) {
    CatalogGroup.Builder saved = CatalogGroup.newBuilder().setGroup(group.getGroup());
    group.getPartitionsList().stream()
        .filter(PartitionRecord::hasCommittedOffset)
        .forEach(one ->
            saved
                .addOffsetsBuilder()
                .setSource(one.getSource())
                .setOffset(one.getCommittedOffset())
                .setNote(one.getNote()));
    return saved.build();
  }
}
