// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.LeaderTable;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.GroupHandOver;
import dev.almadia.internal.v1.HandOverGroupsRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.TransferLeadershipRequest;
import dev.almadia.v1.TransferLeadershipResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Transfers the leadership of one partition: asks the leader, then waits until the target leads. It
 * repeats the request, because a transfer may fail. Any broker can do this.
 */
final class LeaderTransfer {
  private static final long BUDGET_MS = 5000;
  private static final long LOOK_MS = 20;
  private static final int LOOKS_PER_ASK = 50;

  private final ControlContext context;
  private final Router router;
  private final HandOvers handOvers;

  LeaderTransfer(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
    this.handOvers = new HandOvers(parts);
  }

  CompletableFuture<TransferLeadershipResponse> start(TransferLeadershipRequest request) {
    return Async.inCall(
        new TopicLookup(context)
            .imageWith(request.getTopic(), request.getPartition(), CallContext.current()),
        image -> start(request, image));
  }

  private CompletableFuture<TransferLeadershipResponse> start(
      TransferLeadershipRequest request, MetadataImage image) {
    TopicImage topic = image.topic(request.getTopic());
    if (topic == null) {
      return Async.refused(TopicNames.notFound(image, request.getTopic()));
    }
    if (request.getPartition() < 0 || request.getPartition() >= topic.partitions().size()) {
      return Async.refused(
          Errors.partitionNotFound(
              topic.name(), request.getPartition(), topic.partitions().size()));
    }
    PartitionImage partition = topic.partitions().get(request.getPartition());
    int leader = router.leaderOf(partition.raftGroupId()).brokerId();
    if (leader == 0) {
      return Async.refused(Errors.noLeader(topic.name(), request.getPartition()));
    }
    List<Integer> able =
        partition.replicas().stream()
            .filter(id -> id != leader && context.isReachable(id) && image.isActive(id))
            .filter(id -> context.diskStateOf(id).mayLead())
            .toList();
    int target = request.getToBrokerId();
    if (target == 0 && !able.isEmpty()) {
      target = able.get(0);
    }
    Decision<Ok> checked =
        target == leader ? Decision.ok() : checkTarget(image, partition, target, able);
    if (checked.isRefused()) {
      return Async.refused(checked.error());
    }
    List<Integer> wanted = request.getToBrokerId() == 0 ? able : List.of(target);
    return Async.inCall(
        target == leader
            ? CompletableFuture.completedFuture(leader)
            : handOvers.choose(partition.raftGroupId(), leader, wanted),
        chosen -> {
          // A replica that is not fit yet may be starting, or be repaired in a moment.
          int to = chosen == 0 ? wanted.get(0) : chosen;
          Wait wait = new Wait(partition.raftGroupId(), topic.name(), request.getPartition(), to);
          wait.look();
          return wait.done;
        });
  }

  private Decision<Ok> checkTarget(
      MetadataImage image, PartitionImage partition, int target, List<Integer> able) {
    BrokerImage broker = image.brokers().get(target);
    if (target == 0) {
      return Decision.refuse(
          ClusterErrors.quorumAtRisk(
              "No other replica can lead: the others are down, drained, or there are none",
              "replicas",
              1));
    }
    if (broker == null) {
      return Decision.refuse(ClusterErrors.brokerNotFound(target, image.brokers().keySet()));
    }
    if (!partition.wants(target)) {
      return Decision.refuse(
          Errors.invalid(
              "to_broker_id",
              String.valueOf(target),
              "must be one of the replicas " + partition.replicas()));
    }
    if (!broker.isActive()) {
      return Decision.refuse(ClusterErrors.brokerDraining(target, broker.stateName()));
    }
    String why =
        context.diskStateOf(target).mayLead()
            ? " cannot be reached"
            : " has had a slow or stalled disk";
    return able.contains(target)
        ? Decision.ok()
        : Decision.refuse(
            ClusterErrors.quorumAtRisk(
                "Broker " + target + why + " and so cannot lead", "brokers/" + target, 1));
  }

  /** One transfer under way. One thread at a time. */
  private final class Wait {
    final CompletableFuture<TransferLeadershipResponse> done = new CompletableFuture<>();
    private final long raftGroupId;
    private final String topic;
    private final int partition;
    private final int target;
    private final Context call = Context.current();
    private final @Nullable Deadline deadline = call.getDeadline();
    private final Deadline budget = context.deadlineAfter(BUDGET_MS);
    private int looks;

    Wait(long raftGroupId, String topic, int partition, int target) {
      this.raftGroupId = raftGroupId;
      this.topic = topic;
      this.partition = partition;
      this.target = target;
    }

    void look() {
      LeaderTable.Leader leader = router.leaderOf(raftGroupId);
      if (leader.brokerId() == target) {
        done.complete(
            TransferLeadershipResponse.newBuilder()
                .setLeaderBrokerId(target)
                .setTerm(leader.term())
                .build());
        return;
      }
      if (budget.isExpired() || (deadline != null && deadline.isExpired())) {
        done.completeExceptionally(new BrokerException(late()));
        return;
      }
      // A revocation ends the requests but not the wait, because an earlier one may still succeed.
      if (leader.brokerId() != 0
          && looks++ % LOOKS_PER_ASK == 0
          && !CallRights.check(call).isRefused()) {
        handOvers.request(
            leader.brokerId(),
            HandOverGroupsRequest.newBuilder()
                .addGroups(GroupHandOver.newBuilder().setGroupId(raftGroupId).setToBrokerId(target))
                .build());
      }
      try {
        var _ = context.timers().schedule(this::look, LOOK_MS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        done.completeExceptionally(new BrokerException(Errors.stopping(context.brokerId())));
      }
    }

    private BrokerError late() {
      return BrokerError.of(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
          "Broker "
              + target
              + " does not lead partition "
              + partition
              + " of topic '"
              + topic
              + "' yet; it may be lagging or damaged, or may still take over: check again",
          "topic",
          topic,
          "partition",
          partition);
    }
  }
}
