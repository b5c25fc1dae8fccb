// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static dev.almadia.kafka.data.TestTopic.batches;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.Codecs;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.AtomicPart;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.Codec;
import dev.almadia.v1.ConsumeCredit;
import dev.almadia.v1.ConsumeOpen;
import dev.almadia.v1.ConsumeRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Filter;
import dev.almadia.v1.GetGroupRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Header;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceAtomicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Every reader over one log with Kafka batches and record sets in all codecs, and with
 * transactions.
 */
@Tag("integration")
class BothFormsTest {
  private static final int PER_BATCH = 7;
  private static final List<Codec> CODECS =
      List.of(Codec.CODEC_GZIP, Codec.CODEC_LZ4, Codec.CODEC_ZSTD);
  private static final List<Record> RECORDS = Twins.random(new Random(3), 12 * PER_BATCH);

  private static KafkaCluster cluster;
  private static ManagedChannel channel;
  private static RawClient client;
  private static TestTopic topic;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
    channel = cluster.brokers().channel(1);
    client = cluster.raw(1);
    topic = filled("mixed");
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    cluster.close();
  }

  /** Kafka writes the even batches, gRPC the odd ones; the last two of those are transactions. */
  private static TestTopic filled(String name) throws IOException {
    TestTopic made = TestTopic.create(channel, name, 1, Map.of());
    for (int i = 0; i < 6; i++) {
      made.write(client, kafkaBatch(i));
      RecordSet set = Twins.set(part(2 * i + 1));
      RecordBatch.Builder batch = RecordBatch.newBuilder().setRecords(set);
      if (i % 4 > 0) {
        Codec codec = CODECS.get(i % 4 - 1);
        batch
            .getCompressedBuilder()
            .setCodec(codec)
            .setRecordCount(PER_BATCH)
            .setUncompressedBytes(set.getSerializedSize())
            .setData(
                ByteString.copyFrom(
                    Codecs.compress(codec, set.toByteArray(), 0, set.getSerializedSize())));
      }
      if (i < 4) {
        made.writeByGrpc(channel, batch);
      } else {
        var transactions = TransactionServiceGrpc.newBlockingStub(channel);
        transactions.produceAtomic(
            ProduceAtomicRequest.newBuilder()
                .addParts(AtomicPart.newBuilder().setTopic(name).setPartition(0).setBatch(batch))
                .build());
        ByteString neverCommitted =
            transactions
                .beginTransaction(BeginTransactionRequest.getDefaultInstance())
                .getTransaction();
        ProducerServiceGrpc.newBlockingStub(channel)
            .produce(
                ProduceRequest.newBuilder()
                    .setTopic(name)
                    .setBatch(batch)
                    .setTransaction(neverCommitted)
                    .build());
      }
    }
    return made;
  }

  private static MemoryRecords kafkaBatch(int number) {
    return Twins.batch(CompressionType.forId(number % 5), part(2 * number));
  }

  private static List<Record> part(int number) {
    return RECORDS.subList(number * PER_BATCH, (number + 1) * PER_BATCH);
  }

  private static List<Record> from(int offset) {
    return RECORDS.subList(offset, RECORDS.size());
  }

  @Test
  void kafkaGetsItsBatchesAsTheyWereSent() throws Exception {
    for (int i = 0; i < 6; i++) {
      assertThat(batches(topic.fetchOnce(client, 2L * i * PER_BATCH + 3, 1)).buffer().position(16))
          .isEqualTo(kafkaBatch(i).buffer().position(16));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 9_000, 1 << 20})
  void bothFetchesReadFromInsideEachForm(int bytesMax) throws Exception {
    for (int offset : List.of(0, 59, 66, 82)) {
      assertThat(topic.readAll(client, offset, bytesMax)).isEqualTo(Twins.simple(from(offset)));
      assertThat(fetchAll(request(offset).setMaxBytes(bytesMax))).isEqualTo(from(offset));
    }
  }

  @Test
  void fetchKeepsItsLimitsAndNeverSendsKafkasCompression() {
    assertThat(recordsOf(fetch(request(16).setMaxRecords(3)).getBatchesList()))
        .isEqualTo(RECORDS.subList(16, 19));
    assertThat(fetchAll(request(3).setEndOffset(30))).isEqualTo(RECORDS.subList(3, 30));
    assertThat(
            recordsOf(
                fetch(request(14).setEndOffset(21).addAllAcceptCodecs(CODECS)).getBatchesList()))
        .isEqualTo(part(2));
  }

  @Test
  void filtersSeeKeysAndHeaders() throws Exception {
    Filter empty = Filter.newBuilder().addHeaders(Header.newBuilder().setKey("a")).build();
    assertThat(fetchAll(request(0).setFilter(empty)))
        .isNotEmpty()
        .isEqualTo(
            RECORDS.stream()
                .filter(record ->
                    record.getHeadersList().stream()
                        .anyMatch(
                            header -> header.getKey().equals("a") && header.getValue().isEmpty()))
                .toList());

    TestTopic keyed = TestTopic.create(channel, "keyed", 1, Map.of());
    List<Record> all =
        List.of(RECORDS.get(0).toBuilder().setKey(ByteString.copyFromUtf8("key")).build());
    keyed.write(client, Twins.batch(CompressionType.NONE, all));
    keyed.write(client, kafkaBatch(2));
    assertThat(
            fetchAll(
                request(0)
                    .setTopic("keyed")
                    .setFilter(Filter.newBuilder().setKeyPrefix(ByteString.copyFromUtf8("ke")))))
        .isEqualTo(all);
  }

  @Test
  void timeSearchesAgreeWithAScanWhereverTheLogStarts() throws Exception {
    TestTopic trimmed = filled("searched");
    for (int start : List.of(0, 17, 38, 66, 73)) {
      trimmed.deleteBefore(client, start);
      long highestMs = 0;
      int highestAt = start;
      for (int offset = start; offset < RECORDS.size(); offset++) {
        long timeMs = RECORDS.get(offset).getTimestampMs();
        if (timeMs > highestMs) {
          assertThat(trimmed.offsetAt(client, highestMs + 1))
              .extracting("offset", "timestamp")
              .containsExactly((long) offset, timeMs);
          assertThat(
                  fetch(
                          request(0)
                              .setTopic("searched")
                              .setPosition(Position.newBuilder().setTimestampMs(highestMs + 1)))
                      .getBatches(0)
                      .getFirstOffset())
              .isEqualTo(offset);
          highestMs = timeMs;
          highestAt = offset;
        }
      }
      assertThat(trimmed.offsetAt(client, -3).offset()).isEqualTo(highestAt);
      assertThat(trimmed.offsetAt(client, highestMs + 1).offset()).isEqualTo(-1);
    }
  }

  @Test
  void subscribeReadsAll() {
    List<StoredBatch> batches = new ArrayList<>();
    ConsumerServiceGrpc.newBlockingStub(channel)
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic("mixed")
                .addPartitions(0)
                .addStartOffsets(0)
                .addStopOffsets(RECORDS.size())
                .build())
        .forEachRemaining(response -> batches.addAll(response.getRecords().getBatchesList()));

    assertThat(recordsOf(batches)).isEqualTo(RECORDS);
  }

  @Test
  void consumeReadsAllAndItsGroupHasALag() throws Exception {
    var call = ConsumerServiceGrpc.newBlockingV2Stub(channel).withDeadlineAfter(HANG).consume();
    call.write(
        ConsumeRequest.newBuilder()
            .setOpen(
                ConsumeOpen.newBuilder()
                    .setGroup("readers")
                    .addTopics("mixed")
                    .setPartitionCreditBytes(1 << 20))
            .build());
    call.write(
        ConsumeRequest.newBuilder()
            .setCredit(ConsumeCredit.newBuilder().setRecords(1_000).setBytes(1 << 20))
            .build());
    List<Record> records = new ArrayList<>();
    while (records.size() < RECORDS.size()) {
      records.addAll(recordsOf(call.read().getRecords().getBatchesList()));
    }

    assertThat(records).isEqualTo(RECORDS);
    assertThat(
            GroupServiceGrpc.newBlockingStub(channel)
                .getGroup(
                    GetGroupRequest.newBuilder().setGroup("readers").setIncludeLag(true).build())
                .getGroup()
                .getPartitions(0)
                .getLag()
                .getBytes())
        .isPositive();
    call.cancel("done", null);
  }

  @Test
  void httpRouteGivesLinesThatReadBackTheSame() throws Exception {
    URI uri =
        URI.create(
            "http://127.0.0.1:"
                + cluster.brokers().broker(1).httpPort()
                + "/v1/topics/mixed/records?from=start");
    TestTopic copy = TestTopic.create(channel, "copy", 1, Map.of());
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    String lines =
        http.send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString()).body();
    http.send(
        HttpRequest.newBuilder(uri.resolve("../copy/records"))
            .header("content-type", "application/x-ndjson")
            .POST(HttpRequest.BodyPublishers.ofString(lines))
            .build(),
        HttpResponse.BodyHandlers.discarding());

    assertThat(copy.readAll(client, 0, 1 << 20)).isEqualTo(Twins.simple(RECORDS));
  }

  @Test
  void trimAndRetentionRemoveBothForms() throws Exception {
    TestTopic aging = filled("aging");
    var topics = TopicServiceGrpc.newBlockingStub(channel);
    assertThat(
            topics
                .trimPartition(
                    TrimPartitionRequest.newBuilder().setTopic("aging").setBeforeOffset(17).build())
                .getLogStartOffset())
        .isEqualTo(14);
    aging.deleteBefore(client, 17);

    topics.updateTopic(
        UpdateTopicRequest.newBuilder()
            .setTopic(
                Topic.newBuilder()
                    .setTopic("aging")
                    .setConfig(TopicConfig.newBuilder().setRetentionRecords(10)))
            .setUpdateMask(FieldMask.newBuilder().addPaths("config.retention_records"))
            .build());

    await().until(() -> aging.offsetAt(client, -2).offset() == 70);
    assertThat(aging.readAll(client, 70, 1 << 20)).isEqualTo(Twins.simple(from(70)));
  }

  private static FetchRequest.Builder request(long offset) {
    return FetchRequest.newBuilder()
        .setTopic("mixed")
        .setPosition(Position.newBuilder().setOffset(offset));
  }

  private static FetchResponse fetch(FetchRequest.Builder request) {
    return ConsumerServiceGrpc.newBlockingStub(channel).fetch(request.build());
  }

  private static List<Record> fetchAll(FetchRequest.Builder request) {
    List<StoredBatch> batches = new ArrayList<>();
    for (FetchResponse response = fetch(request);
        response.getBatchesCount() > 0;
        response = fetch(request)) {
      batches.addAll(response.getBatchesList());
      request.getPositionBuilder().setOffset(response.getNextOffset());
    }
    return recordsOf(batches);
  }

  /** Also checks what a released client relies on. */
  private static List<Record> recordsOf(List<StoredBatch> batches) {
    for (StoredBatch batch : batches) {
      assertThat(batch.getUnknownFields().asMap()).isEmpty();
      assertThat(batch.getCrc32C())
          .isEqualTo(ByteSlice.of(batch.getRecords().toByteArray()).crc32c());
      assertThat(batch.getRecordCount()).isEqualTo(batch.getRecords().getRecordsCount());
    }
    return batches.stream().flatMap(batch -> batch.getRecords().getRecordsList().stream()).toList();
  }
}
