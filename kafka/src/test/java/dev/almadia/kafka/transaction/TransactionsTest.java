// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.transaction;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.AbortTransactionRequest;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.ListTransactionsRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionInfo;
import dev.almadia.v1.TransactionServiceGrpc;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's transactional producer on three brokers, with readers on both ports. */
@Tag("integration")
class TransactionsTest {
  private static KafkaCluster cluster;
  private final Clients clients = new Clients(cluster.clientConfig());

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 3).startAll();
  }

  @AfterEach
  void closeClients() {
    clients.close();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Creates a topic, and a producer whose transactional id is the topic's name. */
  private KafkaProducer<String, String> producerOf(String topic) {
    cluster.brokers().createTopic(topic, 2);
    return clients.transactional(topic);
  }

  private static void begin(KafkaProducer<String, String> producer, String topic, String value)
      throws Exception {
    producer.beginTransaction();
    producer.send(new ProducerRecord<>(topic, 0, "key", value)).get();
  }

  private List<String> committed(String topic) {
    return clients.read(topic, "isolation.level", "read_committed");
  }

  private static ManagedChannel channel() {
    return cluster.brokers().channel(cluster.brokers().running().get(0));
  }

  private static FetchResponse fetch(String topic, long offset) {
    return ConsumerServiceGrpc.newBlockingStub(channel())
        .fetch(
            FetchRequest.newBuilder()
                .setTopic(topic)
                .setPosition(Position.newBuilder().setOffset(offset))
                .build());
  }

  private static List<TransactionInfo> listed(String topic) {
    return TransactionServiceGrpc.newBlockingStub(channel())
        .listTransactions(ListTransactionsRequest.newBuilder().setTopic(topic).build())
        .getTransactionsList();
  }

  @Test
  void eachReaderGetsWhatItsIsolationLevelAllows() throws Exception {
    KafkaProducer<String, String> producer = producerOf("levels");
    begin(producer, "levels", "committed");
    producer.commitTransaction();
    begin(producer, "levels", "aborted");
    producer.abortTransaction();
    begin(producer, "levels", "open");
    clients.producer().send(new ProducerRecord<>("levels", 0, "key", "plain")).get();

    assertThat(clients.read("levels"))
        .containsExactly("0:committed", "2:aborted", "4:open", "5:plain");
    assertThat(committed("levels")).containsExactly("0:committed");
    assertThat(fetch("levels", 0).getBatchesList())
        .extracting(StoredBatch::getFirstOffset)
        .containsExactly(0L);
    assertThat(fetch("levels", 1))
        .extracting("batchesCount", "nextOffset", "highWatermark")
        .containsExactly(0, 4L, 4L);
    assertThat(fetch("levels", 6))
        .as("between the two ends")
        .extracting("batchesCount", "nextOffset")
        .containsExactly(0, 6L);
    assertThat(
            ConsumerServiceGrpc.newBlockingStub(channel())
                .resolveOffsets(ResolveOffsetsRequest.newBuilder().setTopic("levels").build())
                .getOffsets(0))
        .extracting("highWatermark", "logEndOffset")
        .containsExactly(4L, 6L);

    producer.commitTransaction();
    assertThat(committed("levels")).containsExactly("0:committed", "4:open", "5:plain");
    assertThat(fetch("levels", 5).getNextOffset()).as("behind the last marker").isEqualTo(7);
  }

  @Test
  void aNewInstanceAbortsAndFencesTheOldOne() throws Exception {
    KafkaProducer<String, String> old = producerOf("fenced");
    begin(old, "fenced", "old");
    KafkaProducer<String, String> next = clients.transactional("fenced");
    assertThat(fetch("fenced", 0).getHighWatermark())
        .as("the marker is written first")
        .isEqualTo(2);
    assertThatThrownBy(old::commitTransaction).isInstanceOf(ProducerFencedException.class);
    begin(next, "fenced", "new");
    next.commitTransaction();
    assertThat(committed("fenced")).containsExactly("2:new");
  }

  @Test
  void aTransactionThatTimesOutCannotBeCommitted() throws Exception {
    cluster.brokers().createTopic("late", 1);
    KafkaProducer<String, String> producer =
        clients.producer("transactional.id", "late", "transaction.timeout.ms", 10_000);
    producer.initTransactions();
    begin(producer, "late", "late");
    await().until(() -> fetch("late", 0).getHighWatermark() == 2);
    assertThatThrownBy(producer::commitTransaction).isInstanceOf(ProducerFencedException.class);
    assertThat(committed("late")).isEmpty();
  }

  @Test
  void aTimeoutAboveTheLimitIsRefused() {
    assertThatThrownBy(
            clients.producer("transactional.id", "long", "transaction.timeout.ms", 3_600_001)
                ::initTransactions)
        .hasMessageContaining("timeout is larger");
  }

  @Test
  void offsetsCountOnlyWithTheirTransaction() throws Exception {
    KafkaProducer<String, String> producer = producerOf("offsets");
    var partition = new TopicPartition("offsets", 0);
    KafkaConsumer<String, String> consumer = clients.consumer("group.id", "offsets");
    producer.beginTransaction();
    producer.sendOffsetsToTransaction(
        Map.of(partition, new OffsetAndMetadata(3, "kept")), consumer.groupMetadata());
    producer.commitTransaction();
    producer.beginTransaction();
    producer.sendOffsetsToTransaction(
        Map.of(partition, new OffsetAndMetadata(9)), consumer.groupMetadata());

    int coordinator =
        clients
            .admin()
            .describeConsumerGroups(List.of("offsets"))
            .all()
            .get()
            .get("offsets")
            .coordinator()
            .id();
    try (RawClient raw = cluster.raw(coordinator)) {
      var request = new OffsetFetchRequestData().setGroupId("offsets").setTopics(null);
      assertThat(
              raw.<OffsetFetchResponseData>call(request, 7)
                  .topics()
                  .get(0)
                  .partitions()
                  .get(0)
                  .committedOffset())
          .isEqualTo(3);
      assertThat(
              raw.<OffsetFetchResponseData>call(request.setRequireStable(true), 7)
                  .topics()
                  .get(0)
                  .partitions()
                  .get(0)
                  .errorCode())
          .isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT.code());
    }
    producer.abortTransaction();
    assertThat(consumer.committed(Set.of(partition)))
        .containsEntry(partition, new OffsetAndMetadata(3, "kept"));
  }

  @Test
  void kafkasAdminClientFindsAndAbortsAnOpenTransaction() throws Exception {
    begin(producerOf("tool"), "tool", "open");
    Admin admin = clients.admin();
    var partition = new TopicPartition("tool", 0);
    assertThat(
            admin
                .listTransactions(
                    new ListTransactionsOptions().filterOnTransactionalIdPattern("too."))
                .all()
                .get())
        .extracting(TransactionListing::state)
        .containsExactly(TransactionState.ONGOING);
    assertThat(
            admin.describeTransactions(List.of("tool")).description("tool").get().topicPartitions())
        .containsExactly(partition);
    ProducerState state =
        admin
            .describeProducers(List.of(partition))
            .partitionResult(partition)
            .get()
            .activeProducers()
            .get(0);
    assertThat(state.currentTransactionStartOffset()).hasValue(0);
    admin
        .abortTransaction(
            new AbortTransactionSpec(
                partition, state.producerId(), (short) state.producerEpoch(), 0))
        .all()
        .get();
    await().until(() -> fetch("tool", 0).getHighWatermark() == 2);
    assertThat(committed("tool")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOperatorsAbortFencesTheProducer(boolean force) throws Exception {
    String topic = "operator-" + force;
    KafkaProducer<String, String> producer = producerOf(topic);
    begin(producer, topic, "open");
    TransactionInfo open = listed(topic).get(0);
    assertThat(open)
        .extracting("kafka", "producerId", "stagedCount")
        .containsExactly(true, topic, 1);
    TransactionServiceGrpc.newBlockingStub(channel())
        .abortTransaction(
            AbortTransactionRequest.newBuilder()
                .setTransactionId(open.getTransactionId())
                .setForce(force)
                .build());
    await().until(() -> fetch(topic, 0).getHighWatermark() >= 2);
    assertThatThrownBy(producer.send(new ProducerRecord<>(topic, 0, "key", "more"))::get)
        .hasCauseInstanceOf(InvalidProducerEpochException.class);
    assertThat(committed(topic)).isEmpty();
  }

  @Test
  void compactionKeepsTheLastCommittedValue() throws Exception {
    clients
        .admin()
        .createTopics(
            List.of(
                new NewTopic("table", 1, (short) 3)
                    .configs(Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "0"))))
        .all()
        .get();
    cluster.brokers().awaitSettled();
    KafkaProducer<String, String> producer = clients.transactional("table");
    for (String value : List.of("first", "second")) {
      begin(producer, "table", value);
      producer.commitTransaction();
    }
    begin(producer, "table", "aborted");
    producer.abortTransaction();
    begin(producer, "table", "open");
    var latest =
        GetLatestRequest.newBuilder()
            .setTopic("table")
            .setKey(ByteString.copyFromUtf8("key"))
            .build();
    assertThat(ConsumerServiceGrpc.newBlockingStub(channel()).getLatest(latest).toString())
        .contains("second");

    TopicServiceGrpc.newBlockingStub(channel())
        .compactPartition(CompactPartitionRequest.newBuilder().setTopic("table").build());
    assertThat(clients.read("table")).containsExactly("2:second", "6:open");
    assertThat(committed("table")).containsExactly("2:second");
    assertThat(ConsumerServiceGrpc.newBlockingStub(channel()).getLatest(latest).toString())
        .contains("second");
  }

  private static String latest(String topic, String key) {
    var request =
        GetLatestRequest.newBuilder().setTopic(topic).setKey(ByteString.copyFromUtf8(key));
    return ConsumerServiceGrpc.newBlockingStub(channel())
        .getLatest(request.build())
        .getRecord()
        .getValue()
        .toStringUtf8();
  }

  @Test
  void aLookUpGivesTheNewestAcknowledgedValueBehindOpenTransactions() throws Exception {
    String topic = "rights";
    var table = new NewTopic(topic, 1, (short) 3).configs(Map.of("cleanup.policy", "compact"));
    clients.admin().createTopics(List.of(table)).all().get();
    cluster.brokers().awaitSettled();
    KafkaProducer<String, String> plain = clients.producer("linger.ms", 0);
    List<KafkaProducer<String, String>> producers =
        List.of(clients.transactional("rights-0"), clients.transactional("rights-1"));
    KafkaProducer<String, String> stuck = clients.transactional("rights-stuck");
    begin(stuck, topic, "never acknowledged");

    record Write(String key, String value, long offset) {}
    List<String> keys = List.of("key", "ann", "bob");
    List<Write> acknowledged = new ArrayList<>();
    List<List<Write>> open = List.of(new ArrayList<>(), new ArrayList<>());
    Random random = new Random(1);
    for (int step = 0; step < 60; step++) {
      int number = random.nextInt(3);
      boolean isPlain = number == 2;
      KafkaProducer<String, String> producer = isPlain ? plain : producers.get(number);
      List<Write> writes = isPlain ? acknowledged : open.get(number);
      if (isPlain || writes.isEmpty() || random.nextBoolean()) {
        if (!isPlain && writes.isEmpty()) {
          producer.beginTransaction();
        }
        String key = keys.get(random.nextInt(keys.size()));
        String value = random.nextInt(4) == 0 ? null : "step " + step;
        long offset = producer.send(new ProducerRecord<>(topic, 0, key, value)).get().offset();
        writes.add(new Write(key, value == null ? "" : value, offset));
      } else if (random.nextInt(3) == 0) {
        producer.abortTransaction();
        writes.clear();
      } else {
        producer.commitTransaction();
        acknowledged.addAll(writes);
        writes.clear();
      }
      for (String key : keys) {
        assertThat(latest(topic, key))
            .as("%s after step %d", key, step)
            .isEqualTo(
                acknowledged.stream()
                    .filter(write -> write.key().equals(key))
                    .max(Comparator.comparingLong(Write::offset))
                    .map(Write::value)
                    .orElse(""));
      }
    }
  }

  @Test
  void anOpenTransactionSurvivesTheDeathOfItsCoordinator() throws Exception {
    KafkaProducer<String, String> producer = producerOf("failover");
    begin(producer, "failover", "before");
    int coordinator =
        clients
            .admin()
            .describeTransactions(List.of("failover"))
            .description("failover")
            .get()
            .coordinatorId();
    cluster.brokers().kill(coordinator);
    try {
      producer.send(new ProducerRecord<>("failover", 0, "key", "after"));
      producer.commitTransaction();
      assertThat(committed("failover")).containsExactly("0:before", "1:after");
    } finally {
      cluster.brokers().start(coordinator);
      cluster.brokers().awaitSettled();
    }
  }
}
