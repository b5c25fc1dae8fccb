// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_CLUSTER_OPERATE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_GROUP_MANAGE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_DESCRIBE;
import static dev.almadia.v1.Permission.PERMISSION_TOPIC_MANAGE;

import dev.almadia.broker.cluster.KafkaAdminCalls;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.coordinator.KafkaGroupCalls;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.queue.KafkaQueueCalls;
import dev.almadia.kafka.api.Api;
import dev.almadia.kafka.api.CarriedCalls;
import dev.almadia.kafka.api.ClusterView;
import dev.almadia.v1.Permission;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;

/** The table of the admin APIs. */
public final class AdminApis {
  private AdminApis() {}

  public static List<Api> of(
      ClusterView cluster,
      BrokerConfig settings,
      KafkaAdminCalls gate,
      KafkaGroupCalls groups,
      KafkaQueueCalls queues) {
    List<Api> apis =
        new ArrayList<>(
            basic(
                cluster,
                settings,
                gate,
                new GroupConfigs(cluster, groups, queues, settings.kafka().sessionTimeoutMsMin())));
    // The clients of a proxy know no real broker.
    if (!cluster.isProxy()) {
      apis.addAll(placement(cluster, gate));
    }
    return apis;
  }

  private static List<Api> placement(ClusterView cluster, KafkaAdminCalls gate) {
    var moves = new ReassignmentHandlers(cluster, gate);
    var members = new MembershipHandlers(cluster, gate);
    return List.of(
        Api.of(ListPartitionReassignmentsRequestData.class, moves::list, PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            AlterPartitionReassignmentsRequestData.class, moves::alter, PERMISSION_CLUSTER_OPERATE),
        Api.of(
            ElectLeadersRequestData.class,
            new ElectionHandler(cluster),
            PERMISSION_CLUSTER_OPERATE),
        Api.of(
            DescribeQuorumRequestData.class, members::describeQuorum, PERMISSION_CLUSTER_DESCRIBE),
        Api.of(UnregisterBrokerRequestData.class, members::unregister, PERMISSION_CLUSTER_OPERATE));
  }

  private static List<Api> basic(
      ClusterView cluster, BrokerConfig settings, KafkaAdminCalls gate, GroupConfigs groups) {
    var configs =
        new TopicConfigMapping(
            Math.min(settings.limits().maxBatchBytes(), TopicConfigs.MAX_BATCH_BYTES_MAX),
            !settings.objects().address().equals(ObjectStoreConfig.in(settings.data()).address()));
    var topics = new TopicHandlers(cluster, settings, gate, configs);
    var metadata = new MetadataHandler(cluster, topics, gate);
    var brokers = new ClusterHandlers(cluster, settings, gate);
    var editor = new ConfigHandlers(cluster, settings, gate, configs, groups);
    return List.of(
        Api.of(
            MetadataRequestData.class,
            metadata,
            PERMISSION_TOPIC_DESCRIBE,
            PERMISSION_TOPIC_MANAGE),
        Api.of(
            DescribeTopicPartitionsRequestData.class,
            new PartitionPages(cluster, metadata),
            PERMISSION_TOPIC_DESCRIBE),
        Api.forAnyPrincipal(
            DescribeClusterRequestData.class, CarriedCalls.before(brokers::describeCluster)),
        Api.of(
            DescribeLogDirsRequestData.class,
            brokers::describeLogDirs,
            PERMISSION_CLUSTER_DESCRIBE),
        Api.of(
            AlterReplicaLogDirsRequestData.class,
            new LogDirMoves(cluster, settings.data(), gate),
            PERMISSION_CLUSTER_OPERATE),
        Api.of(CreateTopicsRequestData.class, topics::create, PERMISSION_TOPIC_MANAGE),
        Api.of(CreatePartitionsRequestData.class, topics::grow, PERMISSION_TOPIC_MANAGE),
        Api.of(
            DeleteTopicsRequestData.class,
            topics::delete,
            PERMISSION_TOPIC_MANAGE,
            PERMISSION_TOPIC_DESCRIBE),
        Api.of(
            DescribeConfigsRequestData.class,
            editor::describe,
            PERMISSION_TOPIC_DESCRIBE,
            PERMISSION_GROUP_DESCRIBE,
            PERMISSION_CLUSTER_DESCRIBE),
        Api.of(ListConfigResourcesRequestData.class, editor::list, PERMISSION_CLUSTER_DESCRIBE),
        Api.of(
            AlterConfigsRequestData.class,
            editor::replace,
            Permission.PERMISSION_TOPIC_WRITE,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_TOPIC_MANAGE,
            PERMISSION_CLUSTER_OPERATE),
        Api.of(
            IncrementalAlterConfigsRequestData.class,
            editor::edit,
            Permission.PERMISSION_TOPIC_WRITE,
            PERMISSION_TOPIC_MANAGE,
            PERMISSION_GROUP_MANAGE,
            PERMISSION_CLUSTER_OPERATE));
  }
}
