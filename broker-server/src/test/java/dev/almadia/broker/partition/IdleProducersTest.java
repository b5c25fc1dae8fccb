// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.Waits;
import dev.almadia.broker.config.Bound;
import dev.almadia.broker.partition.core.producer.KafkaProducers;
import dev.almadia.broker.partition.core.producer.ProducerEpochEntry;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.log.Append;
import dev.almadia.broker.partition.log.AppendConditions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.internal.v1.OpenInPartitionsRequest;
import dev.almadia.internal.v1.PartitionOpening;
import dev.almadia.v1.Record;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class IdleProducersTest {
  @Test
  void aNewKafkaProducerIsStoredAlthoughOtherStateHasFilledThePool(@TempDir Path folder)
      throws Exception {
    try (LiveCluster cluster = new LiveCluster(folder, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("t", 1);
      LiveBroker broker = cluster.broker(1);
      assertThat(write(cluster, 1, 0)).isEqualTo("stored");
      broker.memory().of(Bound.JOBS).add("topic t", broker.memory().of(Bound.STATE).limit());

      assertThat(write(cluster, 2, 0)).isEqualTo("stored");

      assertThat(write(cluster, 1, 2))
          .as("the few running producers are still known")
          .isEqualTo("ERROR_REASON_SEQUENCE_GAP");
    }
  }

  @Test
  void aKnownNameIsRefusedOnlyOnceItsOwnerHasOutgrownThePool(@TempDir Path folder)
      throws Exception {
    try (LiveCluster cluster = new LiveCluster(folder, 1, LiveCluster.LIMITS)) {
      cluster.createTopic("t", 1);
      LiveBroker broker = cluster.broker(1);
      Partition partition = broker.partitions().get(cluster.groupOf("t", 0));
      long poolBytes = broker.memory().of(Bound.STATE).limit();
      assertThat(open(partition, 1)).succeedsWithin(Waits.HANG);

      broker.memory().of(Bound.PRODUCERS).add("topic t", poolBytes / 5 * 4);
      assertThat(open(partition, 2)).succeedsWithin(Waits.HANG);
      broker.memory().of(Bound.PRODUCERS).add("topic t", poolBytes / 10);

      assertThat(open(partition, 3)).failsWithin(Waits.HANG);
    }
  }

  private static CompletableFuture<PartitionOpening> open(Partition partition, long epoch) {
    var opening = new ProducerEpochEntry("import", epoch, epoch).toMessage();
    return partition.openProducer(
        "t", 0, OpenInPartitionsRequest.newBuilder().setOpening(opening).build());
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
            (done, thrown) -> thrown == null ? "stored" : Statuses.errorOf(thrown).reason().name())
        .join();
  }
}
