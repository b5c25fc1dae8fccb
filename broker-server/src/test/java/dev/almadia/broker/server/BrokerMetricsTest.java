// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.almadia.broker.coordinator.GroupStream;
import dev.almadia.broker.coordinator.TransactionCalls;
import dev.almadia.broker.partition.produce.NamedStream;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Position;
import dev.almadia.v1.ReadConsistency;
import dev.almadia.v1.SubscribeRequest;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metrics of real brokers, as Prometheus would add them up. */
@Tag("integration")
class BrokerMetricsTest {
  @TempDir private Path folder;

  @Test
  void eachRecordCountsOnceAndGaugesFollowALostBroker() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      TransactionCalls calls = new TransactionCalls(cluster.channel(1));
      calls.create("orders", 1);
      calls.create(Topic.newBuilder().setTopic("single").setPartitions(3).setReplicationFactor(1));

      cluster.awaitSettled();
      cluster.running().forEach(broker -> writeFourRecords(cluster, broker));
      awaitSum(cluster, "topic_in_records_total{topic=\"orders\"}", 3 * 4);
      awaitSum(cluster, "produce_seconds_count", 3 * 4);
      assertThat(sum(cluster, "log_sync_seconds_count")).isPositive();

      cluster.running().forEach(broker -> readFourTimes(cluster, broker, 12));
      awaitSum(cluster, "topic_out_records_total{topic=\"orders\"}", 3 * 4 * 12);
      assertThat(sum(cluster, "in_bytes_total"))
          .isPositive()
          .isLessThan(sum(cluster, "out_bytes_total") / (3 * 4));

      cluster.kill(3);
      await()
          .untilAsserted(() -> {
            double replicated = sum(cluster, "partitions") / 2 - 3;
            assertThat(sum(cluster, "partitions_without_leader") / 2).isEqualTo(1);
            assertThat(sum(cluster, "partitions_led")).isEqualTo(replicated + 2);
            assertThat(sum(cluster, "partitions_under_replicated")).isEqualTo(replicated);
            assertThat(sum(cluster, "broker_reachable{peer=\"2\"}")).isEqualTo(2);
            assertThat(sum(cluster, "broker_reachable{peer=\"3\"}")).isZero();
            assertThat(sum(cluster, "metadata_has_leader")).isEqualTo(2);
          });
      assertThat(sum(cluster, "leader_changes_total")).isPositive();
    }
  }

  @Test
  void aWriteThatAFullDiskRefusesIsCounted() throws Exception {
    long reserveBytesMax = 1L << 40;
    assumeTrue(
        Files.getFileStore(folder).getUsableSpace() < reserveBytesMax,
        "no reserve fills this disk");
    try (TestCluster cluster =
        new TestCluster(folder, 1)
            .with("disk-reserve-bytes", Long.toString(reserveBytesMax))
            .startAll()) {
      TransactionCalls calls = new TransactionCalls(cluster.channel(1));

      TransactionCalls.assertRefused("DISK_FULL", "", () -> calls.plain("orders", "refused"));

      assertThat(sum(cluster, "produce_refusals_total{reason=\"DISK_FULL\"}")).isEqualTo(1);
      assertThat(sum(cluster, "disk_free_bytes")).isLessThan(sum(cluster, "disk_reserve_bytes"));
    }
  }

  /** Four batches: a unary one, a staged one, and one on a stream that is sent twice. */
  private static void writeFourRecords(TestCluster cluster, int broker) {
    TransactionCalls calls = new TransactionCalls(cluster.channel(broker));
    calls.plain("orders", "plain-" + broker);
    ByteString transaction = calls.begin();
    calls.commit(transaction, calls.stage(transaction, "orders", 0, "staged"));
    NamedStream first = NamedStream.open(cluster, broker, "writer-" + broker);
    first.send(NamedStream.batch(1, 2));
    first.finish();
    NamedStream again =
        NamedStream.attach(
            cluster, broker, "writer-" + broker, first.awaitOpened().getProducerEpoch());
    again.send(NamedStream.batch(1, 2));
    again.finish();
  }

  /** Fetch from the leader, Fetch from the local replica, Subscribe and Consume. */
  private static void readFourTimes(TestCluster cluster, int broker, int count) {
    TransactionCalls calls = new TransactionCalls(cluster.channel(broker));
    Position start = Position.newBuilder().setOffset(0).build();
    calls.read("orders", 0);
    calls.read(
        FetchRequest.newBuilder()
            .setTopic("orders")
            .setPosition(start)
            .setConsistency(ReadConsistency.READ_CONSISTENCY_BOUNDED_STALENESS)
            .setMaxStalenessMs(60_000));
    calls
        .consumer()
        .subscribe(
            SubscribeRequest.newBuilder()
                .setTopic("orders")
                .setStart(start)
                .setStop(Position.newBuilder().setOffset(count))
                .build())
        .forEachRemaining(response -> {});
    GroupStream member =
        GroupStream.open(cluster.channel(broker), GroupStream.terms("group-" + broker, "orders"));
    member.credit(1_000, 1 << 20).awaitValues(count);
    member.leave();
  }

  /** A broker may count after its response has left. */
  private static void awaitSum(TestCluster cluster, String series, int expected) {
    await().untilAsserted(() -> assertThat(sum(cluster, series)).isEqualTo(expected));
  }

  private static double sum(TestCluster cluster, String series) throws IOException {
    String prefix = "almadia_" + series + " ";
    double sum = 0;
    for (int broker : cluster.running()) {
      URI page = URI.create("http://127.0.0.1:" + cluster.broker(broker).httpPort() + "/metrics");
      try (InputStream in = page.toURL().openStream()) {
        List<String> lines =
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith(prefix))
                .toList();
        assertThat(lines).as(series).hasSize(1);
        sum += Double.parseDouble(lines.get(0).substring(prefix.length()));
      }
    }
    return sum;
  }
}
