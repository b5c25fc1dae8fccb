// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.RestoreClusterResponse;
import java.util.concurrent.CompletableFuture;

/**
 * The calls of TopicService that need more than the cluster's control. Each runs on its handler's
 * thread.
 */
public interface BackupCalls {
  CompletableFuture<RestoreClusterResponse> restoreCluster(RestoreClusterRequest request);

  CompletableFuture<DiscardOtherHistoriesResponse> discardOtherHistories(
      DiscardOtherHistoriesRequest request);
}
