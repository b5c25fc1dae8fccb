// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.kafka.api.ApiHandler;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.KeyedRows;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.v1.Permission;
import io.grpc.Deadline;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Answers Metadata, and creates missing topics if the broker is set to. Every broker calls itself
 * the controller, because each takes admin requests.
 */
final class MetadataHandler implements ApiHandler<MetadataRequestData, MetadataResponseData> {
  private static final int LISTENER_NOT_FOUND_VERSION = 6;
  private static final int TOPIC_IDS_VERSION = 12;

  /**
   * The wait for the metadata leader if a topic is unknown. It is short, because the connection's
   * other requests and the leaders of the known topics wait too.
   */
  private static final long BARRIER_MS = 2_000;

  private final ClusterView cluster;
  private final TopicHandlers topics;
  private final KafkaAdminCalls gate;

  MetadataHandler(ClusterView cluster, TopicHandlers topics, KafkaAdminCalls gate) {
    this.cluster = cluster;
    this.topics = topics;
    this.gate = gate;
  }

  @Override
  public CompletableFuture<MetadataResponseData> handle(
      RequestContext context, MetadataRequestData request) {
    return describeCurrent(context, request)
        .thenApply(described -> {
          var response =
              new MetadataResponseData()
                  .setClusterId(cluster.image().clusterId())
                  .setControllerId(cluster.nodeId());
          for (Node node : cluster.nodes()) {
            response
                .brokers()
                .add(
                    new MetadataResponseBroker()
                        .setNodeId(node.id())
                        .setHost(node.host())
                        .setPort(node.port())
                        .setRack(node.rack()));
          }
          for (MetadataResponseTopic topic : described) {
            if (request.includeTopicAuthorizedOperations() && topic.errorCode() == 0) {
              topic.setTopicAuthorizedOperations(
                  AuthorizedOperations.ofTopic(context, topic.name()));
            }
          }
          KeyedRows.fillByName(
              response.topics(),
              described,
              MetadataResponseTopic::name,
              MetadataResponseTopic::setName);
          return request.includeClusterAuthorizedOperations()
              ? response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(context))
              : response;
        });
  }

  /** Admin clients take an unknown topic as final, so it needs a barrier. */
  private CompletableFuture<List<MetadataResponseTopic>> describeCurrent(
      RequestContext context, MetadataRequestData request) {
    var lacks = new UnknownNames(cluster, context);
    if (request.topics() == null
        || request.topics().stream()
            .noneMatch(topic -> lacks.nameOrId(topic.name(), topic.topicId(), 0))) {
      return describeTopics(context, request, true);
    }
    return catchUp()
        .thenComposeAsync(
            isCurrent -> describeTopics(context, request, isCurrent), context.executor());
  }

  /** Tells whether a topic that this broker lacks is unknown. */
  CompletableFuture<Boolean> catchUp() {
    return cluster.catchUp(Deadline.after(BARRIER_MS, TimeUnit.MILLISECONDS));
  }

  /** Kafka gives this error for a topic that is being created, and clients ask again. */
  static MetadataResponseTopic doubted(MetadataResponseTopic topic, boolean isCurrent) {
    boolean isUnknown =
        topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()
            || topic.errorCode() == Errors.UNKNOWN_TOPIC_ID.code();
    return isUnknown && !isCurrent ? topic.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code()) : topic;
  }

  private CompletableFuture<List<MetadataResponseTopic>> describeTopics(
      RequestContext context, MetadataRequestData request, boolean isCurrent) {
    List<MetadataRequestTopic> asked = request.topics();
    if (asked == null || (asked.isEmpty() && context.version() == 0)) {
      return CompletableFuture.completedFuture(
          cluster.topics().stream()
              .filter(topic -> context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, topic.name()))
              .map(topic -> describe(context, topic))
              .toList());
    }
    List<Uuid> ids =
        asked.stream()
            .filter(topic -> topic.name() == null || !topic.topicId().equals(Uuid.ZERO_UUID))
            .map(MetadataRequestTopic::topicId)
            .distinct()
            .toList();
    if (!ids.isEmpty()) {
      if (context.version() < TOPIC_IDS_VERSION) {
        return CompletableFuture.completedFuture(
            asked.stream().map(MetadataHandler::invalid).toList());
      }
      return CompletableFuture.completedFuture(
          ids.stream().map(id -> doubted(byId(context, id), isCurrent)).toList());
    }
    List<MetadataResponseTopic> found =
        asked.stream()
            .map(MetadataRequestTopic::name)
            .distinct()
            .map(name -> doubted(byName(context, name), isCurrent))
            .toList();
    List<String> missing =
        found.stream()
            .filter(topic -> topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
            .map(MetadataResponseTopic::name)
            .toList();
    if (missing.isEmpty() || !request.allowAutoTopicCreation()) {
      return CompletableFuture.completedFuture(found);
    }
    if (!topics.createsAutomatically()) {
      topics.reportMissing(context, missing);
      return CompletableFuture.completedFuture(found);
    }
    return topics
        .createWithDefaults(context, missing)
        .thenApply(results ->
            results.stream().collect(Collectors.toMap(CreatableTopicResult::name, one -> one)))
        .thenApply(created ->
            found.stream()
                .map(topic -> afterCreation(context, topic, created.get(topic.name())))
                .toList());
  }

  /** The versions before topic ids cannot send a null name. */
  private static MetadataResponseTopic invalid(MetadataRequestTopic asked) {
    return failed(Objects.requireNonNullElse(asked.name(), ""), Errors.INVALID_REQUEST)
        .setTopicId(asked.topicId());
  }

  /** Describes an existing topic again, because its leaders may have changed during the wait. */
  private MetadataResponseTopic afterCreation(
      RequestContext context,
      MetadataResponseTopic before,
      @Nullable CreatableTopicResult creation) {
    Errors error = Errors.forCode(creation == null ? before.errorCode() : creation.errorCode());
    return switch (error) {
      case NONE ->
          creation == null
              ? byName(context, before.name())
              : doubted(byName(context, before.name()), false);
      case TOPIC_ALREADY_EXISTS, NOT_CONTROLLER, REQUEST_TIMED_OUT ->
          failed(before.name(), Errors.LEADER_NOT_AVAILABLE);
      default -> failed(before.name(), error);
    };
  }

  MetadataResponseTopic byName(RequestContext context, String name) {
    if (!context.allows(Permission.PERMISSION_TOPIC_DESCRIBE, name)) {
      return failed(name, Errors.TOPIC_AUTHORIZATION_FAILED);
    }
    TopicImage topic = cluster.topic(name);
    return topic != null
        ? describe(context, topic)
        : failed(
            name,
            TopicNames.isValid(name)
                ? Errors.UNKNOWN_TOPIC_OR_PARTITION
                : Errors.INVALID_TOPIC_EXCEPTION);
  }

  private MetadataResponseTopic byId(RequestContext context, Uuid id) {
    TopicImage topic = cluster.topic(id);
    if (topic != null && context.allows(Permission.PERMISSION_TOPIC_DESCRIBE, topic.name())) {
      return describe(context, topic);
    }
    return failed(null, topic == null ? Errors.UNKNOWN_TOPIC_ID : Errors.TOPIC_AUTHORIZATION_FAILED)
        .setTopicId(id);
  }

  private static MetadataResponseTopic failed(@Nullable String name, Errors error) {
    return new MetadataResponseTopic().setName(name).setErrorCode(error.code());
  }

  private MetadataResponseTopic describe(RequestContext context, TopicImage topic) {
    var described =
        new MetadataResponseTopic()
            .setName(topic.name())
            .setTopicId(cluster.uuidOf(topic.topicId()));
    if (topic.awaitsOffsets()) {
      // Clients take it for a topic that is being created, so they assign no partition yet.
      return described.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code());
    }
    for (PartitionImage partition : topic.partitions()) {
      ClusterView.Leader leader = cluster.leader(topic, partition.partition());
      Errors error =
          leader.node() == null && context.version() < LISTENER_NOT_FOUND_VERSION
              ? Errors.LEADER_NOT_AVAILABLE
              : leader.error();

      var row =
          new MetadataResponsePartition()
              .setPartitionIndex(partition.partition())
              .setErrorCode(error.code())
              .setLeaderId(leader.id())
              .setLeaderEpoch(leader.epoch());
      if (cluster.isProxy()) {
        row.setReplicaNodes(List.of(ClusterView.PROXY_ID)).setIsrNodes(row.replicaNodes());
      } else {
        addReplicas(row, partition);
      }
      described.partitions().add(row);
    }
    return described;
  }

  private void addReplicas(MetadataResponsePartition row, PartitionImage partition) {
    List<Integer> inSync = PartitionImage.brokersOf(gate.inSyncOf(partition.raftGroupId()));
    for (int brokerId : new LinkedHashSet<>(PartitionImage.brokersOf(partition.present()))) {
      int nodeId = cluster.nodeIdOf(brokerId);
      row.replicaNodes().add(nodeId);
      if (!cluster.isReachable(brokerId)) {
        row.offlineReplicas().add(nodeId);
      } else if (nodeId == row.leaderId() || inSync.contains(brokerId)) {
        row.isrNodes().add(nodeId);
      }
    }
  }
}
