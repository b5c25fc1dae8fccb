// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.cluster.core.AdminPlan;
import dev.almadia.broker.cluster.core.AdminPlanner;
import dev.almadia.broker.cluster.core.ClusterFacts;
import dev.almadia.broker.cluster.core.Operations;
import dev.almadia.broker.cluster.core.PlanEffects;
import dev.almadia.broker.cluster.core.ReplicationRaises;
import dev.almadia.broker.cluster.core.health.ZoneRules;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.internal.v1.OperationRecord;
import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationResponse;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.ReplicaMove;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs admin requests that move replicas or leaders. The metadata leader validates and plans them
 * with its view of the cluster. Any thread.
 */
final class AdminRequests {
  private final BrokerContext context;
  private final MetadataChanges changes;
  private final ClusterFactsCollector collector;

  AdminRequests(ControlParts parts, ClusterFactsCollector collector) {
    this.context = parts.context();
    this.changes = new MetadataChanges(parts);
    this.collector = collector;
  }

  /**
   * An admin request.
   *
   * @param method the call's method
   * @param request the call's request
   * @param validateOnly validate and plan only
   * @param throttle bytes per second; 0 for the broker's setting
   * @param make creates the plan
   */
  record Request<Q>(
      MethodDescriptor<Q, OperationResponse> method,
      Q request,
      boolean validateOnly,
      long throttle,
      Function<AdminPlanner, Decision<AdminPlan>> make) {}

  /** Starts an operation, or only returns its plan. */
  <Q> CompletableFuture<OperationResponse> begin(Request<Q> asked) {
    // Only the leader plans. Other brokers forward the request, and need no sizes.
    GroupView metadata = context.raft().view(MetadataImage.METADATA_GROUP);
    CompletableFuture<Map<Long, Long>> sizes =
        metadata != null && metadata.role() == Role.LEADER
            ? collector.sizes()
            : CompletableFuture.completedFuture(Map.of());
    return sizes.thenComposeAsync(
        known -> begin(asked, known), Context.current().fixedContextExecutor(context.timers()));
  }

  /** A plan with the metadata that it was made from. */
  private record Made(MetadataImage image, AdminPlan plan) {}

  private <Q> CompletableFuture<OperationResponse> begin(Request<Q> asked, Map<Long, Long> sizes) {
    AtomicReference<@Nullable Made> made = new AtomicReference<>();
    var caller = new AdminPlanner.Caller(CallContext.current().requestedBy(), asked.throttle());
    return changes
        .start(
            new MetadataChange<>(
                asked.method(),
                asked.request(),
                image ->
                    asked
                        .make()
                        .apply(new AdminPlanner(image, collector.now(), caller, sizes))
                        .map(plan -> {
                          made.set(new Made(image, plan));
                          return plan.command();
                        }),
                asked.validateOnly(),
                true,
                (image, command, index) -> answer(image, index, made.get(), asked.validateOnly()),
                (image, response) -> shows(image, response.getOperation().getName())))
        .thenCompose(answer -> withMoves(answer, made.get(), sizes));
  }

  /**
   * Adds the plan, if this broker made it. It has no sizes yet if it has only just begun to lead.
   */
  private CompletableFuture<OperationResponse> withMoves(
      OperationResponse answer, @Nullable Made made, Map<Long, Long> known) {
    if (made == null) {
      return CompletableFuture.completedFuture(answer);
    }
    CompletableFuture<Map<Long, Long>> sizes =
        known.isEmpty() ? collector.sizes() : CompletableFuture.completedFuture(known);
    return sizes.thenApply(bytes -> {
      OperationResponse.Builder filled =
          answer.toBuilder()
              .clearPlan()
              .clearBrokers()
              .clearWarnings()
              .addAllBrokers(PlanEffects.of(made.image(), made.plan(), bytes));
      made.plan().moves().forEach(move -> filled.addPlan(show(made.image(), bytes, move)));
      ZoneRules.ofPlan(made.image(), made.plan().moves()).ifPresent(filled::addWarnings);
      if (answer.getOperation().getTotalBytes() == 0) {
        filled
            .getOperationBuilder()
            .setTotalBytes(filled.getPlanList().stream().mapToLong(ReplicaMove::getBytes).sum());
      }
      return filled.build();
    });
  }

  private static boolean shows(MetadataImage image, String name) {
    return name.isEmpty() || !Operations.find(image, name).isRefused();
  }

  /** An operation's id is the log index of its command. */
  private OperationResponse answer(
      MetadataImage image, long index, @Nullable Made made, boolean validateOnly) {
    AdminPlan plan = made == null ? null : made.plan();
    ClusterFacts facts = collector.now();
    OperationResponse.Builder answer = OperationResponse.newBuilder();
    OperationImage begun = validateOnly ? null : begunBy(image, index, plan);

    if (begun != null) {
      return answer.setOperation(Operations.describe(image, facts, begun)).build();
    }
    Operation.Builder planned =
        plan == null ? Operation.newBuilder() : Operations.planned(plan).toBuilder();
    return answer
        .setOperation(
            validateOnly
                ? planned.setMessage("nothing was started")
                : planned
                    .setState(OperationState.OPERATION_STATE_DONE)
                    .setTotal(0)
                    .setMessage("nothing is left to do"))
        .build();
  }

  /** The operation that the request started, or the running one if the request is a repeat. */
  private static @Nullable OperationImage begunBy(
      MetadataImage image, long index, @Nullable AdminPlan plan) {
    OperationImage begun = image.operations().get(index);
    if (begun == null && plan != null && plan.command().hasUpdateTopic()) {
      return ReplicationRaises.runningFor(image, plan.command().getUpdateTopic().getTopic());
    }
    if (begun != null || plan == null || !plan.command().hasSetBrokerState()) {
      return begun;
    }
    OperationRecord asked = plan.command().getSetBrokerState().getOperation();
    return image.runningOperations().stream()
        .filter(one ->
            one.brokerId() == asked.getBrokerId() && one.kind().apiName().equals(asked.getKind()))
        .findFirst()
        .orElse(null);
  }

  private static ReplicaMove show(
      MetadataImage image, Map<Long, Long> sizes, OperationImage.Move move) {
    ReplicaMove.Builder shown =
        ReplicaMove.newBuilder().addAllBrokerIds(move.after()).addAllFromBrokerIds(move.before());
    PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
    if (placed != null) {
      shown.setTopic(placed.topic().name()).setPartition(placed.partition().partition());
    }

    List<Integer> added = move.after().stream().filter(id -> !move.before().contains(id)).toList();
    return shown.setBytes(sizes.getOrDefault(move.raftGroupId(), 0L) * added.size()).build();
  }

  /** Changes the metadata, and responds once the local image shows the change. */
  <Q, R> CompletableFuture<R> change(
      MethodDescriptor<Q, R> method,
      Q request,
      Function<MetadataImage, Decision<MetadataCommand>> command,
      Function<MetadataImage, R> answer,
      Predicate<MetadataImage> shown) {
    return changes.start(
        new MetadataChange<>(
            method,
            request,
            command,
            false,
            true,
            (image, done, index) -> answer.apply(image),
            (image, response) -> shown.test(image)));
  }

  /** Validates a request that starts no operation. */
  Decision<MetadataCommand> plain(
      MetadataImage image, Function<AdminPlanner, Decision<AdminPlan>> make) {
    return make.apply(new AdminPlanner(image, collector.now(), new AdminPlanner.Caller("", 0)))
        .map(AdminPlan::command);
  }

  long nowMs() {
    return context.wallMillis();
  }
}
