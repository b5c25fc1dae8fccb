// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.BEFORE_LONG_POLL_ENDS;
import static dev.almadia.broker.Waits.LONG_POLL_MS;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.kafka.data.TestTopic.batches;
import static dev.almadia.kafka.data.TestTopic.numbered;
import static dev.almadia.kafka.data.TestTopic.only;
import static dev.almadia.kafka.data.TestTopic.partitions;
import static dev.almadia.kafka.data.TestTopic.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** The data APIs on one broker, request by request. */
@Tag("integration")
class DataApisTest {
  private static final int MIB = 1 << 20;

  private static KafkaCluster cluster;
  private RawClient client;
  private TestTopic topic;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect(TestInfo test) throws Exception {
    client = cluster.raw(1);
    topic = create(test.getTestMethod().orElseThrow().getName(), Map.of());
  }

  @AfterEach
  void disconnect() throws Exception {
    client.close();
  }

  @Test
  void everyVersionWritesReadsAndListsOffsets() throws Exception {
    int count = 0;
    for (short version : ApiKeys.PRODUCE.allVersions()) {
      assertThat(
              only(client.call(topic.produce(0, numbered(1, 0, count, 1)), version)).baseOffset())
          .isEqualTo(count++);
    }
    for (short version : ApiKeys.FETCH.allVersions()) {
      List<PartitionData> answers = partitions(client.call(topic.fetch(MIB, 0, 1, 0), version));
      assertThat(Twins.read(batches(answers.get(0)))).isEqualTo(values(0, count));
      assertThat(answers)
          .map(one -> Errors.forCode(one.errorCode()))
          .containsExactly(
              Errors.NONE, Errors.OFFSET_OUT_OF_RANGE, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }
    for (short version : ApiKeys.LIST_OFFSETS.allVersions()) {
      ListOffsetsResponseData response = client.call(topic.listOffsets(-1), version);
      assertThat(response.topics().get(0).partitions().get(0).offset()).isEqualTo(count);
    }
  }

  @Test
  void anEpochFromBeforeTheTopicEndsAtTheStartOfItsLog() throws Exception {
    topic.write(client, numbered(-1, -1, 0, 5));
    int epoch = topic.offsetAt(client, -1).leaderEpoch();

    assertThat(topic.endOfEpoch(client, epoch, -1).endOffset()).isEqualTo(5);
    assertThat(topic.endOfEpoch(client, epoch - 2, -1).endOffset()).isZero();
    assertThat(topic.endOfEpoch(client, 0, -1).endOffset())
        .as("some clients commit epoch 0")
        .isEqualTo(5);
    assertThat(topic.offsetAt(client, -2).leaderEpoch()).isEqualTo(-1);
  }

  @Test
  void aProduceRequestOfManyMegabytesIsServed() throws Exception {
    TestTopic wide = TestTopic.create(cluster.brokers().channel(1), "wide", 20, Map.of());
    MemoryRecords batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[900_000]));
    ProduceRequestData request = wide.produce(0, batch);
    request
        .topicData()
        .iterator()
        .next()
        .setPartitionData(
            IntStream.range(0, 20)
                .mapToObj(index ->
                    new ProduceRequestData.PartitionProduceData().setIndex(index).setRecords(batch))
                .toList());

    ProduceResponseData response = client.call(request);

