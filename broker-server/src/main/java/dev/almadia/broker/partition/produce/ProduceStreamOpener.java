// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.EpochGrowthCounts;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.StreamNumbering;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.ProduceStreamOpened;
import dev.almadia.v1.ProducerPosition;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Opens a ProduceStream: finds the topic and, on request, fences the producer's earlier instances.
 * Any thread; nothing blocks.
 */
public final class ProduceStreamOpener {
  /**
   * A stream that is open.
   *
   * @param topic the topic as it was
   * @param numbering how its batches follow each other, null if the producer has no name
   * @param answer what the client hears of it, but for the window
   */
  record Opened(
      TopicImage topic, @Nullable StreamNumbering numbering, ProduceStreamOpened answer) {}

  private final TopicLookup topics;
  private final OpenProducerHandler openings;
  private final Router router;

  public ProduceStreamOpener(TopicLookup topics, OpenProducerHandler openings, Router router) {
    this.router = router;
    this.topics = topics;
    this.openings = openings;
  }

  CompletableFuture<Opened> open(OpaqueProduceStreamOpen request, CallContext call) {
    boolean isAttached = request.getProducerId().isEmpty() || request.getProducerEpoch() > 0;
    return Async.ifAccepted(
        check(request),
        ok ->
            topics
                .find(request.getTopic(), request.getPartitionsList(), call)
                .thenCompose(
                    topic ->
                        isAttached
                            ? CompletableFuture.completedFuture(attached(topic, request, call))
                            : raise(topic, request, call)));
  }

  private static Decision<Ok> check(OpaqueProduceStreamOpen request) {
    String id = request.getProducerId();
    long epoch = request.getProducerEpoch();
    Decision<Ok> validId = id.isEmpty() ? Decision.ok() : ProducerClaim.checkId(id);
    if (validId.isRefused()) {
      return validId;
    }
    if (epoch < 0 || (id.isEmpty() && epoch > 0)) {
      return Decision.refuse(
          Errors.invalid(
              "open.producer_epoch",
              String.valueOf(epoch),
              "must not be negative, and needs a producer_id"));
    }
    return request.getPartitionsCount() > 0 && (id.isEmpty() || epoch > 0)
        ? Decision.refuse(
            Errors.invalid(
                "open.partitions",
                String.valueOf(request.getPartitionsList()),
                "needs a producer_id and producer_epoch 0"))
        : Decision.ok();
  }

  private ProduceStreamOpened.Builder answer(TopicImage topic) {
    return ProduceStreamOpened.newBuilder()
        .setPartitions(topic.partitions().size())
        .setTopicId(topic.topicId())
        .setMaxBatchBytes(topic.config().getMaxBatchBytes())
        .addAllLeaders(router.leadersOf(topic));
  }

  private static StreamNumbering.Owner owner(
      TopicImage topic, OpaqueProduceStreamOpen request, long epoch) {
    return new StreamNumbering.Owner(topic.name(), request.getProducerId(), epoch);
  }

  private Opened attached(TopicImage topic, OpaqueProduceStreamOpen request, CallContext call) {
    long epoch = request.getProducerEpoch();
    if (EpochGrowthCounts.opening(epoch) > topic.growthCount()) {
      throw new BrokerException(GrowthSeals.stale(topic.name(), topic.growthCount()));
    }
    ProduceStreamOpened.Builder answer = answer(topic).setProducerEpoch(epoch);
    if (epoch > 0) {
      // The Java client 0.1.0 fails its batches unless it hears the count that it started with.
      boolean keepsFirst =
          call.isOfJavaClient() || request.getProducerId().startsWith(ProducerClaim.TRANSIENT);
      answer.setPartitions(
          topic.partitionsAt(
              keepsFirst ? EpochGrowthCounts.first(epoch) : EpochGrowthCounts.opening(epoch)));
    }
    return new Opened(
        topic,
        request.getProducerId().isEmpty()
            ? null
            : StreamNumbering.attached(owner(topic, request, epoch)),
        answer.build());
  }

  private CompletableFuture<Opened> raise(
      TopicImage topic, OpaqueProduceStreamOpen request, CallContext call) {
    OpenProducerRequest opening =
        OpenProducerRequest.newBuilder()
            .setProducerId(request.getProducerId())
            .addAllPartitions(request.getPartitionsList())
            .build();
    return openings
        .open(topic, opening, call)
        .thenApply(
            opened -> {
              long last = 0;
              for (ProducerPosition position : opened.getPositionsList()) {
                last = Math.max(last, position.getLastSequence());
              }
              long epoch = opened.getProducerEpoch();
              return new Opened(
                  topic,
                  StreamNumbering.opened(
                      owner(topic, request, epoch), request.getPartitionsList(), last),
                  answer(topic)
                      .setProducerEpoch(epoch)
                      .addAllPositions(opened.getPositionsList())
                      .build());
            });
  }
}
