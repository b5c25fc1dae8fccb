// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers with {@code client.rack}. */
@Tag("integration")
class RackReadsTest {
  @Test
  void aConsumerReadsFromTheFollowerInItsRack(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 3);
        Clients clients = new Clients(cluster.clientConfig())) {
      for (int id = 1; id <= 3; id++) {
        cluster.brokers().with(id, "zone", "rack" + id);
      }
      cluster.startAll();
      TestTopic topic = TestTopic.create(cluster.brokers().channel(1), "near", 1, Map.of());
      cluster.brokers().awaitSettled();
      KafkaProducer<String, String> producer = clients.producer();
      producer.send(new ProducerRecord<>("near", "first")).get();
      int leader = producer.partitionsFor("near").get(0).leader().id();
      int near = leader % 3 + 1;

      try (RawClient atLeader = cluster.raw(leader);
          RawClient atFollower = cluster.raw(near)) {
        await()
            .untilAsserted(() ->
                assertThat(fetch(atLeader, topic, near, 0))
                    .extracting("preferredReadReplica", "records")
                    .containsExactly(near, MemoryRecords.EMPTY));
        assertThat(fetch(atLeader, topic, leader, 0).preferredReadReplica()).isEqualTo(-1);
        assertThat(fetch(atLeader, topic, 9, 0).records().sizeInBytes())
            .as("an unknown rack")
            .isPositive();
        await().until(() -> fetch(atFollower, topic, near, 0).records().sizeInBytes() > 0);
        assertThat(fetch(atFollower, topic, near, 2).errorCode())
            .as("beyond a follower's end")
            .isNotEqualTo(Errors.OFFSET_OUT_OF_RANGE.code());
        assertThat(fetch(atFollower, topic, leader, 0).errorCode())
            .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
      }
      assertThat(clients.read("near", "client.rack", "rack" + near)).containsExactly("0:first");
    }
  }

  private static FetchResponseData.PartitionData fetch(
      RawClient client, TestTopic topic, int rack, long offset) throws IOException {
    return TestTopic.partitions(client.call(topic.fetch(1 << 20, offset).setRackId("rack" + rack)))
        .get(0);
  }
}
