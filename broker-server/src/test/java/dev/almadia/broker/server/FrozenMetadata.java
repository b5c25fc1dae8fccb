// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.concurrent.CompletableFuture;

/** Stops the shard thread of one broker's metadata until it is closed. Its ports still answer. */
public final class FrozenMetadata implements AutoCloseable {
  private final CompletableFuture<Boolean> thawed = new CompletableFuture<>();

  public FrozenMetadata(TestCluster cluster, int brokerId) {
    CompletableFuture<Boolean> frozen = new CompletableFuture<>();
    cluster
        .runningBroker(brokerId)
        .raft()
        .peers(
            MetadataImage.METADATA_GROUP,
            peers -> {
              frozen.complete(true);
              thawed.join();
            });
    frozen.join();
  }

  /** The broker that leads the metadata, as this one knows. */
  public static int leader(TestCluster cluster, int asked) {
    return cluster.runningBroker(asked).router().leaderOf(MetadataImage.METADATA_GROUP).brokerId();
  }

  @Override
  public void close() {
    thawed.complete(true);
  }
}
