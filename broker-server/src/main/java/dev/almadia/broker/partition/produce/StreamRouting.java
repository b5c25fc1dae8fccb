// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.StreamNumbering;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueProduceStreamBatch;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes the batches of one ProduceStream, and finds their conditions. Any thread; nothing blocks.
 */
final class StreamRouting {
  /**
   * A checked batch.
   *
   * @param topic the image that it was routed by
   * @param growthCount see {@link AppendConditions}
   */
  record Routed(TopicImage topic, int growthCount, Decision<List<BatchParts.Part>> parts) {}

  private final ProduceStreamContext streaming;
  private final CallContext call;

  StreamRouting(ProduceStreamContext streaming, CallContext call) {
    this.streaming = streaming;
    this.call = call;
  }

  /** Routes by this image, or by a newer one if the batch names a partition that it lacks. */
  void route(
      ProduceStreamOpener.Opened stream,
      TopicImage topic,
      OpaqueProduceStreamBatch batch,
      Consumer<Routed> next) {
    if (batch.getPartition() < topic.partitions().size()) {
      routeNow(stream, topic, batch, next);
      return;
    }
    Consumer<BrokerError> refuse =
        error ->
            next.accept(
                new Routed(topic, AppendConditions.ANY_GROWTH_COUNT, Decision.refuse(error)));
    Async.whenDone(
        streaming.topics().withPartition(topic, batch.getPartition(), call),
        newer -> {
          if (batch.getPartition() >= newer.partitions().size()
              && batch.getPartition() < batch.getKnownPartitions()) {
            refuse.accept(GrowthSeals.stale(topic.name(), newer.growthCount()));
          } else {
            routeNow(stream, newer, batch, next);
          }
        },
        refuse);
  }

  private void routeNow(
      ProduceStreamOpener.Opened stream,
      TopicImage topic,
      OpaqueProduceStreamBatch batch,
      Consumer<Routed> next) {
    StreamNumbering numbering = stream.numbering();
    var claim =
        new ProducerClaim(
            numbering == null ? "" : numbering.producerId(),
            stream.answer().getProducerEpoch(),
            batch.getFirstSequence());
    boolean isByKey =
        batch.getPartitionByKey()
            && numbering == null
            && !batch.hasExpectedNextOffset()
            && batch.getTransaction().isEmpty()
            && !TopicDedup.isSwitchedOff(topic);
    boolean isNamed = batch.hasPartition() && !(isByKey && topic.growthCount() > 0);
    var request =
        new BatchRouter.Request(
            topic,
            isNamed ? batch.getPartition() : null,
            batch.getBatch(),
            claim,
            !batch.getTransaction().isEmpty(),
            batch.hasExpectedNextOffset(),
            ByteString.EMPTY,
            null);
    int growthCount = isByKey ? topic.growthCount() : request.growthCount();
    streaming
        .router()
        .route(
            request,
            call,
            parts -> openSkipped(stream, new Routed(topic, growthCount, parts), next));
  }

  /** Passes the batch on once its producer is open in all its partitions. */
  private void openSkipped(
      ProduceStreamOpener.Opened stream, Routed routed, Consumer<Routed> next) {
    if (stream.skipped().isEmpty() || routed.parts().isRefused()) {
      next.accept(routed);
      return;
    }
    Async.whenDone(
        streaming.opener().openSkipped(stream, routed.topic(), routed.parts().value(), call),
        opened -> next.accept(routed),
        error ->
            next.accept(
                new Routed(
                    routed.topic(),
                    routed.growthCount(),
                    // No later batch has been read.
                    Decision.refuse(error.with("later_batches_in_doubt", "")))));
  }

  static Decision<Ok> takeSequences(
      @Nullable StreamNumbering numbering,
      OpaqueProduceStreamBatch sent,
      List<BatchParts.Part> parts) {
    Decision<Ok> validOffset =
        AppendConditions.checkExpectedOffset(
            sent.hasExpectedNextOffset(), sent.getExpectedNextOffset(), sent.hasPartition());
    if (validOffset.isRefused()) {
      return validOffset;
    }
    int count = parts.stream().mapToInt(part -> part.batch().count()).sum();
    long first = sent.getFirstSequence();
    return numbering == null
        ? new ProducerClaim("", 0, first).check(count)
        : numbering.take(first, count, sent.hasPartition() ? sent.getPartition() : null);
  }

  static Decision<AppendConditions> conditionsOf(
      OpaqueProduceStreamBatch sent, boolean isNamed, Routed routed) {
    boolean expects = sent.hasExpectedNextOffset();
    if (!sent.getTransaction().isEmpty()) {
      return AppendConditions.staging(
          sent.getTransaction(),
          isNamed || expects,
          routed.topic(),
          BatchParts.partitionsOf(routed.parts().value()));
    }
    return Decision.accept(
        expects
            ? new AppendConditions(null, sent.getExpectedNextOffset())
            : AppendConditions.NONE.routedIn(routed.growthCount()));
  }
}
