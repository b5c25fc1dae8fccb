// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.common.util.concurrent.MoreExecutors;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.transaction.PartitionTransactions;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaOffsetQuery;
import dev.almadia.internal.v1.KafkaOffsetResult;
import dev.almadia.internal.v1.ResolveKafkaRequest;
import dev.almadia.internal.v1.ResolveKafkaResponse;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Looks up offsets and trims logs for Kafka clients. Each leader confirms its leadership first. Any
 * thread; nothing blocks.
 */
public final class KafkaOffsets {
  /** In place of a time or an offset: the high watermark. */
  public static final long LATEST = -1;

  /** In place of a time: the log start. */
  public static final long EARLIEST = -2;

  /** In place of a time: the record with the highest timestamp. */
  public static final long MAX_TIMESTAMP = -3;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LogReader log;
  private final PartitionTransactions controls;

  public KafkaOffsets(PartitionReads reads) {
    this.leaders = reads.leaders();
    this.broker = leaders.broker();
    this.log = reads.log();
    this.controls = new PartitionTransactions(broker);
  }

  /** Returns one result per query, in order. */
  public CompletableFuture<List<Decision<KafkaOffsetResult>>> resolve(
      List<KafkaOffsetQuery> queries, CallContext call) {
    return LeaderFanOut.start(
        new LeaderFanOut.Asker(broker, call.hop(), call.context(), leaders.budget(call.deadline())),
        queries.size(),
        new Lookup(queries, call.hop()));
  }

  /** Serves a proxy's queries. */
  public CompletableFuture<ResolveKafkaResponse> resolveHere(
      ResolveKafkaRequest request, CallContext call) {
    return resolve(request.getQueriesList(), call)
        .thenApply(
            results ->
                ResolveKafkaResponse.newBuilder()
                    .addAllResults(results.stream().map(KafkaOffsets::messageOf).toList())
                    .build());
  }

  private static KafkaOffsetResult messageOf(Decision<KafkaOffsetResult> result) {
    return result.isRefused()
        ? KafkaOffsetResult.newBuilder().setFailure(Failures.of(result.error())).build()
        : result.value();
  }

  private static Decision<KafkaOffsetResult> decisionOf(KafkaOffsetResult result) {
    return result.hasFailure()
        ? Decision.refuse(Failures.errorOf(result.getFailure()))
        : Decision.accept(result);
  }

  private CompletableFuture<Decision<KafkaOffsetResult>> confirmAndAnswer(
      KafkaOffsetQuery query, Executor reads) {
    return LeaderReads.read(broker, query.getGroupId(), view -> view)
        .thenCompose(view -> answer(query, view, reads))
        .handle(
            (result, thrown) ->
                result == null ? Decision.refuse(Later.errorOf(thrown)) : Decision.accept(result));
  }

  private CompletableFuture<KafkaOffsetResult> answer(
      KafkaOffsetQuery query, GroupView view, Executor reads) {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(view.groupId());
    if (known == null) {
      return Later.refused(LeaderReads.noLeader(broker, view.groupId()));
    }
    TopicImage topic = known.topic();
    KafkaOffsetResult.Builder result =
        KafkaTimeLookup.NONE.toBuilder()
            .setLeaderEpoch(KafkaBatches.leaderEpoch(topic.topicId(), view.term()));
    if (query.hasTrimBefore()) {
      return trim(known, view, query.getTrimBefore())
          .thenApply(start -> result.setOffset(start).build());
    }
    long timeMs = query.getTimestampMs();
    long endedTerm = KafkaBatches.termOf(topic.topicId(), query.getEndOfEpoch());
    if (query.getEndOfEpoch() > 0 && endedTerm < view.term()) {
      return read(known, reads, () -> result.setOffset(log.endOfTerm(view, endedTerm)).build());
    }
    if (timeMs == LATEST || timeMs == EARLIEST) {
      long offset = timeMs == LATEST ? view.highWatermark() : view.logStartOffset();
      if (offset < view.highWatermark()) {
        // The first record's epoch would cost a read of the store, and clients do without it.
        result.setLeaderEpoch(KafkaTimeLookup.NONE.getLeaderEpoch());
      }
      return CompletableFuture.completedFuture(result.setOffset(offset).build());
    }
    KafkaTimeLookup lookup = new KafkaTimeLookup(log, view, topic.topicId());
    return read(
        known,
        reads,
        () -> timeMs == MAX_TIMESTAMP ? lookup.newest() : lookup.firstAtOrAfter(timeMs));
  }

  private CompletableFuture<KafkaOffsetResult> read(
      MetadataImage.PartitionOfTopic known, Executor reads, Supplier<KafkaOffsetResult> search) {
    CompletableFuture<KafkaOffsetResult> found = new CompletableFuture<>();
    new ReadPoolWork(
            broker.brokerId(),
            known.topic().name(),
            known.partition().partition(),
            error -> found.completeExceptionally(new BrokerException(error)))
        .run(reads, () -> found.complete(search.get()));
    return found;
  }

  /**
   * Moves the log start to exactly this offset, even inside a batch. Retention then removes the
   * entries before it.
   */
  private CompletableFuture<Long> trim(
      MetadataImage.PartitionOfTopic known, GroupView view, long before) {
    long offset = before == LATEST ? view.highWatermark() : before;
    if (offset >= 0 && offset <= view.logStartOffset()) {
      return CompletableFuture.completedFuture(view.logStartOffset());
    }
    Decision<Decision.Ok> allowed =
        Features.check(Feature.KAFKA, broker.image())
            .then(
                ok ->
                    Positions.checkRange(
                        known.topic().name(), known.partition().partition(), offset, view));
    return Later.ifAccepted(allowed, ok -> controls.readFrom(view.groupId(), offset))
        .thenCompose(ok -> LeaderReads.read(broker, view.groupId(), GroupView::logStartOffset));
  }

  /** The steps of one request. */
  private final class Lookup implements LeaderFanOut.Steps<KafkaOffsetResult> {
    private final List<KafkaOffsetQuery> queries;
    private final Hop hop;

    private Lookup(List<KafkaOffsetQuery> queries, Hop hop) {
      this.queries = queries;
      this.hop = hop;
    }

    @Override
    public Route route(int place) {
      return leaders.route(queries.get(place).getGroupId(), hop);
    }

    @Override
    public BrokerError noAnswer(int place) {
      return LeaderReads.noLeader(broker, queries.get(place).getGroupId());
    }

    @Override
    public CompletableFuture<List<Decision<KafkaOffsetResult>>> here(List<Integer> places) {
      // A request may name more partitions than the read pool's queue has places.
      Executor reads = MoreExecutors.newSequentialExecutor(broker.readPool());
      return Later.all(
          places.stream().map(place -> confirmAndAnswer(queries.get(place), reads)).toList());
    }

    @Override
    public CompletableFuture<List<Decision<KafkaOffsetResult>>> there(
        int brokerId, List<Integer> places) {
      var request =
          ResolveKafkaRequest.newBuilder()
              .addAllQueries(places.stream().map(queries::get).toList())
              .build();
      return leaders
          .forwarder()
          .unary(
              Forwarder.Destination.of(brokerId),
              KafkaDataServiceGrpc.getResolveKafkaMethod(),
              request,
              Forwarder.Effect.READ,
              broker.deadlineAfter(leaders.retryMs() / 2))
          .thenApply(
              response ->
                  response.getResultsList().stream().map(KafkaOffsets::decisionOf).toList());
    }
  }
}
