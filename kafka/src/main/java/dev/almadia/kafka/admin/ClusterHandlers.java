// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.kafka.api.RequestContext;
import dev.almadia.raft.store.StoreSpace;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.MismatchedEndpointTypeException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/** Answers DescribeCluster and DescribeLogDirs. */
final class ClusterHandlers {
  private final ClusterView cluster;
  private final BrokerConfig settings;
  private final KafkaAdminCalls gate;

  ClusterHandlers(ClusterView cluster, BrokerConfig settings, KafkaAdminCalls gate) {
    this.cluster = cluster;
    this.settings = settings;
    this.gate = gate;
  }

  /**
   * It tells no more than Metadata does, so it needs no permission, as in Kafka. An unreachable
   * broker counts as fenced.
   */
  CompletableFuture<DescribeClusterResponseData> describeCluster(
      RequestContext context, DescribeClusterRequestData request) {
    if (request.endpointType() == EndpointType.CONTROLLER.id()) {
      throw new MismatchedEndpointTypeException(
          "This is a broker; the cluster has no separate controllers");
    }
    if (request.endpointType() != EndpointType.BROKER.id()) {
      throw Errors.UNSUPPORTED_ENDPOINT_TYPE.exception();
    }
    var response =
        new DescribeClusterResponseData()
            .setClusterId(cluster.image().clusterId())
            .setControllerId(cluster.nodeId());
    List<Node> live = cluster.nodes();
    for (Node node : request.includeFencedBrokers() ? cluster.registeredNodes() : live) {
      response
          .brokers()
          .add(
              new DescribeClusterBroker()
                  .setBrokerId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack())
                  .setIsFenced(!live.contains(node)));
    }
    if (request.includeClusterAuthorizedOperations()) {
      response.setClusterAuthorizedOperations(AuthorizedOperations.ofCluster(context));
    }
    return CompletableFuture.completedFuture(response);
  }

  CompletableFuture<DescribeLogDirsResponseData> describeLogDirs(
      RequestContext context, DescribeLogDirsRequestData request) {
    if (!context.allows(Permission.PERMISSION_CLUSTER_DESCRIBE, "")) {
      return CompletableFuture.completedFuture(
          new DescribeLogDirsResponseData()
              .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
    }
    BiPredicate<String, Integer> isAsked = partitionsOf(request);
    return gate.logBytes()
        .thenApply(sizes -> {
          StoreSpace space = gate.space();
          var directory =
              new DescribeLogDirsResult()
                  .setLogDir(settings.data().toAbsolutePath().toString())
                  .setTotalBytes(space.deviceBytes())
                  .setUsableBytes(space.freeBytes());
          for (TopicImage topic : cluster.topics()) {
            List<DescribeLogDirsPartition> replicas = replicasOf(topic, isAsked, sizes);
            if (!replicas.isEmpty()
                && context.shows(Permission.PERMISSION_TOPIC_DESCRIBE, topic.name())) {
              directory
                  .topics()
                  .add(new DescribeLogDirsTopic().setName(topic.name()).setPartitions(replicas));
            }
          }
          return new DescribeLogDirsResponseData().setResults(List.of(directory));
        });
  }

  /** The request's own collection cannot be searched; see RequestParser. */
  private static BiPredicate<String, Integer> partitionsOf(DescribeLogDirsRequestData request) {
    if (request.topics() == null) {
      return (topic, partition) -> true;
    }
    SetMultimap<String, Integer> asked = HashMultimap.create();
    request.topics().forEach(topic -> asked.putAll(topic.topic(), topic.partitions()));
    return asked::containsEntry;
  }

  private static List<DescribeLogDirsPartition> replicasOf(
      TopicImage topic, BiPredicate<String, Integer> isAsked, Map<Long, Long> sizes) {
    List<DescribeLogDirsPartition> replicas = new ArrayList<>();
    for (PartitionImage partition : topic.partitions()) {
      Long bytes = sizes.get(partition.raftGroupId());
      if (bytes != null && isAsked.test(topic.name(), partition.partition())) {
        replicas.add(
            new DescribeLogDirsPartition()
                .setPartitionIndex(partition.partition())
                .setPartitionSize(bytes));
      }
    }
    return replicas;
  }
}
