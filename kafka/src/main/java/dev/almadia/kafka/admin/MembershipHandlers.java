// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.common.primitives.Ints;
import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.cluster.KafkaAdminCalls.Quorum;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.DecommissionBrokerRequest;
import dev.almadia.v1.GetOperationRequest;
import dev.almadia.v1.Operation;
import dev.almadia.v1.OperationState;
import dev.almadia.v1.Permission;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Answers DescribeQuorum and UnregisterBroker. */
final class MembershipHandlers {
  /** Below the clients' request timeout. They repeat the request, which resumes the wait. */
  private static final int DECOMMISSION_WAIT_MS = 20_000;

  private static final int NODES_VERSION_MIN = 2;

  private final ClusterView cluster;
  private final KafkaAdminCalls gate;

  MembershipHandlers(ClusterView cluster, KafkaAdminCalls gate) {
    this.cluster = cluster;
    this.gate = gate;
  }

  /** Describes the metadata group. Its log indexes serve as offsets. */
  CompletableFuture<DescribeQuorumResponseData> describeQuorum(
      RequestContext context, DescribeQuorumRequestData request) {
    AdminRequests.requireClusterAccess(context, Permission.PERMISSION_CLUSTER_DESCRIBE);
    if (!request.equals(
        DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION))) {
      return CompletableFuture.completedFuture(
          DescribeQuorumRequest.getPartitionLevelErrorResponse(
              request, Errors.UNKNOWN_TOPIC_OR_PARTITION));
    }
    int leaderId = cluster.leaderBrokerOf(MetadataImage.METADATA_GROUP);
    if (leaderId == 0) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    return gate.quorum(leaderId)
        .thenApply(quorum ->
            responseOf(
                quorum.orElseThrow(Errors.NOT_LEADER_OR_FOLLOWER::exception), context.version()));
  }

  private DescribeQuorumResponseData responseOf(Quorum quorum, int version) {
    var log =
        new PartitionData()
            .setLeaderId(cluster.nodeIdOf(quorum.leaderId()))
            .setLeaderEpoch(Ints.saturatedCast(quorum.term()))
            .setHighWatermark(quorum.commitIndex());
    quorum.voters().forEach((id, index) -> log.currentVoters().add(stateOf(quorum, id, index)));
    quorum.learners().forEach((id, index) -> log.observers().add(stateOf(quorum, id, index)));
    var topic =
        new TopicData().setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME).setPartitions(List.of(log));
    var response = new DescribeQuorumResponseData().setTopics(List.of(topic));
    for (Node node : cluster.registeredNodes()) {
      if (version >= NODES_VERSION_MIN
          && quorum.voters().containsKey(cluster.brokerIdOf(node.id()))) {
        var voter = new DescribeQuorumResponseData.Node().setNodeId(node.id());
        // Every broker calls itself the controller, so its Kafka port is that listener.
        voter
            .listeners()
            .add(
                new DescribeQuorumResponseData.Listener()
                    .setName("CONTROLLER")
                    .setHost(node.host())
                    .setPort(node.port()));
        response.nodes().add(voter);
      }
    }
    return response;
  }

  /** The leader is always caught up. It keeps no times of its followers. */
  private ReplicaState stateOf(Quorum quorum, int brokerId, long lastIndex) {
    long timeMs = brokerId == quorum.leaderId() ? quorum.timeMs() : ClusterView.UNKNOWN;
    return new ReplicaState()
        .setReplicaId(cluster.nodeIdOf(brokerId))
        .setLogEndOffset(lastIndex)
        .setLastFetchTimestamp(timeMs)
        .setLastCaughtUpTimestamp(timeMs);
  }

  /**
   * Decommissions a stopped broker, and succeeds once it has left the cluster. Kafka moves no data
   * for this request, so it must not empty a running broker.
   */
  CompletableFuture<UnregisterBrokerResponseData> unregister(
      RequestContext context, UnregisterBrokerRequestData request) {
    AdminRequests.requireClusterAccess(context, Permission.PERMISSION_CLUSTER_OPERATE);
    int brokerId = cluster.brokerIdOf(request.brokerId());
    if (!cluster.image().brokers().containsKey(brokerId)) {
      throw Errors.BROKER_ID_NOT_REGISTERED.exception();
    }
    if (cluster.isReachable(brokerId)) {
      throw new InvalidRequestException(
          "The broker is running; stop it, or use 'almadia brokers decommission'.");
    }
    return context
        .invoke(
            ClusterServiceGrpc.getDecommissionBrokerMethod(),
            DecommissionBrokerRequest.newBuilder().setBrokerId(brokerId).build())
        .thenCompose(started -> awaitEnd(context, started.getOperation()))
        .thenApply(MembershipHandlers::outcomeOf);
  }

  private static CompletableFuture<Operation> awaitEnd(
      RequestContext context, Operation operation) {
    return operation.getState() == OperationState.OPERATION_STATE_RUNNING
        ? context.invoke(
            ClusterServiceGrpc.getGetOperationMethod(),
            GetOperationRequest.newBuilder()
                .setName(operation.getName())
                .setWaitMs(DECOMMISSION_WAIT_MS)
                .build())
        : CompletableFuture.completedFuture(operation);
  }

  private static UnregisterBrokerResponseData outcomeOf(Operation operation) {
    return switch (operation.getState()) {
      case OPERATION_STATE_DONE -> new UnregisterBrokerResponseData();
      case OPERATION_STATE_RUNNING ->
          throw Errors.REQUEST_TIMED_OUT.exception(
              "The decommission continues as " + operation.getName());
      default ->
          throw new InvalidRequestException(operation.getName() + ": " + operation.getMessage());
    };
  }
}
