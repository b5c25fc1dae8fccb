// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.Bucket;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.StoreMarker;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CheckObjectStoreRequest;
import dev.almadia.internal.v1.CheckObjectStoreResponse;
import dev.almadia.storage.objects.Content;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.MarkObjectStoreRequest;
import dev.almadia.v1.MarkObjectStoreResponse;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;

/**
 * Makes an object store this cluster's, once all brokers have shown that they use it. Any thread;
 * nothing blocks.
 */
final class StoreMarking {
  private static final long CHECK_MS = 20_000;
  private static final int PROBE_BYTES = 8;

  private final ControlContext context;
  private final Forwarder forwarder;
  private final Bucket bucket;

  StoreMarking(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.bucket = parts.partitions().segments().bucket();
  }

  /**
   * Writes the marker if every broker can use the same store. Once a topic has used it, nothing is
   * checked, so topics can be changed while it is down.
   */
  CompletableFuture<Ok> checkStore() {
    MetadataImage image = context.image();
    if (image.topics().values().stream()
        .anyMatch(topic -> TopicTiering.wasEverOn(topic.config()))) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    return bucket.shareFirstCheck(() -> probe(true));
  }

  /** Serves MarkObjectStore. It also replaces two damaged copies, which no broker does. */
  CompletableFuture<MarkObjectStoreResponse> mark(MarkObjectStoreRequest request) {
    return bucket
        .callUnchecked(Lane.UPKEEP, store -> StoreMarker.isIn(store, bucket.keys()))
        .exceptionallyCompose(TopicRestores::refusal)
        .thenCompose(wasMarked ->
            probe(!request.getValidateOnly())
                .thenApply(
                    ok -> MarkObjectStoreResponse.newBuilder().setWasMarked(wasMarked).build()));
  }

  /** Has every broker read an object that this one has just written. */
  private CompletableFuture<Ok> probe(boolean writesMarker) {
    MetadataImage image = context.image();
    ObjectKeys keys = bucket.keys();
    Content content = Content.of(image.clusterId().getBytes(StandardCharsets.UTF_8));
    var request =
        CheckObjectStoreRequest.newBuilder()
            .setProbe(HexFormat.of().formatHex(context.secureRandom(PROBE_BYTES)))
            .build();
    String probe = keys.probe(request.getProbe());
    return bucket
        .callUnchecked(
            Lane.UPKEEP,
            store -> {
              store.create();
              store.put(probe, content);
              return Bucket.has(store, probe) && !store.list(keys.top()).isEmpty();
            })
        .thenCompose(stored ->
            Async.all(
                image.brokers().keySet().stream()
                    .filter(id -> id != context.brokerId())
                    .map(id -> Async.decided(ask(id, request)))
                    .toList()))
        .thenCompose(answers ->
            bucket.callUnchecked(
                Lane.UPKEEP,
                store -> {
                  store.delete(probe);
                  answers.forEach(Decision::require);
                  if (writesMarker) {
                    StoreMarker.write(store, keys);
                  }
                  return Ok.OK;
                }))
        .exceptionallyCompose(TopicRestores::refusal);
  }

  private CompletableFuture<CheckObjectStoreResponse> ask(
      int brokerId, CheckObjectStoreRequest request) {
    return context.isReachable(brokerId)
        ? forwarder.unary(
            Forwarder.Destination.of(brokerId),
            BrokerServiceGrpc.getCheckObjectStoreMethod(),
            request,
            Forwarder.Effect.READ,
            context.deadlineAfter(CHECK_MS))
        : Async.refused(
            BrokerError.of(
                ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE,
                "Broker "
                    + brokerId
                    + " is down; all brokers must check the object store before it is marked as this cluster's",
                "broker_id",
                brokerId));
  }

  /**
   * Serves CheckObjectStore. A missing probe is told only to the caller, because a caller that has
   * given up deletes it.
   */
  CompletableFuture<CheckObjectStoreResponse> readProbe(CheckObjectStoreRequest request) {
    return bucket
        .callUnchecked(
            Lane.UPKEEP, store -> Bucket.has(store, bucket.keys().probe(request.getProbe())))
        .thenApply(isThere -> {
          if (!isThere) {
            throw bucket.error(
                "it lacks what another broker has just written; all brokers need the same object-store");
          }
          return CheckObjectStoreResponse.getDefaultInstance();
        });
  }
}
