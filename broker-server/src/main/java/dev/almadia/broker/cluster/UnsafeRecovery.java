// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.LostDisks;
import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.cluster.core.RaftGroupRecovery;
import dev.almadia.broker.cluster.core.RecoveryPlan;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.ClusterErrors;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.BrokerImage;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.partition.log.LastEntries;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.GrpcServers;
import dev.almadia.internal.v1.ForceGroupsRequest;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Operation;
import dev.almadia.v1.RecoverAction;
import dev.almadia.v1.UnsafeRecoverRequest;
import dev.almadia.v1.UnsafeRecoverResponse;
import io.grpc.Context;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives up lost disks, and brings the Raft groups that needed them back into service. The broker
 * that takes the call runs the recovery, because there may be no metadata leader.
 *
 * <ol>
 *   <li>All surviving brokers must respond, because any of them might hold more data.
 *   <li>The plan must match the confirmation.
 *   <li>Running brokers set aside the entries that would otherwise exist nowhere.
 *   <li>The metadata group is forced first, if it is affected.
 *   <li>The metadata gives up the disks and starts an operation, unless a disk has changed.
 *   <li>Each other Raft group with a survivor is forced on the replica with the greatest last
 *       entry.
 *   <li>The partitions without one start anew ({@link FreshStarts}).
 * </ol>
 *
 * <p>The steps go on if the caller leaves. If this broker dies midway, the operator repeats the
 * request. Raft groups that are done have a quorum and are skipped. Any thread.
 */
