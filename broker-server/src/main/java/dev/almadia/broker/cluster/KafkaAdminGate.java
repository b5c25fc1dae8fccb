// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.AwaitAccessRequest;
import dev.almadia.internal.v1.BrokerAccessServiceGrpc;
import dev.almadia.raft.store.StoreSpace;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * What Kafka's admin APIs need besides the public services. The caller checks permissions. Any
 * thread.
 */
public final class KafkaAdminGate {
  private static final long PROPAGATION_MS = 1_000;

  private final BrokerContext context;
  private final DiskGuard disk;
  private final LogSizes sizes;
  private final Forwarder forwarder;

  /** Creates the gate of one broker. */
  public KafkaAdminGate(ControlParts parts) {
    context = parts.context();
    disk = parts.disk();
    forwarder = parts.forwarder();
    sizes = new LogSizes(parts);
  }

  /**
   * Completes when the other brokers have this broker's metadata, or after a second. Kafka's
   * clients send their next request to any broker. Never fails.
   */
  public CompletableFuture<?> awaitPropagation() {
    MetadataImage image = context.image();
    AwaitAccessRequest request =
        AwaitAccessRequest.newBuilder().setRevision(image.revision()).build();
    return Later.all(
        image.brokers().keySet().stream()
            .filter(id -> id != context.brokerId() && context.isReachable(id))
            .map(
                id ->
                    forwarder
                        .unary(
                            Forwarder.Destination.of(id),
                            BrokerAccessServiceGrpc.getAwaitAccessMethod(),
                            request,
                            Forwarder.Effect.READ,
                            context.deadlineAfter(PROPAGATION_MS))
                        .handle((answer, thrown) -> id))
            .toList());
  }

  /** The sizes of the local partition replicas, by Raft group. */
  public CompletableFuture<Map<Long, Long>> logBytes() {
    return sizes.current(
        context.image().partitionsByGroup().keySet().stream()
            .filter(group -> context.groups().view(group) != null)
            .toList());
  }

  /** The size and free space of the disk. */
  public StoreSpace space() {
    return disk.space();
  }
}
