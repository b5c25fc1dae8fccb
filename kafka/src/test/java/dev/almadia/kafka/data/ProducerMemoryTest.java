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
  @Test
  void aRefusedProducerRetriesAndKeepsItsOrder(@TempDir Path folder) throws Exception {
    try (KafkaCluster cluster = new KafkaCluster(folder, 1).startAll();
        Clients clients = new Clients(cluster.clientConfig())) {
      for (Bound bound : List.of(Bound.PRODUCERS, Bound.TRANSACTIONS)) {
        String topic = bound.name();
        cluster.brokers().createTopic(topic, 1);
        boolean isTransactional = bound == Bound.TRANSACTIONS;
        var producer =
            isTransactional ? clients.transactional("id") : clients.producer("batch.size", 1);
        FairShares shares = cluster.brokers().runningBroker(1).memory().of(bound);
        List<String> values = List.of("a", "b", "c", "d", "e", "f", "g");
        if (isTransactional) {
          producer.beginTransaction();
        }

        try (FairShares.Holding others = shares.open("topic " + topic)) {
          others.set(shares.limit() / 8 * 7);
          var sent =
              values.stream()
                  .map(value -> producer.send(new ProducerRecord<>(topic, value)))
                  .toList();
          await().until(() -> retries(producer) > values.size());
          assertThat(sent).noneMatch(Future::isDone);
        }

        producer.flush();
        if (isTransactional) {
          producer.commitTransaction();
        }
        assertThat(clients.read(topic))
            .containsExactly("0:a", "1:b", "2:c", "3:d", "4:e", "5:f", "6:g");
      }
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
