// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.coordinator.GroupStream;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CompactPartitionRequest;
import dev.almadia.v1.TopicServiceGrpc;
import dev.almadia.v1.TransferLeadershipRequest;
import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several consumers read the same records from the disk. */
@Tag("integration")
class RepeatedFetchTest {
  private static final int RECORDS = 200;
  private static final int VALUE_BYTES = 50_000;
  private static final int MIB = 1 << 20;

  @Test
  void readsReuseTheirArraysAndRepeatedFetchesGetTheSameBytesFromTheFiles(@TempDir Path folder)
      throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 1).startAll();
        RawClient client = cluster.raw(1)) {
      ManagedChannel channel = cluster.brokers().channel(1);
      TestTopic topic = TestTopic.create(channel, "repeated", 2, Map.of());
      List<SimpleRecord> written = fillSegments(cluster, client, topic);
      MeterRegistry meters = cluster.brokers().runningBroker(1).meters();

      assertThat(topic.readAll(client, 0, MIB).equals(written)).isTrue();
      assertThat(allocatedBytes(cluster, 1)).isBetween(1.0, RECORDS * VALUE_BYTES / 2.0);
      assertThat(meters.find("almadia.kafka.sendfile.bytes").counter()).isNull();

      assertThat(topic.readAll(client, 0, MIB / 3).equals(written)).isTrue();
      assertThat(meters.get("almadia.kafka.sendfile.bytes").counter().count()).isPositive();

      // One response has ranges of files for the first partition, and bytes for the second.
      for (PartitionData answer : TestTopic.partitions(client.call(topic.fetch(MIB, 0, 0)))) {
        assertThat(TestTopic.batches(answer).batches())
            .hasSizeGreaterThan(1)
            .allSatisfy(MutableRecordBatch::ensureValid);
      }

      GroupStream member =
          GroupStream.open(
              channel,
              GroupStream.terms("readers", topic.name())
                  .setPartitionCreditBytes(Integer.MAX_VALUE));
      member.credit(2 * RECORDS, Integer.MAX_VALUE);
      assertThat(member.awaitValues(2 * RECORDS)).hasSize(2 * RECORDS);
      assertThat(allocatedBytes(cluster, 1))
          .as("after a gRPC group has read both partitions")
          .isLessThan(2.0 * RECORDS * VALUE_BYTES);
    }
  }

  @Test
  void withoutSendfileEachFetchReadsItsRecords(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster =
            new KafkaCluster(folder, 1).with("kafka-sendfile", "off").startAll();
        RawClient client = cluster.raw(1)) {
      TestTopic topic = TestTopic.create(cluster.brokers().channel(1), "checked", 2, Map.of());
      List<SimpleRecord> written = fillSegments(cluster, client, topic);

      assertThat(topic.readAll(client, 0, MIB).equals(written)).isTrue();
      assertThat(topic.readAll(client, 0, MIB).equals(written)).isTrue();

      MeterRegistry meters = cluster.brokers().runningBroker(1).meters();
      assertThat(meters.find("almadia.kafka.sendfile.bytes").counter()).isNull();
    }
  }

  @Test
  void aProxyAndItsLeadersReuseTheirArrays(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster =
            new KafkaCluster(folder, 3).with("kafka-route", "proxy").startAll();
        RawClient proxy = cluster.raw(1)) {
      ManagedChannel channel = cluster.brokers().channel(1);
      TestTopic topic = TestTopic.create(channel, "proxied", 2, Map.of());
      for (int partition = 0; partition < 2; partition++) {
        var transfer =
            TransferLeadershipRequest.newBuilder()
                .setTopic(topic.name())
                .setPartition(partition)
                .setToBrokerId(partition + 1)
                .build();
        await()
            .ignoreExceptions()
            .untilAsserted(
                () -> ClusterServiceGrpc.newBlockingStub(channel).transferLeadership(transfer));
      }
      cluster.brokers().awaitSettled();
      List<SimpleRecord> written = fillSegments(cluster, proxy, topic);

      // Each response has records of the proxy's own partition, and of the other leader's.
      List<List<SimpleRecord>> read = List.of(new ArrayList<>(), new ArrayList<>());
      while (read.stream().anyMatch(records -> records.size() < RECORDS)) {
        List<PartitionData> answers =
            TestTopic.partitions(
                proxy.call(topic.fetch(MIB / 2, read.get(0).size(), read.get(1).size())));
        for (PartitionData answer : answers) {
          assertThat(answer.errorCode()).isZero();
          TestTopic.batches(answer)
              .records()
              .forEach(record -> read.get(answer.partitionIndex()).add(new SimpleRecord(record)));
        }
      }

      assertThat(read.equals(List.of(written, written))).isTrue();
      for (int broker = 1; broker <= 2; broker++) {
        assertThat(allocatedBytes(cluster, broker)).isBetween(1.0, RECORDS * VALUE_BYTES / 2.0);
      }
    }
  }

  /** Writes the same records to both partitions. Compaction takes them out of the tail cache. */
  private static List<SimpleRecord> fillSegments(
      KafkaCluster cluster, RawClient client, TestTopic topic) throws Exception {
    cluster
        .admin()
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, topic.name()),
                List.of(set("cleanup.policy", "compact"), set("min.compaction.lag.ms", "0"))))
        .all()
        .get();
    Random random = new Random(1);
    List<SimpleRecord> written = new ArrayList<>();
    for (int number = 0; number < RECORDS; number++) {
      byte[] value = new byte[VALUE_BYTES];
      random.nextBytes(value);
      written.add(new SimpleRecord(Twins.TIME_MS, ("key " + number).getBytes(UTF_8), value));
      for (int partition = 0; partition < 2; partition++) {
        assertThat(
                TestTopic.only(
                        client.call(
                            topic.produce(
                                partition,
                                MemoryRecords.withRecords(Compression.NONE, written.get(number)))))
                    .errorCode())
            .isZero();
      }
    }
    for (int partition = 0; partition < 2; partition++) {
      var unused =
          TopicServiceGrpc.newBlockingStub(cluster.brokers().channel(1))
              .compactPartition(
                  CompactPartitionRequest.newBuilder()
                      .setTopic(topic.name())
                      .setPartition(partition)
                      .build());
    }
    return written;
  }

  private static double allocatedBytes(KafkaCluster cluster, int broker) {
    return cluster
        .brokers()
        .runningBroker(broker)
        .meters()
        .get("almadia.read.allocated.bytes")
        .functionCounter()
        .count();
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }
}
