// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.SetBalancingRequest;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterPartitionReassignmentsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own admin client against three brokers. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class AdminClientTest {
  private static KafkaCluster cluster;
  private static Admin admin;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 3).with("zone", "a");
    cluster.brokers().with(2, "kafka-auto-create-partitions", "4");
    cluster.brokers().withCompleteHandOvers();
    admin = cluster.startAll().admin();
    await().until(() -> admin.describeCluster().nodes().get().size() == 3);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static KafkaFuture<Void> create(NewTopic topic) {
    return admin.createTopics(List.of(topic)).all();
  }

  private static NewTopic topic(String name) {
    return new NewTopic(name, 1, (short) 3);
  }

  private static TopicDescription describe(String name) throws Exception {
    return admin.describeTopics(List.of(name)).allTopicNames().get().get(name);
  }

  private static ConfigResource resource(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  private static Map<String, String> overrides(ConfigResource resource) throws Exception {
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().stream()
        .filter(entry -> !entry.isDefault())
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  private static KafkaFuture<Void> alter(
      ConfigResource resource, OpType type, String key, String value) {
    return admin
        .incrementalAlterConfigs(
            Map.of(resource, List.of(new AlterConfigOp(new ConfigEntry(key, value), type))))
        .all();
  }

  private static TopicConfig settings(String name) {
    return TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .getTopic(GetTopicRequest.newBuilder().setTopic(name).build())
        .getTopic()
        .getConfig();
  }

  private static void assertFails(KafkaFuture<?> call, Errors error) {
    assertThatThrownBy(call::get).cause().isExactlyInstanceOf(error.exception().getClass());
  }

  private static MetadataResponseData metadata(int broker, String name, int version)
      throws IOException {
    try (RawClient client = cluster.raw(broker)) {
      return client.call(
          new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(name))),
          version);
    }
  }

  /** franz-go names the newest release whose APIs for clients are all announced. */
  @Test
  void announcesEveryApiThatKafka39OffersToClients() throws Exception {
    var hello =
        new ApiVersionsRequestData().setClientSoftwareName("kgo").setClientSoftwareVersion("1");
    try (RawClient client = cluster.raw(1)) {
      ApiVersionsResponseData announced = client.call(hello, 3);

      assertThat(Stream.of(ApiKeys.values()))
          .filteredOn(api -> api.id <= ApiKeys.CONSUMER_GROUP_DESCRIBE.id && !api.clusterAction)
          .filteredOn(api -> api.hasValidVersion() && ApiKeys.brokerApis().contains(api))
          .allMatch(api -> announced.apiKeys().find(api.id) != null);
    }
  }

  @Test
  void describesTheClusterItsConfigsAndItsDisks() throws Exception {
    create(topic("sized")).get();
    assertThat(admin.describeCluster().nodes().get())
        .contains(new Node(2, "127.0.0.1", cluster.port(2), "a"));
    var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
    assertThat(overrides(broker)).containsEntry("num.partitions", "4");
    assertFails(alter(broker, OpType.SET, "num.partitions", "1"), Errors.INVALID_REQUEST);
    await()
        .untilAsserted(() ->
            assertThat(admin.describeLogDirs(List.of(3)).allDescriptions().get().get(3).values())
                .singleElement()
                .satisfies(disk -> {
                  assertThat(disk.replicaInfos()).containsKey(new TopicPartition("sized", 0));
                  assertThat(disk.totalBytes().orElseThrow()).isPositive();
                }));
    assertFails(
        admin.describeDelegationToken().delegationTokens(),
        Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    alter(broker, OpType.DELETE, "leader.replication.throttled.rate", null).get();
    assertThat(admin.listConfigResources().all().get()).contains(broker, resource("sized"));
    QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
    assertThat(quorum.highWatermark()).isPositive();
    assertThat(quorum.voters())
        .extracting(QuorumInfo.ReplicaState::replicaId)
        .containsExactly(1, 2, 3)
        .contains(quorum.leaderId());
  }

  /** Without brokers, it cancels the partition's move. */
  private static KafkaFuture<Void> move(TopicPartition partition, Integer... brokers) {
    return admin
        .alterPartitionReassignments(
            Map.of(
                partition,
                brokers.length == 0
                    ? Optional.empty()
                    : Optional.of(new NewPartitionReassignment(List.of(brokers)))))
        .all();
  }

  private static Map<TopicPartition, PartitionReassignment> moves() throws Exception {
    return admin.listPartitionReassignments().reassignments().get();
  }

  /** The admin client may list moves on one broker, and describe a topic on another. */
  private static void awaitEndOfMoves() {
    cluster.brokers().awaitSettled();
    await().until(() -> moves().isEmpty());
    cluster.brokers().awaitSettled();
  }

  private static KafkaFuture<Void> elect(ElectionType type, TopicPartition partition) {
    return admin.electLeaders(type, Set.of(partition)).all();
  }

  @Test
  void movesReplicasAndElectsThePreferredLeader() throws Exception {
    var operator = ClusterServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    operator.setBalancing(SetBalancingRequest.newBuilder().setLeaderBalancing(false).build());
    create(new NewTopic("shifted", Map.of(0, List.of(1, 2)))).get();
    var partition = new TopicPartition("shifted", 0);
    move(partition, 1, 2).get();
    assertFails(move(partition), Errors.NO_REASSIGNMENT_IN_PROGRESS);
    assertFails(move(partition, 1, 9), Errors.INVALID_REPLICA_ASSIGNMENT);
    assertFails(move(partition, 1, 2, 2), Errors.INVALID_REPLICA_ASSIGNMENT);
    assertFails(move(new TopicPartition("shifted", 1), 1, 3), Errors.UNKNOWN_TOPIC_OR_PARTITION);

    move(partition, 3, 1).get();
    awaitEndOfMoves();
    assertThat(describe("shifted").partitions().get(0).isr())
        .extracting(Node::id)
        .containsExactly(3, 1);

    operator.transferLeadership(
        TransferLeadershipRequest.newBuilder().setTopic("shifted").setToBrokerId(1).build());
    awaitLeader("shifted", 1);
    assertFails(elect(ElectionType.UNCLEAN, partition), Errors.ELECTION_NOT_NEEDED);
    assertThat(admin.electLeaders(ElectionType.PREFERRED, null).partitions().get())
        .containsEntry(partition, Optional.empty());
    awaitLeader("shifted", 3);
    assertFails(elect(ElectionType.PREFERRED, partition), Errors.ELECTION_NOT_NEEDED);
  }

  @Test
  void aReassignmentOfAllPartitionsChangesTheReplicationFactor() throws Exception {
    create(new NewTopic("widened", Map.of(0, List.of(1), 1, List.of(2)))).get();
    var first = new TopicPartition("widened", 0);
    var second = new TopicPartition("widened", 1);
    var wider = Map.of(first, target(1, 3), second, target(3, 2));
    var keepsFactor = new AlterPartitionReassignmentsOptions().allowReplicationFactorChange(false);
    for (KafkaFuture<Void> refused :
        List.of(
            admin.alterPartitionReassignments(wider, keepsFactor).all(),
            move(first, 1, 3),
            admin
                .alterPartitionReassignments(Map.of(first, target(1, 3), second, target(1, 2, 3)))
                .all())) {
      assertFails(refused, Errors.INVALID_REPLICATION_FACTOR);
    }

    admin.alterPartitionReassignments(wider).all().get();
    awaitEndOfMoves();
    awaitIsrs("widened", List.of(List.of(1, 3), List.of(3, 2)));

    admin.alterPartitionReassignments(Map.of(first, target(3), second, target(2))).all().get();
    awaitEndOfMoves();
    awaitIsrs("widened", List.of(List.of(3), List.of(2)));
  }

  private static Optional<NewPartitionReassignment> target(Integer... brokers) {
    return Optional.of(new NewPartitionReassignment(List.of(brokers)));
  }

  /** Brokers without a replica must show the same. */
  private static void awaitIsrs(String topic, List<List<Integer>> expected) {
    for (int broker : List.of(1, 2, 3)) {
      await()
          .until(() ->
              metadata(broker, topic, 12).topics().find(topic).partitions().stream()
                  .map(partition -> partition.isrNodes())
                  .toList()
                  .equals(expected));
    }
  }

  /** The new replica cannot be filled, because broker 3 is stopped. */
  private static void assertACancelledChangeRestoresTheFactor() throws Exception {
    create(new NewTopic("narrow", Map.of(0, List.of(1)))).get();
    var partition = new TopicPartition("narrow", 0);
    move(partition, 1, 3).get();
    cluster.brokers().awaitSettled();
    assertThat(moves().get(partition).addingReplicas()).containsExactly(3);

    move(partition).get();

    awaitEndOfMoves();
    assertThat(cluster.brokers().runningBroker(1).image().topic("narrow").replicationFactor())
        .isEqualTo(1);
  }

  private static void awaitLeader(String topic, int leader) {
    for (int broker : List.of(1, 2, 3)) {
      await()
          .until(() ->
              metadata(broker, topic, 12).topics().find(topic).partitions().get(0).leaderId()
                  == leader);
    }
  }

  /** The moves cannot finish, because broker 3 is stopped. */
  private static void assertMovesAreCancelledTogether() throws Exception {
    create(new NewTopic("stuck", Map.of(0, List.of(1), 1, List.of(2)))).get();
    var first = new TopicPartition("stuck", 0);
    var second = new TopicPartition("stuck", 1);
    var target = Optional.of(new NewPartitionReassignment(List.of(3)));
    admin.alterPartitionReassignments(Map.of(first, target, second, target)).all().get();
    cluster.brokers().awaitSettled();
    assertThat(moves().get(first))
        .extracting(
            PartitionReassignment::replicas,
            PartitionReassignment::addingReplicas,
            PartitionReassignment::removingReplicas)
        .containsExactly(List.of(3, 1), List.of(3), List.of(1));
    move(first, 3).get();
    assertFails(move(first, 2), Errors.REASSIGNMENT_IN_PROGRESS);
    assertFails(move(first), Errors.INVALID_REQUEST);

    admin
        .alterPartitionReassignments(Map.of(first, Optional.empty(), second, Optional.empty()))
        .all()
        .get();

    awaitEndOfMoves();
    assertThat(describe("stuck").partitions().get(0).replicas())
        .extracting(Node::id)
        .containsExactly(1);
  }

  @Test
  void everyBrokerKnowsANewTopicInEveryVersion() throws Exception {
    create(new NewTopic("known", 3, (short) 2)).get();
    for (int version = 0; version <= ApiKeys.METADATA.latestVersion(); version++) {
      assertThat(metadata(version % 3 + 1, "known", version).topics().find("known").partitions())
          .hasSize(3)
          .allMatch(partition -> partition.isrNodes().size() == 2);
    }
    assertFails(create(topic("known")), Errors.TOPIC_ALREADY_EXISTS);
  }

  @Test
  void aTopicIdNeverMeansALaterTopicOfTheSameName() throws Exception {
    create(topic("again")).get();
    var first = TopicCollection.ofTopicIds(List.of(describe("again").topicId()));
    assertThat(admin.describeTopics(first).allTopicIds().get()).hasSize(1);
    admin.deleteTopics(first).all().get();
    assertFails(admin.deleteTopics(List.of("again")).all(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    create(topic("again")).get();
    assertFails(admin.deleteTopics(first).all(), Errors.UNKNOWN_TOPIC_ID);
    admin.deleteTopics(List.of("again")).all().get();
    assertThat(admin.listTopics().names().get()).doesNotContain("again");
  }

  @Test
  void takesBackAllDescribedConfigsAndListsDroppedKeysOnlyIfSet() throws Exception {
    create(topic("rewritten")).get();
    ConfigResource resource = resource("rewritten");
    Map<String, String> added =
        Map.of("message.format.version", "0.10.0.0", "internal.segment.bytes", "1000");
    List<ConfigEntry> all =
        new ArrayList<>(
            admin.describeConfigs(List.of(resource)).all().get().get(resource).entries());
    added.forEach((name, value) -> all.add(new ConfigEntry(name, value)));
    var edits = all.stream().map(one -> new AlterConfigOp(one, AlterConfigOp.OpType.SET)).toList();

    admin.incrementalAlterConfigs(Map.of(resource, edits)).all().get();

    assertThat(overrides(resource))
        .hasSizeGreaterThan(32)
        .isEqualTo(all.stream().collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value)));
  }

  @Test
  void smallConfigsReadBackAsTheyWereSet() throws Exception {
    Map<String, String> configs =
        Map.of(
            "cleanup.policy",
            "delete,compact",
            "retention.ms",
            "0",
            "retention.bytes",
            "500000",
            "max.compaction.lag.ms",
            "100");

    var created =
        admin.createTopics(List.of(topic("small").configs(configs))).config("small").get();

    configs.forEach((name, value) -> assertThat(created.get(name).value()).isEqualTo(value));
    assertThat(overrides(resource("small"))).isEqualTo(configs);
    assertThat(settings("small").getRetentionTimeMs()).isEqualTo(1000);
  }

  @Test
  void aConfigMayBeAsLongAsInKafka() throws Exception {
    String list = IntStream.range(0, 4800).mapToObj(n -> n + ":1").collect(Collectors.joining(","));
    Map<String, String> configs =
        Map.of(
            "leader.replication.throttled.replicas",
            list,
            "follower.replication.throttled.replicas",
            list);

    create(topic("throttled").configs(configs)).get();

    assertThat(overrides(resource("throttled"))).isEqualTo(configs);
  }

  @Test
  void replacingTheConfigsOfAGroupResetsTheOthersAndTheGroupIsListed() throws Exception {
    var group = new ConfigResource(ConfigResource.Type.GROUP, "tuned");
    alter(group, OpType.SET, "share.auto.offset.reset", "earliest").get();
    var change =
        new AlterConfigsResource().setResourceType(group.type().id()).setResourceName(group.name());
    change
        .configs()
        .add(new AlterableConfig().setName("consumer.session.timeout.ms").setValue("50000"));
    var replace = new AlterConfigsRequestData();
    replace.resources().add(change);

    try (RawClient client = cluster.raw(1)) {
      client.call(replace);
    }

    assertThat(overrides(group)).isEqualTo(Map.of("consumer.session.timeout.ms", "50000"));
    assertThat(admin.listConfigResources().all().get()).contains(group);
  }

  @Test
  void placesReplicasAsAssigned() throws Exception {
    create(new NewTopic("placed", Map.of(0, List.of(3, 1), 1, List.of(3, 2)))).get();
    assertThat(describe("placed").partitions())
        .extracting(partition -> partition.replicas().stream().map(Node::id).toList())
        .containsExactly(List.of(3, 1), List.of(3, 2));
  }

  @Test
  void refusesInvalidTopicsWithKafkasCodes() throws Exception {
    assertFails(create(topic("a b")), Errors.INVALID_TOPIC_EXCEPTION);
    assertFails(create(topic(".groups")), Errors.INVALID_TOPIC_EXCEPTION);
    assertFails(create(new NewTopic("bad", 0, (short) 1)), Errors.INVALID_PARTITIONS);
    assertFails(create(new NewTopic("bad", 50_000, (short) 1)), Errors.POLICY_VIOLATION);
    assertFails(create(new NewTopic("bad", 1, (short) 0)), Errors.INVALID_REPLICATION_FACTOR);
    assertFails(create(new NewTopic("bad", 1, (short) 4)), Errors.INVALID_REPLICATION_FACTOR);
    assertFails(create(topic("bad").configs(Map.of("retention", "1"))), Errors.INVALID_CONFIG);
    assertFails(
        create(topic("bad").configs(Map.of("retention.ms", "soon"))), Errors.INVALID_CONFIG);
    var dryRun = new CreateTopicsOptions().validateOnly(true);
    for (var wrong :
        List.of(
            Map.of(1, List.of(1)),
            Map.of(0, List.of(1, 1)),
            Map.of(0, List.of(9)),
            Map.of(0, List.<Integer>of()),
            Map.of(0, List.of(1), 1, List.of(1, 2)))) {
      assertFails(
          admin.createTopics(List.of(new NewTopic("bad", wrong)), dryRun).all(),
          Errors.INVALID_REPLICA_ASSIGNMENT);
    }
    assertThat(admin.createTopics(List.of(topic("bad")), dryRun).replicationFactor("bad").get())
        .isEqualTo(3);
    assertThat(admin.listTopics().names().get()).doesNotContain("bad");
  }

  @Test
  void createsAMissingTopicOnlyIfTheBrokerIsSetTo() throws IOException {
    assertThat(metadata(1, "auto", 12).topics().find("auto").errorCode())
        .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
    assertThat(metadata(2, "auto", 12).topics().find("auto").partitions()).hasSize(4);
  }

  @Test
  void aCompactedTopicKeepsEverythingUntilItAlsoDeletes() throws Exception {
    Map<String, String> configs =
        Map.of("cleanup.policy", "compact", "retention.ms", "5", "segment.ms", "7");
    create(topic("table").configs(configs)).get();
    assertThat(overrides(resource("table"))).isEqualTo(configs);
    assertThat(settings("table").getRetentionTimeMs()).isEqualTo(-1);
    alter(resource("table"), OpType.APPEND, "cleanup.policy", "delete").get();
    assertThat(settings("table").getRetentionTimeMs()).isEqualTo(1000);
    alter(resource("table"), OpType.DELETE, "retention.ms", null).get();
    alter(resource("table"), OpType.SUBTRACT, "cleanup.policy", "compact").get();
    assertThat(overrides(resource("table")))
        .isEqualTo(Map.of("cleanup.policy", "delete", "segment.ms", "7"));
    assertFails(alter(resource("table"), OpType.APPEND, "segment.ms", "1"), Errors.INVALID_CONFIG);
    assertFails(
        alter(resource("none"), OpType.SET, "segment.ms", "1"), Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void replacingConfigsKeepsWhatOnlyGrpcKnows() throws Exception {
    var topics = TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    var request = CreateTopicRequest.newBuilder();
    request
        .getTopicBuilder()
        .setTopic("both")
        .setPartitions(1)
        .putLabels("team", "a")
        .putLabels("kafka.retention.ms", "garbage")
        .getConfigBuilder()
        .setRetentionTimeMs(9000)
        .setDedupWindowMs(2000);
    topics.createTopic(request.build());
    await()
        .ignoreExceptions()
        .until(() -> overrides(resource("both")).equals(Map.of("retention.ms", "9000")));
    var change =
        new AlterConfigsResource()
            .setResourceType(ConfigResource.Type.TOPIC.id())
            .setResourceName("both");
    change.configs().add(new AlterableConfig().setName("max.message.bytes").setValue("10485760"));
    var replace = new AlterConfigsRequestData();
    replace.resources().add(change);
    try (RawClient client = cluster.raw(1)) {
      client.call(replace, 0);
    }
    var changed = topics.getTopic(GetTopicRequest.newBuilder().setTopic("both").build()).getTopic();
    assertThat(changed.getLabelsMap()).containsOnlyKeys("team", "kafka.max.message.bytes");
    assertThat(changed.getConfig())
        .extracting(
            TopicConfig::getRetentionTimeMs,
            TopicConfig::getMaxBatchBytes,
            TopicConfig::getDedupWindowMs)
        .containsExactly(604_800_000L, 10L << 20, 2000L);
  }

  @Test
  void concurrentChangesOfATopicAllApply() throws Exception {
    create(topic("raced")).get();
    List<String> keys = List.of("segment.ms", "flush.ms", "flush.messages");
    for (var change :
        keys.stream().map(key -> alter(resource("raced"), OpType.SET, key, "1")).toList()) {
      change.get();
    }
    assertThat(overrides(resource("raced"))).containsOnlyKeys(keys);
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void aStoppedBrokerLeavesTheMetadataAndAProxyPosesAsTheCluster() throws Exception {
    create(new NewTopic("moved", Map.of(0, List.of(3, 1, 2)))).get();
    stopUnderWrites(3, "moved");
    await()
        .untilAsserted(() -> {
          MetadataResponseData seen = metadata(1, "moved", 12);
          assertThat(seen.brokers()).hasSize(2);
          assertThat(seen.topics().find("moved").partitions())
              .allMatch(partition ->
                  partition.leaderId() > 0 && partition.offlineReplicas().equals(List.of(3)));
        });

    cluster.brokers().awaitSettled();
    assertMovesAreCancelledTogether();
    assertACancelledChangeRestoresTheFactor();
    assertFails(
        elect(ElectionType.PREFERRED, new TopicPartition("moved", 0)),
        Errors.PREFERRED_LEADER_NOT_AVAILABLE);
    assertFails(admin.unregisterBroker(1).all(), Errors.INVALID_REQUEST);
    assertFails(admin.unregisterBroker(3).all(), Errors.INVALID_REPLICATION_FACTOR);
    assertFails(admin.unregisterBroker(9).all(), Errors.BROKER_ID_NOT_REGISTERED);

    cluster.brokers().with(3, "kafka-route", "proxy").start(3);
    cluster.brokers().awaitSettled();
    MetadataResponseData proxied = metadata(3, "moved", 12);
    assertThat(proxied.brokers())
        .singleElement()
        .matches(node -> node.nodeId() == 0 && node.port() == cluster.port(3));
    assertThat(proxied.topics().find("moved").partitions())
        .allMatch(partition -> partition.leaderId() == 0 && partition.leaderEpoch() == -1);
  }

  /** Without idempotence, a write that the stop cut off would be stored twice. */
  private static void stopUnderWrites(int broker, String topic) throws Exception {
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(Map.of("enable.idempotence", false, "linger.ms", 0));
    try (var producer =
        new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      var record = new ProducerRecord<String, String>(topic, "x");
      long offset = producer.send(record).get().offset();
      Thread stop = new Thread(() -> cluster.brokers().stop(broker));
      stop.start();
      while (stop.isAlive()) {
        assertThat(producer.send(record).get().offset()).isEqualTo(++offset);
      }
    }
  }

  @Test
  void addsPartitionsAndNeverRemovesAny() throws Exception {
    create(topic("growing")).get();
    admin
        .createPartitions(
            Map.of("growing", NewPartitions.increaseTo(9)),
            new CreatePartitionsOptions().validateOnly(true))
        .all()
        .get();

    grow("growing", NewPartitions.increaseTo(2)).get();
    grow("growing", NewPartitions.increaseTo(3, List.of(List.of(3, 1, 2)))).get();

    assertThat(describe("growing").partitions()).hasSize(3);
    assertThat(describe("growing").partitions().get(2).replicas())
        .extracting(Node::id)
        .containsExactly(3, 1, 2);
    assertFails(grow("growing", NewPartitions.increaseTo(3)), Errors.INVALID_PARTITIONS);
    assertFails(grow("growing", NewPartitions.increaseTo(50_000)), Errors.POLICY_VIOLATION);
    assertFails(
        grow("growing", NewPartitions.increaseTo(4, List.of(List.of(1)))),
        Errors.INVALID_REPLICA_ASSIGNMENT);
    assertFails(grow(".groups", NewPartitions.increaseTo(17)), Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  private static KafkaFuture<Void> grow(String name, NewPartitions wanted) {
    return admin.createPartitions(Map.of(name, wanted)).all();
  }
}
