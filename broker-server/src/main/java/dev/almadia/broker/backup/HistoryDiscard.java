// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.backup;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.MetadataLeaderCall;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.topics.TopicTiering;
import dev.almadia.broker.partition.segment.SegmentJobs;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.DiscardObjectsRequest;
import dev.almadia.internal.v1.DiscardObjectsResponse;
import dev.almadia.v1.DiscardOtherHistoriesRequest;
import dev.almadia.v1.DiscardOtherHistoriesResponse;
import dev.almadia.v1.TopicServiceGrpc;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Serves DiscardOtherHistories on the metadata leader: the folder of each tiered partition first,
 * and then the catalogs. So health still reports the other history after a discard that breaks off.
 * Any thread; nothing blocks.
 */
final class HistoryDiscard {

  private static final long DISCARD_MS = TimeUnit.HOURS.toMillis(1);

  private final ControlParts parts;
  private final ControlContext context;
  private final SegmentJobs segments;
  private final Catalogs catalogs;

  HistoryDiscard(ControlParts parts, SegmentJobs segments, Catalogs catalogs) {
    this.parts = parts;
    this.context = parts.context();
    this.segments = segments;
    this.catalogs = catalogs;
  }

  /** Call it on the thread of the call's handler. */
  CompletableFuture<DiscardOtherHistoriesResponse> start(DiscardOtherHistoriesRequest request) {
    CallContext call = CallContext.current();
    if (!request.getClusterId().equals(context.image().clusterId())) {
      return Async.refused(
          Errors.invalid(
              "cluster_id",
              request.getClusterId(),
              "must be this cluster's id; see: almadia cluster info"));
    }
    var atLeader =
        new MetadataLeaderCall<>(
            parts, TopicServiceGrpc.getDiscardOtherHistoriesMethod(), DISCARD_MS);
    return atLeader.start(
        call, request, Forwarder.Effect.READ, () -> run(atLeader.deadlineOf(call)));
  }

  private CompletableFuture<DiscardOtherHistoriesResponse> run(Deadline deadline) {
    List<PartitionOfTopic> tiered =
        context.image().partitionsByRaftGroup().values().stream()
            .filter(placed -> TopicTiering.wasEverOn(placed.topic().config()))
            .toList();
    var sum = DiscardOtherHistoriesResponse.newBuilder();
    Consumer<DiscardObjectsResponse> add =
        one ->
            sum.setDiscarded(sum.getDiscarded() + one.getDiscarded())
                .setKept(sum.getKept() + one.getKept());
    return Async.inTurn(context, tiered, placed -> discard(placed, deadline).thenAccept(add))
        .thenCompose(ok -> catalogs.discard().thenAccept(add))
        .thenApply(ok -> sum.build());
  }

  private CompletableFuture<DiscardObjectsResponse> discard(
      PartitionOfTopic placed, Deadline deadline) {
    long raftGroupId = placed.partition().raftGroupId();
    int leader = parts.router().leaderOf(raftGroupId).brokerId();
    var request = DiscardObjectsRequest.newBuilder().setGroupId(raftGroupId).build();
    if (leader == 0) {
      return Async.refused(LeaderReads.noLeader(context, raftGroupId));
    }
    return leader == context.brokerId()
        ? segments.discard(request)
        : parts
            .forwarder()
            .unary(
                Forwarder.Destination.of(leader),
                BrokerServiceGrpc.getDiscardObjectsMethod(),
                request,
                Forwarder.Effect.READ,
                deadline);
  }
}
