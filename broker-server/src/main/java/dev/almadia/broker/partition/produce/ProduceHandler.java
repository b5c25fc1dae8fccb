// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.ProduceOutcome;
import dev.almadia.broker.partition.core.producer.ProduceOutcome.Expectation;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.ProducerWrite;
import dev.almadia.broker.partition.core.producer.SequenceRange;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.log.ProduceMeters;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueProduceRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Handles the unary Produce call: checks the batch, appends its parts and collects their results.
 * Any thread; nothing blocks.
 */
public final class ProduceHandler {
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final PartitionAppender appender;
  private final ByteBudget budget;
  private final ProduceMeters meters;
  private final BatchRouter router;

  public ProduceHandler(
      BrokerContext broker,
      TopicLookup topics,
      PartitionAppender appender,
      ByteBudget budget,
      BatchRouter router) {
    this.broker = broker;
    this.topics = topics;
    this.appender = appender;
    this.budget = budget;
    this.router = router;
    this.meters = new ProduceMeters(broker.meters());
  }

  /** Appends the batch of the request. */
  public CompletableFuture<ProduceResponse> produce(
      OpaqueProduceRequest request, CallContext call) {
    return holding(
        request.getSerializedSize(),
        call,
        () -> findAndProduce(request, Long.MAX_VALUE, true, call));
  }

  /**
   * Appends the batches of one call. They take their share of the buffer together.
   *
   * @param revision batches without a partition are routed as at this metadata revision
   * @param checksSchemas false only for records that can never be committed
   */
  public CompletableFuture<List<ProduceResponse>> produceAll(
      List<OpaqueProduceRequest> requests, long revision, boolean checksSchemas, CallContext call) {
    return holding(
        requests.stream().mapToLong(OpaqueProduceRequest::getSerializedSize).sum(),
        call,
        () ->
            Async.all(
                requests.stream()
                    .map(request -> findAndProduce(request, revision, checksSchemas, call))
                    .toList()));
  }

  private CompletableFuture<ProduceResponse> findAndProduce(
      OpaqueProduceRequest request, long revision, boolean checksSchemas, CallContext call) {
    return topics
        .find(request.getTopic(), request.getPartition(), call)
        .thenCompose(topic ->
            produce(
                request.hasPartition() ? topic : topic.grownUntil(revision),
                request,
                checksSchemas,
                call));
  }

  private <R> CompletableFuture<R> holding(
      long bytes, CallContext call, Supplier<CompletableFuture<R>> work) {
    if (!budget.tryTake(ByteBudget.accountKey(call), bytes)) {
      BrokerError full = Errors.throttled("produce buffer", budget.bytesMax());
      meters.refused(full);
      return Async.refused(full);
    }
    long takenNanos = broker.nanoTime();
    return work.get()
        .whenComplete(
            Cleanup.of((answer, thrown) -> {
              budget.giveBack(ByteBudget.accountKey(call), bytes);
              if (thrown == null && call.hop() != Hop.FORWARDED) {
                broker.measurements().latencies().produce().record(broker.nanoTime() - takenNanos);
              }
            }));
  }

  private CompletableFuture<ProduceResponse> produce(
      TopicImage topic, OpaqueProduceRequest request, boolean checksSchemas, CallContext call) {
    ProducerClaim claim =
        new ProducerClaim(
            request.getProducerId(), request.getProducerEpoch(), request.getFirstSequence());

    CompletableFuture<ProduceResponse> written = new CompletableFuture<>();
    var routed =
        new BatchRouter.Request(
            topic,
            request.hasPartition() ? request.getPartition() : null,
            request.getBatch(),
            claim,
            !request.getTransaction().isEmpty(),
            request.hasExpectedNextOffset(),
            request.getTransaction(),
            ForwardedScans.trusted(request, call, broker.image().featureLevel()));
    int growthCount =
        call.hop() == Hop.FORWARDED && request.hasGeneration()
            ? request.getGeneration()
            : routed.growthCount();
    Consumer<Decision<List<BatchParts.Part>>> next =
        decision ->
            write(new ProduceCall(topic, request, claim, call, growthCount), decision, written);
    if (checksSchemas) {
      router.route(routed, call, next);
    } else {
      router.routeWithoutSchemas(routed, call, next);
    }
    return written;
  }

