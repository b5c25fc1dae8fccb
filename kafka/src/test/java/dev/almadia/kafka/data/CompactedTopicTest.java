// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.HANG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.GetTopicRequest;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own clients on compacted topics. */
@Tag("integration")
class CompactedTopicTest {
  private static final int RECORDS = 60;
  private static final int KEYS = 7;
  private static KafkaCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void create(String topic, Map<String, String> config) throws Exception {
    cluster
        .admin()
        .createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(config)))
        .all()
        .get();
  }

  private static KafkaProducer<String, String> producer(String codec) {
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(Map.of("compression.type", codec, "linger.ms", 10_000));
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics() {
    return TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
  }

  private static TopicConfig configOf(String topic) {
    return topics()
        .getTopic(GetTopicRequest.newBuilder().setTopic(topic).build())
        .getTopic()
        .getConfig();
  }

  /** Every fourth record has a key of its own, so each batch keeps some and loses some. */
  private static String keyOf(int offset) {
    return offset % 4 == 1 ? "own " + offset : "key " + offset % KEYS;
  }

  @ParameterizedTest
  @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
  void consumersAndTimeSearchesPassTheGapsInsideBatches(String codec) throws Exception {
    create(codec, Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "0"));
    Map<String, Long> newest = new HashMap<>();
    try (var producer = producer(codec)) {
      for (int offset = 0; offset < RECORDS; offset++) {
        var unused =
            producer.send(
                new ProducerRecord<>(
                    codec, 0, Twins.TIME_MS + offset, keyOf(offset), "value " + offset));
        newest.put(keyOf(offset), (long) offset);
        if (offset % 10 == 9) {
          producer.flush();
        }
      }
    }
    TreeSet<Long> kept = new TreeSet<>(newest.values());

    assertThat(
            topics()
                .compactPartition(CompactPartitionRequest.newBuilder().setTopic(codec).build())
                .getRemovedRecords())
        .isEqualTo(RECORDS - kept.size());

    TopicPartition partition = new TopicPartition(codec, 0);
    Map<String, Object> config = cluster.clientConfig();
    config.put("fetch.max.wait.ms", 10);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      for (long from : List.of(0L, 10L, 18L, 19L, 59L)) {
        consumer.seek(partition, from);
        List<Long> offsets = new ArrayList<>();
        while (consumer.position(partition) < RECORDS) {
          for (var record : consumer.poll(HANG)) {
            assertThat(List.of(record.key(), record.value(), record.timestamp()))
                .isEqualTo(
                    List.of(
                        keyOf((int) record.offset()),
                        "value " + record.offset(),
                        Twins.TIME_MS + record.offset()));
            offsets.add(record.offset());
          }
        }
        assertThat(offsets).containsExactlyElementsOf(kept.tailSet(from));
        assertThat(
                consumer
                    .offsetsForTimes(Map.of(partition, Twins.TIME_MS + from))
                    .get(partition)
                    .offset())
            .isEqualTo(kept.ceiling(from));
      }
    }
    assertThat(
            ConsumerServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
                .getLatest(
                    GetLatestRequest.newBuilder()
                        .setTopic(codec)
                        .setKey(ByteString.copyFromUtf8("own 13"))
                        .build())
                .getRecord()
                .getValue()
                .toStringUtf8())
        .isEqualTo("value 13");
  }

  @Test
  void aRecordWithoutAKeyIsInvalid() throws Exception {
    create("keyed", Map.of("cleanup.policy", "compact"));
    try (var producer = producer("lz4")) {
      var sent = producer.send(new ProducerRecord<>("keyed", "value"));
      producer.flush();
      assertThatThrownBy(sent::get).hasCauseInstanceOf(InvalidRecordException.class);
    }
  }

  @Test
  void retentionAppliesOnlyIfThePolicyAlsoDeletes() throws Exception {
    create(
        "only",
        Map.of("cleanup.policy", "compact", "retention.ms", "60000", "delete.retention.ms", "5"));
    create("both", Map.of("cleanup.policy", "compact,delete", "retention.ms", "60000"));

    assertThat(configOf("only").getRetentionTimeMs()).isEqualTo(-1);
    assertThat(configOf("only").getCompactionDeletesMs()).isEqualTo(5);
    assertThat(configOf("both").getRetentionTimeMs()).isEqualTo(60_000);
    assertThat(configOf("both").getCompaction()).isEqualTo(Compaction.COMPACTION_ON);
  }
}
