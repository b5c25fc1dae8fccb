// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.Waits;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.FetchResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.StoredBatch;
import dev.almadia.v1.SubscribeRequest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads from the disk and from other brokers give their memory back, and none gets the bytes of
 * another.
 */
@Tag("integration")
class PooledReadsTest {
  private static final String TOPIC = "pooled";
  private static final int RECORDS = 120;
  private static final int VALUE_BYTES = 100_000;

  private static String valueAt(long offset) {
    return String.valueOf((char) ('A' + offset % 50)).repeat(VALUE_BYTES);
  }

  private static void check(StoredBatch batch) {
    assertThat(
            batch
                .getRecords()
                .getRecords(0)
                .getValue()
                .toStringUtf8()
                .equals(valueAt(batch.getFirstOffset())))
        .isTrue();
  }

  @ParameterizedTest(name = "{0} brokers")
  @ValueSource(ints = {1, 3})
  void fetchesAndSubscriptionsReuseTheirArrays(int size, @TempDir Path directory) throws Exception {
    try (LiveCluster cluster = new LiveCluster(directory, size, LiveCluster.LIMITS)) {
      cluster.createTopic(TOPIC, 1);
      for (int offset = 0; offset < RECORDS; offset++) {
        var unused =
            ProducerServiceGrpc.newBlockingStub(cluster.channelTo(1))
                .produce(DataServicesTest.request(TOPIC, 0, valueAt(offset)));
      }

      for (int id = 1; id <= size; id++) {
        cluster.restartWithoutTailCache(id);
      }
      LiveBroker leader = cluster.leaderOf(TOPIC, 0);
      // Unless the leader is alone, this broker forwards the reads.
      int asked = leader.equals(cluster.broker(1)) ? size : 1;
      var consumer =
          ConsumerServiceGrpc.newBlockingStub(cluster.channelTo(asked))
              .withWaitForReady()
              .withDeadlineAfter(Waits.HANG);

      for (long offset = 0; offset < RECORDS; ) {
        FetchResponse response =
            consumer.fetch(
                FetchRequest.newBuilder()
                    .setTopic(TOPIC)
                    .setPosition(Position.newBuilder().setOffset(offset))
                    .build());
        response.getBatchesList().forEach(PooledReadsTest::check);
        offset = response.getNextOffset();
      }
      consumer
          .subscribe(
              SubscribeRequest.newBuilder()
                  .setTopic(TOPIC)
                  .setStart(Position.newBuilder().setOffset(0))
                  .setStop(Position.newBuilder().setOffset(RECORDS))
                  .build())
          .forEachRemaining(
              message -> message.getRecords().getBatchesList().forEach(PooledReadsTest::check));

      assertThat(leader.storeReadBytes()).isGreaterThan(3L * RECORDS * VALUE_BYTES / 2);
      for (LiveBroker broker : List.of(leader, cluster.broker(asked))) {
        assertThat(broker.meters().get("almadia.read.allocated.bytes").functionCounter().count())
            .isBetween(1.0, RECORDS * VALUE_BYTES / 2.0);
      }
    }
  }
}
