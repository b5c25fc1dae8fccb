// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.almadia.kafka.KafkaCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterReplicaLogDirsRequestData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Sequences for versions, the cluster, its disks, moves, elections and the quorum. */
final class ClusterSequences {
  private ClusterSequences() {}

  static List<Sequence> all() {
    List<Sequence> all = new ArrayList<>(ConfigSequences.all());
    all.add(
        Sequence.of(
            "cluster-nodes",
            ClusterSequences::nodes,
            ApiKeys.API_VERSIONS,
            ApiKeys.DESCRIBE_CLUSTER,
            ApiKeys.DESCRIBE_QUORUM));
    all.add(
        Sequence.of(
            "cluster-replicas",
            ClusterSequences::replicas,
            ApiKeys.DESCRIBE_LOG_DIRS,
            ApiKeys.ALTER_REPLICA_LOG_DIRS,
            ApiKeys.ELECT_LEADERS,
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            ApiKeys.LIST_PARTITION_REASSIGNMENTS));
    all.add(
        Sequence.of(
            Sequence.ALONE + "unregister",
            ClusterSequences::unregister,
            ApiKeys.UNREGISTER_BROKER));
    return all;
  }

  private static ApiVersionsRequestData hello() {
    return new ApiVersionsRequestData().setClientSoftwareName("twin").setClientSoftwareVersion("1");
  }

  private static void nodes(Round round) {
    String clusterId =
        round.<DescribeClusterResponseData>quiet(new DescribeClusterRequestData()).clusterId();
    round.inAnyOrder(
        () -> versions(round, "versions", hello()),
        () ->
            versions(
                round,
                "versions-software",
                hello().setClientSoftwareName(round.oneOf("", "a b", "-a"))),
        () ->
            versions(
                round,
                "versions-node",
                hello()
                    .setClusterId(round.oneOf(clusterId, "other", null))
                    .setNodeId(round.oneOf(1, 2, -1))),
        () ->
            round.call(
                "cluster",
                new DescribeClusterRequestData()
                    .setIncludeClusterAuthorizedOperations(round.oneOf(true, false))
                    .setIncludeFencedBrokers(round.version(ApiKeys.DESCRIBE_CLUSTER) >= 2)),
        () ->
            round.call(
                "cluster-endpoint",
                new DescribeClusterRequestData()
                    .setEndpointType(round.oneOf((byte) 0, (byte) 2, (byte) 9)),
                round.oneOf(1, 2)),
        () -> {
          round.call(
              "quorum",
              DescribeQuorumRequest.singletonRequest(new TopicPartition("__cluster_metadata", 0)));
          round.mask(".*(highWatermark|logEndOffset|Timestamp)");
        },
        () ->
            round.call(
                "quorum-other",
                DescribeQuorumRequest.singletonRequest(
                    round.oneOf(
                        new TopicPartition("other", 0),
                        new TopicPartition("__cluster_metadata", -1)))),
        () -> round.call("quorum-none", new DescribeQuorumRequestData()),
        () ->
            round.call(
                "unregister-unknown",
                new UnregisterBrokerRequestData()
                    .setBrokerId(round.oneOf(99, -1, Integer.MAX_VALUE))));
  }

  /** The fields are listed by the name of the API or feature. */
  private static void versions(Round round, String step, ApiVersionsRequestData request) {
    ApiVersionsResponseData seen = round.call(step, request);
    round.relist(new ApiVersionsResponseData().setErrorCode(seen.errorCode()));
    if (step.equals("versions")) {
      Map<String, String> fields = round.answers().get(round.answers().size() - 1).fields();
      seen.apiKeys()
          .forEach(api ->
              fields.put(
                  ApiKeys.forId(api.apiKey()).name, api.minVersion() + ".." + api.maxVersion()));
      seen.finalizedFeatures()
          .forEach(
              one -> fields.put(one.name(), one.minVersionLevel() + ".." + one.maxVersionLevel()));
    }
  }