  /** A request with its topic, producer and context. */
  private record ProduceCall(
      TopicImage topic,
      OpaqueProduceRequest request,
      ProducerClaim claim,
      CallContext call,
      int growthCount) {
    /** Whether another broker forwarded it with the sequences for one partition. */
    boolean isForwarded() {
      return call.hop() == Hop.FORWARDED && request.hasForwarded() && request.hasPartition();
    }

    Expectation expectation() {
      if (!request.getTransaction().isEmpty()) {
        return Expectation.ALL_STAGED;
      }
      // A batch for one partition has several parts if its duplicates are in former partitions.
      if (!request.hasRequireAllParts() || request.getRequireAllParts() || request.hasPartition()) {
        return Expectation.ALL_PARTS;
      }
      return claim.isNamed() ? Expectation.NOTHING_TO_RESEND : Expectation.ANY_PART;
    }

    /**
     * Turns the checksum mismatch of a forwarded batch into a retryable error. The forwarder
     * checked the batch, so it was damaged between the brokers. A forwarder without message
     * checksums would otherwise blame its client.
     */
    BrokerError errorForCaller(BrokerError refusal) {
      return call.hop() == Hop.FORWARDED
              && refusal.reason() == ErrorReason.ERROR_REASON_CHECKSUM_MISMATCH
          ? Errors.noLeader(topic.name(), request.getPartition())
          : refusal;
    }
  }

  private void write(
      ProduceCall incoming,
      Decision<List<BatchParts.Part>> decision,
      CompletableFuture<ProduceResponse> reply) {
    if (decision.isRefused()) {
      reply.completeExceptionally(new BrokerException(incoming.errorForCaller(decision.error())));
      return;
    }
    List<BatchParts.Part> parts = decision.value();

    Decision<Function<BatchParts.Part, AppendConditions>> known = conditions(incoming, parts);
    if (known.isRefused()) {
      reply.completeExceptionally(new BrokerException(known.error()));
      return;
    }
    Function<BatchParts.Part, AppendConditions> conditions = known.value();
    if (incoming.isForwarded()) {
      BatchParts.Part only = parts.get(0);
      appender.write(
          appendOf(incoming, only, conditions.apply(only), result -> forwarded(result, reply)));
      return;
    }
    List<AppendConditions> all = parts.stream().map(conditions).toList();
    ResultCollector collector = new ResultCollector(parts, all, incoming.expectation(), reply);
    for (int item = 0; item < parts.size(); item++) {
      if (!collector.followsInPartition(item)) {
        writeFrom(item, incoming, collector);
      }
    }
  }

  /** Writes one partition's parts in turn. A batch that crosses a cut can have several. */
  private void writeFrom(int item, ProduceCall incoming, ResultCollector collector) {
    Consumer<AppendResult> done =
        result -> {
          collector.add(item, result);
          if (result instanceof AppendResult.Failed) {
            for (int unsent = item + 1; collector.followsInPartition(unsent); unsent++) {
              collector.add(unsent, result);
            }
          } else if (collector.followsInPartition(item + 1)) {
            writeFrom(item + 1, incoming, collector);
          }
        };
    appender.write(
        appendOf(incoming, collector.parts.get(item), collector.conditions.get(item), done));
  }

  private static PartitionAppend appendOf(
      ProduceCall incoming,
      BatchParts.Part part,
      AppendConditions conditions,
      Consumer<AppendResult> done) {
    return new PartitionAppend(
        incoming.topic(),
        part.partition(),
        part.batch(),
        conditions.routedIn(incoming.growthCount()),
        part.callFor(incoming.topic(), incoming.call()),
        false,
        done);
  }

  private static void forwarded(AppendResult result, CompletableFuture<ProduceResponse> reply) {
    if (result instanceof AppendResult.Applied applied) {
      reply.complete(ProduceResponse.newBuilder().addAllResults(applied.forwarded()).build());
    } else if (result instanceof AppendResult.ById some) {
      reply.complete(
          ProduceResponse.newBuilder().addAllResults(some.records().forwarded()).build());
    } else if (result instanceof AppendResult.Failed failed) {
      reply.completeExceptionally(new BrokerException(failed.error()));
    }
  }