    assertThat(response.responses().iterator().next().partitionResponses())
        .map(one -> Errors.forCode(one.errorCode()))
        .hasSize(20)
        .containsOnly(Errors.NONE);
  }

  @Test
  void aTopicCanAllowRecordsOfTenMebibytesOnAllPorts() throws Exception {
    var created =
        cluster
            .admin()
            .createTopics(
                List.of(
                    new NewTopic("large", 1, (short) 1)
                        .configs(Map.of("max.message.bytes", "10485760"))));
    TestTopic large = new TestTopic("large", created.topicId("large").get());
    SimpleRecord record = new SimpleRecord(Twins.TIME_MS, new byte[10 * MIB - 200]);
    MemoryRecords batch = MemoryRecords.withRecords(Compression.NONE, record);

    assertError(topic.write(client, batch).errorCode(), Errors.MESSAGE_TOO_LARGE);
    await().untilAsserted(() -> assertError(large.write(client, batch).errorCode(), Errors.NONE));

    assertThat(large.readAll(client, 0, MIB).equals(List.of(record))).isTrue();
    var reader = ConsumerServiceGrpc.newBlockingStub(cluster.brokers().channel(1));
    var fetch =
        FetchRequest.newBuilder()
            .setTopic("large")
            .setPosition(Position.newBuilder().setOffset(0))
            .build();
    assertThat(reader.withMaxInboundMessageSize(16 * MIB).fetch(fetch).getSerializedSize())
        .isGreaterThan(9 * MIB);
    var limit = new Metadata();
    limit.put(
        Metadata.Key.of("almadia-max-message-bytes", Metadata.ASCII_STRING_MARSHALLER),
        String.valueOf(4 * MIB));
    assertThatThrownBy(() ->
            reader.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(limit)).fetch(fetch))
        .hasMessageContaining("maximum receive message size");
  }

  @Test
  void overlappingRequestsKeepTheirOrderWhateverTheirCodec() throws Exception {
    List<RequestHeader> sent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      sent.add(
          client.send(
              topic.produce(
                  0,
                  MemoryRecords.withRecords(
                      Compression.of(CompressionType.forId(i % 5)).build(), values(i, 1).get(0))),
              13));
    }
    for (int i = 0; i < 100; i++) {
      assertThat(only(client.receive(sent.get(i))).baseOffset()).isEqualTo(i);
    }
    assertThat(topic.readAll(client, 0, 300)).isEqualTo(values(0, 100));
  }

  @Test
  void writesWithoutAcksOutliveTheirConnection() throws Exception {
    try (RawClient hasty = cluster.raw(1)) {
      ByteArrayOutputStream frames = new ByteArrayOutputStream();
      for (int i = 0; i < 500; i++) {
        byte[] frame =
            RawClient.encode(
                new RequestHeader(ApiKeys.PRODUCE, (short) 13, "", i),
                topic.produce(0, numbered(-1, -1, i, 1)).setAcks((short) 0));
        frames.write(ByteBuffer.allocate(4 + frame.length).putInt(frame.length).put(frame).array());
      }
      hasty.sendBytes(frames.toByteArray());
    }
    await().untilAsserted(() -> assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(500));
  }

  @Test
  void producerOlderThanItsTopicContinuesAtItsOldestBatch() throws Exception {
    // The retry of 12 may not start: 10 arrived in between.
    for (int sequence : List.of(12, 14, 14, 10, 12)) {
      assertError(
          topic.write(client, numbered(7, 0, sequence, 2)).errorCode(),
          Errors.NOT_LEADER_OR_FOLLOWER);
    }

    for (int sequence : List.of(10, 12, 10, 14)) {
      assertThat(topic.write(client, numbered(7, 0, sequence, 2)).baseOffset())
          .isEqualTo(sequence - 10);
    }
    assertError(
        topic.write(client, numbered(7, 0, 8, 2)).errorCode(), Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  }

  @Test
  void idempotentProducerGetsKafkasAnswers() throws Exception {
    var init = new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(1);
    long id = client.<InitProducerIdResponseData>call(init).producerId();
    assertThat(client.<InitProducerIdResponseData>call(init).producerId()).isGreaterThan(id);

    assertError(
        topic.write(client, numbered(id, 0, 2, 2)).errorCode(),
        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    for (int batches : List.of(4, 8)) {
      List<RequestHeader> sent = new ArrayList<>();
      for (int i = 0; i < batches; i++) {
        sent.add(client.send(topic.produce(0, numbered(id, 0, 2 * i, 2)), 13));
      }
      for (int i = 0; i < batches; i++) {
        assertThat(only(client.receive(sent.get(i))).baseOffset()).isEqualTo(2 * i);
      }
    }
    assertThat(topic.readAll(client, 0, MIB)).isEqualTo(values(0, 16));
    assertThat(topic.write(client, numbered(id, 1, 0, 1)).baseOffset()).isEqualTo(16);
    assertError(
        topic.write(client, numbered(id, 0, 16, 1)).errorCode(), Errors.INVALID_PRODUCER_EPOCH);
  }

  @Test
  void badWritesGetKafkasErrors() throws Exception {
    MemoryRecords good = numbered(1, 0, 0, 1);
    MemoryRecords flipped = numbered(1, 0, 0, 1);
    flipped.buffer().put(30, (byte) 1);
    TestTopic unknown = new TestTopic("unknown", new Uuid(1, 2));

    assertError(topic.write(client, flipped).errorCode(), Errors.CORRUPT_MESSAGE);
    assertError(topic.write(client, MemoryRecords.EMPTY).errorCode(), Errors.INVALID_RECORD);
    assertError(
        topic
            .write(
                client,
                MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[MIB])))
            .errorCode(),
        Errors.MESSAGE_TOO_LARGE);
    assertError(unknown.write(client, good).errorCode(), Errors.UNKNOWN_TOPIC_ID);
    assertError(
        only(client.call(unknown.produce(0, good), 12)).errorCode(),
        Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertError(
        only(client.call(topic.produce(-1, good))).errorCode(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertError(
        only(client.call(topic.produce(0, good).setAcks((short) 2))).errorCode(),
        Errors.INVALID_REQUIRED_ACKS);
    assertError(
        only(client.call(
                topic.produce(
                    0, Twins.batch(CompressionType.ZSTD, List.of(Record.getDefaultInstance()))),
                6))
            .errorCode(),
        Errors.UNSUPPORTED_COMPRESSION_TYPE);
    assertThat(topic.offsetAt(client, -1).offset()).isZero();
  }

  @Test
  void kafkasTopicSettingsApply() throws Exception {
    TestTopic compacted = create("compacted", Map.of("kafka.cleanup.policy", "compact"));
    assertThat(compacted.write(client, numbered(1, 0, 0, 2)).recordErrors())
        .map(BatchIndexAndErrorMessage::batchIndex)
        .containsExactly(0, 1);
    assertError(compacted.deleteBefore(client, 0).errorCode(), Errors.POLICY_VIOLATION);

    TestTopic recent = create("recent", Map.of("kafka.message.timestamp.before.max.ms", "1000"));
    assertError(recent.write(client, numbered(1, 0, 0, 1)).errorCode(), Errors.INVALID_TIMESTAMP);

    TestTopic stamped = create("stamped", Map.of("kafka.message.timestamp.type", "LogAppendTime"));
    long timeMs = stamped.write(client, numbered(1, 0, 0, 2)).logAppendTimeMs();
    assertThat(stamped.readAll(client, 0, MIB))
        .map(SimpleRecord::timestamp)
        .containsExactly(timeMs, timeMs);
    assertThat(stamped.offsetAt(client, -3))
        .extracting("offset", "timestamp")
        .containsExactly(0L, timeMs);
  }

  @Test
  void onlyTheFirstBatchOfAResponseExceedsTheLimits() throws Exception {
    int bytes = numbered(1, 0, 0, 1).sizeInBytes();
    for (int i = 0; i < 6; i++) {
      client.call(topic.produce(i % 2, numbered(1, 0, i / 2, 1)));
    }

    assertThat(counts(client.call(topic.fetch(1, 0, 0)))).containsExactly("0:1", "1:0");
    assertThat(counts(client.call(topic.fetch(1, 3, 0)))).containsExactly("0:0", "1:1");
    assertThat(counts(client.call(topic.fetch(MIB, 0, 0).setMaxBytes(4 * bytes + 1))))
        .containsExactly("0:3", "1:1");
  }

  @Test
  void fetchWaitsForItsMinimumOverAllPartitions() throws Exception {
    int bytes = numbered(1, 0, 0, 1).sizeInBytes();
    RequestHeader waiting =
        client.send(topic.fetch(MIB, 0, 0).setMinBytes(3 * bytes).setMaxWaitMs(LONG_POLL_MS), 18);
    try (RawClient writer = cluster.raw(1)) {
      for (int i = 0; i < 3; i++) {
        writer.call(topic.produce(i % 2, numbered(1, 0, i / 2, 1)));
      }
    }

    assertThat(counts(client.waitingAtMost(BEFORE_LONG_POLL_ENDS).receive(waiting)))
        .containsExactly("0:2", "1:1");
    assertThat(counts(client.call(topic.fetch(MIB, 1, 1).setMinBytes(MIB).setMaxWaitMs(10))))
        .containsExactly("0:1", "1:0");
  }

  @Test
  void sessionSendsOnlyChangesAndServesPartitionsInTurn() throws Exception {
    FetchResponseData full = client.call(topic.fetch(1, 0, 0).setSessionEpoch(0));
    var next = new FetchRequestData().setSessionId(full.sessionId());
    assertThat(counts(full)).containsExactly("0:0", "1:0");
    assertThat(counts(client.call(next.setSessionEpoch(1)))).isEmpty();

    client.call(topic.produce(0, numbered(1, 0, 0, 1)));
    client.call(topic.produce(1, numbered(1, 0, 0, 1)));
    assertThat(counts(client.call(next.setSessionEpoch(2)))).containsExactly("0:1", "1:0");
    assertThat(counts(client.call(next.setSessionEpoch(3)))).containsExactly("1:1");
    next.forgottenTopicsData()
        .add(new ForgottenTopic().setTopicId(topic.id()).setPartitions(List.of(0)));
    assertThat(counts(client.call(next.setSessionEpoch(4)))).containsExactly("1:1");

    assertError(
        client.<FetchResponseData>call(next).errorCode(), Errors.INVALID_FETCH_SESSION_EPOCH);
    assertError(
        client.<FetchResponseData>call(next.setSessionEpoch(5), 12).errorCode(),
        Errors.FETCH_SESSION_TOPIC_ID_ERROR);
    try (RawClient other = cluster.raw(1)) {
      assertError(other.<FetchResponseData>call(next).errorCode(), Errors.NONE);
      other.call(next.setSessionEpoch(-1));
      assertError(
          client.<FetchResponseData>call(next.setSessionEpoch(6)).errorCode(),
          Errors.FETCH_SESSION_ID_NOT_FOUND);
    }
  }

  @Test
  void sessionsShareALimitOfPartitions() {
    Map<String, Long> limits =
        Map.of(Bound.CALLS.setting().key(), 2L * 3 * FetchSession.PARTITION_BYTES);
    MemoryBounds memory =
        new MemoryBounds(1, new BrokerConfig.Memory(0, 0, 0, 0, 0, 1, 2L << 30, limits));
    FetchSession first = new FetchSession(memory.openReader("ann"));
    FetchSession second = new FetchSession(memory.openReader("ann"));
    FetchRequestData request = topic.fetch(1, 0, 0).setSessionEpoch(0);
    first.update(request, (short) 18, () -> 7);

    assertThat(second.update(request, (short) 18, () -> 8)).hasSize(2);
    assertThat(List.of(first.id(), second.id())).containsExactly(7, 0);
    first.close();
    assertThat(memory.usedBytes(Bound.CALLS)).isZero();
  }

  @Test
  void leaderEpochsAreCheckedAndFollowersAreRefused() throws Exception {
    topic.write(client, numbered(1, 0, 0, 3));
    int epoch = batches(topic.fetchOnce(client, 0, MIB)).firstBatch().partitionLeaderEpoch();

    assertThat(topic.endOfEpoch(client, epoch, epoch).endOffset()).isEqualTo(3);
    assertThat(topic.endOfEpoch(client, epoch + 1, epoch).endOffset()).isEqualTo(-1);
    assertError(
        topic.endOfEpoch(client, epoch, epoch + 1).errorCode(), Errors.UNKNOWN_LEADER_EPOCH);
    FetchRequestData stale = topic.fetch(MIB, 0);
    stale.topics().get(0).partitions().get(0).setCurrentLeaderEpoch(epoch - 1);
    assertThat(partitions(client.call(stale)).get(0))
        .extracting("errorCode", "currentLeader.leaderEpoch")
        .containsExactly(Errors.FENCED_LEADER_EPOCH.code(), epoch);
    assertError(
        partitions(client.call(topic.fetch(MIB, 0).setReplicaId(2), 12)).get(0).errorCode(),
        Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  @Test
  void timesZeroAndNoneKeepKafkasMeaning() throws Exception {
    assertThat(topic.offsetAt(client, -3).offset()).isEqualTo(-1);
    for (long timeMs : new long[] {-1, 0, 30, 20, 30}) {
      topic.write(
          client,
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(timeMs, new byte[1])));
    }

    for (long[] expected :
        new long[][] {{0, 1}, {1, 2}, {31, -1}, {-2, 0}, {-3, 2}, {-4, 0}, {-5, -1}, {-6, -1}}) {
      assertThat(topic.offsetAt(client, expected[0]).offset())
          .as("at %d", expected[0])
          .isEqualTo(expected[1]);
    }
    assertError(topic.offsetAt(client, -7).errorCode(), Errors.UNSUPPORTED_VERSION);
  }

  @Test
  void aResendIsRecognizedAfterMoreThanAThousandOtherProducers() throws Exception {
    long firstOffset = topic.write(client, numbered(1, 0, 0, 1)).baseOffset();
    for (int id = 2; id < 1_100; id++) {
      assertError(topic.write(client, numbered(id, 0, 0, 1)).errorCode(), Errors.NONE);
    }

    assertThat(topic.write(client, numbered(1, 0, 0, 1)).baseOffset()).isEqualTo(firstOffset);
  }

  @Test
  void theResetAfterAFetchOfRemovedRecordsEndsAtTheLogStartOnce() throws Exception {
    topic.write(client, numbered(1, 0, 0, 5));
    topic.deleteBefore(client, 3);

    assertError(topic.fetchOnce(client, 2, MIB).errorCode(), Errors.OFFSET_OUT_OF_RANGE);

    assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(3);
    assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(5);
  }

  @Test
  void aClientThatChoseItsNextOffsetOrReadBeyondTheEndGetsTheTrueEnd() throws Exception {
    topic.write(client, numbered(1, 0, 0, 5));
    topic.deleteBefore(client, 3);

    topic.fetchOnce(client, 2, MIB);
    topic.offsetAt(client, -2);
    assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(5);

    topic.fetchOnce(client, 2, MIB);
    topic.fetchOnce(client, 3, MIB);
    assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(5);

    topic.fetchOnce(client, 6, MIB);
    assertThat(topic.offsetAt(client, -1).offset()).isEqualTo(5);
  }

  @Test
  void deleteRecordsIsExactAndNeverGoesBack() throws Exception {
    topic.write(client, numbered(1, 0, 0, 5));

    assertError(topic.deleteBefore(client, 6).errorCode(), Errors.OFFSET_OUT_OF_RANGE);
    assertError(topic.deleteBefore(client, -2).errorCode(), Errors.OFFSET_OUT_OF_RANGE);
    assertThat(topic.deleteBefore(client, 3).lowWatermark()).isEqualTo(3);
    assertError(topic.fetchOnce(client, 2, MIB).errorCode(), Errors.OFFSET_OUT_OF_RANGE);
    assertThat(topic.deleteBefore(client, 1).lowWatermark()).isEqualTo(3);
    assertThat(topic.readAll(client, 3, MIB)).isEqualTo(values(3, 2));
    assertThat(topic.deleteBefore(client, -1).lowWatermark()).isEqualTo(5);
  }

  private static TestTopic create(String name, Map<String, String> labels) {
    return TestTopic.create(cluster.brokers().channel(1), name, 2, labels);
  }

  /** Each partition with its number of records. */
  private static List<String> counts(FetchResponseData response) {
    assertError(response.errorCode(), Errors.NONE);
    return partitions(response).stream()
        .map(one -> one.partitionIndex() + ":" + Twins.read(batches(one)).size())
        .toList();
  }

  private static void assertError(short code, Errors expected) {
    assertThat(Errors.forCode(code)).isEqualTo(expected);
  }
}
