// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.Fitness;
import dev.almadia.broker.cluster.membership.Successors;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.GroupHandOver;
import dev.almadia.internal.v1.HandOverGroupsRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Carries the hand-overs that the controller or an operator wants to their leaders. Any thread. */
final class HandOvers {
  private static final long CALL_MS = 2000;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final DiskGuard disk;
  private final Successors successors;

  HandOvers(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.disk = parts.disk();
    this.successors = new Successors(context, forwarder);
  }

  /** Asks a leader to hand over Raft groups. The result shows as a change of leader. */
  void request(int leader, HandOverGroupsRequest request) {
    if (leader == context.brokerId()) {
      request.getGroupsList().forEach(this::begin);
      return;
    }
    Async.detach(
        forwarder.unary(
            Forwarder.Destination.of(leader),
            BrokerServiceGrpc.getHandOverGroupsMethod(),
            request,
            Forwarder.Effect.WRITE,
            context.deadlineAfter(CALL_MS)));
  }

  /**
   * Never hands over from a broker with free space to a full one, which would hand back at once.
   */
  void begin(GroupHandOver one) {
    int to = one.getToBrokerId();
    context
        .raft()
        .peers(
            one.getGroupId(),
            peers -> {
              if (disk.isLow()
                  || peers.stream().noneMatch(peer -> peer.brokerId() == to && peer.full())) {
                successors.offer(one.getGroupId(), List.of(to), motiveOf(context.brokerId()));
              }
            });
  }

  /** The first of these brokers to which the leader would hand over; 0 if there is none. */
  CompletableFuture<Integer> choose(long raftGroupId, int leader, List<Integer> brokerIds) {
    return successors.choose(raftGroupId, leader, brokerIds, motiveOf(leader));
  }

  private Fitness.Motive motiveOf(int leader) {
    return context.image().isActive(leader) ? Fitness.Motive.PREFERENCE : Fitness.Motive.LEAVING;
  }
}
