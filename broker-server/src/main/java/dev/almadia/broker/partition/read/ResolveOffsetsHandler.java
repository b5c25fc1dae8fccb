// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolveOffsetsResponse;
import dev.almadia.v1.ResolvedOffset;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Handles ResolveOffsets with a linearizable read at each partition's leader. It forwards one call
 * to each broker that leads some. Only partitions without a leader are retried, until the budget
 * ends. Any thread may call; nothing blocks.
 */
public final class ResolveOffsetsHandler {
  private final Leaders leaders;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final OffsetLookup lookup;

  public ResolveOffsetsHandler(Leaders leaders, TopicLookup topics, OffsetLookup lookup) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.topics = topics;
    this.lookup = lookup;
  }

  /** Resolves the position in each partition; single partitions may fail. */
  public CompletableFuture<ResolveOffsetsResponse> resolve(
      ResolveOffsetsRequest request, CallContext call) {
    Decision<Ok> valid = Positions.check("position", request.getPosition());
    return valid.isRefused()
        ? Async.refused(valid.error())
        : topics
            .find(request.getTopic(), request.getPartitionsList(), call)
            .thenCompose(topic -> resolve(topic, request, call));
  }

  private CompletableFuture<ResolveOffsetsResponse> resolve(
      TopicImage topic, ResolveOffsetsRequest request, CallContext call) {
    List<Integer> partitions = partitions(topic, request.getPartitionsList());
    Decision<Ok> distinct = checkDistinct(partitions);
    if (distinct.isRefused()) {
      return Async.refused(distinct.error());
    }
    return lookup
        .find(
            new LeaderFanOut.Asker(
                broker, call.hop(), call.context(), leaders.budget(call.deadline())),
            partitions,
            new ResolveOffsets(leaders, topic, request.getPosition(), call.caller()))
        .thenCompose(offsets -> answer(topic, partitions, offsets));
  }

  /** Resolves a position in the given partitions; fails if any of them fails. */
  public CompletableFuture<List<ResolvedOffset>> resolveAll(
      String topic, List<Integer> partitions, Position position, CallContext call) {
    return resolve(requestOf(topic, partitions, position), call)
        .thenApply(response -> decisionsOf(response).stream().map(Decision::value).toList());
  }

  private static ResolveOffsetsRequest requestOf(
      String topic, List<Integer> partitions, Position position) {
    return ResolveOffsetsRequest.newBuilder()
        .setTopic(topic)
        .addAllPartitions(partitions)
        .setPosition(position)
        .build();
  }

  private static List<Decision<ResolvedOffset>> decisionsOf(ResolveOffsetsResponse response) {
    return response.getOffsetsList().stream()
        .map(offset ->
            offset.hasFailure()
                ? Decision.<ResolvedOffset>refuse(Statuses.errorOf(offset.getFailure()))
                : Decision.accept(offset))
        .toList();
  }

  private CompletableFuture<ResolveOffsetsResponse> answer(
      TopicImage topic, List<Integer> partitions, List<Decision<ResolvedOffset>> offsets) {
    TopicImage now = broker.image().topic(topic.name());
    if (now != null && now.topicId() != topic.topicId()) {
      return Async.refused(TopicNames.notFound(broker.image(), topic.name()));
    }
    ResolveOffsetsResponse.Builder response =
        ResolveOffsetsResponse.newBuilder().setPartitions(topic.partitions().size());
    for (int item = 0; item < offsets.size(); item++) {
      Decision<ResolvedOffset> found = offsets.get(item);
      response.addOffsets(
          found.isRefused()
              ? ResolvedOffset.newBuilder()
                  .setPartition(partitions.get(item))
                  .setFailure(Statuses.toFailure(found.error()))
                  .build()
              : found.value());
    }
    return CompletableFuture.completedFuture(response.build());
  }

  public static List<Integer> partitions(TopicImage topic, List<Integer> named) {
    return named.isEmpty() ? IntStream.range(0, topic.partitions().size()).boxed().toList() : named;
  }

  /** Refuses a list that names a partition twice, which also roughly bounds its length. */
  public static Decision<Ok> checkDistinct(List<Integer> partitions) {
    return new HashSet<>(partitions).size() == partitions.size()
        ? Decision.ok()
        : ReadChecks.invalid("partitions", partitions.size() + " partitions", "must be distinct");
  }

  private record ResolveOffsets(Leaders leaders, TopicImage topic, Position position, Caller caller)
      implements OffsetLookup.Protocol<Integer, ResolvedOffset> {
    @Override
    public long raftGroupId(Integer partition) {
      return topic.partitions().get(partition).raftGroupId();
    }

    @Override
    public Route route(Integer partition, Hop hop) {
      return leaders.route(topic, partition, hop);
    }

    @Override
    public CompletableFuture<ResolvedOffset> answer(Integer partition, OffsetLookup.Leader leader) {
      GroupView view = leader.view();
      return leader
          .compute(
              Positions.needsStore(position),
              () -> Positions.resolve(position, view, leader.partition()))
          .thenCompose(offset ->
              Async.ifAccepted(
                  Positions.checkRange(topic.name(), partition, offset, view),
                  ok ->
                      CompletableFuture.completedFuture(
                          ResolvedOffset.newBuilder()
                              .setPartition(partition)
                              .setOffset(offset)
                              .setAdded(partition >= topic.partitionsAt(0))
                              .setLogStartOffset(view.logStartOffset())
                              .setHighWatermark(leader.partition().stableEnd(view))
                              .setLogEndOffset(view.highWatermark())
                              .build())));
    }

    /**
     * Times out after half of the budget: the broker may be cut off, and another may lead by now.
     * The call itself may have no deadline, as with a Consume stream.
     */
    @Override
    public CompletableFuture<List<Decision<ResolvedOffset>>> forward(
        int brokerId, List<Integer> partitions) {
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic).onBehalfOf(caller),
              DataMethods.RESOLVE,
              requestOf(topic.name(), partitions, position),
              Forwarder.Effect.READ,
              leaders.broker().deadlineAfter(leaders.retryMs() / 2))
          .thenApply(ResolveOffsetsHandler::decisionsOf);
    }
  }
}
