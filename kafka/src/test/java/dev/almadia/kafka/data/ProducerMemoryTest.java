// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.kafka.Clients;
import dev.almadia.kafka.KafkaCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class ProducerMemoryTest {
  private static final List<String> VALUES = List.of("a", "b", "c", "d", "e", "f", "g");
  private static final List<String> STORED =
      List.of("0:a", "1:b", "2:c", "3:d", "4:e", "5:f", "6:g");

  @Test
  void aNewProducerWritesWhileTheMemoryIsFull(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 1).startAll();
        Clients clients = new Clients(cluster.clientConfig())) {
      cluster.brokers().createTopic("t", 1);
      var producer = clients.producer("batch.size", 1);
      FairShares shares = cluster.brokers().runningBroker(1).memory().of(Bound.PRODUCERS);
      try (FairShares.Holding others = shares.open("topic t")) {
        others.set(shares.limit());

        VALUES.forEach(value -> producer.send(new ProducerRecord<>("t", value)));
        producer.flush();

        assertThat(clients.read("t")).isEqualTo(STORED);
      }
    }
  }

  @Test
  void aRefusedTransactionRetriesAndKeepsItsOrder(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 1).startAll();
        Clients clients = new Clients(cluster.clientConfig())) {
      cluster.brokers().createTopic("t", 1);
      var producer = clients.transactional("id");
      FairShares shares = cluster.brokers().runningBroker(1).memory().of(Bound.TRANSACTIONS);
      producer.beginTransaction();
      try (FairShares.Holding others = shares.open("topic t")) {
        others.set(shares.limit() / 8 * 7);
        var sent =
            VALUES.stream().map(value -> producer.send(new ProducerRecord<>("t", value))).toList();
        await().until(() -> retries(producer) > VALUES.size());
        assertThat(sent).noneMatch(Future::isDone);
      }

      producer.commitTransaction();

      assertThat(clients.read("t")).isEqualTo(STORED);
    }
  }

  private static long retries(Producer<?, ?> producer) {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("record-retry-total"))
        .mapToLong(metric -> ((Number) metric.metricValue()).longValue())
        .max()
        .orElse(0);
  }
}
