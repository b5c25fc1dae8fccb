// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ClientOptions;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Topic;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("integration")
class AlmadiaExtensionTest {
  private static long send(AlmadiaExtension brokers, String topic) {
    try (var producer = brokers.client().producer(topic, ProducerOptions.defaults())) {
      return producer.send("key", "value").join().offset();
    }
  }

  @Nested
  class ForAClass {
    @RegisterExtension static final AlmadiaExtension THREE = AlmadiaExtension.threeBrokers();

    @RepeatedTest(2)
    void aKilledOrIsolatedBrokerIsBackInTheNextTest() {
      long before = send(THREE, "orders");
      THREE.kill(1);

      assertThat(send(THREE, "orders")).isEqualTo(before + 1);
      assertThatThrownBy(() -> THREE.kill(1)).hasMessageContaining("only [2, 3]");
      THREE.isolate(2);
    }

    @Test
    void anIsolatedLeaderIsReplacedAndCanLeadAgainAfterHealing() {
      send(THREE, "cut");
      int leader = leaderOfCut(THREE.client());
      THREE.isolate(leader);

      try (var client =
          AlmadiaClient.connect(ClientOptions.of(THREE.servers().split(",", -1)[leader % 3]))) {
        var soon = await().atMost(Duration.ofMinutes(2)).ignoreException(AlmadiaException.class);
        soon.until(() -> leaderOfCut(client), next -> next != 0 && next != leader);
        assertThat(send(THREE, "cut")).isEqualTo(1);

        THREE.heal();
        soon.until(() -> {
          client.admin().transferLeadership("cut", 0, leader);
          return leaderOfCut(client) == leader;
        });
      }
    }

    @Test
    void aFirstUseDuringACutIsToldToRetry() {
      var channel =
          Grpc.newChannelBuilder(
                  THREE.servers().split(",", -1)[0], InsecureChannelCredentials.create())
              .build();
      var request = OpenProducerRequest.newBuilder().setTopic("new").setProducerId("p").build();
      THREE.isolate(1);
      try {
        assertThatThrownBy(() -> ProducerServiceGrpc.newBlockingStub(channel).openProducer(request))
            .hasMessageStartingWith("UNAVAILABLE: Topic 'new' is not created yet");
      } finally {
        channel.shutdownNow();
      }
      assertThat(send(THREE, "new")).isZero();
    }

    private static int leaderOfCut(AlmadiaClient client) {
      return client.admin().listPartitions("cut").get(0).getLeaderBrokerId();
    }

    @Test
    void kafkaClientsReachTheSameTopics() throws Exception {
      Map<String, Object> settings = Map.of("bootstrap.servers", THREE.kafkaServers());
      try (var producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
        assertThat(producer.send(new ProducerRecord<>("shared", "first")).get().offset()).isZero();
      }

      assertThat(send(THREE, "shared")).isEqualTo(1);
    }
  }

  @Nested
  class ForEachTest {
    @RegisterExtension
    final AlmadiaExtension one =
        AlmadiaExtension.oneBroker().withSetting("auto-create-partitions", "2");

    @RepeatedTest(2)
    void dataOutlivesAKillButNotTheTest() {
      assertThat(send(one, "orders")).isZero();
      one.kill(1);
      one.start(1);

      assertThat(send(one, "orders")).isEqualTo(1);
    }

    @Test
    void writersAndReadersCreateTopicsButLookingDoesNot() {
      try (var consumer = one.client().consumer(ConsumerOptions.of("billing", "read"));
          var transaction = one.client().transaction()) {
        transaction.send("read", "key", "value");
        transaction.send("staged", "key", "value");
        transaction.commit();
        assertThat(consumer.poll(Duration.ofMinutes(5))).hasSize(1);
      }
      assertThatThrownBy(() -> one.client().admin().getTopic("described"))
          .hasMessageContaining("no topic");
      assertThatThrownBy(() ->
              one.client().reader().fetch(FetchRequest.newBuilder().setTopic("fetched").build()))
          .hasMessageContaining("no topic");

      assertThat(one.client().admin().listTopics(""))
          .allMatch(topic -> topic.getPartitions() == 2)
          .extracting(Topic::getTopic)
          .containsExactly("read", "staged");
    }
  }

  @Test
  void aSingleBrokerCannotBeIsolated() {
    assertThatThrownBy(() -> AlmadiaExtension.oneBroker().isolate(1))
        .hasMessageContaining("threeBrokers()");
  }

  @Test
  void anExtensionThatIsNotRegisteredSaysSo() {
    assertThatThrownBy(AlmadiaExtension.oneBroker()::servers)
        .hasMessageContaining("@RegisterExtension");
  }
}
