// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import com.google.protobuf.FieldMask;
import dev.almadia.broker.server.BrokerClusterTest;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.v1.CommitOffsetsRequest;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Partition;
import dev.almadia.v1.PartitionImpact;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RetentionImpact;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TrimPartitionRequest;
import dev.almadia.v1.TrimPartitionResponse;
import dev.almadia.v1.UpdateTopicRequest;
import dev.almadia.v1.UpdateTopicResponse;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What three live brokers remove of their logs, and what they say of it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Order(1)
@Tag("integration")
class RetentionTest {
  private static final int BATCH_RECORDS = 10;

  private final TestCluster cluster;

  RetentionTest(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 3).startAll();
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private TopicServiceGrpc.TopicServiceBlockingStub topics(int broker) {
    return TopicServiceGrpc.newBlockingStub(cluster.channel(broker)).withDeadlineAfter(HANG);
  }

  private void create(String topic, TopicConfig.Builder config) {
    var unused =
        topics(1)
            .createTopic(
                CreateTopicRequest.newBuilder()
                    .setTopic(Topic.newBuilder().setTopic(topic).setPartitions(1).setConfig(config))
                    .build());
    cluster.awaitSettled();
  }

  /** Batches of ten records each; returns the offset after them. */
  private long write(String topic, int batches, int valueBytes) {
    RecordSet.Builder records = RecordSet.newBuilder();
    for (int i = 0; i < BATCH_RECORDS; i++) {
      records.addRecords(Record.newBuilder().setValue(ByteString.copyFrom(new byte[valueBytes])));
    }
    long next = 0;
    for (int i = 0; i < batches; i++) {
      next =
          BATCH_RECORDS
              + ProducerServiceGrpc.newBlockingStub(cluster.channel(1 + i % 3))
                  .withDeadlineAfter(HANG)
                  .produce(
                      ProduceRequest.newBuilder()
                          .setTopic(topic)
                          .setPartition(0)
                          .setBatch(RecordBatch.newBuilder().setRecords(records))
                          .build())
                  .getResults(0)
                  .getFirstOffset();
    }
    return next;
  }

  private Partition partition(String topic) {
    return BrokerClusterTest.partition(cluster.channel(2), topic, 0);
  }

  private void awaitStart(String topic, long offset) {
    await().untilAsserted(() -> assertThat(partition(topic).getLogStartOffset()).isEqualTo(offset));
  }

  private static UpdateTopicRequest update(String topic, TopicConfig.Builder config, String path) {
    return UpdateTopicRequest.newBuilder()
        .setTopic(Topic.newBuilder().setTopic(topic).setConfig(config))
        .setUpdateMask(FieldMask.newBuilder().addPaths("config." + path))
        .build();
  }

  private TrimPartitionResponse trim(int broker, long beforeOffset, boolean validateOnly) {
    return topics(broker)
        .trimPartition(
            TrimPartitionRequest.newBuilder()
                .setTopic("trimmed")
                .setBeforeOffset(beforeOffset)
                .setValidateOnly(validateOnly)
                .build());
  }

