// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import com.google.protobuf.ByteString;
import dev.almadia.broker.cluster.core.InSyncReplicas;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.partition.log.LastEntries;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.LogSizes;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.FollowerReport;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.Obstacle;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.SegmentReport;
import dev.almadia.raft.core.PeerStatus;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ReplicaRole;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the brokers' reports on their replicas, and creates this broker's own. Any thread;
 * nothing blocks.
 */
final class ReplicaReports {
  /** A broker that does not answer in this time counts as not reachable. */
  private static final long CALL_MS = 2000;

  /** A report names so many damaged ranges, those of the log first. */
  private static final long RANGES_MAX = 100;

  private final ControlContext context;
  private final Forwarder forwarder;
  private final LocalPartitions partitions;
  private final LogSizes sizes;
  private final LastEntries lastEntries;

  ReplicaReports(ControlParts parts) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.partitions = parts.partitions();
    this.sizes = new LogSizes(parts.partitions());
    this.lastEntries = new LastEntries(parts.partitions());
  }

  /**
   * Reports by broker and Raft group.
   *
   * @param byBroker a broker that did not answer is not in it
   * @param refusals brokers that refuse the calls of clients at present, and why
   */
  record Reports(
      Map<Integer, Map<Long, ReplicaReport>> byBroker, SortedMap<Integer, Obstacle> refusals) {
    /** No reports, because no broker was queried. */
    static final Reports NONE = new Reports(Map.of(), Collections.emptySortedMap());

    boolean answered(int brokerId) {
      return byBroker.containsKey(brokerId);
    }

    /** All replicas of a broker, by Raft group; none if it did not answer. */
    Collection<ReplicaReport> allOf(int brokerId) {
      return new TreeMap<>(byBroker.getOrDefault(brokerId, Map.of())).values();
    }

    @Nullable ReplicaReport of(int brokerId, long raftGroupId) {
      Map<Long, ReplicaReport> reports = byBroker.get(brokerId);
      return reports == null ? null : reports.get(raftGroupId);
    }

    /** The state of the replica on this broker; {@code leader} is null if there is none. */
    InSyncReplicas.State stateOf(int brokerId, long raftGroupId, @Nullable ReplicaReport leader) {
      return answered(brokerId)
          ? InSyncReplicas.stateOf(brokerId, of(brokerId, raftGroupId), leader)
          : InSyncReplicas.State.STOPPED;
    }

    /**
     * Why a Raft group has fewer in-sync replicas than it wants; empty if it has enough. A replica
     * that is leaving stands in for the one that replaces it.
     */
    Set<InSyncReplicas.State> shortfall(
        long raftGroupId, List<Integer> wanted, @Nullable ReplicaReport leader) {
      Set<InSyncReplicas.State> causes = EnumSet.noneOf(InSyncReplicas.State.class);
      wanted.forEach(broker -> causes.add(stateOf(broker, raftGroupId, leader)));
      causes.remove(InSyncReplicas.State.IN_SYNC);
      boolean isCovered =
          causes.equals(Set.of(InSyncReplicas.State.CATCHING_UP))
              && byBroker.keySet().stream()
                      .filter(broker ->
                          stateOf(broker, raftGroupId, leader) == InSyncReplicas.State.IN_SYNC)
                      .count()
                  >= wanted.size();
      return isCovered ? Set.of() : causes;
    }
  }

  /** Asks these brokers about these Raft groups, all Raft groups if there are none named. */
  CompletableFuture<Reports> ask(Collection<Integer> brokers, Collection<Long> raftGroups) {
    return ask(brokers, GetReplicasRequest.newBuilder().addAllGroupIds(raftGroups).build());
  }

  /** Asks about these Raft groups, with current log sizes and without followers. */
  CompletableFuture<Reports> askSizes(Collection<Integer> brokers, Collection<Long> raftGroups) {
    return ask(
        brokers,
        GetReplicasRequest.newBuilder().addAllGroupIds(raftGroups).setSizesOnly(true).build());
  }

  /** Asks a broker about these Raft groups, without sizes and followers. */
  CompletableFuture<Reports> askBriefly(int broker, Collection<Long> raftGroups) {
    return ask(
        List.of(broker),
        GetReplicasRequest.newBuilder().addAllGroupIds(raftGroups).setBrief(true).build());
  }

  /** Asks these brokers about all their Raft groups, and where their logs end. */
  CompletableFuture<Reports> askWithLastEntries(Collection<Integer> brokers) {
    return ask(brokers, GetReplicasRequest.newBuilder().setLastEntries(true).build());
  }

  private CompletableFuture<Reports> ask(Collection<Integer> brokers, GetReplicasRequest request) {
    Map<Integer, Map<Long, ReplicaReport>> answers = new ConcurrentHashMap<>();
    SortedMap<Integer, Obstacle> refusals = new ConcurrentSkipListMap<>();
    CompletableFuture<?>[] calls =
        brokers.stream()
            .map(broker ->
                Async.watched(askOne(broker, request))
                    .handle((answer, thrown) -> {
                      if (thrown == null) {
                        context.heardEnds().heard(answer);
                        answers.put(broker, byRaftGroup(answer.getReplicasList()));
                        if (answer.hasObstacle()) {
                          refusals.put(broker, answer.getObstacle());
                        }
                      }
                      return null;
                    }))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls).thenApply(done -> new Reports(answers, refusals));
  }

  private CompletableFuture<GetReplicasResponse> askOne(int broker, GetReplicasRequest request) {
    if (broker == context.brokerId()) {
      return local(request);
    }
    if (!context.isReachable(broker)) {
      // Its links are down: a call would find that out at its deadline at the latest.
      return CompletableFuture.failedFuture(
          new BrokerException(Errors.noLeader("(broker " + broker + ")", 0)));
    }
    return forwarder.unary(
        Forwarder.Destination.of(broker),
        BrokerServiceGrpc.getGetReplicasMethod(),
        request,
        Forwarder.Effect.READ,
        context.deadlineAfter(CALL_MS));
  }

  /**
   * This broker's reports. They include follower progress only if the request names Raft groups.
   */
  CompletableFuture<GetReplicasResponse> local(GetReplicasRequest request) {
    int named = request.getGroupIdsCount();
    Executor scans =
        PartitionScans.executor(
            context, named > 0 ? named : context.image().partitionsByRaftGroup().size());
    return CompletableFuture.completedFuture(request).thenComposeAsync(this::report, scans);
  }

  private CompletableFuture<GetReplicasResponse> report(GetReplicasRequest request) {
    GetReplicasResponse.Builder answer = GetReplicasResponse.newBuilder();
    Obstacle obstacle = context.obstacle();
    if (obstacle != null) {
      // Brokers of 0.6.0 read the obstacle only if the refusal is set.
      answer.setRefusal(obstacle.getMessage()).setObstacle(obstacle);
    }
    if (request.getGroupIdsCount() == 0) {
      Set<Long> seen =
          context.raft().views().stream()
              .map(GroupView::groupId)
              .collect(Collectors.toCollection(TreeSet::new));
      seen.addAll(context.raft().withProblem());
      seen.forEach(raftGroup -> addReport(answer, raftGroup));
      if (request.getLastEntries()) {
        return lastEntries.addTo(answer.putAllHeardEnds(context.heardEnds().all()));
      }
    } else {
      request.getGroupIdsList().forEach(raftGroup -> addReport(answer, raftGroup));
      if (!request.getBrief()) {
        return request.getSizesOnly() ? withSizes(answer) : withFollowers(answer);
      }
    }
    return CompletableFuture.completedFuture(answer.build());
  }

  private CompletableFuture<GetReplicasResponse> withSizes(GetReplicasResponse.Builder answer) {
    List<ReplicaReport.Builder> led =
        answer.getReplicasBuilderList().stream()
            .filter(report -> report.getRole() == ReplicaRole.REPLICA_ROLE_LEADER)
            .toList();
    return sizes
        .current(led.stream().map(ReplicaReport.Builder::getGroupId).toList())
        .thenApply(bytes -> {
          led.forEach(report -> report.setLogBytes(bytes.getOrDefault(report.getGroupId(), 0L)));
          return answer.build();
        });
  }

  private CompletableFuture<GetReplicasResponse> withFollowers(GetReplicasResponse.Builder answer) {
    Map<Integer, CompletableFuture<List<PeerStatus>>> asked = new TreeMap<>();
    List<Long> led = new ArrayList<>();
    for (int i = 0; i < answer.getReplicasCount(); i++) {
      if (answer.getReplicas(i).getRole() == ReplicaRole.REPLICA_ROLE_LEADER) {
        CompletableFuture<List<PeerStatus>> peers = new CompletableFuture<>();
        asked.put(i, peers);
        led.add(answer.getReplicas(i).getGroupId());
        context.raft().peers(answer.getReplicas(i).getGroupId(), peers::complete);
      }
    }
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture<?>[]::new))
        .thenCombine(
            sizes.of(led),
            (all, bytes) -> {
              asked.forEach((i, peers) -> {
                ReplicaReport.Builder report = answer.getReplicasBuilder(i);
                addFollowers(report, peers.join());
                report.setLogBytes(bytes.getOrDefault(report.getGroupId(), 0L));
              });
              return answer.build();
            });
  }

  private static void addFollowers(ReplicaReport.Builder report, List<PeerStatus> peers) {
    for (PeerStatus peer : peers) {
      report.addFollowers(
          FollowerReport.newBuilder()
              .setReplicaId(peer.replicaId())
              .setMatchIndex(peer.matchIndex())
              .setActive(peer.active()));
    }
  }

  private void addReport(GetReplicasResponse.Builder answer, long raftGroup) {
    GroupView view = context.raft().view(raftGroup);
    String problem = ReplicaProblems.of(context, raftGroup);
    if (view == null && problem == null) {
      return;
    }
    ReplicaReport.Builder report = ReplicaReport.newBuilder().setGroupId(raftGroup);
    report
        .addAllDamage(partitions.damage().ranges(raftGroup))
        .setBlocked(context.raft().isBlocked(raftGroup));
    if (problem != null) {
      report.setProblem(problem).setNewerVersion(context.raft().isNewer(raftGroup));
      report.setHeld(context.raft().isHeld(raftGroup));
    }
    if (view != null) {
      report
          .setLife(ReplicaId.life(view.selfId()))
          .setConfig(ByteString.copyFrom(GroupConfigCodec.encode(view.config())))
          .setConfigIndex(view.configIndex())
          .setRole(roleOf(view.role()))
          .setTerm(view.term())
          .setLeaderBrokerId(view.leaderId())
          .setFirstIndex(view.firstIndex())
          .setLastIndex(view.lastIndex())
          .setLastTerm(view.lastTerm())
          .setDurableIndex(view.durableIndex())
          .setCommitIndex(view.commitIndex())
          .setLogStartOffset(view.logStartOffset())
          .setHighWatermark(view.highWatermark())
          .addAllInSyncReplicaIds(view.role() == Role.LEADER ? view.inSync() : List.of())
          .setUnstableOffsets(partitions.get(raftGroup).unstableOffsets(view));
      partitions.get(raftGroup).segments().damage().stream()
          .limit(RANGES_MAX - report.getDamageCount())
          .forEach(report::addDamage);
      SegmentReport segments = partitions.get(raftGroup).segments().report();
      if (partitions.get(raftGroup).segments().list().isRemade()) {
        segments = segments.toBuilder().setRemade(true).build();
      }
      if (!segments.equals(SegmentReport.getDefaultInstance())) {
        report.setSegments(segments);
      }
    }
    answer.addReplicas(report);
  }

  private static Map<Long, ReplicaReport> byRaftGroup(List<ReplicaReport> reports) {
    Map<Long, ReplicaReport> map = new HashMap<>();
    reports.forEach(report -> map.put(report.getGroupId(), report));
    return map;
  }

  private static ReplicaRole roleOf(Role role) {
    return switch (role) {
      case LEADER -> ReplicaRole.REPLICA_ROLE_LEADER;
      case FOLLOWER -> ReplicaRole.REPLICA_ROLE_FOLLOWER;
      case PRE_CANDIDATE, CANDIDATE -> ReplicaRole.REPLICA_ROLE_CANDIDATE;
      case LEARNER -> ReplicaRole.REPLICA_ROLE_LEARNER;
    };
  }
}
