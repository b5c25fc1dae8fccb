// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicMirrors;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.PartitionSegments;
import dev.almadia.broker.partition.read.OffsetLookup;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.Positions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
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

  /** In place of a time: the offset from which the leader's disk has all records. */
  public static final long EARLIEST_LOCAL = -4;

  /** In place of a time: the last offset in the object store. */
  public static final long LATEST_TIERED = -5;

  /** In place of a time: the first offset that is not in the object store. */
  public static final long EARLIEST_PENDING_UPLOAD = -6;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final PartitionReads reads;

  public KafkaOffsets(PartitionReads reads) {
    this.leaders = reads.leaders();
    this.broker = leaders.broker();
    this.reads = reads;
  }

  /** Sets a query's time, which may have a special meaning. */
  public static KafkaOffsetQuery.Builder at(KafkaOffsetQuery.Builder query, long timeMs) {
    return timeMs >= MAX_TIMESTAMP
        ? query.setTimestampMs(timeMs)
        : query
            .setTierTimestamp(timeMs)
            .setTimestampMs(timeMs == EARLIEST_LOCAL ? EARLIEST : Long.MAX_VALUE);
  }

  /** Returns one result per query, in order. */
  public CompletableFuture<List<Decision<KafkaOffsetResult>>> resolve(
      List<KafkaOffsetQuery> queries, CallContext call) {
    return reads
        .lookup()
        .find(
            new LeaderFanOut.Asker(
                broker, call.hop(), call.context(), leaders.budget(call.deadline())),
            queries,
            new ResolveKafka());
  }

  /** Serves a proxy's queries. */
  public CompletableFuture<ResolveKafkaResponse> resolveHere(
      ResolveKafkaRequest request, CallContext call) {
    return resolve(request.getQueriesList(), call)
        .thenApply(results ->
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

  private CompletableFuture<KafkaOffsetResult> answerAtLeader(
      KafkaOffsetQuery query, OffsetLookup.Leader leader) {
    GroupView view = leader.view();
    Partition partition = leader.partition();
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(view.groupId());
    if (known == null) {
      return Async.refused(LeaderReads.noLeader(broker, view.groupId()));
    }
    TopicImage topic = known.topic();
    KafkaOffsetResult.Builder result =
        KafkaTimeLookup.NONE.toBuilder()
            .setLeaderEpoch(KafkaBatches.leaderEpoch(topic.topicId(), view.term()));
    if (query.hasTrimBefore()) {
      return trim(known, leader, query.getTrimBefore())
          .thenApply(start -> result.setOffset(start).build());
    }
    if (query.hasProducers()) {
      return reads
          .partitions()
          .transactions()
          .kafkaProducers(view.groupId())
          .thenApply(all -> result.addAllProducers(all).build());
    }
    long end = query.getReadCommitted() ? partition.stableEnd(view) : view.highWatermark();
    long timeMs = query.getTierTimestamp() < 0 ? query.getTierTimestamp() : query.getTimestampMs();
    long endedTerm = KafkaBatches.termOf(topic.topicId(), query.getEndOfEpoch());
    if (query.getEndOfEpoch() > 0 && endedTerm < view.term()) {
      return leader.compute(
          true, () -> result.setOffset(partition.endOfTerm(view, endedTerm)).build());
    }
    if (timeMs < 0 && timeMs != MAX_TIMESTAMP) {
      long offset =
          timeMs == LATEST
              ? end
              : timeMs == EARLIEST ? view.logStartOffset() : tierOffset(timeMs, topic, leader, end);
      if (offset < view.highWatermark()) {
        // The first record's epoch would cost a read of the store, and clients do without it.
        result.setLeaderEpoch(KafkaTimeLookup.NONE.getLeaderEpoch());
      }
      return CompletableFuture.completedFuture(result.setOffset(offset).build());
    }
    KafkaTimeLookup lookup =
        new KafkaTimeLookup(partition, view, new KafkaSink(reads.conversions(), topic.topicId()));
    return leader.compute(
        true,
        () -> {
          KafkaOffsetResult found =
              timeMs == MAX_TIMESTAMP ? lookup.newest() : lookup.firstAtOrAfter(timeMs);
          return found.getOffset() < end ? found : KafkaTimeLookup.NONE;
        });
  }

  /**
   * As in Kafka, an offset about uploads is -1 without tiering, and unless it is before the end.
   */
  private static long tierOffset(
      long timeMs, TopicImage topic, OffsetLookup.Leader leader, long end) {
    PartitionSegments segments = leader.partition().segments();
    long startOffset = leader.view().logStartOffset();
    if (timeMs == EARLIEST_LOCAL) {
      return Math.max(startOffset, segments.localStart());
    }
    long uploadedEnd = segments.list().uploadedPart().endOffset();
    long offset = timeMs == LATEST_TIERED ? uploadedEnd - 1 : Math.max(startOffset, uploadedEnd);
    return offset < end && (uploadedEnd > 0 || TopicTiering.isOn(topic.config())) ? offset : -1;
  }

  /**
   * Moves the log start to exactly this offset, even inside a batch. Retention then removes the
   * entries before it.
   */
  private CompletableFuture<Long> trim(
      MetadataImage.PartitionOfTopic known, OffsetLookup.Leader leader, long before) {
    GroupView view = leader.view();
    long offset = before == LATEST ? view.highWatermark() : before;
    if (offset >= 0 && offset <= view.logStartOffset()) {
      return CompletableFuture.completedFuture(view.logStartOffset());
    }
    Decision<Decision.Ok> allowed =
        TopicMirrors.checkOwn(known.topic(), "be trimmed")
            .then(ok -> leader.partition().trims().checkOwn(known.topic().name()))
            .then(ok ->
                Positions.checkRange(
                    known.topic().name(), known.partition().partition(), offset, view));
    return Async.ifAccepted(allowed, ok -> leader.partition().trims().hideBefore(offset))
        .thenCompose(ok -> leader.partition().confirmLeader())
        .thenApply(GroupView::logStartOffset);
  }

  private final class ResolveKafka
      implements OffsetLookup.Protocol<KafkaOffsetQuery, KafkaOffsetResult> {
    @Override
    public long raftGroupId(KafkaOffsetQuery query) {
      return query.getGroupId();
    }

    @Override
    public Route route(KafkaOffsetQuery query, Hop hop) {
      return leaders.route(query.getGroupId(), hop);
    }

    @Override
    public CompletableFuture<KafkaOffsetResult> answer(
        KafkaOffsetQuery query, OffsetLookup.Leader leader) {
      return answerAtLeader(query, leader);
    }

    @Override
    public CompletableFuture<List<Decision<KafkaOffsetResult>>> forward(
        int brokerId, List<KafkaOffsetQuery> queries) {
      var request = ResolveKafkaRequest.newBuilder().addAllQueries(queries).build();
      return leaders
          .forwarder()
          .unary(
              Forwarder.Destination.of(brokerId),
              KafkaDataServiceGrpc.getResolveKafkaMethod(),
              request,
              Forwarder.Effect.READ,
              broker.deadlineAfter(leaders.retryMs() / 2))
          .thenApply(response ->
              response.getResultsList().stream().map(KafkaOffsets::decisionOf).toList());
    }
  }
}
