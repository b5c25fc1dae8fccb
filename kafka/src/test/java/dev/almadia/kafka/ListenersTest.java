// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.almadia.broker.server.FreePorts;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.KafkaListener;
import dev.almadia.v1.ListBrokersRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Brokers 1 and 2 have the listeners inside, outside and balanced, which is a proxy. Broker 3 still
 * has one listener without a name, as during a rolling change.
 */
@Tag("integration")
class ListenersTest {
  private static KafkaCluster cluster;
  private static List<Integer> outsidePorts;
  private static int balancedPort;
  private static Uuid topicId;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 3);
    List<Integer> ports = FreePorts.choose(4);
    outsidePorts = ports.subList(0, 2);
    balancedPort = ports.get(2);
    for (int id = 1; id <= 2; id++) {
      String listen =
          "inside=127.0.0.1:%d,Outside=127.0.0.1:%d,balanced=127.0.0.1:%d"
              .formatted(cluster.port(id), ports.get(id - 1), ports.get(id + 1));
      String advertise =
          "outside=localhost:%d,balanced=127.0.0.1:%d".formatted(ports.get(id - 1), balancedPort);
      cluster
          .brokers()
          .with(id, "kafka-listen", listen)
          .with(id, "kafka-advertise", advertise)
          .with(id, "kafka-route", "balanced=proxy");
    }
    for (int id = 1; id <= 3; id++) {
      cluster.brokers().with(id, "zone", "rack" + id);
    }
    cluster.startAll();
    var replicas = Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2));
    topicId = cluster.admin().createTopics(List.of(new NewTopic("t", replicas))).topicId("t").get();
    cluster.brokers().awaitSettled();
    await().until(() -> leaders(metadata(cluster.port(1))).equals(List.of(1, 2, 3)));
    await().until(() -> addresses(metadata(outsidePorts.get(0))).size() == 2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static MetadataResponseData metadata(int port) throws IOException {
    try (RawClient client = new RawClient(port)) {
      return client.call(new MetadataRequestData().setTopics(null));
    }
  }

  private static Map<Integer, String> addresses(MetadataResponseData metadata) {
    Map<Integer, String> found = new TreeMap<>();
    metadata.brokers().forEach(one -> found.put(one.nodeId(), one.host() + ":" + one.port()));
    return found;
  }

  private static List<Integer> leaders(MetadataResponseData metadata) {
    return metadata.topics().find("t").partitions().stream().map(one -> one.leaderId()).toList();
  }

  private static String inside(int id) {
    return "127.0.0.1:" + cluster.port(id);
  }

  private static String outside(int id) {
    return "localhost:" + outsidePorts.get(id - 1);
  }

  private static Clients clientsAt(String address) {
    Map<String, Object> config = cluster.clientConfig();
    config.put("bootstrap.servers", address);
    return new Clients(config);
  }

  private static FetchResponseData fetch(int port, int partition, String rack) throws IOException {
    var wanted = new FetchRequestData.FetchPartition().setPartition(partition);
    var topic =
        new FetchRequestData.FetchTopic().setTopicId(topicId).setPartitions(List.of(wanted));
    try (RawClient client = new RawClient(port)) {
      return client.call(new FetchRequestData().setTopics(List.of(topic)).setRackId(rack));
    }
  }

  private static int preferredReplica(int port, String rack) throws IOException {
    return fetch(port, 0, rack).responses().get(0).partitions().get(0).preferredReadReplica();
  }

  @Test
  void aListenerWithoutANameMatchesTheFirstOne() throws IOException {
    for (int id : List.of(1, 3)) {
      assertThat(addresses(metadata(cluster.port(id))))
          .isEqualTo(Map.of(1, inside(1), 2, inside(2), 3, inside(3)));
    }
  }

  @Test
  void aBrokerWithoutTheListenerIsLeftOutAndItsPartitionsSayWhy() throws IOException {
    MetadataResponseData metadata = metadata(outsidePorts.get(0));

    assertThat(addresses(metadata)).isEqualTo(Map.of(1, outside(1), 2, outside(2)));
    assertThat(leaders(metadata)).containsExactly(1, 2, -1);
    assertThat(metadata.topics().find("t").partitions().get(2).errorCode())
        .isEqualTo(Errors.LISTENER_NOT_FOUND.code());
  }

  @Test
  void everyAnswerHoldsTheAddressesOfTheClientsListener() throws IOException {
    try (RawClient client = new RawClient(outsidePorts.get(0))) {
      DescribeClusterResponseData described = client.call(new DescribeClusterRequestData());
      assertThat(described.brokers())
          .extracting(one -> one.host() + ":" + one.port())
          .containsExactlyInAnyOrder(outside(1), outside(2));

      DescribeQuorumResponseData quorum =
          client.call(
              DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
      assertThat(quorum.nodes())
          .flatExtracting(node -> List.copyOf(node.listeners()))
          .extracting(one -> one.host() + ":" + one.port())
          .containsExactlyInAnyOrder(outside(1), outside(2));

      var keys = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l");
      await()
          .untilAsserted(() -> {
            FindCoordinatorResponseData found =
                client.call(new FindCoordinatorRequestData().setCoordinatorKeys(keys));
            assertThat(found.coordinators())
                .filteredOn(one -> one.errorCode() == 0)
                .extracting(one -> one.host() + ":" + one.port())
                .isNotEmpty()
                .isSubsetOf(outside(1), outside(2));
          });
    }
    assertThat(fetch(outsidePorts.get(0), 1, "").nodeEndpoints())
        .extracting(one -> one.host() + ":" + one.port())
        .containsExactly(outside(2));
  }

  @Test
  void aConsumerIsNotSentToAFollowerThatLacksItsListener() throws IOException {
    await().until(() -> preferredReplica(cluster.port(1), "rack3") == 3);
    await().until(() -> preferredReplica(outsidePorts.get(0), "rack2") == 2);

    assertThat(preferredReplica(outsidePorts.get(0), "rack3")).isEqualTo(-1);
  }

  @Test
  void oneListenerIsAProxyWhileTheOthersGoToTheLeaders() throws Exception {
    assertThat(addresses(metadata(balancedPort))).isEqualTo(Map.of(0, "127.0.0.1:" + balancedPort));
    try (Clients balanced = clientsAt("127.0.0.1:" + balancedPort);
        Clients direct = clientsAt(inside(1))) {
      direct.admin().createTopics(List.of(new NewTopic("far", Map.of(0, List.of(3))))).all().get();

      balanced.producer().send(new ProducerRecord<>("far", "forwarded")).get();

      assertThat(direct.read("far")).containsExactly("0:forwarded");
    }
  }

  @Test
  void aShareGroupShowsItsMembersOnEveryListener() throws Exception {
    try (Clients balanced = clientsAt("127.0.0.1:" + balancedPort);
        Clients direct = clientsAt(inside(1));
        RawClient client = cluster.raw(1)) {
      String group = groupOfBroker1(client);
      var member = direct.shareConsumer(group);
      member.subscribe(List.of("t"));
      Admin admin = balanced.admin();

      await()
          .pollInSameThread()
          .ignoreExceptions()
          .until(() -> {
            member.poll(Duration.ofMillis(20));
            var described = admin.describeShareGroups(List.of(group)).all().get();
            return described.get(group).members().size() == 1;
          });
    }
  }

  private static String groupOfBroker1(RawClient client) {
    var keys = IntStream.range(0, 100).mapToObj(number -> "g" + number).toList();
    return await()
        .until(
            () -> {
              FindCoordinatorResponseData found =
                  client.call(new FindCoordinatorRequestData().setCoordinatorKeys(keys));
              return found.coordinators().stream().filter(one -> one.nodeId() == 1).findFirst();
            },
            Optional::isPresent)
        .orElseThrow()
        .key();
  }

  @Test
  void theBrokersConfigsShowTheClientsListener() throws Exception {
    try (Clients clients = clientsAt(outside(1))) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
      Config config = clients.admin().describeConfigs(Set.of(broker)).all().get().get(broker);

      assertThat(config.get("advertised.listeners").value()).isEqualTo("OUTSIDE://" + outside(2));
      assertThat(config.get("listeners").value())
          .isEqualTo("OUTSIDE://127.0.0.1:" + outsidePorts.get(1));
      assertThat(config.get("listener.security.protocol.map").value())
          .isEqualTo("OUTSIDE:PLAINTEXT");
    }
  }

  @Test
  void operatorsSeeAllListenersAndTheBrokerThatLacksOne() {
    var service = ClusterServiceGrpc.newBlockingStub(cluster.brokers().channel(1));

    assertThat(service.listBrokers(ListBrokersRequest.getDefaultInstance()).getBrokers(1))
        .satisfies(broker -> assertThat(broker.getKafkaEndpoint()).isEqualTo(inside(2)))
        .satisfies(broker ->
            assertThat(broker.getKafkaListenersList())
                .extracting(KafkaListener::getEndpoint)
                .containsExactly(inside(2), outside(2), "127.0.0.1:" + balancedPort));
    var request = GetClusterHealthRequest.newBuilder().setAllChecks(true).build();
    await()
        .untilAsserted(() ->
            assertThat(service.getClusterHealth(request).getAdvisoriesList())
                .extracting(finding -> finding.getMessage())
                .contains(
                    "kafka-listen differs between brokers: default on [3], inside+outside on [1, 2]"));
  }
}
