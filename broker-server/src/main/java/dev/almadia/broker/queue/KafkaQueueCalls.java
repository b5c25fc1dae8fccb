// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.QueuePartition;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.SettleRequest;
import dev.almadia.v1.SettleResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Queues as the Kafka port uses them. The port checks permissions. Any thread; nothing blocks. */
public interface KafkaQueueCalls {
  /** A group from this broker's metadata, without figures. */
  Optional<QueueGroup> find(String group);

  /**
   * Creates a missing group with these settings. If the group exists and follows subscriptions, it
   * gets the topics that it lacks. The topics must exist. A new group counts for the member.
   */
  CompletableFuture<QueueGroup> subscribe(CreateQueueGroupRequest request, CallContext member);

  /** The bounds in which the members of share groups count. */
  MemoryBounds memory();

  /**
   * Waits like a Receive, but leases nothing.
   *
   * @return the partitions that seem to have work; empty when the time is up
   */
  CompletableFuture<List<Integer>> awaitWork(ReceiveRequest request, CallContext call);

  /** Leases that are granted after the call's context was cancelled are returned. */
  CompletableFuture<ReceiveResponse> receive(ReceiveRequest request, CallContext call);

  CompletableFuture<SettleResponse> settle(SettleRequest request, CallContext call);

  /**
   * Settles leases of one partition. If one is refused, none takes effect. The caller bounds their
   * number.
   */
  CompletableFuture<SettleResponse> settleAllOrNone(SettleRequest request, CallContext call);

  /** The linearizable figures of a queue in one partition. */
  CompletableFuture<QueuePartition> report(
      String group, String topic, int partition, CallContext call);
}
