// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.membership;

import dev.almadia.broker.cluster.core.Fitness;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Hands a leadership over once the successor has reported that it can take it. Any thread. */
public final class Successors {
  private static final long CALL_MS = 2000;

  private final BrokerContext context;
  private final Forwarder forwarder;

  public Successors(BrokerContext context, Forwarder forwarder) {
    this.context = context;
    this.forwarder = forwarder;
  }

  /** Hands over to the first of these brokers that is fit for it, if there is one. */
  public void offer(long raftGroupId, List<Integer> brokerIds, Fitness.Motive motive) {
    GroupView before = context.raft().view(raftGroupId);
    if (before == null) {
      return;
    }

    Async.detach(
        choose(raftGroupId, context.brokerId(), brokerIds, motive)
            .thenAccept(chosen -> {
              GroupView now = context.raft().view(raftGroupId);
              if (chosen != 0 && now != null && now.leadsIn(before.term())) {
                context.raft().transferLeadership(raftGroupId, chosen);
              }
            }));
  }

  /** The first of these brokers that may take over from the leader; 0 if none may. */
  public CompletableFuture<Integer> choose(
      long raftGroupId, int leader, List<Integer> brokerIds, Fitness.Motive motive) {
    if (brokerIds.isEmpty()) {
      return CompletableFuture.completedFuture(0);
    }

    return fitnessOf(raftGroupId, brokerIds.get(0))
        .thenCompose(next ->
            next.maySucceed(Fitness.INTACT, motive)
                ? CompletableFuture.completedFuture(true)
                : fitnessOf(raftGroupId, leader)
                    .thenApply(present -> next.maySucceed(present, motive)))
        .thenCompose(isFit ->
            isFit
                ? CompletableFuture.completedFuture(brokerIds.get(0))
                : choose(raftGroupId, leader, brokerIds.subList(1, brokerIds.size()), motive));
  }

  private CompletableFuture<Fitness> fitnessOf(long raftGroupId, int brokerId) {
    // The timer leaves a shard's thread, and the gRPC context of a call that may end first.
    CompletableFuture<GetReplicasResponse> answer =
        Async.startOn(
            Async.timer(context),
            () ->
                forwarder.unary(
                    Forwarder.Destination.of(brokerId),
                    BrokerServiceGrpc.getGetReplicasMethod(),
                    GetReplicasRequest.newBuilder().addGroupIds(raftGroupId).setBrief(true).build(),
                    Forwarder.Effect.READ,
                    context.deadlineAfter(CALL_MS)));
    return Async.orElse(answer, GetReplicasResponse.getDefaultInstance())
        .thenApply(
            found -> Fitness.of(found.getReplicasCount() == 0 ? null : found.getReplicas(0)));
  }
}
