// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Strings;
import com.google.common.collect.Lists;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.partition.tier.SavedCluster;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.internal.v1.Catalog;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.CommitTransactionRequest;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.GetQueueGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.ListGroupsRequest;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.RestoreClusterRequest;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.Channel;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes the longest names through all features. Groups have characters of two bytes. */
@Tag("integration")
class LongestNamesTest {
  /** The longest metadata of an offset. */
  private static final String NOTE = "n".repeat(4_096);

  private static final String TOPIC = topic("orders");
  private static final String DEAD = topic("dead");
  private static final String CLASSIC = group("clas");
  private static final String MODERN = group("mode");
  private static final String NATIVE = group("grpc");
  private static final String QUEUE = group("jobs");
  private static final String TRANSACTIONAL_ID = group("txid");
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);

  /** What compaction leaves. The transaction's marker has offset 3. */
  private static final List<String> KEPT = List.of("1:b", "2:c");

  @TempDir Path folder;
  private KafkaCluster cluster;

  private static String topic(String start) {
    return Strings.padEnd(start, 249, 't');
  }

  private static String group(String fourBytes) {
    return fourBytes + "\u00e4".repeat(510);
  }

  private KafkaCluster start(String name, int brokers) throws Exception {
    cluster = new KafkaCluster(Files.createDirectory(folder.resolve(name)), brokers);
    return cluster
        .with("object-store", "file:" + folder.resolve("store"))
        .with("object-keep-ms", "1000")
        .startAll();
  }

  private Channel channel() {
    return cluster.brokers().channel(1);
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(channel());
  }

  private QueueServiceGrpc.QueueServiceBlockingStub queues() {
    return QueueServiceGrpc.newBlockingStub(channel());
  }

  @Test
  void theyWorkAndOutliveARestartAndTheCluster() throws Exception {
    String clusterId;
    try (KafkaCluster first = start("first", 2)) {
      try (Clients clients = new Clients(first.clientConfig())) {
        createTopics();
        writeInATransaction(clients);
        consumeInGroups(clients);
        commitInATransactionOfGrpc();
        workOnAQueue(clients);
        compact();
      }
      assertListsAndErrorsHaveTheNames();
      clusterId = first.brokers().runningBroker(1).image().clusterId();
      awaitBackup(clusterId);

      List.of(1, 2).forEach(first.brokers()::kill);
      first.startAll();

      assertAllIsThere();
      assertThat(first.admin().describeTransactions(List.of(TRANSACTIONAL_ID)).all().get())
          .containsOnlyKeys(TRANSACTIONAL_ID);
    }
    try (KafkaCluster second = start("second", 1)) {
      var restore = RestoreClusterRequest.newBuilder().setClusterId(clusterId).build();

      assertThat(topics().restoreCluster(restore).getProblemsList()).isEmpty();

      second.brokers().awaitSettled();
      assertAllIsThere();
      assertThat(
              second
                  .admin()
                  .listConsumerGroupOffsets(MODERN)
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .get(PARTITION)
                  .metadata())
          .isEqualTo(NOTE);
    }
  }

  /** Broker 2 has the partitions, so broker 1 forwards the calls of gRPC and HTTP. */
  private void createTopics() throws Exception {
    Map<Integer, List<Integer>> onBroker2 = Map.of(0, List.of(2));
    var configs = Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "0");
    cluster
        .admin()
        .createTopics(
            List.of(new NewTopic(TOPIC, onBroker2).configs(configs), new NewTopic(DEAD, onBroker2)))
        .all()
        .get();
    var tooLong = List.of(new NewTopic(TOPIC + "t", onBroker2));
    assertThatThrownBy(() -> cluster.admin().createTopics(tooLong).all().get())
        .hasCauseInstanceOf(InvalidTopicException.class);
  }

  private void writeInATransaction(Clients clients) {
    var producer = clients.transactional(TRANSACTIONAL_ID);
    producer.beginTransaction();
    var unused = producer.send(new ProducerRecord<>(TOPIC, "replaced", "a"));
    unused = producer.send(new ProducerRecord<>(TOPIC, "replaced", "b"));
    unused = producer.send(new ProducerRecord<>(TOPIC, "other", "c"));
    producer.sendOffsetsToTransaction(
        Map.of(PARTITION, new OffsetAndMetadata(1)),
        clients.consumer("group.id", CLASSIC).groupMetadata());
    producer.commitTransaction();
  }

  /** The classic group goes on behind the offset that the transaction has committed. */
  private void consumeInGroups(Clients clients) {
    Map.of(CLASSIC, "classic", MODERN, "consumer")
        .forEach((group, protocol) -> {
          var consumer = clients.consumer("group.id", group, "group.protocol", protocol);
          consumer.subscribe(List.of(TOPIC));
          var records =
              await()
                  .pollInSameThread()
                  .until(() -> consumer.poll(Duration.ofMillis(20)), some -> !some.isEmpty());
          assertThat(records.iterator().next().offset()).isEqualTo(group.equals(MODERN) ? 0 : 1);
          consumer.commitSync(Map.of(PARTITION, new OffsetAndMetadata(2, NOTE)));
          consumer.unsubscribe();
        });
  }

  /** The transaction's handle holds the group's name. */
  private void commitInATransactionOfGrpc() {
    var transactions = TransactionServiceGrpc.newBlockingStub(channel());
    var begun =
        transactions.beginTransaction(
            BeginTransactionRequest.newBuilder().setGroup(NATIVE).build());
    var commit = CommitTransactionRequest.newBuilder().setTransaction(begun.getTransaction());
    commit.addOffsetsBuilder().setFromOffset(-1).setOffset(2).getSourceBuilder().setTopic(TOPIC);
    var unused = transactions.commitTransaction(commit.build());
  }

  /** One record is leased over HTTP. A share consumer rejects the two others. */
  private void workOnAQueue(Clients clients) throws Exception {
    var unused =
        queues()
            .createQueueGroup(
                CreateQueueGroupRequest.newBuilder()
                    .setGroup(QUEUE)
                    .addTopics(TOPIC)
                    .setConfig(
                        QueueConfig.newBuilder().setLeaseMs(3_600_000).setDeadLetterTopic(DEAD))
                    .build());
    String path =
        "/v1/topics/" + TOPIC + "/queues/" + URLEncoder.encode(QUEUE, StandardCharsets.UTF_8);
    await().until(() -> http("POST", path + "/receive").contains("lease"));

    var consumer = clients.shareConsumer(QUEUE);
    consumer.subscribe(List.of(TOPIC));
    await()
        .pollInSameThread()
        .until(() -> {
          Lists.newArrayList(consumer.poll(Duration.ofMillis(20)))
              .forEach(record -> consumer.acknowledge(record, AcknowledgeType.REJECT));
          return BrokerClusterTest.fetch(channel(), DEAD, 0).size() == 2;
        });
  }

  private String http(String method, String path) throws Exception {
    var address = URI.create("http://127.0.0.1:" + cluster.brokers().broker(1).httpPort() + path);
    var request =
        HttpRequest.newBuilder(address)
            .version(HttpClient.Version.HTTP_1_1)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build();
    var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    return response.body();
  }

  private void compact() {
    var request = CompactPartitionRequest.newBuilder().setTopic(TOPIC).build();
    assertThat(topics().compactPartition(request).getRemovedRecords()).isOne();
  }

  private void assertListsAndErrorsHaveTheNames() throws Exception {
    var groups = GroupServiceGrpc.newBlockingStub(channel());
    var list = ListGroupsRequest.newBuilder().setIncludeLag(true).setPageToken(CLASSIC).build();
    await()
        .until(() ->
            groups.listGroups(list).getGroupsList().stream()
                .filter(GroupSummary::hasLag)
                .map(GroupSummary::getGroup)
                .toList()
                .equals(List.of(NATIVE, MODERN)));
    var absent = GetQueueGroupRequest.newBuilder().setGroup(group("none")).build();
    assertThatThrownBy(() -> queues().getQueueGroup(absent)).hasMessageContaining("does not exist");
    assertThat(http("GET", "/v1/topics/" + TOPIC + "/latest?key=other")).contains("\"c\"");
  }

  /** Switches tiering on. The catalog is written after all commits, so it has their offsets. */
  private void awaitBackup(String clusterId) {
    var update = UpdateTopicRequest.newBuilder();
    update.getUpdateMaskBuilder().addPaths("config.tiering").addPaths("config.tiering_lag_ms");
    update
        .getTopicBuilder()
        .setTopic(TOPIC)
        .getConfigBuilder()
        .setTiering(Tiering.TIERING_ON)
        .setTieringLagMs(1_000);
    var unused = topics().updateTopic(update.build());
    var copy = CreateTopicRequest.newBuilder().setRestoreFrom(TOPIC).setValidateOnly(true);
    copy.getTopicBuilder().setTopic(topic("copy"));
    await()
        .ignoreExceptions()
        .until(() -> topics().createTopic(copy.build()).getRestored().getRecords() >= KEPT.size());
    var bucket = cluster.brokers().runningBroker(1).partitions().segments().bucket();
    await()
        .ignoreExceptions()
        .until(
            () ->
                bucket
                    .call(
                        Lane.UPKEEP,
                        store ->
                            SavedCluster.read(store, "topic", clusterId, 1, null).catalog(store))
                    .get(),
            LongestNamesTest::hasAllGroups);
  }

  private static boolean hasAllGroups(Catalog catalog) {
    return catalog.getQueueGroupsCount() == 1
        && catalog.getGroupsList().stream()
                .filter(one -> one.getOffsets(0).getOffset() == 2)
                .count()
            == 3;
  }

  private void assertAllIsThere() throws Exception {
    try (Clients clients = new Clients(cluster.clientConfig())) {
      assertThat(clients.read(TOPIC, "isolation.level", "read_committed")).isEqualTo(KEPT);
      for (String group : List.of(CLASSIC, MODERN, NATIVE)) {
        var committed = clients.consumer("group.id", group).committed(Set.of(PARTITION));
        assertThat(committed.get(PARTITION).offset()).isEqualTo(2);
      }
    }
    var queue = queues().getQueueGroup(GetQueueGroupRequest.newBuilder().setGroup(QUEUE).build());
    assertThat(queue.getGroup().getQueues(0).getTopic()).isEqualTo(TOPIC);
    assertThat(queue.getGroup().getConfig().getDeadLetterTopic()).isEqualTo(DEAD);
  }
}
