// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.EpochGrowthCounts;
import dev.almadia.broker.partition.core.producer.GrowthSeals;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.ProduceMeters;
import dev.almadia.broker.partition.read.ResolveOffsetsHandler;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpenInPartitionsRequest;
import dev.almadia.internal.v1.OpenInPartitionsResponse;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.PartitionOpening;
import dev.almadia.internal.v1.SealedPartition;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.FenceProducerRequest;
import dev.almadia.v1.FenceProducerResponse;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.ProducerPosition;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Handles OpenProducer: raises a producer's epoch in all partitions, with one forwarded call per
 * leading broker. Any thread; nothing blocks.
 *
 * <p>The handler proposes one epoch with a random session to all partitions. A partition accepts a
 * higher epoch or a repetition of the same opening, so every step can be retried. If another
 * opening conflicts anywhere, the handler retries all partitions with a higher epoch:
 *
 * <pre>
 * A and B try 1: partition 0 accepts A's, partition 1 accepts B's. Both see a conflict and try 2.
 * The one that comes second in some partition tries 3, and gets it everywhere.
 * </pre>
 *
 * <p>Two openings never share an epoch in a partition. A successful opening has the same epoch in
 * all partitions.
 *
 * <p>A new transient producer has no earlier instance and no records. So its opening may skip the
 * partitions without a leader, and its streams repeat it there before their first batch.
 */
public final class OpenProducerHandler {
  /** Most epochs that one call tries while others keep opening the same producer. */
  private static final int EPOCHS_MAX = 10;

  private static final int SESSION_HALF = 1 << 30;

  private final Leaders leaders;
  private final LocalPartitions replicas;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final ProduceMeters meters;
  private final SealCalls seals;

  public OpenProducerHandler(
      Leaders leaders, LocalPartitions replicas, TopicLookup topics, SealCalls seals) {
    this.seals = seals;
    this.leaders = leaders;
    this.replicas = replicas;
    this.broker = leaders.broker();
    this.topics = topics;
    this.meters = new ProduceMeters(broker.meters());
  }

  /** Handles a client's OpenProducer. */
  public CompletableFuture<OpenProducerResponse> open(
      OpenProducerRequest request, CallContext call) {
    return Async.ifAccepted(
        ProducerClaim.checkId(request.getProducerId()),
        ok ->
            topics
                .find(request.getTopic(), request.getPartitionsList(), call)
                .thenCompose(topic -> open(topic, request, call)));
  }

  /**
   * Opens a producer.
   *
   * @param request with a valid name of a producer
   */
  public CompletableFuture<OpenProducerResponse> open(
      TopicImage topic, OpenProducerRequest request, CallContext call) {
    List<Integer> partitions = ResolveOffsetsHandler.partitions(topic, request.getPartitionsList());
    return Async.ifAccepted(
        checkPartitions(topic, partitions),
        ok ->
            inGrowthCount(topic, partitions, firstTry(request), call)
                .thenCompose(first ->
                    new EpochAttempts(topic, partitions, first, call, maySkip(request)).run()));
  }

  private static boolean maySkip(OpenProducerRequest request) {
    return request.getSkipUnavailable()
        && request.getProducerId().startsWith(ProducerClaim.TRANSIENT);
  }

  /**
   * On a grown topic, seals the partitions and puts the {@link EpochGrowthCounts} into the epoch.
   */
  private CompletableFuture<ProducerEpochEntry> inGrowthCount(
      TopicImage topic, List<Integer> partitions, ProducerEpochEntry first, CallContext call) {
    if (topic.growthCount() == 0) {
      return CompletableFuture.completedFuture(first);
    }
    return seals
        .askProducer(topic, first.producerId(), partitions, call)
        .thenApply(reports -> {
          SealedPartition last =
              Collections.max(reports, Comparator.comparingLong(SealedPartition::getEpoch));
          long base =
              EpochGrowthCounts.base(
                  topic.growthCount(),
                  last.getEpoch() == 0
                      ? topic.growthCount()
                      : EpochGrowthCounts.first(last.getEpoch()));
          // A retry keeps the epoch that its opening got before the growth.
          long epoch =
              last.getSession() == first.session() ? last.getEpoch() : base + first.epoch();
          return new ProducerEpochEntry(first.producerId(), epoch, first.session());
        });
  }

