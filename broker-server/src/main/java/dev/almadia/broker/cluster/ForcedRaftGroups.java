// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.RaftGroupRecovery;
import dev.almadia.broker.metadata.core.MetadataGroupImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.log.ReplacedLogs;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ForceGroupsRequest;
import dev.almadia.internal.v1.ForceGroupsResponse;
import dev.almadia.internal.v1.ForcedGroup;
import dev.almadia.internal.v1.ReplacedLog;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.MemberTarget;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.ForceResult;
import dev.almadia.raft.shard.GroupView;
import io.grpc.Deadline;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forces a new configuration on Raft groups without a majority, so that a surviving replica can
 * lead them. Any thread.
 */
final class ForcedRaftGroups {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedRaftGroups.class);

  /** How long a replica may still believe in a lost leader. */
  private static final long BUDGET_MS = 10_000;

  private static final long PAUSE_MS = 200;

  private static final long CALL_MS = 20_000;

  private final ControlContext context;
  private final Forwarder forwarder;
  private final ReplacedLogs replaced;

  ForcedRaftGroups(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.replaced = new ReplacedLogs(parts.partitions(), context.identity());
  }

  /** Has each broker set aside what the recovery replaces there. Fails unless all have done so. */
  CompletableFuture<?> setAside(List<RaftGroupRecovery> raftGroups) {
    Map<Integer, ForceGroupsRequest.Builder> byBroker = new TreeMap<>();
    for (RaftGroupRecovery one : raftGroups) {
      for (ReplacedLog log : one.replaced()) {
        byBroker
            .computeIfAbsent(
                ReplicaId.broker(log.getReplica().getReplicaId()),
                _ -> ForceGroupsRequest.newBuilder())
            .addSetAside(log);
      }
    }
    return Async.all(
        byBroker.entrySet().stream()
            .map(one -> call(one.getKey(), one.getValue().build()))
            .toList());
  }

  private CompletableFuture<ForceGroupsResponse> call(int broker, ForceGroupsRequest request) {
    return forwarder.unary(
        Forwarder.Destination.of(broker),
        BrokerServiceGrpc.getForceGroupsMethod(),
        request,
        Forwarder.Effect.WRITE,
        context.deadlineAfter(CALL_MS));
  }

  /**
   * Forces each Raft group at its survivor's broker. Never fails.
   *
   * @param unless names the brokers and disks that must not be connected
   * @return by Raft group that was not forced: why
   */
  CompletableFuture<Map<Long, String>> forceAll(
      List<RaftGroupRecovery> raftGroups, ForceGroupsRequest unless) {
    Map<Integer, ForceGroupsRequest.Builder> byBroker = new TreeMap<>();
    for (RaftGroupRecovery one : raftGroups) {
      byBroker
          .computeIfAbsent(
              Objects.requireNonNull(one.survivor()).brokerId(), _ -> unless.toBuilder())
          .addGroups(
              ForcedGroup.newBuilder().setGroupId(one.raftGroupId()).addAllVoters(one.voters()));
    }
    Map<Long, String> problems = new ConcurrentSkipListMap<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    byBroker.forEach((broker, request) -> calls.add(forceAt(broker, request.build(), problems)));
    return Async.all(calls).thenApply(done -> problems);
  }

  private CompletableFuture<Void> forceAt(
      int broker, ForceGroupsRequest request, Map<Long, String> problems) {
    return Async.decided(broker == context.brokerId() ? force(request) : call(broker, request))
        .thenAccept(answer -> {
          for (int i = 0; i < request.getGroupsCount(); i++) {
            String problem =
                answer.isRefused()
                    ? "its broker did not answer: " + answer.error().message()
                    : answer.value().getProblems(i);
            if (!problem.isEmpty()) {
              problems.put(request.getGroups(i).getGroupId(), problem);
            }
          }
        });
  }

  /** Forces Raft groups on their local replicas, or sets logs aside. */
  CompletableFuture<ForceGroupsResponse> force(ForceGroupsRequest request) {
    if (request.getSetAsideCount() > 0) {
      return replaced
          .setAside(request.getSetAsideList())
          .thenApply(ok -> ForceGroupsResponse.getDefaultInstance());
    }
    List<CompletableFuture<String>> forced = new ArrayList<>();
    for (ForcedGroup raftGroup : request.getGroupsList()) {
      forced.add(new Attempt(raftGroup, request).start());
    }
    return CompletableFuture.allOf(forced.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          ForceGroupsResponse.Builder answer = ForceGroupsResponse.newBuilder();
          forced.forEach(one -> answer.addProblems(one.join()));
          return answer.build();
        });
  }

  /** Forces one Raft group. One thread at a time. */
  private final class Attempt {
    private final CompletableFuture<String> done = new CompletableFuture<>();
    private final ForcedGroup raftGroup;
    private final ForceGroupsRequest request;
    private final Deadline budget = context.deadlineAfter(BUDGET_MS);

    Attempt(ForcedGroup raftGroup, ForceGroupsRequest request) {
      this.raftGroup = raftGroup;
      this.request = request;
    }

    CompletableFuture<String> start() {
      run();
      Async.schedule(context, this::endIfDamaged, BUDGET_MS);
      return done;
    }

    /** A leader that cannot read an entry may be unable to confirm itself, until that is mended. */
    private void endIfDamaged() {
      long raftGroupId = raftGroup.getGroupId();
      GroupView view = context.raft().view(raftGroupId);
      if (done.isDone() || view == null) {
        return;
      }
      if (view.role() == Role.LEADER && !context.raft().damage(raftGroupId).isEmpty()) {
        done.complete("it leads, but waits for damaged entries; see 'almadia cluster health'");
      } else {
        Async.schedule(context, this::endIfDamaged, PAUSE_MS);
      }
    }

    private void run() {
      for (int broker : request.getLostBrokerIdsList()) {
        if (context.isReachable(broker)) {
          done.complete("broker " + broker + " is alive");
          return;
        }
      }
      for (int broker : context.image().brokers().keySet()) {
        if (request.getLostDisksList().contains(context.linkedDisk(broker))) {
          // Its links end when this broker learns that the disk is given up.
          again("broker " + broker + " is alive on a lost disk");
          return;
        }
      }
      LOG.warn(
          "unsafe: forcing Raft group {} to continue with replicas {} only",
          raftGroup.getGroupId(),
          raftGroup.getVotersList());
      Async.whenDone(
          context.raft().forceConfig(raftGroup.getGroupId(), raftGroup.getVotersList()),
          (result, thrown) -> {
            if (thrown != null) {
              done.complete(String.valueOf(thrown.getMessage()));
            } else {
              answered(result);
            }
          });
    }

    private void answered(ForceResult result) {
      LOG.warn("unsafe: Raft group {}: {}", raftGroup.getGroupId(), result);
      switch (result) {
        case FORCED -> {
          tellTarget(raftGroup.getGroupId());
          done.complete("");
        }
        case LEADS, HAS_LEADER -> again(result.name());
        case KNOWS_NO_MEMBERS, NOT_MEMBERS, NO_SUCH_GROUP, NOT_COMMITTED ->
            done.complete(result.name());
      }
    }

    private void again(String problem) {
      if (budget.isExpired()) {
        done.complete(problem);
        return;
      }
      try {
        var _ = context.timers().schedule(this::run, PAUSE_MS, TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        done.complete("the broker stops");
      }
    }
  }

  /**
   * Sets the target again, because forcing clears it. If the local metadata is older, the new
   * target follows later.
   */
  private void tellTarget(long raftGroupId) {
    MetadataImage image = context.image();
    MetadataGroupImage metadata = image.metadataGroup();
    PartitionOfTopic placed = image.partitionOf(raftGroupId);
    if (placed != null) {
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(
                  placed.partition().targetRevision(), placed.partition().target(), List.of()));
    } else if (raftGroupId == MetadataImage.METADATA_GROUP && metadata.isManaged()) {
      context
          .raft()
          .setTarget(
              raftGroupId,
              new MemberTarget(metadata.targetRevision(), metadata.voters(), metadata.learners()));
    }
  }
}
