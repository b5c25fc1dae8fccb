// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.Compaction;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.Tiering;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.UpdateTopicRequest;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A topic that was compacted before its first upload can be restored up to a removed record. */
@Tag("integration")
class RestoredGapTest {
  private static final String TABLE = "table";
  private static final TopicPartition COPY = new TopicPartition("copy", 0);

  @TempDir Path folder;

  @Test
  void anEmptyBatchHasTheBytesThatKafkaWrites() {
    ByteBuffer kafkas = ByteBuffer.allocate(KafkaBatch.HEADER_BYTES);
    DefaultRecordBatch.writeEmptyHeader(
        kafkas,
        (byte) 2,
        -1,
        (short) -1,
        -1,
        9,
        9,
        -1,
        TimestampType.CREATE_TIME,
        -1,
        false,
        false);

    assertThat(KafkaBatchWriter.empty(9).array()).isEqualTo(kafkas.array());
  }

  @Test
  void aConsumerReachesAnEndThatFollowsAGap() throws Exception {
    try (KafkaCluster cluster =
            new KafkaCluster(folder, 1)
                .with("object-store", "file:" + folder.resolve("store"))
                .with("object-keep-ms", "1000")
                .startAll();
        var consumer =
            new KafkaConsumer<>(
                cluster.clientConfig(), new StringDeserializer(), new StringDeserializer())) {
      Channel channel = cluster.brokers().channel(1);
      compactIntoTwoSegments(channel);
      deleteSecondSegment();
      restoreFirstSegment(channel);

      List<String> keys = new ArrayList<>();
      consumer.assign(List.of(COPY));
      consumer.seek(COPY, 0);
      await()
          .until(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.key()));
            return consumer.position(COPY) == 2;
          });

      assertThat(keys).containsExactly("kept");
      assertThat(consumer.endOffsets(List.of(COPY))).containsEntry(COPY, 2L);
    }
  }

  /** The first one loses its last record. The second is larger, so the pass does not join them. */
  private static void compactIntoTwoSegments(Channel channel) {
    var create = CreateTopicRequest.newBuilder();
    create
        .getTopicBuilder()
        .setTopic(TABLE)
        .setPartitions(1)
        .getConfigBuilder()
        .setCompaction(Compaction.COMPACTION_ON)
        .setCompactionMinAgeMs(0);
    var unused = topics(channel).createTopic(create.build());
    var compact = CompactPartitionRequest.newBuilder().setTopic(TABLE).build();
    write(channel, record("kept", 100_000), record("changed", 1));
    assertThat(topics(channel).compactPartition(compact).getCompactedBefore()).isEqualTo(2);
    write(channel, record("changed", 300_000));
    assertThat(topics(channel).compactPartition(compact).getCompactedBefore()).isEqualTo(3);
  }

  private void deleteSecondSegment() throws IOException {
    List<Path> listed =
        await().ignoreExceptions().until(this::segmentFiles, files -> files.size() == 2);
    Files.delete(Collections.max(listed, Comparator.comparing(file -> file.toFile().length())));
  }

  private List<Path> segmentFiles() throws IOException {
    try (Stream<Path> files = Files.walk(folder.resolve("broker-1/segments"))) {
      return files.filter(Files::isRegularFile).toList();
    }
  }

  private static void restoreFirstSegment(Channel channel) {
    var tier = UpdateTopicRequest.newBuilder();
    tier.getTopicBuilder().setTopic(TABLE).getConfigBuilder().setTiering(Tiering.TIERING_ON);
    tier.getUpdateMaskBuilder().addPaths("config.tiering");
    var unusedUpdate = topics(channel).updateTopic(tier.build());
    var restore = CreateTopicRequest.newBuilder().setRestoreFrom(TABLE);
    restore.getTopicBuilder().setTopic(COPY.topic());
    var trial = restore.clone().setValidateOnly(true).build();
    await()
        .ignoreExceptions()
        .until(() -> topics(channel).createTopic(trial).getRestored().getRecords() > 0);
    var unused = topics(channel).createTopic(restore.build());
  }

  private static Record record(String key, int valueBytes) {
    return Record.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .build();
  }

  private static void write(Channel channel, Record... records) {
    var request = ProduceRequest.newBuilder().setTopic(TABLE);
    request.getBatchBuilder().getRecordsBuilder().addAllRecords(List.of(records));
    var unused =
        ProducerServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(HANG)
            .produce(request.build());
  }

  private static TopicServiceGrpc.TopicServiceBlockingStub topics(Channel channel) {
    return TopicServiceGrpc.newBlockingStub(channel).withDeadlineAfter(HANG);
  }
}