final class UnsafeRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(UnsafeRecovery.class);

  /** The answer waits this long for the last step. The operation shows the rest. */
  private static final long ANSWER_MS = 5_000;

  private static final long FORWARD_MS = 60_000;

  /** Partitions wait so long for their groups. A later rewind repeats records, but skips none. */
  private static final long REWIND_MS = 5_000;

  private final ControlContext context;
  private final Forwarder forwarder;
  private final Router router;
  private final ReplicaReports reports;
  private final ForcedRaftGroups forced;
  private final RecoveryRecords records;
  private final ClusterFactsCollector collector;
  private final FreshStarts fresh;
  private final ForcedRewinds rewinds;

  UnsafeRecovery(
      ControlParts parts,
      ReplicaReports reports,
      ClusterFactsCollector collector,
      GroupRewinder groups) {
    this.context = parts.context();
    this.forwarder = parts.forwarder();
    this.router = parts.router();
    this.reports = reports;
    this.collector = collector;
    this.forced = new ForcedRaftGroups(parts);
    this.records = new RecoveryRecords(parts);
    this.rewinds = new ForcedRewinds(context, groups, records);
    this.fresh = new FreshStarts(parts, new PartitionRestore(parts, reports, groups), groups);
  }

  CompletableFuture<UnsafeRecoverResponse> start(UnsafeRecoverRequest request) {
    RecoveryPages.check(request);
    MetadataImage image = context.image();
    checkRegistered(image).require();
    NavigableSet<Integer> named = new TreeSet<>(request.getLostBrokerIdsList());
    Map<Integer, String> linked = new TreeMap<>();
    image.brokers().keySet().stream()
        .filter(context::isReachable)
        .forEach(broker -> linked.put(broker, context.linkedDisk(broker)));
    LostDisks unasked = new LostDisks(image, named, linked, Map.of());
    unasked.checkNamed().require();
    Context client = Context.current();
    CallContext call = CallContext.current().ofSession().in(Context.ROOT);
    int bytesMax = GrpcServers.SEND_BYTES_MAX;
    // The timer leaves the gRPC context of a forwarded call: these questions are this broker's own.
    return Async.startOn(
            Async.timer(context), () -> reports.askWithLastEntries(unasked.survivors()))
        .thenApply(found ->
            RecoveryPlan.of(new LostDisks(image, named, linked, withSlowOnes(found))).value())
        .thenCompose(plan ->
            request.getValidateOnly()
                ? preview(plan).thenApply(shown -> RecoveryPages.ofPlan(request, shown, bytesMax))
                : Async.ifAccepted(
                    CallRights.check(client), ok -> runOrForward(request, plan, call, bytesMax)));
  }

  /**
   * A broker whose own metadata is damaged cannot follow the steps, and restarts to rebuild it. So
   * the broker that has the metadata runs them.
   */
  private CompletableFuture<UnsafeRecoverResponse> runOrForward(
      UnsafeRecoverRequest request, RecoveryPlan plan, CallContext call, int bytesMax) {
    int holder =
        plan.metadata().stream()
            .map(one -> Objects.requireNonNull(one.survivor()).brokerId())
            .findFirst()
            .orElseGet(() -> router.leaderOf(MetadataImage.METADATA_GROUP).brokerId());
    if ((context.raft().problem(MetadataImage.METADATA_GROUP) == null
            && !context.raft().isBlocked(MetadataImage.METADATA_GROUP))
        || holder == 0
        || holder == context.brokerId()
        || call.hop() == Hop.FORWARDED) {
      return confirmed(request, plan, call)
          .thenApply(done -> RecoveryPages.ofResult(request, done, bytesMax));
    }
    return forwarder.unary(
        Forwarder.Destination.of(holder).onBehalfOf(call.caller()),
        ClusterServiceGrpc.getUnsafeRecoverMethod(),
        request,
        Forwarder.Effect.WRITE,
        context.deadlineAfter(FORWARD_MS));
  }

  /** A broker on a new disk has no metadata and no links. Clients try the next broker. */
  private Decision<Ok> checkRegistered(MetadataImage image) {
    int self = context.brokerId();
    BrokerImage known = image.brokers().get(self);
    return known != null && known.incarnation().equals(context.identity().incarnation())
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                    ErrorReason.ERROR_REASON_BROKER_STARTING,
                    "Broker "
                        + self
                        + " is not in the cluster with its present disk, so it cannot run a"
                        + " recovery; ask a broker that has kept its disk",
                    "broker_id",
                    self)
                .retryAfter(Errors.RETRY_AFTER_MS));
  }

  /** The reports, in which a replica that is being written counts as intact. */
  private static Map<Integer, Map<Long, ReplicaReport>> withSlowOnes(ReplicaReports.Reports found) {
    Map<Integer, Map<Long, ReplicaReport>> all = new TreeMap<>();
    found.byBroker().forEach((broker, held) -> all.put(broker, new TreeMap<>(held)));
    for (Map<Long, ReplicaReport> held : all.values()) {
      held.replaceAll((id, report) ->
          report.getProblem().equals(LastEntries.BEING_WRITTEN)
              ? report.toBuilder().clearProblem().build()
              : report);
    }
    return all;
  }

  private CompletableFuture<UnsafeRecoverResponse> preview(RecoveryPlan plan) {
    RecoveryReport report = new RecoveryReport(plan);
    return fresh.preview(plan, report).thenApply(done -> report.show().build());
  }

  private CompletableFuture<UnsafeRecoverResponse> confirmed(
      UnsafeRecoverRequest request, RecoveryPlan plan, CallContext call) {
    if (!plan.confirm().equals(request.getConfirm())) {
      return Async.refused(
          BrokerError.of(
              ErrorReason.ERROR_REASON_CONFIRMATION_NEEDED,
              "The confirmation does not match the current recovery plan; review the plan"
                  + " again",
              "field",
              "confirm"));
    }
    RecoveryReport report = new RecoveryReport(plan);
    if (!plan.hasEffect()) {
      return CompletableFuture.completedFuture(report.show().build());
    }
    LOG.warn(
        "unsafe: {} gives up disks of brokers {}: {}",
        call.requestedBy(),
        plan.disks().named(),
        plan.confirm());
    // The timer leaves the caller's gRPC context, whose end would cancel the steps.
    return Async.startOn(Async.timer(context), () -> carryOut(plan, call, report));
  }

  private CompletableFuture<UnsafeRecoverResponse> carryOut(
      RecoveryPlan plan, CallContext call, RecoveryReport report) {
    return forced
        .setAside(plan.raftGroups())
        .thenCompose(kept -> forceMetadata(plan))
        .thenCompose(
            ok -> records.begin(plan.start(call.requestedBy()), plan.disks().image().disks()))
        .thenCompose(operationId ->
            forcePartitions(plan, report)
                .thenCompose(ok ->
                    Async.waitAtMost(
                        context, finish(plan, call, report, operationId), ANSWER_MS, Ok.OK))
                .thenCompose(ok -> collector.gather())
                .thenApply(
                    facts -> report.show().setOperation(operation(facts, operationId)).build()));
  }

  private CompletableFuture<Ok> forceMetadata(RecoveryPlan plan) {
    var unless = ForceGroupsRequest.newBuilder().addAllLostBrokerIds(plan.disks().down()).build();
    return forced
        .forceAll(plan.metadata(), unless)
        .thenCompose(problems ->
            problems.isEmpty()
                ? CompletableFuture.completedFuture(Ok.OK)
                : Async.refused(
                    ClusterErrors.quorumAtRisk(
                        "The metadata group could not be forced ("
                            + problems.get(MetadataImage.METADATA_GROUP)
                            + "), so nothing was done; make sure that the lost brokers are down,"
                            + " and review the plan again",
                        "metadata",
                        1)));
  }

  /** The lost brokers may be connected by now, on the new disks that have waited. */
  private CompletableFuture<Ok> forcePartitions(RecoveryPlan plan, RecoveryReport report) {
    List<RaftGroupRecovery> partitions = plan.partitions(RecoverAction.RECOVER_ACTION_FORCE);
    var unless =
        ForceGroupsRequest.newBuilder().addAllLostDisks(plan.disks().incarnations()).build();
    Map<Boolean, List<RaftGroupRecovery>> byKind =
        partitions.stream()
            .collect(
                Collectors.partitioningBy(one -> MetadataImage.isCoordinator(one.raftGroupId())));
    List<RaftGroupRecovery> others = Objects.requireNonNull(byKind.get(false));
    Map<Long, String> problems = new ConcurrentSkipListMap<>();
    return forced
        .forceAll(Objects.requireNonNull(byKind.get(true)), unless)
        .thenAccept(problems::putAll)
        .thenCompose(done -> Async.waitAtMost(context, rewinds.run(others), REWIND_MS, Ok.OK))
        .thenCompose(ok -> forced.forceAll(others, unless))
        .thenAccept(problems::putAll)
        .thenApply(done -> {
          problems.forEach(report::failed);
          if (!partitions.isEmpty() || !plan.metadata().isEmpty()) {
            records.note(
                (partitions.size() - problems.size())
                    + " of "
                    + (partitions.size() == 1
                        ? "1 partition was"
                        : partitions.size() + " partitions were")
                    + " forced");
          }
          return Ok.OK;
        });
  }

  private CompletableFuture<Ok> finish(
      RecoveryPlan plan, CallContext call, RecoveryReport report, long operationId) {
    return fresh
        .run(plan, call, report)
        .thenCompose(ok ->
            report.hasFailures()
                ? records.fail(operationId, report.failures())
                : CompletableFuture.completedFuture(ok));
  }

  private Operation operation(ClusterFacts facts, long id) {
    MetadataImage image = context.image();
    OperationImage begun = image.operations().get(id);
    return begun == null
        ? Operation.newBuilder().setName("operations/" + id).build()
        : Operations.describe(image, facts, begun);
  }
}
