// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.cluster.core.RecoveryPlan;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ForceGroupsRequest;
import dev.almadia.internal.v1.ForceGroupsResponse;
import dev.almadia.internal.v1.ForcedGroup;
import dev.almadia.internal.v1.GroupTarget;
import dev.almadia.internal.v1.NoteForced;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.internal.v1.StartRecovery;
import dev.almadia.raft.core.config.GroupConfigCodec;
import dev.almadia.raft.core.config.ReplicaId;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Operation;
import dev.almadia.v1.RecoverPlan;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the surviving replicas continue after a majority is permanently lost. The broker that takes
 * the call runs the recovery, because there may be no metadata leader.
 *
 * <ol>
 *   <li>All surviving brokers must respond, because any of them might hold more data.
 *   <li>The plan must match the confirmation.
 *   <li>The metadata group is forced first, if it is affected.
 *   <li>The metadata records the request, gives up the lost brokers' disks and starts an operation.
 *   <li>Each other Raft group is forced on the replica with the greatest last entry.
 * </ol>
 *
 * <p>If this broker dies midway, the operator repeats the request. Raft groups that were already
 * forced have a quorum and are skipped. Any thread.
 */
final class UnsafeRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(UnsafeRecovery.class);
  private static final long FORCE_MS = 20_000;

  private final BrokerContext context;
  private final Forwarder forwarder;
  private final ReplicaReports reports;
  private final ForcedRaftGroups forced;
  private final RecoveryRecords records;
  private final ClusterFactsCollector collector;

  UnsafeRecovery(ControlParts parts, ReplicaReports reports, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.reports = reports;
    this.collector = collector;
    this.forced = new ForcedRaftGroups(context);
    this.records = new RecoveryRecords(parts);
  }

  CompletableFuture<UnsafeRecoverResponse> start(UnsafeRecoverRequest request) {
    RecoveryPages.check(request);
    int bytesMax = GrpcServers.SEND_BYTES_MAX;
    MetadataImage image = context.image();
    NavigableSet<Integer> lost = new TreeSet<>(request.getLostBrokerIdsList());
    Decision<Ok> checked = checkLostBrokers(image, lost);
    if (checked.isRefused()) {
      return Async.refused(checked.error());
    }
    String requestedBy = CallContext.current().requestedBy();
    NavigableSet<Integer> left = new TreeSet<>(image.brokers().keySet());
    left.add(context.brokerId());
    left.removeAll(lost);
    return reports
        .askWithLastEntries(left)
        .thenCompose(
            found -> {
              for (int broker : left) {
                if (!found.answered(broker)) {
                  return Async.refused(silent(broker));
                }
                if (found.allOf(broker).stream().anyMatch(ReplicaReport::getNewerVersion)) {
                  return Async.refused(outdated(broker));
                }
              }
              RecoveryPlan plan = RecoveryPlan.of(image, lost, seen(left, found));
              return request.getValidateOnly()
                  ? CompletableFuture.completedFuture(
                      RecoveryPages.ofPlan(request, show(image, plan, Map.of()).build(), bytesMax))
                  : confirmed(image, request, plan, requestedBy)
                      .thenApply(done -> RecoveryPages.ofResult(request, done, bytesMax));
            });
  }

  private Decision<Ok> checkLostBrokers(MetadataImage image, NavigableSet<Integer> lost) {
    if (lost.isEmpty()) {
      return Decision.refuse(
          Errors.invalid("lost_broker_ids", "", "must name the brokers that are lost for good"));
    }
    for (int broker : lost) {
      if (!image.brokers().containsKey(broker)) {
        return Decision.refuse(ClusterErrors.brokerNotFound(broker, image.brokers().keySet()));
      }
      if (context.isReachable(broker)) {
        return Decision.refuse(
            ClusterErrors.quorumAtRisk(
                "Broker "
                    + broker
                    + " is alive: unsafe recovery is for brokers whose disks are lost for good; to"
                    + " remove a running broker, decommission it",
                "brokers/" + broker,
                1));
      }
    }
    return Decision.ok();
  }

  private static BrokerError silent(int broker) {
    return ClusterErrors.quorumAtRisk(
        "Broker "
            + broker
            + " does not answer and is not among the lost ones: it may hold more than all others;"
            + " bring it back, or name it as lost too",
        "brokers/" + broker,
        1);
  }

  private static BrokerError outdated(int broker) {
    return ClusterErrors.quorumAtRisk(
        "Broker "
            + broker
            + " has replicas that only a newer version can read: install it there first, as they"
            + " may hold more than all others",
        "brokers/" + broker,
        1);
  }

  private static NavigableMap<Long, List<RecoveryPlan.Replica>> seen(
      NavigableSet<Integer> brokers, ReplicaReports.Reports found) {
    NavigableMap<Long, List<RecoveryPlan.Replica>> seen = new TreeMap<>();
    for (int broker : brokers) {
      for (ReplicaReport report : found.allOf(broker)) {
        if (report.getProblem().isEmpty() && !report.getConfig().isEmpty()) {
          seen.computeIfAbsent(report.getGroupId(), unused -> new ArrayList<>())
              .add(
                  new RecoveryPlan.Replica(
                      ReplicaId.of(broker, report.getLife()),
                      GroupConfigCodec.decode(report.getConfig().toByteArray()),
                      report.getLastTerm(),
                      report.getLastIndex(),
                      report.getEndOffset(),
                      report.getSegments()));
        }
      }
    }
    return seen;
  }

  private CompletableFuture<UnsafeRecoverResponse> confirmed(
      MetadataImage image, UnsafeRecoverRequest request, RecoveryPlan plan, String requestedBy) {
    if (!plan.confirm().equals(request.getConfirm())) {
      return Async.refused(
          BrokerError.of(
              ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED,
              "The confirmation does not match the current recovery plan; review the plan"
                  + " again",
              "field",
              "confirm"));
    }
    if (!plan.hasEffect(image)) {
      return CompletableFuture.completedFuture(show(image, plan, Map.of()).build());
    }
    List<Integer> lost = request.getLostBrokerIdsList();
    LOG.warn("unsafe: {} gives up brokers {}: {}", requestedBy, lost, plan.confirm());
    List<RecoveryPlan.RaftGroup> metadata = only(plan, true);
    List<RecoveryPlan.RaftGroup> others = only(plan, false);
    return force(metadata, lost)
        .thenCompose(
            problems -> {
              String problem = problems.getOrDefault(MetadataImage.METADATA_GROUP, "");
              if (!problem.isEmpty()) {
                return Async.refused(notForced(problem));
              }
              return records.begin(startOf(image, lost, others, requestedBy));
            })
        .thenCompose(
            operationId ->
                force(others, lost)
                    .thenCompose(
                        problems -> {
                          if (!others.isEmpty() || !metadata.isEmpty()) {
                            records.note(summary(others, problems));
                          }
                          return answer(image, plan, problems, operationId);
                        }));
  }

  private static List<RecoveryPlan.RaftGroup> only(RecoveryPlan plan, boolean isMetadata) {
    return plan.raftGroups().stream()
        .filter(raftGroup -> raftGroup.survivor() != null)
        .filter(
            raftGroup -> (raftGroup.raftGroupId() == MetadataImage.METADATA_GROUP) == isMetadata)
        .toList();
  }

  private static BrokerError notForced(String problem) {
    return ClusterErrors.quorumAtRisk(
        "The metadata group could not be forced ("
            + problem
            + "), so nothing was done; make sure that the lost brokers are down, and review"
            + " the plan again",
        "metadata",
        1);
  }

  private StartRecovery startOf(
      MetadataImage image, List<Integer> lost, List<RecoveryPlan.RaftGroup> raftGroups, String by) {
    OperationRecord.Builder operation =
        OperationRecord.newBuilder().setKind(OperationKind.RECOVER.apiName()).setRequestedBy(by);
    for (RecoveryPlan.RaftGroup raftGroup : raftGroups) {
      PartitionOfTopic placed = image.partitionOf(raftGroup.raftGroupId());
      if (placed != null) {
        operation.addMoves(
            GroupTarget.newBuilder()
                .setGroupId(raftGroup.raftGroupId())
                .addAllBrokerIds(placed.partition().replicas()));
      }
    }
    return StartRecovery.newBuilder()
        .addAllLostBrokerIds(lost)
        .setOperation(operation)
        .setMessage(
            "unsafe recovery by "
                + by
                + ": brokers "
                + lost
                + " are given up with their disks; "
                + (raftGroups.size() == 1
                    ? "1 partition goes"
                    : raftGroups.size() + " partitions go")
                + " on with the replicas that are left")
        .build();
  }

  /** Why each Raft group was not forced, by Raft group; an empty text if it was. Never fails. */
  private CompletableFuture<Map<Long, String>> force(
      List<RecoveryPlan.RaftGroup> raftGroups, List<Integer> lost) {
    Map<Integer, List<RecoveryPlan.RaftGroup>> byBroker = new TreeMap<>();
    for (RecoveryPlan.RaftGroup raftGroup : raftGroups) {
      RecoveryPlan.Replica survivor = raftGroup.survivor();
      if (survivor != null) {
        byBroker
            .computeIfAbsent(ReplicaId.broker(survivor.replicaId()), unused -> new ArrayList<>())
            .add(raftGroup);
      }
    }
    Map<Long, String> problems = new TreeMap<>();
    List<CompletableFuture<?>> calls = new ArrayList<>();
    byBroker.forEach(
        (broker, here) ->
            calls.add(
                forceAt(broker, here, lost)
                    .handle(
                        (answer, thrown) -> {
                          synchronized (problems) {
                            take(here, answer, thrown, problems);
                          }
                          return null;
                        })));
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> {
              synchronized (problems) {
                return new TreeMap<>(problems);
              }
            });
  }

  private static void take(
      List<RecoveryPlan.RaftGroup> raftGroups,
      @Nullable ForceGroupsResponse answer,
      @Nullable Throwable thrown,
      Map<Long, String> problems) {
    for (int i = 0; i < raftGroups.size(); i++) {
      String problem =
          answer != null && i < answer.getProblemsCount()
              ? answer.getProblems(i)
              : "its broker did not answer: " + (thrown == null ? "" : thrown.getMessage());
      problems.put(raftGroups.get(i).raftGroupId(), problem);
    }
  }

  private CompletableFuture<ForceGroupsResponse> forceAt(
      int broker, List<RecoveryPlan.RaftGroup> raftGroups, List<Integer> lost) {
    ForceGroupsRequest.Builder request = ForceGroupsRequest.newBuilder().addAllLostBrokerIds(lost);
    for (RecoveryPlan.RaftGroup raftGroup : raftGroups) {
      request.addGroups(
          ForcedGroup.newBuilder()
              .setGroupId(raftGroup.raftGroupId())
              .addAllVoters(raftGroup.voters()));
    }
    return broker == context.brokerId()
        ? forced.force(request.build())
        : forwarder.unary(
            Forwarder.Destination.of(broker),
            BrokerServiceGrpc.getForceGroupsMethod(),
            request.build(),
            Forwarder.Effect.WRITE,
            context.deadlineAfter(FORCE_MS));
  }

  private static NoteForced summary(
      List<RecoveryPlan.RaftGroup> raftGroups, Map<Long, String> problems) {
    long done = problems.values().stream().filter(String::isEmpty).count();
    return NoteForced.newBuilder()
        .setGroupId(-1)
        .setMessage(
            "unsafe recovery: "
                + done
                + " of "
                + (raftGroups.size() == 1
                    ? "1 partition was"
                    : raftGroups.size() + " partitions were")
                + " forced")
        .build();
  }

  private CompletableFuture<UnsafeRecoverResponse> answer(
      MetadataImage planned, RecoveryPlan plan, Map<Long, String> problems, long operationId) {
    return collector
        .gather()
        .thenApply(
            facts ->
                show(planned, plan, problems).setOperation(operation(facts, operationId)).build());
  }

  private Operation operation(ClusterFacts facts, long id) {
    MetadataImage image = context.image();
    OperationImage begun = image.operations().get(id);
    return begun == null
        ? Operation.newBuilder().setName("operations/" + id).build()
        : Operations.describe(image, facts, begun);
  }

  private static UnsafeRecoverResponse.Builder show(
      MetadataImage image, RecoveryPlan plan, Map<Long, String> problems) {
    UnsafeRecoverResponse.Builder answer =
        UnsafeRecoverResponse.newBuilder().setConfirm(plan.confirm());
    for (RecoveryPlan.RaftGroup raftGroup : plan.raftGroups()) {
      RecoverPlan.Builder shown = RecoverPlan.newBuilder();
      PartitionOfTopic placed = image.partitionOf(raftGroup.raftGroupId());
      if (placed != null) {
        shown.setTopic(placed.topic().name()).setPartition(placed.partition().partition());
      }
      RecoveryPlan.Replica survivor = raftGroup.survivor();
      if (survivor != null) {
        shown
            .setSurvivorBrokerId(ReplicaId.broker(survivor.replicaId()))
            .setKeptEndOffset(survivor.endOffset());
      }
      String problem = problems.getOrDefault(raftGroup.raftGroupId(), "");
      answer.addPartitions(
          shown.setLoss(problem.isEmpty() ? raftGroup.loss() : RecoveryPages.NOT_FORCED + problem));
    }
    return answer;
  }
}