  @Test
  void keepsTheNewestRecordsAndTellsReadersWhatTheyLost() {
    create("counted", TopicConfig.newBuilder().setRetentionRecords(45));

    assertThat(write("counted", 30, 10)).isEqualTo(300);

    awaitStart("counted", 250);
    for (int broker : cluster.running()) {
      StatusRuntimeException lost =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () -> BrokerClusterTest.fetch(cluster.channel(broker), "counted", 0));
      assertThat(Statuses.errorOf(lost).reason())
          .isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
      assertThat(Statuses.errorOf(lost).metadata())
          .containsEntry("requested", "0")
          .containsEntry("log_start_offset", "250")
          .containsEntry("high_watermark", "300")
          .containsEntry("lost_records", "250");
    }
    BrokerClusterTest.awaitEqual(cluster.channel(1), "counted", 0, 50);
  }

  @Test
  void aTopicThatNobodyWritesToEmptiesByTimeAndOffsetsGoOn() {
    create("timed", TopicConfig.newBuilder().setRetentionTimeMs(1000));
    assertThat(write("timed", 5, 10)).isEqualTo(50);

    awaitStart("timed", 50);

    assertThat(partition("timed").getHighWatermark()).isEqualTo(50);
    assertThat(write("timed", 1, 10)).isEqualTo(60);
    awaitStart("timed", 60);
    BrokerClusterTest.awaitEqual(cluster.channel(1), "timed", 0, 0);
  }

  @Test
  void waitsForAGroupUpToABound() {
    create(
        "awaited",
        TopicConfig.newBuilder()
            .setRetentionRecords(20)
            .setRetentionGroup("slow")
            .setRetentionGroupMaxBytes(1 << 20));
    assertThat(write("awaited", 10, 10)).isEqualTo(100);

    commit("awaited", 30);
    awaitStart("awaited", 30);

    commit("awaited", 50);
    awaitStart("awaited", 50);
    // More than the bound: the group is not waited for any longer.
    assertThat(write("awaited", 12, 10_000)).isEqualTo(220);
    await()
        .untilAsserted(
            () -> assertThat(partition("awaited").getLogStartOffset()).isBetween(51L, 120L));
  }

  @Test
  void aPreviewPromisesNoSpaceForWhatAGroupHolds() {
    create("held", TopicConfig.newBuilder());
    assertThat(write("held", 20, 10_000)).isEqualTo(200);
    var config =
        TopicConfig.newBuilder()
            .setRetentionRecords(10)
            .setRetentionGroup("slow")
            .setRetentionGroupMaxBytes(1 << 30);
    var request = update("held", config, "retention_records").toBuilder().setValidateOnly(true);
    request
        .getUpdateMaskBuilder()
        .addPaths("config.retention_group")
        .addPaths("config.retention_group_max_bytes");

    RetentionImpact impact = topics(1).updateTopic(request.build()).getRetentionImpact();
    assertThat(impact.getRecords()).as("the records that go in the end").isEqualTo(190);
    assertThat(impact.hasFreedBytes()).isTrue();
    assertThat(impact.getFreedBytes()).isZero();

    commit("held", 50);
    await()
        .untilAsserted(() ->
            assertThat(topics(2).updateTopic(request.build()).getRetentionImpact().getFreedBytes())
                .isBetween(500_000L, 510_000L));
  }

  private void commit(String topic, long offset) {
    var unused =
        GroupServiceGrpc.newBlockingStub(cluster.channel(3))
            .withDeadlineAfter(HANG)
            .commitOffsets(
                CommitOffsetsRequest.newBuilder()
                    .setGroup("slow")
                    .addOffsets(
                        PartitionOffset.newBuilder()
                            .setSource(TopicPartition.newBuilder().setTopic(topic))
                            .setOffset(offset))
                    .build());
  }

  @Test
  void aNewLimitSaysWhatItRemovesAndThenRemovesThat() {
    create("altered", TopicConfig.newBuilder());
    assertThat(write("altered", 20, 10_000)).isEqualTo(200);
    UpdateTopicRequest request =
        update("altered", TopicConfig.newBuilder().setRetentionBytes(1 << 20), "retention_bytes");

    for (int broker : cluster.running()) {
      UpdateTopicResponse planned =
          topics(broker).updateTopic(request.toBuilder().setValidateOnly(true).build());
      assertThat(planned.getTopic().getConfig().getRetentionBytes()).isEqualTo(1 << 20);
      RetentionImpact impact = planned.getRetentionImpact();
      // Ten batches of 100 kB, and one of which some is within the limit, are kept.
      assertThat(impact.getRecords()).isEqualTo(90);
      assertThat(impact.getBytes()).isBetween(900_000L, 910_000L);
      assertThat(impact.getUnknownPartitionsList()).isEmpty();
      assertThat(impact.getPartitionsList())
          .extracting(PartitionImpact::getLogStartOffset)
          .containsExactly(90L);
    }
    assertThat(partition("altered").getLogStartOffset()).isZero();

    assertThat(topics(3).updateTopic(request).hasRetentionImpact()).isFalse();
    awaitStart("altered", 90);
    await()
        .untilAsserted(
            () -> assertThat(partition("altered").getLogBytes()).isBetween(1_100_000L, 1_110_000L));
  }

  @Test
  void aTrimIsExactToTheBatchAndMayTakeAll() {
    create("trimmed", TopicConfig.newBuilder());
    assertThat(write("trimmed", 10, 10)).isEqualTo(100);

    TrimPartitionResponse planned = trim(1, 47, true);
    assertThat(planned.getLogStartOffset()).isEqualTo(40);
    assertThat(planned.getRemovedRecords()).isEqualTo(40);
    assertThat(partition("trimmed").getLogStartOffset()).isZero();

    assertThat(trim(2, 47, false)).isEqualTo(planned);
    assertThat(partition("trimmed").getLogStartOffset()).isEqualTo(40);
    assertThat(trim(3, 47, false).getRemovedRecords()).isZero();
    BrokerClusterTest.awaitEqual(cluster.channel(1), "trimmed", 0, 60);

    assertThat(trim(3, 100, false).getRemovedRecords()).isEqualTo(60);
    assertThat(write("trimmed", 1, 10)).isEqualTo(110);
    StatusRuntimeException beyond =
        catchThrowableOfType(StatusRuntimeException.class, () -> trim(1, 111, false));
    assertThat(Statuses.errorOf(beyond).message())
        .isEqualTo("before_offset is '111': must be at most the high watermark, 110");
    StatusRuntimeException negative =
        catchThrowableOfType(StatusRuntimeException.class, () -> trim(1, -1, false));
    assertThat(Statuses.errorOf(negative).message()).contains("must not be negative");
    StatusRuntimeException internal =
        catchThrowableOfType(
            StatusRuntimeException.class,
            () ->
                topics(1)
                    .trimPartition(TrimPartitionRequest.newBuilder().setTopic(".groups").build()));
    assertThat(Statuses.errorOf(internal).message()).contains("is an internal topic");
  }

  @Test
  void limitsThatKeepNothingAreRefused() {
    create("refused", TopicConfig.newBuilder());

    assertThat(refusal(TopicConfig.newBuilder().setRetentionTimeMs(999), "retention_time_ms"))
        .contains("retention_time_ms is '999'", "from 1000 to", "-1 for ever");
    assertThat(refusal(TopicConfig.newBuilder().setRetentionTimeMs(-2), "retention_time_ms"))
        .contains("-1 for ever");
    assertThat(refusal(TopicConfig.newBuilder().setRetentionBytes(1000), "retention_bytes"))
        .contains("at least 1048576", "-1 for no limit");
    assertThat(refusal(TopicConfig.newBuilder().setRetentionRecords(-7), "retention_records"))
        .contains("at least 1", "-1 for no limit");
  }

  private String refusal(TopicConfig.Builder config, String path) {
    StatusRuntimeException refused =
        catchThrowableOfType(
            StatusRuntimeException.class,
            () -> topics(1).updateTopic(update("refused", config, path)));
    assertThat(Statuses.errorOf(refused).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_INVALID_ARGUMENT);
    return Statuses.errorOf(refused).message();
  }
}
