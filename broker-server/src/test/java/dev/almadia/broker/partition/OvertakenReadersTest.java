// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.HANG;
import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.shard.RaftNode;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.SubscribeResponse;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Subscriptions whose records are removed before they get them. */
@Tag("integration")
class OvertakenReadersTest {
  private static LiveCluster cluster;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = new LiveCluster(directory, 3, LiveCluster.LIMITS);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** One entry for each record, so that the log can be cut anywhere. */
  private static void produce(String topic, int records, int valueBytes) {
    for (int i = 0; i < records; i++) {
      var unused =
          ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
              .produce(DataServicesTest.request(topic, 0, "v".repeat(valueBytes)));
    }
  }

  /** Leaves so many records. */
  private static void cut(String topic, int left) {
    RaftNode leader = cluster.leaderOf(topic, 0).node();
    long group = cluster.groupOf(topic, 0);
    long index = leader.view(group).commitIndex() - left;
    leader.advanceLogStart(group, index);
    await().until(() -> leader.view(group).firstIndex() == index + 1);
  }

  private static Iterator<SubscribeResponse> subscribe(
      String topic, int broker, OnDataLoss choice, long start, long stop) {
    return ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(broker))
        .withDeadlineAfter(HANG)
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic(topic)
                .addPartitions(0)
                .setStart(Position.newBuilder().setOffset(start))
                .setStop(Position.newBuilder().setOffset(stop))
                .setOnDataLoss(choice)
                .setProgressIntervalMs(60_000)
                .build());
  }

  private static List<Long> offsets(SubscribeResponse message) {
    List<Long> offsets = new ArrayList<>();
    for (StoredBatch batch : message.getRecords().getBatchesList()) {
      for (int i = 0; i < batch.getRecordCount(); i++) {
        offsets.add(batch.getFirstOffset() + i);
      }
    }
    return offsets;
  }

  @Test
  void theChoiceIsBetweenAnErrorAndAMessageWithWhatIsLost() {
    cluster.createTopic("choice", 1);
    produce("choice", 10, 1);
    cut("choice", 4);
    for (int broker = 1; broker <= 3; broker++) {
      for (OnDataLoss fails :
          List.of(OnDataLoss.ON_DATA_LOSS_UNSPECIFIED, OnDataLoss.ON_DATA_LOSS_FAIL)) {
        Iterator<SubscribeResponse> failing = subscribe("choice", broker, fails, 2, 10);
        BrokerError error =
            Statuses.errorOf(
                catchThrowableOfType(StatusRuntimeException.class, () -> failing.next()));
        assertThat(error.reason()).isEqualTo(ErrorReason.ERROR_REASON_OFFSET_OUT_OF_RANGE);
        assertThat(error.metadata())
            .containsEntry("requested", "2")
            .containsEntry("log_start_offset", "6")
            .containsEntry("high_watermark", "10")
            .containsEntry("lost_records", "4");
      }
      Iterator<SubscribeResponse> skipping =
          subscribe("choice", broker, OnDataLoss.ON_DATA_LOSS_SKIP, 2, 10);
      assertThat(skipping.next().getDataLoss()).isEqualTo(loss(2, 6, 4));
      assertThat(offsets(skipping.next())).containsExactly(6L, 7L, 8L, 9L);

      Iterator<SubscribeResponse> early =
          subscribe("choice", broker, OnDataLoss.ON_DATA_LOSS_SKIP, 2, 5);
      assertThat(early.next().getDataLoss()).isEqualTo(loss(2, 5, 3));
      assertThat(early.next().getProgress().getDone()).isTrue();
      assertThat(early.hasNext()).isFalse();

      Iterator<SubscribeResponse> beyond =
          subscribe("choice", broker, OnDataLoss.ON_DATA_LOSS_SKIP, 11, 12);
      assertThat(catchThrowableOfType(StatusRuntimeException.class, () -> beyond.next()))
          .hasMessageContaining("above the end 10");
    }
  }

  private static DataLoss loss(long from, long next, long lost) {
    return DataLoss.newBuilder()
        .setFromOffset(from)
        .setNextOffset(next)
        .setLostRecords(lost)
        .build();
  }

  @Test
  void aReaderThatIsOvertakenWhileItFollowsGetsOrIsToldOfEachRecord() {
    int records = 100;
    cluster.createTopic("slow", 1);
    produce("slow", records, 60_000);
    // The transport holds some messages for a reader that takes none; the rest stays in the log.
    Iterator<SubscribeResponse> slow =
        subscribe("slow", 2, OnDataLoss.ON_DATA_LOSS_SKIP, 0, records);
    Iterator<SubscribeResponse> strict =
        subscribe("slow", 3, OnDataLoss.ON_DATA_LOSS_FAIL, 0, records);
    List<Long> seen = new ArrayList<>(offsets(slow.next()));
    assertThat(offsets(strict.next())).startsWith(0L);

    cut("slow", 5);

    long lost = 0;
    while (slow.hasNext()) {
      SubscribeResponse message = slow.next();
      DataLoss loss = message.getDataLoss();
      if (message.hasDataLoss()) {
        assertThat(loss.getFromOffset()).isEqualTo(seen.size());
        assertThat(loss.getNextOffset()).isEqualTo(loss.getFromOffset() + loss.getLostRecords());
        LongStream.range(loss.getFromOffset(), loss.getNextOffset()).forEach(seen::add);
        lost += loss.getLostRecords();
      } else {
        seen.addAll(offsets(message));
      }
    }
    assertThat(lost).isPositive();
    assertThat(seen).containsExactlyElementsOf(LongStream.range(0, records).boxed().toList());
    assertThat(
            catchThrowableOfType(
                StatusRuntimeException.class, () -> strict.forEachRemaining(message -> {})))
        .hasMessageContaining("records were removed");
  }
}
