// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.cluster.BackupCalls;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.coordinator.GroupCalls;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.queue.QueueServices;
import dev.almadia.broker.schema.SchemaLog;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import java.util.concurrent.CompletableFuture;

/** Creates the parts of this package, and serves their calls. Any thread. */
public final class BackupServices implements BackupCalls {
  private final Catalogs catalogs;
  private final ClusterRestore restore;
  private final HistoryDiscard discard;

  /** The owners of what a backup holds besides metadata and records. */
  public record Contents(GroupCalls groups, QueueServices queues, SchemaLog schemas) {}

  public BackupServices(
      ControlParts parts, SegmentJobs segments, Contents contents, PositionLookup positions) {
    this.catalogs =
        new Catalogs(
            parts.context(), parts.partitions().segments().bucket(), segments.sources(), contents);
    this.restore = new ClusterRestore(parts, contents.groups(), positions, contents.schemas());
    this.discard = new HistoryDiscard(parts, segments, catalogs);
  }

  /** Begins to save catalogs, until the broker ends. */
  public void start() {
    catalogs.start();
  }

  @Override
  public CompletableFuture<RestoreClusterResponse> restoreCluster(RestoreClusterRequest request) {
    return restore.start(request);
  }

  @Override
  public CompletableFuture<DiscardOtherHistoriesResponse> discardOtherHistories(
      DiscardOtherHistoriesRequest request) {
    return discard.start(request);
  }
}
