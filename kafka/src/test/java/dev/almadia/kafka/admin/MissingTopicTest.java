// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.admin;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.LogLines;
import dev.almadia.broker.cluster.monitor.MissingTopics;
import dev.almadia.kafka.KafkaCluster;
import dev.almadia.kafka.RawClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class MissingTopicTest {
  @Test
  void anyBrokerNamesATopicThatAClientWaitsForUntilItExists(@TempDir Path folder) throws Exception {
    try (var cluster = new KafkaCluster(folder, 2).startAll();
        RawClient client = cluster.raw(1);
        LogLines log = new LogLines(MissingTopics.class)) {
      for (int i = 0; i < 5; i++) {
        client.call(request("orders").setAllowAutoTopicCreation(true));
        client.call(request("checked").setAllowAutoTopicCreation(false));
      }

      assertThat(log.lines())
          .singleElement()
          .asString()
          .contains(
              "WARN", "'orders'", "kafka-auto-create-partitions", "almadia topics create orders");
      // Broker 2 leaves the note out if broker 1 answers late.
      List<Finding> named = await().until(() -> notes(cluster), found -> !found.isEmpty());
      assertThat(named)
          .singleElement()
          .satisfies(one ->
              assertThat(one.getMessage()).contains("'orders'", "kafka-auto-create-partitions"));
      cluster.brokers().createTopic("orders", 1);
      cluster.brokers().awaitSettled();
      assertThat(notes(cluster)).isEmpty();
    }
  }

  private static MetadataRequestData request(String topic) {
    return new MetadataRequestData().setTopics(List.of(new MetadataRequestTopic().setName(topic)));
  }

  private static List<Finding> notes(KafkaCluster cluster) {
    return ClusterServiceGrpc.newBlockingStub(cluster.brokers().channel(2))
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
        .getNotesList()
        .stream()
        .filter(note -> note.getCode().equals("TOPIC_MISSING"))
        .toList();
  }
}
