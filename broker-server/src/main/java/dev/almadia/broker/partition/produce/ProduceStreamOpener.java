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
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.StreamNumbering;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueProduceStreamOpen;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.ProduceStreamOpened;
import dev.almadia.v1.ProducerPosition;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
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
   * @param skipped the partitions in which the producer must be opened before a write. Only one
   *     batch is routed at a time, so this needs no lock
   */
  record Opened(
      TopicImage topic,
      @Nullable StreamNumbering numbering,
      ProduceStreamOpened answer,
      Set<Integer> skipped) {}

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
                .thenCompose(topic ->
                    isAttached
                        ? CompletableFuture.completedFuture(attached(topic, request))
                        : raise(topic, request, call)));
  }

  /** Opens the stream's producer in those of these partitions that its opening has skipped. */
  CompletableFuture<Ok> openSkipped(
      Opened stream, TopicImage topic, List<BatchParts.Part> parts, CallContext call) {
    List<Integer> due =
        parts.stream()
            .map(BatchParts.Part::partition)
            .filter(stream.skipped()::contains)
            .distinct()
            .toList();
    StreamNumbering numbering = stream.numbering();
    if (due.isEmpty() || numbering == null) {
      return CompletableFuture.completedFuture(Ok.OK);
    }
    long epoch = stream.answer().getProducerEpoch();
    // The opening's session is not known here. Only its own retries compare it, and they are over.
    return openings
        .inherit(topic, new ProducerEpochEntry(numbering.producerId(), epoch, epoch), due, call)
        .thenApply(opened -> {
          due.forEach(stream.skipped()::remove);
          return Ok.OK;
        });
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
    if (request.getSkippedPartitionsCount() > 0
        && (epoch == 0 || !id.startsWith(ProducerClaim.TRANSIENT))) {
      return Decision.refuse(
          Errors.invalid(
              "open.skipped_partitions",
              request.getSkippedPartitionsCount() + " partitions",
              "needs a transient producer_id and its producer_epoch"));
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
        .setAcceptsBundles(true)
        .addAllLeaders(router.leadersOf(topic));
  }

  private static StreamNumbering.Owner owner(
      TopicImage topic, OpaqueProduceStreamOpen request, long epoch) {
    return new StreamNumbering.Owner(topic.name(), request.getProducerId(), epoch);
  }

  private Opened attached(TopicImage topic, OpaqueProduceStreamOpen request) {
    long epoch = request.getProducerEpoch();
    if (EpochGrowthCounts.opening(epoch) > topic.growthCount()) {
      throw new BrokerException(GrowthSeals.stale(topic.name(), topic.growthCount()));
    }
    ProduceStreamOpened.Builder answer = answer(topic).setProducerEpoch(epoch);
    if (epoch > 0) {
      answer.setPartitions(topic.partitionsAt(EpochGrowthCounts.opening(epoch)));
    }
    return new Opened(
        topic,
        request.getProducerId().isEmpty()
            ? null
            : StreamNumbering.attached(owner(topic, request, epoch)),
        answer.build(),
        request.getSkippedPartitionsList().stream()
            .filter(partition -> partition >= 0 && partition < topic.partitions().size())
            .collect(Collectors.toCollection(HashSet::new)));
  }

  private CompletableFuture<Opened> raise(
      TopicImage topic, OpaqueProduceStreamOpen request, CallContext call) {
    OpenProducerRequest opening =
        OpenProducerRequest.newBuilder()
            .setProducerId(request.getProducerId())
            .addAllPartitions(request.getPartitionsList())
            .setSkipUnavailable(request.getSkipUnavailable())
            .build();
    return openings
        .open(topic, opening, call)
        .thenApply(opened -> {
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
                  .build(),
              opened.getPositionsList().stream()
                  .filter(ProducerPosition::getSkipped)
                  .map(ProducerPosition::getPartition)
                  .collect(Collectors.toCollection(HashSet::new)));
        });
  }
}
