// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.client.Acknowledged;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.DeleteTopicRequest;
import dev.almadia.v1.RegisterSchemaRequest;
import dev.almadia.v1.SchemaCheck;
import dev.almadia.v1.SchemaServiceGrpc;
import dev.almadia.v1.SchemaType;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A producer that lives as long as its application meets bad records and recreated topics. */
@Tag("integration")
class LiveProducerTest {
  @RegisterExtension static final AlmadiaExtension ALMADIA = AlmadiaExtension.oneBroker();

  private static final Duration HANG = Duration.ofMinutes(2);
  private static final ProducerOptions SMALL_BATCHES =
      ProducerOptions.defaults().withBatchBytes(200);

  private static void create(String name, int partitions, Compaction compaction) {
    Topic.Builder topic =
        Topic.newBuilder()
            .setTopic(name)
            .setPartitions(partitions)
            .setConfig(TopicConfig.newBuilder().setCompaction(compaction));
    ALMADIA.client().admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
  }

  private static void recreate(String name, int partitions) {
    ALMADIA.client().admin().deleteTopic(DeleteTopicRequest.newBuilder().setTopic(name).build());
    create(name, partitions, Compaction.COMPACTION_UNSPECIFIED);
  }

  /** Each partition has exactly these records, in the order of their sends. */
  private static void assertStoredOnceInOrder(List<CompletableFuture<Acknowledged>> sent) {
    Map<Integer, Long> next = new HashMap<>();
    for (CompletableFuture<Acknowledged> one : sent) {
      Acknowledged stored = one.join();
      assertThat(stored.offset()).isEqualTo(next.merge(stored.partition(), 1L, Long::sum) - 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 100_000})
  void recordsWithoutKeysFailAloneInACompactedTopic(int batchBytes) {
    String topic = "compact-" + batchBytes;
    create(topic, 3, Compaction.COMPACTION_ON);
    try (Producer producer =
        ALMADIA.client().producer(topic, ProducerOptions.defaults().withBatchBytes(batchBytes))) {
      var sent =
          IntStream.range(0, 300)
              .mapToObj(n -> producer.send(n % 7 == 1 ? null : "k" + n, "v"))
              .toList();
      assertThatThrownBy(() -> producer.flush(HANG))
          .hasMessageStartingWith("43 records have failed");

      assertStoredOnceInOrder(
          IntStream.range(0, 300).filter(n -> n % 7 != 1).mapToObj(sent::get).toList());
      for (int n = 1; n < 300; n += 7) {
        var failure = (AlmadiaException) sent.get(n).handle((stored, why) -> why).join();
        assertThat(failure.reason()).isEqualTo("KEY_REQUIRED");
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"200, true", "100000, true", "200, false"})
  void recordsThatMissTheirSchemaFailAlone(int batchBytes, boolean isIdempotent) {
    String topic = "checked-" + batchBytes + isIdempotent;
    createForIntegers(topic);
    ProducerOptions options = ProducerOptions.defaults().withBatchBytes(batchBytes);
    try (Producer producer =
        ALMADIA.client().producer(topic, isIdempotent ? options : options.withoutIdempotence())) {
      var sent =
          IntStream.range(0, 100)
              .mapToObj(n -> producer.send("k" + n, n % 17 < 2 ? "bad" : "" + n))
              .toList();
      assertThatThrownBy(() -> producer.flush(HANG))
          .hasMessageStartingWith("12 records have failed");

      for (int n : IntStream.range(0, 100).filter(n -> n % 17 < 2).toArray()) {
        var failure = (AlmadiaException) sent.get(n).handle((stored, why) -> why).join();
        assertThat(failure.reason()).isEqualTo("SCHEMA_MISMATCH");
        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      }
      assertStoredOnceInOrder(
          IntStream.range(0, 100).filter(n -> n % 17 >= 2).mapToObj(sent::get).toList());
    }
  }

  private static void createForIntegers(String name) {
    Topic.Builder topic = Topic.newBuilder().setTopic(name).setPartitions(3);
    topic.getConfigBuilder().setSchemaValue(SchemaCheck.SCHEMA_CHECK_PLAIN);
    ALMADIA.client().admin().createTopic(CreateTopicRequest.newBuilder().setTopic(topic).build());
    var request = RegisterSchemaRequest.newBuilder().setSubject(name + "-value");
    request
        .getSchemaBuilder()
        .setType(SchemaType.SCHEMA_TYPE_JSON)
        .setText("{\"type\":\"integer\"}");
    ManagedChannel channel =
        ManagedChannelBuilder.forTarget(ALMADIA.servers()).usePlaintext().build();
    try {
      SchemaServiceGrpc.newBlockingStub(channel).registerSchema(request.build());
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aProducerOutlivesItsTopicAndKeepsTheOrderOfEachKey() {
    create("again", 3, Compaction.COMPACTION_UNSPECIFIED);
    try (Producer producer = ALMADIA.client().producer("again", SMALL_BATCHES)) {
      for (int partitions : List.of(3, 1, 4, 4)) {
        var sent = IntStream.range(0, 100).mapToObj(n -> producer.send("k" + n % 10, "v")).toList();
        List<Acknowledged> stored = sent.stream().map(CompletableFuture::join).toList();
        for (int n = 10; n < 100; n++) {
          assertThat(stored.get(n).partition()).isEqualTo(stored.get(n - 10).partition());
          assertThat(stored.get(n).offset()).isGreaterThan(stored.get(n - 10).offset());
        }
        assertStoredOnceInOrder(
            sent.stream().sorted(Comparator.comparing(one -> one.join().offset())).toList());
        recreate("again", partitions);
      }
    }
  }

  @Test
  void soDoProducersWithoutIdempotenceAndThoseOfTransactions() {
    create("plain", 1, Compaction.COMPACTION_UNSPECIFIED);
    try (Producer producer =
        ALMADIA.client().producer("plain", SMALL_BATCHES.withoutIdempotence())) {
      for (int round = 0; round < 3; round++) {
        assertThat(producer.send("k", "v").join().offset()).isZero();
        try (var transaction = ALMADIA.client().transaction()) {
          transaction.send("plain", "k", "v");
          transaction.commit();
        }
        recreate("plain", 1);
      }
    }
  }
}
