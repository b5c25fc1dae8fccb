// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.GetLatestRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicCompression;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.ManagedChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kafka's configs for the size and the codec of what a topic stores. */
@Tag("integration")
class StoredConfigsTest {
  private static final int MIB = 1 << 20;
  private static final Compression ZSTD = Compression.zstd().build();
  private static final byte[] TEXT =
      IntStream.range(0, 9_000).boxed().toList().toString().getBytes(StandardCharsets.UTF_8);

  private static KafkaCluster cluster;
  private static ManagedChannel channel;
  private static RawClient client;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    cluster = new KafkaCluster(folder, 1).startAll();
    channel = cluster.brokers().channel(1);
    client = cluster.raw(1);
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource(CompressionType.class)
  void everyBatchIsStoredInTheTopicsCodecAndAResendOnlyOnce(CompressionType target)
      throws Exception {
    String type = target == CompressionType.NONE ? "uncompressed" : target.name;
    TestTopic topic = create("as-" + type, Map.of("compression.type", type));
    List<SimpleRecord> sent = new ArrayList<>();

    for (CompressionType source : CompressionType.values()) {
      SimpleRecord record = new SimpleRecord(Twins.TIME_MS + sent.size(), TEXT);
      MemoryRecords batch =
          MemoryRecords.withIdempotentRecords(
              Compression.of(source).build(), 7, (short) 0, sent.size(), record);
      assertThat(topic.write(client, batch).baseOffset()).isEqualTo(sent.size());
      assertThat(topic.write(client, batch).baseOffset()).isEqualTo(sent.size());
      sent.add(record);
    }

    assertThat(topic.readAll(client, 0, MIB)).isEqualTo(sent);
    assertThat(codecsOf(topic)).containsOnly(target);
  }

  @Test
  void recompressedTransactionsCommitAndAbort() throws Exception {
    TestTopic topic = create("ledger", Map.of("compression.type", "snappy"));
    try (Clients clients = new Clients(cluster.clientConfig())) {
      var producer = clients.transactional("ledger");
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("ledger", "aborted")).get();
      producer.abortTransaction();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("ledger", "committed")).get();
      producer.commitTransaction();