  /** Repeats an opening in the partitions that were added after it. */
  CompletableFuture<?> inherit(TopicImage topic, ProducerEpochEntry opening, CallContext call) {
    List<Integer> added =
        IntStream.range(
                topic.partitionsAt(EpochGrowthCounts.opening(opening.epoch())),
                topic.partitions().size())
            .boxed()
            .toList();
    return inherit(topic, opening, added, call);
  }

  /**
   * Repeats an opening in partitions that it has not reached. One that may have evicted the
   * producer ignores it, and refuses its writes.
   */
  CompletableFuture<?> inherit(
      TopicImage topic, ProducerEpochEntry opening, List<Integer> partitions, CallContext call) {
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(
                broker, Hop.PROXY, call.context(), leaders.budget(call.deadline())),
            partitions.size(),
            new InPartitions(
                topic, partitions, requestOf(topic, opening).setInherited(true).build(), call))
        .thenAccept(answers -> answers.forEach(Decision::require));
  }

  private static OpenInPartitionsRequest.Builder requestOf(
      TopicImage topic, ProducerEpochEntry opening) {
    return OpenInPartitionsRequest.newBuilder()
        .setTopic(topic.name())
        .setOpening(opening.toMessage())
        .setGeneration(topic.growthCount());
  }

  /** Fences all instances of a producer by opening an epoch that none of them uses. */
  public CompletableFuture<FenceProducerResponse> fence(
      FenceProducerRequest request, CallContext call) {
    OpenProducerRequest opening =
        OpenProducerRequest.newBuilder()
            .setTopic(request.getTopic())
            .setProducerId(request.getProducerId())
            .build();
    return open(opening, call)
        .thenApply(opened ->
            FenceProducerResponse.newBuilder()
                .setProducerEpoch(opened.getProducerEpoch())
                .addAllPositions(opened.getPositionsList())
                .build());
  }

  private static Decision<Ok> checkPartitions(TopicImage topic, List<Integer> partitions) {
    int count = topic.partitions().size();
    for (int partition : partitions) {
      if (partition < 0 || partition >= count) {
        return Decision.refuse(Errors.partitionNotFound(topic.name(), partition, count));
      }
    }
    return ResolveOffsetsHandler.checkDistinct(partitions);
  }

  private ProducerEpochEntry firstTry(OpenProducerRequest request) {
    String producerId = request.getProducerId();
    long session = request.getOpeningId();
    if (session == 0) {
      session = (long) broker.random(SESSION_HALF) * SESSION_HALF + broker.random(SESSION_HALF) + 1;
    }
    // A partition that evicted a transient producer must not mistake the old epoch's writes in
    // flight for new ones. All calls of one opening start with the same epoch.
    boolean isTransient = producerId.startsWith(ProducerClaim.TRANSIENT);
    return new ProducerEpochEntry(
        producerId, isTransient ? 1 + Math.floorMod(session, SESSION_HALF) : 1, session);
  }

  /** Handles another broker's call for partitions that this broker leads. */
  public CompletableFuture<OpenInPartitionsResponse> openHere(
      OpenInPartitionsRequest request, CallContext call) {
    String id = request.getOpening().getProducerId();
    Decision<Ok> validId = ProducerClaim.checkId(id);
    if (!validId.isRefused()
        && (request.getOpening().getEpoch() < 1 || call.hop() != Hop.FORWARDED)) {
      return Async.refused(
          Errors.invalid("opening", id, "must have an epoch, and come from a broker"));
    }
    return Async.ifAccepted(
        validId,
        ok ->
            topics
                .find(request.getTopic(), request.getPartitionsList(), call)
                .thenCompose(topic -> openHere(topic, request)));
  }

  private CompletableFuture<OpenInPartitionsResponse> openHere(
      TopicImage topic, OpenInPartitionsRequest request) {
    Decision<Ok> valid = checkPartitions(topic, request.getPartitionsList());
    if (valid.isRefused()) {
      return Async.refused(valid.error());
    }

    return Async.all(
            request.getPartitionsList().stream()
                .map(partition -> openIn(topic, partition, request))
                .toList())
        .thenApply(results -> OpenInPartitionsResponse.newBuilder().addAllResults(results).build());
  }

  /** Tries a partition that should be led here; the answer is empty if it is not. */
  private CompletableFuture<PartitionOpening> openIn(
      TopicImage topic, int partition, OpenInPartitionsRequest request) {
    Route route = leaders.router().route(topic.name(), partition, Hop.FORWARDED);
    if (!(route instanceof Route.Local local)) {
      return CompletableFuture.completedFuture(PartitionOpening.getDefaultInstance());
    }
    return Async.ifAccepted(
        replicas.checkWritable(),
        ok -> replicas.get(local.raftGroupId()).openProducer(topic.name(), partition, request));
  }

  /** One call, with all epochs that it tries. */
  private final class EpochAttempts {
    private final TopicImage topic;
    private final List<Integer> partitions;
    private final CallContext call;
    private final RetryBudget budget;
    private final boolean maySkip;
    private ProducerEpochEntry opening;
    private int epochsTried;

    private EpochAttempts(
        TopicImage topic,
        List<Integer> partitions,
        ProducerEpochEntry opening,
        CallContext call,
        boolean maySkip) {
      this.maySkip = maySkip;
      this.topic = topic;
      this.partitions = partitions;
      this.opening = opening;
      this.call = call;
      this.budget = leaders.budget(call.deadline());
    }

    private CompletableFuture<OpenProducerResponse> run() {
      epochsTried++;
      return LeaderFanOut.start(
              new LeaderFanOut.Asker(broker, Hop.PROXY, call.context(), budget),
              partitions.size(),
              new InPartitions(topic, partitions, requestOf(topic, opening).build(), call))
          .thenCompose(this::answered);
    }

    /**
     * Retries all partitions with a higher epoch after a conflict. The first epoch is a guess, so
     * it fails at once if the producer was opened before.
     */
    private CompletableFuture<OpenProducerResponse> answered(
        List<Decision<PartitionOpening>> answers) {
      OpenProducerResponse.Builder response =
          OpenProducerResponse.newBuilder()
              .setProducerEpoch(opening.epoch())
              .setTopicId(topic.topicId());
      int firstCount = topic.partitionsAt(EpochGrowthCounts.first(opening.epoch()));
      long othersEpoch = 0;
      BrokerError refusal = null;
      boolean skips = maySkip && isNew(answers);
      for (int item = 0; item < answers.size(); item++) {
        Decision<PartitionOpening> answer = answers.get(item);
        if (answer.isRefused() && skips && isUnavailable(answer.error())) {
          response
              .addPositionsBuilder()
              .setPartition(partitions.get(item))
              .setLastOffset(-1)
              .setSkipped(true);
        } else if (answer.isRefused()) {
          refusal = answer.error();
        } else {
          othersEpoch = Math.max(othersEpoch, answer.value().getCurrentEpoch());
          ProducerPosition position = answer.value().getPosition();
          response.addPositions(
              position.toBuilder().setAddedLater(position.getPartition() >= firstCount));
        }
      }
      if (refusal != null) {
        return Async.refused(refusal);
      }
      if (othersEpoch > 0) {
        return tryAbove(othersEpoch);
      }
      meters.opened();
      return CompletableFuture.completedFuture(response.build());
    }

    /** Whether some partitions have answered, and none of them has a record of the producer. */
    private static boolean isNew(List<Decision<PartitionOpening>> answers) {
      return answers.stream()
              .filter(answer -> !answer.isRefused())
              .mapToLong(answer -> answer.value().getPosition().getLastSequence())
              .max()
              .orElse(-1)
          == 0;
    }

    private static boolean isUnavailable(BrokerError error) {
      return !GrowthSeals.isStale(error)
          && (error.reason() == ErrorReason.ERROR_REASON_NO_LEADER
              || error.reason() == ErrorReason.ERROR_REASON_NOT_LEADER
              || error.reason() == ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN);
    }

    private CompletableFuture<OpenProducerResponse> tryAbove(long othersEpoch) {
      BrokerError conflict = ProducerErrors.openedByOthers(opening, othersEpoch, topic.name());
      long pauseMs = epochsTried == 1 ? 0 : budget.nextPauseMs();
      if (epochsTried == EPOCHS_MAX
          || othersEpoch == Long.MAX_VALUE
          || pauseMs < 0
          || call.context().isCancelled()) {
        return Async.refused(conflict);
      }
      opening = new ProducerEpochEntry(opening.producerId(), othersEpoch + 1, opening.session());
      return Async.pause(broker, pauseMs).thenCompose(_ -> run());
    }
  }

  /** One epoch in all partitions. */
  private final class InPartitions implements LeaderFanOut.Steps<PartitionOpening> {
    private final TopicImage topic;
    private final List<Integer> partitions;
    private final OpenInPartitionsRequest opening;
    private final CallContext call;

    private InPartitions(
        TopicImage topic,
        List<Integer> partitions,
        OpenInPartitionsRequest opening,
        CallContext call) {
      this.topic = topic;
      this.partitions = partitions;
      this.opening = opening.toBuilder().setPrincipal(call.caller().principal()).build();
      this.call = call;
    }

    @Override
    public Route route(int item) {
      return leaders.route(topic, partitions.get(item), Hop.PROXY);
    }

    @Override
    public CompletableFuture<List<Decision<PartitionOpening>>> runLocally(List<Integer> items) {
      return Async.all(
          items.stream()
              .map(item ->
                  openIn(topic, partitions.get(item), opening)
                      .handle((opened, thrown) ->
                          opened == null
                              ? Decision.<PartitionOpening>refuse(Async.errorOf(thrown))
                              : decisionOf(item, opened)))
              .toList());
    }

    @Override
    public CompletableFuture<List<Decision<PartitionOpening>>> forward(
        int brokerId, List<Integer> items) {
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              OpeningServiceGrpc.getOpenInPartitionsMethod(),
              opening.toBuilder()
                  .addAllPartitions(items.stream().map(partitions::get).toList())
                  .build(),
              Forwarder.Effect.WRITE,
              call.deadline())
          .thenApply(answer ->
              IntStream.range(0, Math.min(items.size(), answer.getResultsCount()))
                  .mapToObj(i -> decisionOf(items.get(i), answer.getResults(i)))
                  .toList());
    }

    /** An empty answer means that the leadership was lost or the outcome is unknown. */
    private Decision<PartitionOpening> decisionOf(int item, PartitionOpening opened) {
      return opened.hasPosition() || opened.getCurrentEpoch() > 0
          ? Decision.accept(opened)
          : Decision.refuse(noAnswer(item));
    }

    @Override
    public BrokerError noAnswer(int item) {
      return Errors.noLeader(topic.name(), partitions.get(item));
    }

    /** An opening is idempotent, so an unknown outcome is retried too. */
    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      if (GrowthSeals.isStale(error)) {
        return false;
      }
      return wasForwarded ? Retryable.isForRepeatable(error) : Retryable.is(error);
    }
  }
}
