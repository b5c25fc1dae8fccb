// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.kafka.api.KeyedRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.requests.ResponseHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requests whose keys have one hash code get complete answers. A handler that fills its response
 * without {@link KeyedRows} needs 40 billion probes for them, so its client gives up.
 */
@Tag("integration")
class CollidingKeysTest {
  /** Kafka's collections grow at 6,142 rows. */
  private static final int COUNT = 6_200;

  /** No topic or group can have these names, so the broker answers without a write. */
  private static final List<String> NAMES =
      IntStream.range(0, COUNT).mapToObj(CollidingKeysTest::nameOf).toList();

  /** Too short for so many probes, and far more than a sound handler needs. */
  private static final Duration ANSWER_WAIT = Duration.ofMinutes(1);

  private static KafkaCluster cluster;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
    cluster.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
    cluster
        .admin()
        .alterConsumerGroupOffsets(
            "billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
        .all()
        .get();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** "Aa" and "BB" have the same hash code. */
  private static String nameOf(int number) {
    return "\n" + Integer.toBinaryString(number | 1 << 13).replace("0", "Aa").replace("1", "BB");
  }

  /** Reads the response by its schema, because Kafka's generated readers have the same fault. */
  private static Struct call(ApiMessage request, int version) throws IOException {
    try (RawClient client = cluster.raw(1).waitingAtMost(ANSWER_WAIT)) {
      ApiKeys api = client.send(request, version).apiKey();
      ByteBuffer frame = client.receiveFrame();
      ResponseHeader.parse(frame, api.responseHeaderVersion((short) version));
      return api.messageType.responseSchemas()[version].read(frame);
    }
  }

  private static List<Object> column(Struct response, String rows, String field) {
    return Arrays.stream((Object[]) response.get(rows))
        .map(row -> ((Struct) row).get(field))
        .toList();
  }

  @Test
  void deleteGroupsAnswersForEachName() throws IOException {
    Struct response = call(new DeleteGroupsRequestData().setGroupsNames(NAMES), 2);

    assertThat(column(response, "results", "group_id")).isEqualTo(NAMES);
  }

  @Test
  void deleteGroupsRefusesTooManyNames() throws IOException {
    List<String> names = Collections.nCopies(160_001, "same");

    Struct response = call(new DeleteGroupsRequestData().setGroupsNames(names), 1);

    assertThat(column(response, "results", "error_code"))
        .isEqualTo(Collections.nCopies(names.size(), Errors.INVALID_REQUEST.code()));
  }

  @Test
  void offsetDeleteAnswersForEachTopic() throws IOException {
    var request = new OffsetDeleteRequestData().setGroupId("billing");
    var topics = NAMES.stream().map(name -> new OffsetDeleteRequestTopic().setName(name)).toList();
    topics.forEach(topic -> topic.partitions().add(new OffsetDeleteRequestPartition()));
    KeyedRows.fillByName(
        request.topics(),
        topics,
        OffsetDeleteRequestTopic::name,
        OffsetDeleteRequestTopic::setName);

    assertThat(column(call(request, 0), "topics", "name")).isEqualTo(NAMES);
  }

  @Test
  void offsetDeleteAnswersForEachPartition() throws IOException {
    // These numbers share one slot while the collection has 12,287.
    List<Integer> numbers = IntStream.range(0, COUNT).mapToObj(i -> 1 + i * 12_287).toList();
    var topic = new OffsetDeleteRequestTopic().setName("orders");
    numbers.forEach(number ->
        topic.partitions().add(new OffsetDeleteRequestPartition().setPartitionIndex(number)));
    var request = new OffsetDeleteRequestData().setGroupId("billing");
    request.topics().add(topic);

    Struct answered = (Struct) ((Object[]) call(request, 0).get("topics"))[0];

    assertThat(column(answered, "partitions", "partition_index")).isEqualTo(numbers);
  }

  @ParameterizedTest
  @ValueSource(shorts = {-1, 7})
  void produceAnswersForEachTopicWhateverItsAcks(short acks) throws IOException {
    var request = new ProduceRequestData().setAcks(acks);
    var topics = NAMES.stream().map(name -> new TopicProduceData().setName(name)).toList();
    KeyedRows.fillByName(
        request.topicData(), topics, TopicProduceData::name, TopicProduceData::setName);

    assertThat(column(call(request, 12), "responses", "name")).isEqualTo(NAMES);
  }

  @Test
  void offsetForLeaderEpochAnswersForEachTopic() throws IOException {
    var request = new OffsetForLeaderEpochRequestData();
    var topics = NAMES.stream().map(name -> new OffsetForLeaderTopic().setTopic(name)).toList();
    KeyedRows.fillByName(
        request.topics(), topics, OffsetForLeaderTopic::topic, OffsetForLeaderTopic::setTopic);

    assertThat(column(call(request, 4), "topics", "topic")).isEqualTo(NAMES);
  }

  @Test
  void deleteRecordsAnswersForEachTopic() throws IOException {
    var topics = NAMES.stream().map(name -> new DeleteRecordsTopic().setName(name)).toList();

    Struct response = call(new DeleteRecordsRequestData().setTopics(topics), 2);

    assertThat(column(response, "topics", "name")).isEqualTo(NAMES);
  }

  @Test
  void createTopicsAnswersForEachName() throws IOException {
    var request = new CreateTopicsRequestData();
    var topics = NAMES.stream().map(name -> new CreatableTopic().setName(name)).toList();
    KeyedRows.fillByName(request.topics(), topics, CreatableTopic::name, CreatableTopic::setName);

    assertThat(column(call(request, 7), "topics", "name")).isEqualTo(NAMES);
  }

  /** Old versions write partition numbers and the lengths of arrays in the same form. */
  @ParameterizedTest
  @ValueSource(ints = {4, 7})
  void createTopicsRefusesCollidingPartitionNumbers(int version) throws IOException {
    // Sized for this many rows, a collection has one slot for these numbers.
    int count = 20_000;
    Struct response =
        call(assigned(IntStream.range(0, count).map(i -> i * (2 * count + 1))), version);

    assertThat(column(response, "topics", "error_code"))
        .containsExactly(Errors.INVALID_REPLICA_ASSIGNMENT.code());
  }

  @Test
  void createTopicsTakesAssignmentsInAnyOrder() throws IOException {
    Struct response = call(assigned(IntStream.of(2, 0, 1)), 7);

    assertThat(column(response, "topics", "num_partitions")).containsExactly(3);
  }

  private static CreateTopicsRequestData assigned(IntStream partitions) {
    var topic =
        new CreatableTopic()
            .setName("assigned")
            .setNumPartitions(-1)
            .setReplicationFactor((short) -1);
    KeyedRows.fillByNumber(
        topic.assignments(),
        partitions
            .mapToObj(number ->
                new CreatableReplicaAssignment().setPartitionIndex(number).setBrokerIds(List.of(1)))
            .toList(),
        CreatableReplicaAssignment::partitionIndex,
        CreatableReplicaAssignment::setPartitionIndex);
    var request = new CreateTopicsRequestData().setValidateOnly(true);
    request.topics().add(topic);
    return request;
  }

  @Test
  void deleteTopicsAnswersForEachName() throws IOException {
    Struct response = call(new DeleteTopicsRequestData().setTopicNames(NAMES), 5);

    assertThat(column(response, "responses", "name")).isEqualTo(NAMES);
  }

  @Test
  void metadataAnswersForEachName() throws IOException {
    var topics = NAMES.stream().map(name -> new MetadataRequestTopic().setName(name)).toList();

    Struct response = call(new MetadataRequestData().setTopics(topics), 12);

    assertThat(column(response, "topics", "name")).isEqualTo(NAMES);
  }

  /** The rows of unknown ids have no names, so all have the same key. */
  @ParameterizedTest
  @CsvSource({"11, INVALID_REQUEST", "12, UNKNOWN_TOPIC_ID"})
  void metadataAnswersForEachUnknownId(int version, Errors error) throws IOException {
    var topics =
        IntStream.range(0, COUNT)
            .mapToObj(i -> new MetadataRequestTopic().setName(null).setTopicId(new Uuid(7, i)))
            .toList();

    Struct response = call(new MetadataRequestData().setTopics(topics), version);

    assertThat(column(response, "topics", "error_code"))
        .isEqualTo(Collections.nCopies(COUNT, error.code()));
  }
}
