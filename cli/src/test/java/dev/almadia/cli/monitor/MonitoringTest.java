// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.ExplainRequest;
import dev.almadia.v1.ExplainResponse;
import dev.almadia.v1.Topic;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sums, lag, history, settings and past events of real brokers, all asked through broker 1. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("integration")
class MonitoringTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  @BeforeAll
  static void start() throws Exception {

    out("topics create orders --partitions 3");
    Cli producer = new Cli();
    producer.input = "record\n".repeat(30);
    producer.plain("produce", "orders", "--server", server(2)).succeeds();
    out("groups seek billing --to start orders --yes");
  }

  private static String server(int id) {
    return CLUSTER.servers().split(",", -1)[id - 1];
  }

  private static Cli.Run run(String line) {
    return new Cli().plain((line + " --server " + server(1)).split(" "));
  }

  private static String out(String line) {
    return run(line).succeeds().out();
  }

  private static void awaitOutput(String line, String pattern) {
    await()
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> assertThat(out(line)).containsPattern(pattern));
  }

  @Test
  void listsTopicsWithSumsAndGroupsWithLag() {
    awaitOutput("topics list --stats", "orders +3 +30 +[1-9]");
    awaitOutput("groups list --lag", "billing +empty +0 +30 ");
    assertThat(out("groups list -o json")).doesNotContain("\"lag\"");
  }

  @Test
  void keepsTheHistoryOfTopicsAndBrokers() {
    awaitOutput("cluster history --topic orders", "Z +(0\\.)?[1-9]");
    awaitOutput("cluster history --broker 2", "(?s)DISK-FREE-BYTES.*iB\n");
    // The load of a broker that answers late is left out.
    await()
        .untilAsserted(
            () -> assertThat(out("brokers describe 2")).contains("records/s", "clock offset"));
  }

  @Test
  void showsTheSettingsOfAnotherBroker() {
    assertThat(out("brokers settings 2"))
        .containsPattern("broker-id +2 +command line")
        .containsPattern("zone +- +default");
  }

  @Test
  void refusesUnknownSubjects() {
    run("brokers settings 9").refuses(ExitCode.NOT_FOUND, "BROKER_NOT_FOUND");
    run("cluster history --broker 9").refuses(ExitCode.NOT_FOUND, "BROKER_NOT_FOUND");
    run("cluster history --topic ordres").refuses(ExitCode.NOT_FOUND, "'orders'");
    run("cluster history --group biling").refuses(ExitCode.NOT_FOUND, "'billing'");
    run("cluster history --topic a --group b").refuses(ExitCode.USAGE, "exclude each other");
    run("cluster watch --recent 1001").refuses(ExitCode.USAGE, "--recent");
  }

  @Test
  void explainsCodes() {
    ManagedChannel channel =
        Grpc.newChannelBuilder(server(1), InsecureChannelCredentials.create()).build();
    try {
      var service = ClusterServiceGrpc.newBlockingStub(channel);
      ExplainResponse explained =
          service.explain(ExplainRequest.newBuilder().setCode("no-leader").build());
      assertThat(explained.getCode()).isEqualTo("NO_LEADER");
      assertThat(explained.getText())
          .startsWith("what: The partition has no leader")
          .contains("\ndo: ");
      assertThatThrownBy(() -> service.explain(ExplainRequest.getDefaultInstance()))
          .hasMessageStartingWith("INVALID_ARGUMENT");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void findsATopicThatWasJustCreatedThroughAnotherBroker() {
    try (AlmadiaClient first = CLUSTER.connect(server(1));
        AlmadiaClient second = CLUSTER.connect(server(2))) {
      for (int i = 0; i < 6; i++) {
        Topic created =
            (i % 2 == 0 ? first : second)
                .admin()
                .createTopic(
                    CreateTopicRequest.newBuilder()
                        .setTopic(Topic.newBuilder().setTopic("fresh" + i).setPartitions(1))
                        .build());
        assertThat((i % 2 == 0 ? second : first).admin().getTopic("fresh" + i)).isEqualTo(created);
      }
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void answersWithoutAKilledBrokerAndRemembersItsFailure() throws Exception {
    CLUSTER.kill(3);
    awaitOutput("topics list --stats", "orders +3 +30 .* 3 under-replicated");
    assertThat(out("cluster watch --recent 1000 --type BROKER_DOWN -n 1")).contains("brokers/3");
    assertThat(out("cluster watch --recent 1000 --type TOPIC_CREATED -n 2"))
        .contains("was created");
    assertThat(run("cluster history").succeeds().err()).contains("broker 3 is missing");
  }
}
