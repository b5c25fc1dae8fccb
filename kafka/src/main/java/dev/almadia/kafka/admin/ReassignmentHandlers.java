// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.OperationImage;
import dev.almadia.broker.metadata.core.OperationKind;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TargetRules;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.CancelOperationRequest;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.MoveReplicasRequest;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.Nullable;

/**
 * Answers ListPartitionReassignments and AlterPartitionReassignments. The valid moves of a request
 * become one operation of ClusterService. Each topic whose replication factor they change gets an
 * operation of its own. All partitions of a topic share one factor, so the request must name all.
 */
final class ReassignmentHandlers {
  private final ClusterView cluster;
  private final KafkaAdminCalls gate;

  ReassignmentHandlers(ClusterView cluster, KafkaAdminCalls gate) {
    this.cluster = cluster;
    this.gate = gate;
  }

  /**
   * It tells little more than Metadata, and {@code kafka-topics --describe} sends it, so it shows
   * each caller its own topics.
   */
  CompletableFuture<ListPartitionReassignmentsResponseData> list(
      RequestContext context, ListPartitionReassignmentsRequestData request) {
    SetMultimap<String, Integer> asked = HashMultimap.create();
    if (request.topics() != null) {
      request.topics().forEach(topic -> asked.putAll(topic.name(), topic.partitionIndexes()));
    }
    List<OperationImage> running = cluster.image().runningOperations();
    var response = new ListPartitionReassignmentsResponseData().setErrorMessage(null);
    for (TopicImage topic : cluster.topics()) {
      var listed = new OngoingTopicReassignment().setName(topic.name());
      for (PartitionImage partition : topic.partitions()) {
        boolean isAsked =
            request.topics() == null || asked.containsEntry(topic.name(), partition.partition());
        Reassignment move = isAsked ? Reassignment.of(running, partition) : null;
        if (move != null) {
          listed.partitions().add(rowOf(move).setPartitionIndex(partition.partition()));
        }
      }
      if (!listed.partitions().isEmpty()
          && context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, topic.name())) {
        response.topics().add(listed);
      }
    }
    return CompletableFuture.completedFuture(response);
  }

  private OngoingPartitionReassignment rowOf(Reassignment move) {
    return new OngoingPartitionReassignment()
        .setReplicas(cluster.nodeIdsOf(move.replicas()))
        .setAddingReplicas(cluster.nodeIdsOf(move.adding()))
        .setRemovingReplicas(cluster.nodeIdsOf(move.removing()));
  }

  CompletableFuture<AlterPartitionReassignmentsResponseData> alter(
      RequestContext context, AlterPartitionReassignmentsRequestData request) {
    AdminRequests.requireClusterAccess(context, Permission.PERMISSION_CLUSTER_OPERATE);
    var plan = new Plan(context, request.allowReplicationFactorChange());
    var response =
        new AlterPartitionReassignmentsResponseData()
            .setErrorMessage(null)
            .setAllowReplicationFactorChange(request.allowReplicationFactorChange());
    for (var topic : request.topics()) {
      var results = new ReassignableTopicResponse().setName(topic.name());
      response.responses().add(results);
      for (var wanted : topic.partitions()) {
        var result =
            new ReassignablePartitionResponse()
                .setPartitionIndex(wanted.partitionIndex())
                .setErrorMessage(null);
        results.partitions().add(result);
        try {
          plan.add(
              new TopicPartition(topic.name(), wanted.partitionIndex()), wanted.replicas(), result);
        } catch (ApiException e) {
          setError(List.of(result), ApiError.fromThrowable(e));
        }
      }
    }
    return plan.run().thenCompose(done -> gate.awaitPropagation()).thenApply(known -> response);
  }

  private static void setError(List<ReassignablePartitionResponse> results, ApiError error) {
    results.forEach(
        result -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
  }

  /** A call of ClusterService, and the partitions that share its outcome. */
  private record Step(
      Supplier<CompletableFuture<?>> call, List<ReassignablePartitionResponse> results) {}

  /** The moves of one operation, and the partitions that share its outcome. */
  private record Moves(
      MoveReplicasRequest.Builder request, List<ReassignablePartitionResponse> results) {
    Moves() {
      this(MoveReplicasRequest.newBuilder(), new ArrayList<>());
    }
  }

  /** Sorts the partitions of one request into calls. Event loop only. */
  private final class Plan {
    private final RequestContext context;
    private final boolean allowsFactorChange;
    private final MetadataImage image = cluster.image();
    private final List<OperationImage> running = image.runningOperations();
    private final Map<Long, List<Integer>> targets = new TreeMap<>();
    private final Set<Long> cancelledGroups = new HashSet<>();
    private final Map<Long, Step> cancellations = new TreeMap<>();
    private final Moves moves = new Moves();
    private final Map<String, Moves> factorChanges = new TreeMap<>();

    Plan(RequestContext context, boolean allowsFactorChange) {
      this.context = context;
      this.allowsFactorChange = allowsFactorChange;
    }

    /** Without nodes, the partition's move is cancelled. Throws the partition's error. */
    void add(
        TopicPartition name,
        @Nullable List<Integer> nodeIds,
        ReassignablePartitionResponse result) {
      PartitionOfTopic placed = AdminRequests.requirePartition(image, name);
      PartitionImage partition = placed.partition();
      List<Integer> asked = nodeIds == null ? List.of() : nodeIds;
      List<Integer> earlier = targets.putIfAbsent(partition.raftGroupId(), asked);
      if (earlier != null && !earlier.equals(asked)) {
        throw new InvalidRequestException("The request has another target for this partition.");
      }
      Reassignment present = Reassignment.of(running, partition);
      if (nodeIds == null) {
        cancellationOf(present).results.add(result);
        cancelledGroups.add(partition.raftGroupId());
        return;
      }
      List<Integer> target = cluster.brokerIdsOf(nodeIds);
      boolean keepsFactor = target.size() == placed.topic().replicationFactor();
      if (keepsFactor && target.equals(present == null ? partition.replicas() : present.target())) {
        return;
      }
      checkTarget(placed, target);
      if (present != null && present.operation() != null) {
        throw Errors.REASSIGNMENT_IN_PROGRESS.exception(
            "Cancel " + present.operation().name() + " or wait for its end.");
      }
      Moves shared =
          keepsFactor ? moves : factorChanges.computeIfAbsent(name.topic(), topic -> new Moves());
      if (earlier == null) {
        shared
            .request
            .addMovesBuilder()
            .setTopic(name.topic())
            .setPartition(name.partition())
            .addAllBrokerIds(target);
      }
      shared.results.add(result);
    }

    private void checkTarget(PartitionOfTopic placed, List<Integer> target) {
      int factor = placed.topic().replicationFactor();
      Decision<?> check = TargetRules.check(image, placed, target, target.size());
      if (check.isRefused()) {
        throw Errors.INVALID_REPLICA_ASSIGNMENT.exception(check.error().message());
      }
      if (target.size() != factor && !allowsFactorChange) {
        throw Errors.INVALID_REPLICATION_FACTOR.exception(
            "The replication factor is changed from " + factor + " to " + target.size());
      }
    }

    private CompletableFuture<?> changeFactor(String name, MoveReplicasRequest.Builder request) {
      int partitions = Objects.requireNonNull(image.topic(name)).partitions().size();
      int factor = request.getMoves(0).getBrokerIdsCount();
      if (request.getMovesCount() != partitions
          || request.getMovesList().stream().anyMatch(move -> move.getBrokerIdsCount() != factor)) {
        throw Errors.INVALID_REPLICATION_FACTOR.exception(
            "All partitions of a topic have the same replication factor. To change it, give all "
                + partitions
                + " partitions of '"
                + name
                + "' the same number of valid replicas in one request.");
      }
      return start(request.setAllowReplicationFactorChange(true));
    }

    private CompletableFuture<?> start(MoveReplicasRequest.Builder request) {
      return context.invoke(ClusterServiceGrpc.getMoveReplicasMethod(), request.build());
    }

    private Step cancellationOf(@Nullable Reassignment present) {
      if (present == null) {
        throw Errors.NO_REASSIGNMENT_IN_PROGRESS.exception();
      }
      OperationImage operation = present.operation();
      if (operation == null
          || (operation.kind() != OperationKind.MOVE
              && operation.kind() != OperationKind.REPLICATION)) {
        throw new InvalidRequestException(
            "The cluster planned this move; see 'almadia operations list'.");
      }
      return cancellations.computeIfAbsent(
          operation.id(), id -> new Step(() -> cancel(operation), new ArrayList<>()));
    }

    /** An operation ends as a whole, so the request must name all its unfinished moves. */
    private CompletableFuture<?> cancel(OperationImage operation) {
      for (OperationImage.Move move : operation.moves()) {
        PartitionOfTopic placed = image.partitionOf(move.raftGroupId());
        Reassignment other =
            placed == null ? null : Reassignment.of(List.of(operation), placed.partition());
        if (other != null
            && other.isUnfinished()
            && !cancelledGroups.contains(move.raftGroupId())) {
          throw new InvalidRequestException(
              "Cancel all unfinished moves of " + operation.name() + " in one request.");
        }
      }
      return context.invoke(
          ClusterServiceGrpc.getCancelOperationMethod(),
          CancelOperationRequest.newBuilder().setName(operation.name()).build());
    }

    CompletableFuture<?> run() {
      List<Step> steps = new ArrayList<>(cancellations.values());
      if (!moves.results.isEmpty()) {
        steps.add(new Step(() -> start(moves.request), moves.results));
      }
      factorChanges.forEach((name, change) ->
          steps.add(new Step(() -> changeFactor(name, change.request), change.results)));
      return AdminRequests.eachPart(
          context,
          steps,
          step -> step.call.get().thenApply(done -> step),
          (step, error) -> {
            setError(step.results, error);
            return step;
          });
    }
  }
}
