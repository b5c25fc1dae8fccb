// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.metadata.core.topics.TopicTiering.Source;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.internal.v1.CatalogTopic;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.v1.PartitionSource;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.Topic;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records of partitions that were restored in place. Until the new Raft group has written
 * a manifest, they are only at its source. All calls block; they need no broker.
 */
public final class ReplacedPartitions {
  private ReplacedPartitions() {}

  /**
   * The folder from which a partition can be restored.
   *
   * @param source where it was restored from; null if it was not
   */
  public static Source backupOf(ObjectStore store, Source partition, @Nullable Source source) {
    return source != null && !hasManifest(store, partition) && hasManifest(store, source)
        ? source
        : partition;
  }

  private static boolean hasManifest(ObjectStore store, Source partition) {
    return !Documents.list(
            store, new ObjectKeys(partition.clusterId()).manifests(partition.raftGroupId()))
        .isEmpty();
  }

  /** Returns the catalog with the Raft groups whose folders have the records. */
  static Catalog resolve(ObjectStore store, ObjectKeys keys, Catalog catalog) {
    Catalog.Builder resolved = catalog.toBuilder();
    for (CatalogTopic.Builder topic : resolved.getTopicsBuilderList()) {
      for (PartitionSource one :
          topic.getTopic().getConfig().getRestoredFrom().getPartitionsList()) {
        if (one.getClusterId().equals(keys.clusterId())
            && one.getPartition() < topic.getGroupIdsCount()) {
          Source own = new Source(keys.clusterId(), topic.getGroupIds(one.getPartition()));
          Source source = new Source(keys.clusterId(), one.getGroupId());
          topic.setGroupIds(one.getPartition(), backupOf(store, own, source).raftGroupId());
        }
      }
    }
    return resolved.build();
  }

  /** Describes one folder as a topic with a single partition and the settings of this topic. */
  public static CatalogTopic.Builder asTopic(TopicImage topic, long raftGroupId) {
    Topic.Builder single = Topics.toProto(topic).toBuilder().setPartitions(1);
    if (!TopicTiering.isOn(topic.config())) {
      single.getConfigBuilder().setTiering(Tiering.TIERING_OFF);
    }
    single.getConfigBuilder().clearRestoredFrom();
    return CatalogTopic.newBuilder().setTopic(single).addGroupIds(raftGroupId);
  }
}
