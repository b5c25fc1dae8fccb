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
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogGroup;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Gathers what a catalog holds. Any thread; nothing blocks. */
final class CatalogContent {
  private final BrokerContext broker;
  private final GroupCalls groups;
  private final ObjectStoreConfig config;

  CatalogContent(BrokerContext broker, GroupCalls groups, ObjectStoreConfig config) {
    this.broker = broker;
    this.groups = groups;
    this.config = config;
  }

  /** A deleted topic that may have objects stays in the catalog for a while. */
  Catalog.Builder of(MetadataImage image, Catalog before) {
    long nowMs = broker.wallMillis();
    Catalog.Builder catalog =
        Catalog.newBuilder().setTimeMs(nowMs).setAccess(image.access().asChange());
    for (TopicImage topic : image.topics().values()) {
      if (!TopicNames.isInternal(topic.name())) {
        catalog
            .addTopicsBuilder()
            .setTopic(Topics.toProto(topic))
            .addAllGroupIds(topic.partitions().stream().map(PartitionImage::raftGroupId).toList());
      }
    }
    long oldMs = broker.agingMillis(config.keepDeletedMs()) - config.keepDeletedMs();
    for (CatalogTopic topic : before.getTopicsList()) {
      long deletedMs = topic.getDeletedMs() == 0 ? nowMs : topic.getDeletedMs();
      if (image.isDeleted(topic.getGroupIds(0))
          && TopicTiering.wasEverOn(topic.getTopic().getConfig())
          && deletedMs > oldMs) {
        catalog.addTopics(topic.toBuilder().setDeletedMs(deletedMs));
      }
    }
    return catalog;
  }

  /** Reads the groups one by one. While a coordinator is down, the last offsets stay. */
  CompletableFuture<List<CatalogGroup>> readOffsets(Catalog before) {
    if (broker.image().topic(TopicNames.GROUPS) == null) {
      return CompletableFuture.completedFuture(List.of());
    }
    List<CatalogGroup> found = new ArrayList<>();
    return groups
        .readAll(0, null)
        .thenCompose(
            all ->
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
                            .thenAccept(
                                read ->
                                    read.getGroupsList().stream()
                                        .map(CatalogContent::offsetsOf)
                                        .filter(group -> group.getOffsetsCount() > 0)
                                        .forEach(found::add))))
        .handle((ok, thrown) -> thrown == null ? found : before.getGroupsList());
  }

  private static CatalogGroup offsetsOf(GroupRecord group) {
    CatalogGroup.Builder saved = CatalogGroup.newBuilder().setGroup(group.getGroup());
    group.getPartitionsList().stream()
        .filter(PartitionRecord::hasCommittedOffset)
        .forEach(
            one ->
                saved
                    .addOffsetsBuilder()
                    .setSource(one.getSource())
                    .setOffset(one.getCommittedOffset())
                    .setNote(one.getNote()));
    return saved.build();
  }
}
