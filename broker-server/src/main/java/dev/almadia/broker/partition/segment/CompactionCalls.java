// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.partition.core.segment.KeyFindings;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.UnaryLeaderCall;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.FindKeyResponse;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.CompactPartitionResponse;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetLatestResponse;
import dev.almadia.v1.TopicServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** Serves GetLatest and CompactPartition on partitions' leaders. Any thread; nothing blocks. */
public final class CompactionCalls {
  /** The time limit of a forwarded CompactPartition. A large partition takes long to compact. */
  private static final long COMPACT_MS = TimeUnit.HOURS.toMillis(6);

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalPartitions partitions;
  private final SegmentJobs jobs;
  private final TopicLookup topics;
  private final KeySearch search;

  public CompactionCalls(Leaders leaders, SegmentJobs jobs) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.partitions = jobs.work.partitions;
    this.jobs = jobs;
    this.topics = new TopicLookup(broker);
    this.search = new KeySearch(leaders, partitions);
  }

  public SegmentJobs jobs() {
    return jobs;
  }

  public KeySearch search() {
    return search;
  }

  public CompletableFuture<GetLatestResponse> latest(GetLatestRequest request, CallContext call) {
    if (request.hasPartition() || request.getHashedOnly()) {
      return topics
          .find(request.getTopic(), request.getPartition(), call)
          .thenCompose(topic -> latestInOne(topic, request, call));
    }
    // Without the barrier, a search could miss a partition that was just added.
    return broker
        .metadataBarrier(call.deadline())
        .thenCompose(_ -> topics.find(request.getTopic(), call))
        .thenCompose(topic ->
            Features.isUsed(Feature.KEY_SEARCH, broker.image())
                ? search.inAll(topic, request.getKey(), call)
                : latestInOne(topic, request, call));
  }

  private CompletableFuture<GetLatestResponse> latestInOne(
      TopicImage topic, GetLatestRequest request, CallContext call) {
    int number =
        request.hasPartition()
            ? request.getPartition()
            : KeyFindings.of(topic, request.getKey().toByteArray()).hashedPartition();
    var forwarded = request.toBuilder().setPartition(number).build();
    return atLeader(
        topic,
        number,
        call,
        leaders.unary(ConsumerServiceGrpc.getGetLatestMethod(), forwarded, Forwarder.Effect.READ),
        (partition, _) ->
            search
                .read(topic, number, partition, request.getKey(), call)
                .thenApply(FindKeyResponse::getLatest));
  }

  public CompletableFuture<CompactPartitionResponse> compact(
      CompactPartitionRequest request, CallContext call) {
    var unary =
        leaders
            .unary(TopicServiceGrpc.getCompactPartitionMethod(), request, Forwarder.Effect.READ)
            .forwardingFor(COMPACT_MS);
    return topics
        .find(request.getTopic(), request.getPartition(), call)
        .thenCompose(topic ->
            atLeader(
                topic,
                request.getPartition(),
                call,
                unary,
                (partition, view) -> compactHere(view, call)));
  }

  /**
   * The caller may just have lowered the minimum age, so the leader first catches up with the
   * metadata. If it cannot, it uses the settings that it has.
   */
  private CompletableFuture<CompactPartitionResponse> compactHere(
      GroupView view, CallContext call) {
    return Async.decided(broker.metadataBarrier(call.deadline()))
        .thenCompose(barrier ->
            Async.ifAccepted(CallRights.check(call.context()), ok -> jobs.compact(view)));
  }

  /** Runs a step on the confirmed leader. Both calls may be repeated. */
  private <R> CompletableFuture<R> atLeader(
      TopicImage topic,
      int number,
      CallContext call,
      UnaryLeaderCall<?, R> unary,
      BiFunction<Partition, GroupView, CompletableFuture<R>> step) {
    if (number < 0) {
      return Async.refused(
          Errors.partitionNotFound(topic.name(), number, topic.partitions().size()));
    }
    return unary
        .serving(call)
        .about(topic)
        .start(
            leaders.budget(call.deadline()),
            () -> route(topic, number, call.hop()),
            leader -> {
              Partition partition = partitions.get(leader.raftGroupId());
              return partition.confirmLeader().thenCompose(view -> step.apply(partition, view));
            });
  }

  private Route route(TopicImage topic, int partition, Hop hop) {
    // A forwarded call is told to retry instead of being refused: the broker that the client called
    // has seen compaction on, and the leader's metadata may lag.
    Decision<Ok> isOn = TopicCompaction.checkOn(broker.image().newest(topic));
    if (isOn.isRefused()) {
      return hop == Hop.FORWARDED
          ? new Route.NoLeader(Errors.noLeader(topic.name(), partition))
          : new Route.Refused(isOn.error());
    }
    return leaders.route(topic, partition, hop);
  }
}