  private static void replicas(Round round) {
    String topic = round.topic("t", 2).name();
    String none = round.name("none");
    round.inAnyOrder(
        () -> disks(round, "disks", topic, List.of(0, round.oneOf(-1, 0, 7))),
        () ->
            disks(
                round,
                "disks-unknown",
                round.oneOf(topic, none),
                round.oneOf(List.of(), List.of(9))),
        () -> disks(round, "disks-all", topic, null),
        () -> moveToDisk(round, "disk-same", ownDisk(round), topic, 0),
        () -> moveToDisk(round, "disk-other", "/other", topic, 0),
        () -> moveToDisk(round, "disk-no-replica", ownDisk(round), round.oneOf(topic, none), 7),
        () -> elect(round, "elect", topic, List.of(0, round.oneOf(-1, 1, 7))),
        () -> elect(round, "elect-unknown", round.oneOf(none, "a b"), List.of(0)),
        () -> elect(round, "elect-none", topic, List.of()),
        () -> elect(round, "elect-all", topic, null),
        () -> move(round, "stay", topic, List.of(1), 0, round.oneOf(0, 1)),
        () -> move(round, "cancel", topic, null, 0, round.oneOf(0, 1)),
        () -> move(round, "move-unknown", round.oneOf(topic, none), List.of(1), -1, 7),
        () ->
            move(
                round,
                "wrong",
                topic,
                round.oneOf(List.of(), List.of(1, 1), List.of(99), List.of(-1), List.of(1, 99)),
                0),
        () ->
            round.call(
                "moves",
                new ListPartitionReassignmentsRequestData()
                    .setTopics(
                        round.oneOf(
                            null,
                            List.of(),
                            List.of(
                                new ListPartitionReassignmentsRequestData
                                        .ListPartitionReassignmentsTopics()
                                    .setName(round.oneOf(topic, none))
                                    .setPartitionIndexes(List.of(0, -1)))))));
  }

  private static String ownDisk(Round round) {
    return round
        .<DescribeLogDirsResponseData>quiet(new DescribeLogDirsRequestData())
        .results()
        .get(0)
        .logDir();
  }

  private static void moveToDisk(Round round, String step, String path, String topic, int number) {
    var disk = new AlterReplicaLogDirsRequestData.AlterReplicaLogDir().setPath(path);
    disk.topics()
        .add(
            new AlterReplicaLogDirsRequestData.AlterReplicaLogDirTopic()
                .setName(topic)
                .setPartitions(List.of(number)));
    var request = new AlterReplicaLogDirsRequestData();
    request.dirs().add(disk);
    round.call(step, request);
  }

  /** Without partitions, it asks for all topics and compares the one. */
  private static void disks(Round round, String step, String topic, List<Integer> partitions) {
    var request = new DescribeLogDirsRequestData();
    if (partitions == null) {
      request.setTopics(null);
    } else {
      request
          .topics()
          .add(
              new DescribeLogDirsRequestData.DescribableLogDirTopic()
                  .setTopic(topic)
                  .setPartitions(partitions));
    }
    DescribeLogDirsResponseData seen = round.call(step, request);
    seen.results()
        .forEach(disk -> disk.setLogDir("").topics().removeIf(one -> !one.name().equals(topic)));
    round.relist(seen);
    round.mask(".*(Bytes|partitionSize)");
  }

  /** Without partitions, it asks for all topics. A single broker leads them already. */
  private static void elect(Round round, String step, String topic, List<Integer> partitions) {
    var request = new ElectLeadersRequestData();
    if (partitions == null) {
      request.setTopicPartitions(null);
    } else {
      request.setElectionType(
          round.version(ApiKeys.ELECT_LEADERS) == 0 ? (byte) 0 : round.oneOf((byte) 0, (byte) 1));
      request
          .topicPartitions()
          .add(
              new ElectLeadersRequestData.TopicPartitions()
                  .setTopic(topic)
                  .setPartitions(partitions));
    }
    ElectLeadersResponseData seen = round.call(step, request);
    seen.replicaElectionResults().removeIf(one -> !one.topic().equals(topic));
    round.relist(seen);
  }

  private static void move(
      Round round, String step, String topic, List<Integer> replicas, int... partitions) {
    var moved = new AlterPartitionReassignmentsRequestData.ReassignableTopic().setName(topic);
    for (int partition : partitions) {
      moved
          .partitions()
          .add(
              new AlterPartitionReassignmentsRequestData.ReassignablePartition()
                  .setPartitionIndex(partition)
                  .setReplicas(replicas));
    }
    round.call(
        step,
        new AlterPartitionReassignmentsRequestData()
            .setTopics(List.of(moved))
            .setAllowReplicationFactorChange(
                round.version(ApiKeys.ALTER_PARTITION_REASSIGNMENTS) == 0
                    || round.oneOf(true, false)));
  }

  /** It needs a stopped broker, so it has a cluster of its own. */
  private static void unregister(Round round) throws Exception {
    Path folder = Files.createTempDirectory("almadia-unregister");
    try (KafkaCluster cluster = new KafkaCluster(folder, 3).startAll()) {
      cluster.brokers().join(4, Map.of());
      cluster.brokers().awaitSettled();
      cluster.brokers().kill(4);
      round.use(0, cluster.raw(1));
      var request = new UnregisterBrokerRequestData().setBrokerId(4);
      // It is refused until the first broker has noticed the stop.
      round.until(() ->
          round
                  .<UnregisterBrokerResponseData>callOn(
                      0, "unregister", request, round.version(ApiKeys.UNREGISTER_BROKER))
                  .errorCode()
              == Errors.NONE.code());
    } finally {
      MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
    }
  }
}
