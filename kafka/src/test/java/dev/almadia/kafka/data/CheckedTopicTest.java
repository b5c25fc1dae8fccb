// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.server.TextCall;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's clients on topics whose values are JSON integers with the schema id 1. */
@Tag("integration")
class CheckedTopicTest {
  private static final String VALIDATION = "confluent.value.schema.validation";
  private static final String PREFIX = "\0\0\0\0\1";

  private static KafkaCluster cluster;
  private static Clients clients;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
    clients = new Clients(cluster.clientConfig());
  }

  @AfterAll
  static void stop() {
    clients.close();
    cluster.close();
  }

  private static String call(String rpc, String request) {
    String answer = new TextCall(cluster.brokers().channel(1), rpc, request).first();
    assertThat(answer).startsWith("OK");
    return answer;
  }

  private static TestTopic create(String name, Map<String, String> labels) {
    call(
        "RegisterSchema",
        "subject: '%s-value' schema {type: SCHEMA_TYPE_JSON text: '{\"type\":\"integer\"}'}"
            .formatted(name));
    return TestTopic.create(cluster.brokers().channel(1), name, 1, labels);
  }

  private static void check(String topic, String check) {
    call(
        "UpdateTopic",
        "topic {topic: '%s' config {schema_value: SCHEMA_CHECK_%s}} update_mask {paths: 'config'}"
            .formatted(topic, check));
  }

  private static TestTopic checked(String name) {
    TestTopic topic = create(name, Map.of());
    check(name, "CONTENT");
    return topic;
  }

  private static void set(String topic, String name, String value) throws Exception {
    var edit = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    cluster.admin().incrementalAlterConfigs(Map.of(resource(topic), List.of(edit))).all().get();
  }

  private static ConfigResource resource(String topic) {
    return new ConfigResource(ConfigResource.Type.TOPIC, topic);
  }

  /** Kafka's config, and the topic's setting. */
  private static String shown(String topic) throws Exception {
    ConfigEntry entry =
        cluster
            .admin()
            .describeConfigs(List.of(resource(topic)))
            .all()
            .get()
            .get(resource(topic))
            .get(VALIDATION);
    String described = call("GetTopic", "topic: '" + topic + "'");
    return (entry == null ? "absent" : entry.value())
        + " "
        + Stream.of("ID", "CONTENT", "PLAIN")
            .filter(check -> described.contains("schema_value: SCHEMA_CHECK_" + check))
            .findAny()
            .orElse("OFF");
  }

  private static SimpleRecord[] records(String... values) {
    return Stream.of(values)
        .map(value -> new SimpleRecord(value.getBytes(StandardCharsets.UTF_8)))
        .toArray(SimpleRecord[]::new);
  }

  @Test
  void confluentsConfigsSetTheCheckOfIdsAndKeepAStricterOne() throws Exception {
    Map<String, String> both =
        Map.of(VALIDATION, "true", "confluent.key.schema.validation", "true");
    cluster
        .admin()
        .createTopics(List.of(new NewTopic("configs", 1, (short) 1).configs(both)))
        .all()
        .get();
    assertThat(shown("configs")).isEqualTo("true ID");
    assertThat(call("GetTopic", "topic: 'configs'")).contains("schema_key: SCHEMA_CHECK_ID");

    check("configs", "CONTENT");
    set("configs", VALIDATION, "true");
    assertThat(shown("configs")).isEqualTo("true CONTENT");

    set("configs", VALIDATION, "false");
    assertThat(shown("configs")).isEqualTo("false OFF");

    check("configs", "PLAIN");
    set("configs", "retention.ms", "100000");
    assertThat(shown("configs")).isEqualTo("false PLAIN");
  }

  @Test
  void aStrategyIsAcceptedOnlyIfTheChecksFollowIt() throws Exception {
    String name = "confluent.value.subject.name.strategy";
    String byTopic = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
    create("strategy", Map.of());
    set("strategy", name, byTopic);
    assertThatThrownBy(() -> set("strategy", name, byTopic.replace("Topic", "Record")))
        .hasMessageContaining("schema.value.subject");

    call(
        "UpdateTopic",
        "topic {topic: 'strategy' config {schema_value_subject: 'a.*'}} update_mask {paths: 'config'}");
    set("strategy", "retention.ms", "100000");
    assertThatThrownBy(() -> set("strategy", name, byTopic))
        .hasMessageContaining("no other subject");
  }

  @Test
  void aLabelOfAnEarlierVersionChecksNothingUntilItIsSetAgain() throws Exception {
    create("label", Map.of("kafka." + VALIDATION, "true"));
    assertThat(shown("label")).isEqualTo("false OFF");

    set("label", "retention.ms", "100000");
    assertThat(shown("label")).isEqualTo("false OFF");

    set("label", VALIDATION, "true");
    assertThat(shown("label")).isEqualTo("true ID");
  }

  @Test
  void eachBadRecordHasItsIndexAndText() throws Exception {
    TestTopic topic = checked("errors");
    try (RawClient client = cluster.raw(1)) {
      var answer =
          topic.write(
              client,
              MemoryRecords.withRecords(
                  Compression.NONE, records(PREFIX + 1, "2", PREFIX + 3, PREFIX + "{}")));

      assertThat(answer.errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
      assertThat(answer.errorMessage()).startsWith("One or more records have been rejected");
      assertThat(answer.recordErrors())
          .extracting(error -> error.batchIndex())
          .containsExactly(1, 3);
      assertThat(answer.recordErrors().get(0).batchIndexErrorMessage()).contains("names no schema");
      assertThat(answer.recordErrors().get(1).batchIndexErrorMessage())
          .endsWith("(errors-value version 1, id 1)");
    }
  }

  @Test
  void batchesKeepTheirOrderWhereverTheyAreChecked() throws Exception {
    TestTopic topic = create("order", Map.of());
    check("order", "ID");
    try (RawClient client = cluster.raw(1)) {
      List<RequestHeader> sent = new ArrayList<>();
      for (int n = 0; n < 30; n++) {
        // On the pool, after a catch-up, and on the event loop.
        String value = List.of(PREFIX + "1".repeat(50_000), "\0\0\0\0\7", PREFIX + n).get(n % 3);
        MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, records(value));
        sent.add(client.send(topic.produce(0, batch), ApiKeys.PRODUCE.latestVersion()));
      }
      int offset = 0;
      for (int n = 0; n < 30; n++) {
        assertThat(TestTopic.only(client.<ProduceResponseData>receive(sent.get(n))).baseOffset())
            .isEqualTo(n % 3 == 1 ? -1 : offset++);
      }
    }
  }

  @Test
  void aResendFromBeforeTheCheckGetsItsOffset() throws Exception {
    TestTopic topic = create("resent", Map.of());
    try (RawClient client = cluster.raw(1)) {
      topic.write(client, TestTopic.numbered(7, 0, 0, 2));
      topic.write(client, TestTopic.numbered(7, 0, 2, 2));

      check("resent", "ID");

      assertThat(topic.write(client, TestTopic.numbered(7, 0, 2, 2)).baseOffset()).isEqualTo(2);
      for (MemoryRecords batch :
          List.of(
              TestTopic.numbered(7, 0, 4, 1),
              TestTopic.numbered(7, 0, 2, 3),
              TestTopic.numbered(7, 1, 0, 2))) {
        assertThat(topic.write(client, batch).errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "lz4"})
  void anIdempotentProducerGoesOnAfterARefusedBatch(String codec) throws Exception {
    checked(codec);
    KafkaProducer<String, String> producer =
        clients.producer("compression.type", codec, "batch.size", 0);

    List<Future<?>> sent = new ArrayList<>();
    for (int n = 0; n < 15; n++) {
      // Two short records would share a batch, and its fate.
      String value = (n % 5 == 0 ? "bad" : PREFIX + n) + " ".repeat(200);
      sent.add(producer.send(new ProducerRecord<>(codec, value)));
    }
    producer.flush();

    for (int n = 0; n < 15; n += 5) {
      assertThatThrownBy(sent.get(n)::get).hasCauseInstanceOf(InvalidRecordException.class);
    }
    assertThat(clients.read(codec))
        .extracting(line -> line.substring(line.indexOf(PREFIX) + PREFIX.length()).strip())
        .isEqualTo(
            IntStream.range(0, 15).filter(n -> n % 5 > 0).mapToObj(String::valueOf).toList());
  }

  @Test
  void aTransactionWithABadRecordCanBeAborted() throws Exception {
    checked("aborted");
    KafkaProducer<String, String> producer = clients.transactional("checked");
    producer.beginTransaction();
    assertThatThrownBy(producer.send(new ProducerRecord<>("aborted", "bad"))::get)
        .hasCauseInstanceOf(InvalidRecordException.class);
    producer.abortTransaction();

    producer.beginTransaction();
    Future<?> good = producer.send(new ProducerRecord<>("aborted", PREFIX + 1));
    producer.commitTransaction();
    assertThat(good.get()).isNotNull();
  }
}