  /** Checks the request's offset and sequences, and returns the conditions of each part. */
  private static Decision<Function<BatchParts.Part, AppendConditions>> conditions(
      ProduceCall incoming, List<BatchParts.Part> parts) {
    int count = parts.stream().mapToInt(part -> part.batch().count()).sum();
    OpaqueProduceRequest request = incoming.request();
    boolean hasExpected = request.hasExpectedNextOffset();
    long offset = request.getExpectedNextOffset();
    Decision<Ok> validOffset =
        AppendConditions.checkExpectedOffset(hasExpected, offset, request.hasPartition());
    if (validOffset.isRefused()) {
      return Decision.refuse(validOffset.error());
    }
    long expected = hasExpected ? offset : AppendConditions.ANY;
    if (incoming.isForwarded()) {
      return SequencesForward.read(request.getForwarded(), count)
          .map(write -> part -> new AppendConditions(write, expected));
    }
    ProducerClaim claim = incoming.claim();
    Decision<Ok> validClaim = claim.check(count);
    if (validClaim.isRefused()) {
      return Decision.refuse(validClaim.error());
    }
    if (!request.getTransaction().isEmpty()) {
      return AppendConditions.staging(
              request.getTransaction(),
              claim.isNamed() || hasExpected,
              incoming.topic(),
              BatchParts.partitionsOf(parts))
          .map(staged -> part -> staged);
    }
    if (!claim.isNamed()) {
      AppendConditions conditions =
          expected == AppendConditions.ANY
              ? AppendConditions.NONE
              : new AppendConditions(null, expected);
      return Decision.accept(part -> conditions);
    }
    return Decision.accept(part ->
        new AppendConditions(
            part.marked(
                request.hasPartition() ? claim.named(count) : claim.routed(part.recordIndexes())),
            expected));
  }

  /** Waits for all parts. Any thread. */
  private static final class ResultCollector {
    private final List<BatchParts.Part> parts;
    private final List<AppendConditions> conditions;
    private final Expectation expectation;
    private final CompletableFuture<ProduceResponse> reply;
    private final AtomicReferenceArray<AppendResult> results;
    private final AtomicInteger missing;

    private ResultCollector(
        List<BatchParts.Part> parts,
        List<AppendConditions> conditions,
        Expectation expectation,
        CompletableFuture<ProduceResponse> reply) {
      this.parts = parts;
      this.conditions = conditions;
      this.expectation = expectation;
      this.reply = reply;
      this.results = new AtomicReferenceArray<>(parts.size());
      this.missing = new AtomicInteger(parts.size());
    }

    private boolean followsInPartition(int item) {
      return item > 0
          && item < parts.size()
          && parts.get(item - 1).partition() == parts.get(item).partition();
    }

    private void add(int item, AppendResult result) {
      results.set(item, result);
      if (missing.decrementAndGet() == 0) {
        finish();
      }
    }

    private void finish() {
      ProduceResponse.Builder response = ProduceResponse.newBuilder();
      List<BrokerError> failures = new ArrayList<>();
      for (int i = 0; i < parts.size(); i++) {
        BatchParts.Part part = parts.get(i);
        AppendResult result = results.get(i);
        if (result instanceof AppendResult.Failed failed) {
          BrokerError error = failed.error();
          failures.add(error);
          response.addResults(
              part.inRequest(
                  PartitionResult.newBuilder()
                      .setPartition(part.partition())
                      .setRecordCount(part.batch().count())
                      .setOutcome(AppendResult.outcomeOf(error))
                      .setFailure(Statuses.toFailure(error))
                      .build()));
        } else {
          ProducerWrite producer = conditions.get(i).producer();
          SequenceRange range = producer == null ? null : producer.parts().get(0).range();
          AppliedParts.Batch batch = new AppliedParts.Batch(part.batch().count(), range);
          response.addAllResults(part.inRequest(AppliedParts.of(result, List.of(batch)).get(0)));
        }
      }
      ProduceOutcome.errorOf(expectation, failures, failures.size() < parts.size())
          .ifPresentOrElse(
              error -> reply.completeExceptionally(new BrokerException(error)),
              () -> reply.complete(response.build()));
    }
  }
}
