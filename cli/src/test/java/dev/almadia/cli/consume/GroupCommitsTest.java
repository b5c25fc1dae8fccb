// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static dev.almadia.cli.testing.Hang.HANG;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.ExactlyOnceConsumer;
import dev.almadia.client.GroupConsumer;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a Java member commits after a seek or a failed output, against real brokers. */
@Tag("integration")
class GroupCommitsTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  /** Creates a topic with three records, and returns the options of a group with its name. */
  private static ConsumerOptions groupOf(String topic) {
    CLUSTER.run("topics create " + topic, "").succeeds();
    CLUSTER.run("produce " + topic, "1\n2\n3\n").succeeds();
    return ConsumerOptions.of(topic, topic).withPollRecords(1);
  }

  private static List<String> restOf(String topic) {
    String line = "consume " + topic + " -g " + topic + " --until-end -f %v\\n";
    return CLUSTER.run(line, "").succeeds().out().lines().toList();
  }

  @Test
  void aForwardSeekIsCommittedWithoutALaterRecord() {
    try (AlmadiaClient client = CLUSTER.connect(CLUSTER.servers());
        GroupConsumer consumer = client.consumer(groupOf("skipped"))) {
      assertThat(consumer.poll(HANG)).hasSize(1);
      consumer.pause(consumer.assignment());
      consumer.seek(
          consumer.assignment().get(0),
          Position.newBuilder().setLatest(Latest.getDefaultInstance()).build());
      consumer.commit();
    }
    assertThat(restOf("skipped")).isEmpty();
  }

  @Test
  void atMostOnceTheCommandCommitsNoMoreThanItsCount() {
    var unused = groupOf("counted");
    CLUSTER.run("consume counted -g counted --at-most-once -n 1", "").succeeds();
    assertThat(restOf("counted")).containsExactly("2", "3");
  }

  @Test
  void aTransactionFailsWithARecordThatItsHandlerSentOutsideIt() {
    try (AlmadiaClient client = CLUSTER.connect(CLUSTER.servers());
        ExactlyOnceConsumer consumer = client.exactlyOnce(groupOf("once"))) {
      assertThatThrownBy(() ->
              consumer.process(
                  HANG,
                  (record, output) -> {
                    var unused = client.send("missing", null, "x").exceptionally(why -> null);
                  }))
          .hasMessageContaining("missing");
      await().until(() -> consumer.process(HANG, (record, output) -> {}) == 1);
    }
    assertThat(restOf("once")).containsExactly("2", "3");
  }
}
