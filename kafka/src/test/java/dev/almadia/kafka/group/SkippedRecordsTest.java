// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.group;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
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

/** A group with the default auto.offset.reset skips no record that the broker still has. */
@Tag("integration")
class SkippedRecordsTest {
  private static KafkaCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aGroupReadsAnAddedPartitionFromItsStart(String protocol) throws Exception {
    TopicPartition first = create("grown-" + protocol);
    commit(protocol, first);
    TopicPartition added = grow(first, 2);
    write(added, "a", "b");

    try (var consumer = consumer(protocol, Map.of("group.protocol", protocol))) {
      consumer.subscribe(List.of(first.topic()));

      assertThat(read(consumer, 2)).containsExactly("a", "b");
      await().until(() -> lagOf(protocol) == 2);
    }
  }

  @Test
  void aGroupWithoutOffsetsInTheTopicGetsNone() throws Exception {
    TopicPartition first = create("unread");
    commit("elsewhere", create("read"));
    TopicPartition added = grow(first, 2);

    try (var consumer = consumer("elsewhere", Map.of())) {
      assertThat(consumer.committed(Set.of(added)).get(added)).isNull();
    }
  }

  @Test
  void onlyPartitionsThatAreYoungerThanTheGroupsOffsetsInTheTopicCount() throws Exception {
    TopicPartition first = create("taken-up");
    commit("old", create("earlier"));
    TopicPartition before = grow(first, 2);
    commit("old", first);
    commit("young", first);
    TopicPartition after = grow(first, 3);
    commit("old", first);

    for (String group : List.of("old", "young")) {
      assertThat(
              cluster.admin().listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get())
          .containsEntry(after, new OffsetAndMetadata(0))
          .doesNotContainKey(before);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void anOvertakenGroupContinuesAtTheLogStart(String protocol) throws Exception {
    String name = "overtaken-" + protocol;
    overtake(name);

    try (var consumer = consumer(name, Map.of("group.protocol", protocol))) {
      consumer.subscribe(List.of(name));

      assertThat(read(consumer, 2)).containsExactly("b", "c");
    }
  }

  @Test
  void aConsumerWithoutAResetPolicyStillLearnsOfTheLoss() throws Exception {
    TopicPartition partition = overtake("careful");

    try (var consumer = consumer("careful", Map.of("auto.offset.reset", "none"))) {
      consumer.assign(List.of(partition));

      assertThatThrownBy(() -> read(consumer, 1)).isInstanceOf(OffsetOutOfRangeException.class);
    }
  }

  /** Makes a topic and a group of this name, and removes the record at the group's offset. */
  private static TopicPartition overtake(String name) throws Exception {
    TopicPartition partition = create(name);
    commit(name, partition);
    write(partition, "a", "b", "c");
    cluster.admin().deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1))).all().get();
    return partition;
  }

  private static TopicPartition create(String topic) throws Exception {
    cluster.admin().createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
    return new TopicPartition(topic, 0);
  }

  /** Returns the last partition. */
  private static TopicPartition grow(TopicPartition first, int count) throws Exception {
    cluster
        .admin()
        .createPartitions(Map.of(first.topic(), NewPartitions.increaseTo(count)))
        .all()
        .get();
    return new TopicPartition(first.topic(), count - 1);
  }

  private static void commit(String group, TopicPartition partition) throws Exception {
    cluster
        .admin()
        .alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(0)))
        .all()
        .get();
  }

  private static void write(TopicPartition to, String... values) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            cluster.clientConfig(), new StringSerializer(), new StringSerializer())) {
      for (String value : values) {
        producer.send(new ProducerRecord<>(to.topic(), to.partition(), null, value)).get();
      }
    }
  }

  private static KafkaConsumer<String, String> consumer(String group, Map<String, Object> more) {
    Map<String, Object> config = cluster.clientConfig();
    config.putAll(Map.of("group.id", group, "enable.auto.commit", false, "fetch.max.wait.ms", 20));
    config.putAll(more);
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  private static List<String> read(KafkaConsumer<String, String> consumer, int count) {
    List<String> values = new ArrayList<>();
    await()
        .pollInSameThread()
        .until(() -> {
          consumer.poll(Duration.ofMillis(10)).forEach(record -> values.add(record.value()));
          return values.size() >= count;
        });
    return values;
  }

  private static long lagOf(String group) {
    return GroupServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
        .getGroup(GetGroupRequest.newBuilder().setGroup(group).setIncludeLag(true).build())
        .getGroup()
        .getPartitionsList()
        .stream()
        .mapToLong(partition -> partition.getLag().getRecords())
        .sum();
  }
}
