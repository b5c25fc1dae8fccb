// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.ReplicaProblems;
import dev.almadia.broker.config.Version;
import dev.almadia.broker.core.NewerVersions;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.features.FeatureLevels;
import dev.almadia.broker.routing.BrokerContext;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports local replicas that need a newer version. They are paused while the other replicas keep
 * running. If the metadata replica is among them, the broker serves no clients, because it no
 * longer knows its assignments.
 */
public final class UnsupportedReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(UnsupportedReplicas.class);

  private final BrokerContext context;
  private final Set<Long> told = new HashSet<>();

  public UnsupportedReplicas(BrokerContext context) {
    this.context = context;
  }

  /** Why this broker cannot follow the metadata; null if it can. Any thread. */
  public @Nullable String metadataProblem() {
    MetadataImage image = context.image();
    if (image.featureLevel() > FeatureLevels.NEWEST) {
      return "the cluster uses features that this version lacks, "
          + NewerVersions.advice(image.featureVersion(), Version.current());
    }
    return context.raft().isNewer(MetadataImage.METADATA_GROUP)
        ? "the metadata have " + ReplicaProblems.of(context, MetadataImage.METADATA_GROUP)
        : null;
  }

  /** Logs once per replica which version it needs. One thread. */
  public void turn(List<Long> partitions) {
    String problem = metadataProblem();
    if (problem != null && told.add(MetadataImage.METADATA_GROUP)) {
      LOG.error("this broker no longer serves clients: {}", problem);
    }
    for (long raftGroupId : partitions) {
      PartitionOfTopic placed = context.image().partitionOf(raftGroupId);
      if (placed != null && told.add(raftGroupId)) {
        LOG.error(
            "the replica of {} is paused, and its data is intact: {}",
            placed.resource(),
            ReplicaProblems.of(context, raftGroupId));
      }
    }
  }
}
