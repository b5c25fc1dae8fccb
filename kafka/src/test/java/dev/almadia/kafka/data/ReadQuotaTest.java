// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.RawShareClient;
import dev.almadia.v1.AccessRole;
import dev.almadia.v1.AccessServiceGrpc;
import dev.almadia.v1.Binding;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.CreateApiKeyRequest;
import dev.almadia.v1.CreateQueueGroupRequest;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Filter;
import dev.almadia.v1.GrantRoleRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.PrincipalQuota;
import dev.almadia.v1.QueueServiceGrpc;
import dev.almadia.v1.ReceiveRequest;
import dev.almadia.v1.SetQuotaRequest;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One read takes at most ten seconds of a read quota, whatever its protocol. */
@Tag("integration")
class ReadQuotaTest {
  private static final int RECORDS = 40;
  private static final int RECORD_BYTES = 10_000;

  /** Ten seconds of it pay for five records and their framing. */
  private static final int BYTES_PER_SECOND = 5_500;

  private static KafkaCluster cluster;
  private static AccessServiceGrpc.AccessServiceBlockingStub access;
  private static TestTopic topic;
  private static int leader;
  private static int users;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 2);
    cluster.brokers().secured().startAll();
    access = AccessServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    topic = TestTopic.create(cluster.brokers().channel(1), "backlog", 1, Map.of());
    cluster.brokers().awaitSettled();
    leader =
        cluster
            .brokers()
            .runningBroker(1)
            .image()
            .topic("backlog")
            .partitions()
            .get(0)
            .replicas()
            .get(0);
    try (RawClient writer = kafka(newUser(0))) {
      for (int i = 0; i < RECORDS; i++) {
        var batch =
            MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[RECORD_BYTES]));
        assertThat(topic.write(writer, batch).errorCode()).isZero();
      }
    }
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** The token of a principal that has not used its quota. */
  private static String newUser(long bytesPerSecond) {
    String name = "user-" + ++users;
    var binding =
        Binding.newBuilder()
            .setPrincipal("key:" + name)
            .setRole(AccessRole.ACCESS_ROLE_OWNER)
            .addTopicPatterns("*")
            .addGroupPatterns("*");
    access.grantRole(GrantRoleRequest.newBuilder().setBinding(binding).build());
    if (bytesPerSecond > 0) {
      var quota =
          PrincipalQuota.newBuilder()
              .setPrincipal("key:" + name)
              .setOutBytesPerSecond(bytesPerSecond);
      access.setQuota(SetQuotaRequest.newBuilder().setQuota(quota).build());
    }
    return cluster
        .brokers()
        .confirmed(access.createApiKey(CreateApiKeyRequest.newBuilder().setName(name).build()))
        .getToken();
  }

  private static RawClient kafka(String token) throws IOException {
    RawClient client = cluster.encrypted(leader);
    client.call(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    client.call(
        new SaslAuthenticateRequestData()
            .setAuthBytes(("\0any\0" + token).getBytes(StandardCharsets.UTF_8)));
    return client;
  }

  private static int fetchedRecords(long bytesPerSecond) throws IOException {
    try (RawClient client = kafka(newUser(bytesPerSecond))) {
      return TestTopic.batches(topic.fetchOnce(client, 0, 1 << 20)).sizeInBytes() / RECORD_BYTES;
    }
  }

  private static String newQueue() {
    String group = "queue-" + ++users;
    QueueServiceGrpc.newBlockingStub(cluster.brokers().channel(leader))
        .createQueueGroup(
            CreateQueueGroupRequest.newBuilder()
                .setGroup(group)
                .addTopics("backlog")
                .setStart(Position.newBuilder().setOffset(0))
                .build());
    return group;
  }

  @Test
  void aKafkaFetchTakesTenSecondsAndAtLeastOneBatch() throws IOException {
    assertThat(fetchedRecords(0)).isEqualTo(RECORDS);
    assertThat(fetchedRecords(BYTES_PER_SECOND)).isEqualTo(5);
    assertThat(fetchedRecords(1)).isEqualTo(1);
  }

  @Test
  void aShareFetchTakesTenSeconds() throws IOException {
    String group = newQueue();
    try (RawClient client = kafka(newUser(BYTES_PER_SECOND))) {
      var leased =
          RawShareClient.rowOf(new RawShareClient(client, group, topic.id()).lease(RECORDS));

      assertThat(leased.records().sizeInBytes() / RECORD_BYTES).isBetween(1, 5);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aGrpcFetchTakesTenSecondsAndAtLeastOneRecordOnEveryBroker(int broker) {
    var fetch =
        FetchRequest.newBuilder()
            .setTopic("backlog")
            .setPosition(Position.newBuilder().setOffset(0))
            .build();

    assertThat(
            Stream.of(0, BYTES_PER_SECOND, 1)
                .map(rate ->
                    ConsumerServiceGrpc.newBlockingStub(cluster.channel(broker, newUser(rate)))
                        .fetch(fetch)
                        .getNextOffset()))
        .containsExactly((long) RECORDS, 5L, 1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aSearchPaysForWhatItLooksAtAndAPlainFilterForWhatItSends(int broker) {
    var fetch = FetchRequest.newBuilder().setTopic("backlog");
    var searcher = ConsumerServiceGrpc.newBlockingStub(cluster.channel(broker, newUser(100)));
    FetchRequest search = fetch.setFilter(Filter.newBuilder().setText("x")).build();

    assertThat(searcher.fetch(search).getNextOffset()).isOne();
    assertThatThrownBy(() -> searcher.fetch(search)).hasMessageContaining("out_bytes_per_second");

    var reader = ConsumerServiceGrpc.newBlockingStub(cluster.channel(broker, newUser(100)));
    FetchRequest plain =
        fetch.setFilter(Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("x"))).build();
    assertThat(reader.fetch(plain).getNextOffset()).isEqualTo(RECORDS);
    assertThat(reader.fetch(plain).getNextOffset()).isEqualTo(RECORDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aMessageOfAStreamTakesTenSecondsOnEveryBroker(int broker) {
    var messages =
        ConsumerServiceGrpc.newBlockingStub(cluster.channel(broker, newUser(BYTES_PER_SECOND)))
            .subscribe(
                SubscribeRequest.newBuilder()
                    .setTopic("backlog")
                    .setStart(Position.newBuilder().setOffset(0))
                    .build());

    var first = Stream.generate(messages::next).filter(SubscribeResponse::hasRecords).findFirst();

    assertThat(first.orElseThrow().getRecords().getNextOffset()).isEqualTo(5);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aReceiveTakesTenSecondsOnEveryBroker(int broker) {
    var receive =
        ReceiveRequest.newBuilder()
            .setGroup(newQueue())
            .setTopic("backlog")
            .setMaxRecords(RECORDS)
            .setMaxWaitMs(1_000)
            .build();
    var queues =
        QueueServiceGrpc.newBlockingStub(cluster.channel(broker, newUser(BYTES_PER_SECOND)));

    int leased = await().until(() -> queues.receive(receive).getRecordsCount(), count -> count > 0);

    assertThat(leased).isLessThanOrEqualTo(5);
  }
}