      assertThat(clients.read("ledger", "isolation.level", "read_committed"))
          .containsExactly("2:committed");
    }
    assertThat(codecsOf(topic)).startsWith(CompressionType.SNAPPY, CompressionType.NONE);
  }

  @ParameterizedTest
  @EnumSource(names = {"GZIP", "LZ4", "ZSTD"})
  void higherLevelStoresFewerBytes(CompressionType codec) throws Exception {
    List<Integer> sizes = new ArrayList<>();
    for (String level : codec == CompressionType.LZ4 ? List.of("9", "12") : List.of("1", "9")) {
      TestTopic topic =
          create(
              codec.name + "-" + level,
              Map.of(
                  "compression.type", codec.name, "compression." + codec.name + ".level", level));
      write(topic, Compression.NONE, new SimpleRecord(orders()));
      sizes.add(TestTopic.batches(topic.fetchOnce(client, 0, MIB)).sizeInBytes());
    }

    assertThat(sizes.get(1)).isLessThan(sizes.get(0));
  }

  @Test
  void batchThatTheTopicsCodecWouldMakeTooLargeStaysAsItWasSent() throws Exception {
    TestTopic topic = create("plain", Map.of("compression.type", "uncompressed"));

    assertThat(write(topic, ZSTD, new SimpleRecord(new byte[2 * MIB]))).isEqualTo(Errors.NONE);
    assertThat(codecsOf(topic)).containsExactly(CompressionType.ZSTD);
  }

  /** One connection's share of the budget is about 4 MiB, so most of these wait for room. */
  @Test
  void batchesThatGrowBeyondTheBudgetWaitAndKeepTheirOrder() throws Exception {
    TestTopic topic = create("growing", Map.of("compression.type", "uncompressed"));
    var request = topic.produce(0, MemoryRecords.EMPTY);
    var parts = request.topicData().iterator().next();
    var part =
        parts
            .partitionData()
            .get(0)
            .setRecords(MemoryRecords.withRecords(ZSTD, new SimpleRecord(new byte[MIB - 100])));
    parts.setPartitionData(Collections.nCopies(24, part));

    ProduceResponseData response = client.call(request);

    assertThat(response.responses().iterator().next().partitionResponses())
        .extracting(answer -> (int) answer.baseOffset())
        .isEqualTo(IntStream.range(0, 24).boxed().toList());
  }

  @Test
  void settingCompressionCannotExcludeTheTopicsCompressionType() throws Exception {
    TestTopic topic = create("strict", Map.of("compression.type", "gzip"));
    SimpleRecord record = new SimpleRecord(TEXT);

    allowOnly(topic, TopicCompression.TOPIC_COMPRESSION_GZIP);
    assertThat(write(topic, Compression.NONE, record)).isEqualTo(Errors.NONE);
    assertThatThrownBy(() -> allowOnly(topic, TopicCompression.TOPIC_COMPRESSION_ZSTD))
        .hasMessageContaining("set compression.type=producer");

    assertThat(codecsOf(topic)).containsExactly(CompressionType.GZIP);
  }

  @Test
  void everyReaderGetsACompressedRecordOfTenMibFromATopicWithDefaultSizes() throws Exception {
    TestTopic topic =
        create("exports", Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "0"));
    int bytes = 10 * MIB - 100;
    SimpleRecord large = new SimpleRecord(Twins.TIME_MS, new byte[] {1}, new byte[bytes]);
    SimpleRecord small = new SimpleRecord(Twins.TIME_MS, new byte[] {2}, new byte[1]);

    assertThat(write(topic, Compression.snappy().build(), large, small)).isEqualTo(Errors.NONE);
    write(topic, Compression.NONE, small);
    assertThat(topic.readAll(client, 0, MIB)).containsExactly(large, small, small);
    var compacted =
        TopicServiceGrpc.newBlockingStub(channel)
            .compactPartition(CompactPartitionRequest.newBuilder().setTopic("exports").build());
    assertThat(compacted.getRemovedRecords()).isEqualTo(1);
    assertThat(codecsOf(topic)).startsWith(CompressionType.SNAPPY);

    var reads = ConsumerServiceGrpc.newBlockingStub(channel).withMaxInboundMessageSize(16 * MIB);
    var fetched =
        reads.fetch(
            FetchRequest.newBuilder()
                .setTopic("exports")
                .setPosition(Position.newBuilder().setOffset(0))
                .build());
    assertThat(fetched.getBatches(0).getRecords().getRecords(0).getValue().size()).isEqualTo(bytes);
    var latest =
        reads.getLatest(
            GetLatestRequest.newBuilder()
                .setTopic("exports")
                .setKey(ByteString.copyFrom(new byte[] {1}))
                .build());
    assertThat(latest.getRecord().getValue().size()).isEqualTo(bytes);
    assertThat(firstSharedBytes("exports")).isEqualTo(bytes);
  }

  @Test
  void maxDecompressedMessageBytesLimitsOnlyCompressedRecords() throws Exception {
    TestTopic topic = create("capped", Map.of("max.decompressed.message.bytes", "1000"));
    SimpleRecord record = new SimpleRecord(new byte[1_000]);

    assertThat(write(topic, ZSTD, new SimpleRecord(new byte[990]))).isEqualTo(Errors.NONE);
    assertThat(write(topic, ZSTD, record)).isEqualTo(Errors.INVALID_RECORD);
    assertThat(write(topic, Compression.NONE, record)).isEqualTo(Errors.NONE);
  }

  @Test
  void sizeAboveTheCeilingIsRefused() {
    assertThatThrownBy(() -> create("attachments", Map.of("max.message.bytes", "50000000")))
        .hasCauseInstanceOf(InvalidConfigurationException.class)
        .hasMessageContaining("set max.message.bytes=10485760");
  }

  @Test
  void aGroupCannotAskForUncommittedRecords() {
    var edit =
        new AlterConfigOp(
            new ConfigEntry("share.isolation.level", "read_uncommitted"), AlterConfigOp.OpType.SET);
    var group = new ConfigResource(ConfigResource.Type.GROUP, "eager");

    assertThatThrownBy(
            cluster.admin().incrementalAlterConfigs(Map.of(group, List.of(edit))).all()::get)
        .hasCauseInstanceOf(InvalidConfigurationException.class);
  }

  @Test
  void aDefaultThatATopicsOwnSettingDefeatsIsReported() throws Exception {
    setDefaultCodec(AlterConfigOp.OpType.SET);
    TestTopic topic = create("inherited", Map.of());
    setDefaultCodec(AlterConfigOp.OpType.DELETE);
    allowOnly(topic, TopicCompression.TOPIC_COMPRESSION_ZSTD);
    String message = "compression.type=gzip of topic 'inherited' is not obeyed";

    var resource = new ConfigResource(ConfigResource.Type.TOPIC, "inherited");
    Config described =
        cluster
            .admin()
            .describeConfigs(
                List.of(resource), new DescribeConfigsOptions().includeDocumentation(true))
            .all()
            .get()
            .get(resource);
    var health =
        ClusterServiceGrpc.newBlockingStub(channel)
            .getClusterHealth(GetClusterHealthRequest.newBuilder().setAllChecks(true).build());

    assertThat(described.get("compression.type").documentation()).startsWith(message);
    assertThat(described.get("max.decompressed.message.bytes").value()).isEqualTo("10485760");
    assertThat(health.getAdvisoriesList()).anyMatch(one -> one.getMessage().startsWith(message));
    assertThat(write(topic, ZSTD, new SimpleRecord(TEXT))).isEqualTo(Errors.NONE);
    assertThat(write(topic, Compression.NONE, new SimpleRecord(TEXT)))
        .isEqualTo(Errors.UNSUPPORTED_COMPRESSION_TYPE);
    assertThat(codecsOf(topic)).containsExactly(CompressionType.ZSTD);
  }

  private static void setDefaultCodec(AlterConfigOp.OpType operation) throws Exception {
    var edit = new AlterConfigOp(new ConfigEntry("compression.type", "gzip"), operation);
    var brokers = new ConfigResource(ConfigResource.Type.BROKER, "");
    cluster.admin().incrementalAlterConfigs(Map.of(brokers, List.of(edit))).all().get();
  }

  private static byte[] orders() {
    Random random = new Random(1);
    return IntStream.range(0, 3_000)
        .mapToObj(i -> "order of item " + random.nextInt(50) + " for user " + random.nextInt(50))
        .toList()
        .toString()
        .getBytes(StandardCharsets.UTF_8);
  }

  /** The size of the first value that a queue delivers. */
  private static int firstSharedBytes(String topic) throws Exception {
    var earliest =
        new AlterConfigOp(
            new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
    var group = new ConfigResource(ConfigResource.Type.GROUP, "workers");
    cluster.admin().incrementalAlterConfigs(Map.of(group, List.of(earliest))).all().get();
    try (Clients clients = new Clients(cluster.clientConfig())) {
      var consumer = clients.shareConsumer("workers");
      consumer.subscribe(List.of(topic));
      return consumer.poll(HANG).iterator().next().serializedValueSize();
    }
  }

  private static TestTopic create(String name, Map<String, String> configs) throws Exception {
    var created =
        cluster.admin().createTopics(List.of(new NewTopic(name, 1, (short) 1).configs(configs)));
    TestTopic topic = new TestTopic(name, created.topicId(name).get());
    await().until(() -> topic.offsetAt(client, -1).errorCode() == Errors.NONE.code());
    return topic;
  }

  private static void allowOnly(TestTopic topic, TopicCompression codec) {
    TopicServiceGrpc.newBlockingStub(channel)
        .updateTopic(
            UpdateTopicRequest.newBuilder()
                .setTopic(
                    Topic.newBuilder()
                        .setTopic(topic.name())
                        .setConfig(TopicConfig.newBuilder().setCompression(codec)))
                .setUpdateMask(FieldMask.newBuilder().addPaths("config.compression"))
                .build());
  }

  private static Errors write(TestTopic topic, Compression codec, SimpleRecord... records)
      throws Exception {
    return Errors.forCode(
        topic.write(client, MemoryRecords.withRecords(codec, records)).errorCode());
  }

  private static List<CompressionType> codecsOf(TestTopic topic) throws Exception {
    List<CompressionType> codecs = new ArrayList<>();
    TestTopic.batches(topic.fetchOnce(client, 0, MIB))
        .batches()
        .forEach(batch -> codecs.add(batch.compressionType()));
    return codecs;
  }
}
