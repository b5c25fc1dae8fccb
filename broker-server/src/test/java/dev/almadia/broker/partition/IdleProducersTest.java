// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.log.Append;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.v1.Record;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class IdleProducersTest {
  @Test
  void anIdleKafkaProducerIsEvictedAndItsRefusedBatchIsNotOvertaken(@TempDir Path folder)
      throws Exception {
    try (LiveCluster cluster = new LiveCluster(folder, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("t", 1);
      LiveBroker broker = cluster.broker(1);
      Partition partition = broker.partitions().get(cluster.groupOf("t", 0));
      FairShares shares = broker.memory().of(Bound.PRODUCERS);
      shares.add("topic t", shares.limit());
      assertThat(write(cluster, 1, 0)).as("before the upgrade is finished").isEqualTo("stored");
      cluster.show(Images.upgraded(cluster.image(), Feature.OWNERS.level()));
      assertThat(write(cluster, 2, 0)).isEqualTo("NOT_ENOUGH_REPLICAS");
      assertThat(write(cluster, 1, 1)).isEqualTo("stored");

      broker.agingAheadMs = 3_600_000;
      await()
          .until(
              () -> {
                partition.memory().turn(partition.view());
                return shares.used() == shares.limit();
              });

      broker.freezeTime(true);
      assertThat(write(cluster, 1, 2)).isEqualTo("NOT_ENOUGH_REPLICAS");
      shares.release("topic t", shares.limit());
      assertThat(write(cluster, 1, 3)).isEqualTo("NOT_ENOUGH_REPLICAS");
      assertThat(shares.used()).isZero();
      assertThat(write(cluster, 1, 2)).isEqualTo("stored");
      assertThat(write(cluster, 1, 3)).isEqualTo("stored");
      assertThat(write(cluster, 2, 0)).isEqualTo("stored");
    }
  }

  private static String write(LiveCluster cluster, long producerId, int sequence) {
    KafkaBatchWriter writer = new KafkaBatchWriter(1, Long.MAX_VALUE);
    assertThat(writer.maybeAdd(Record.getDefaultInstance())).isTrue();
    var batches = List.of(writer.finish(KafkaCompression.NONE, producerId, 0, sequence));
    var conditions =
        AppendConditions.ofKafka(
            KafkaProducers.writeOf(batches, KafkaProducers.Order.UNKNOWN), null);
    return cluster
        .broker(1)
        .partitions()
        .get(cluster.groupOf("t", 0))
        .append(
            new Append(
                cluster.image().topic("t"), 0, KafkaBatches.join(batches, false), conditions))
        .handle(
            (done, thrown) ->
                thrown == null
                    ? "stored"
                    : Statuses.errorOf(thrown).metadata().get(KafkaChecks.FAULT))
        .join();
  }
}
