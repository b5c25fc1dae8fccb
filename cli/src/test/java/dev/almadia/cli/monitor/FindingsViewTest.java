// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.testing.FakeMembership;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaRole;
import dev.almadia.v1.ReplicaState;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Findings with the same cause are shown once, for any number of partitions. */
class FindingsViewTest {
  private final List<Finding> findings = new ArrayList<>();
  private final List<Partition> partitions = new ArrayList<>();

  private void find(String code, Severity severity, String resource, String message) {
    findings.add(
        FakeMembership.finding(code, resource).toBuilder()
            .setSeverity(severity)
            .setMessage(message)
            .setHint("start it")
            .build());
  }

  private static ReplicaState replica(int broker, boolean isUp) {
    return ReplicaState.newBuilder()
        .setBrokerId(broker)
        .setReachable(isUp)
        .setRole(broker == 2 ? ReplicaRole.REPLICA_ROLE_LEADER : ReplicaRole.REPLICA_ROLE_FOLLOWER)
        .build();
  }

  /** What brokers find when broker 1 of three is down. */
  private void loseBroker() {
    find(
        "BROKER_UNREACHABLE", Severity.SEVERITY_WARNING, "brokers/1", "broker 1 does not answer 2");
    find("METADATA_VOTER_DOWN", Severity.SEVERITY_WARNING, "brokers/1", "broker 1 votes");
    find("UNDER_REPLICATED", Severity.SEVERITY_WARNING, "metadata", "the metadata group has fewer");
    for (int i = 0; i < 22; i++) {
      String topic = i < 16 ? ".groups" : "orders";
      partitions.add(
          Partition.newBuilder()
              .setTopic(topic)
              .setPartition(i < 16 ? i : i - 16)
              .addReplicas(replica(1, false))
              .addReplicas(replica(2, true))
              .addReplicas(replica(3, true))
              .build());
      if (i < 20) {
        find(
            "UNDER_REPLICATED",
            Severity.SEVERITY_WARNING,
            "topics/" + topic + "/partitions/" + (i < 16 ? i : i - 16),
            "partition "
                + i
                + " of topic '"
                + topic
                + "' has fewer in-sync replicas than it should");
      }
    }
    find(
        "UNDER_REPLICATED",
        Severity.SEVERITY_WARNING,
        "topics",
        "2 more partitions: each has fewer in-sync replicas than it should");
  }

  @Test
  void aDeadBrokerIsTwoThingsAndNotOneForEachPartition() {
    loseBroker();
    Collections.reverse(findings);
    FindingsView view = new FindingsView(findings, partitions);
    assertThat(view.line())
        .isEqualTo("broker 1 does not answer; 22 partitions have 2 of 3 replicas");
    assertThat(view.firstCode()).isEqualTo("BROKER_UNREACHABLE");
    assertThat(view.render(80))
        .isEqualTo(
            """
            warning   BROKER_UNREACHABLE  brokers/1
              broker 1 does not answer
              what to do: start it

            warning   UNDER_REPLICATED  orders/3, orders/2, orders/1, orders/0
              22 partitions have 2 of 3 replicas
              what to do: start it
            """);
  }

  @Test
  void whatTheClusterDoesNotTellIsNotMadeUp() {
    loseBroker();
    assertThat(new FindingsView(findings, List.of()).line())
        .endsWith("; 22 partitions have fewer in-sync replicas than wanted");
  }

  @Test
  void theWorstComesFirstAndPartitionsAreCounted() {
    loseBroker();
    for (int i = 0; i < 3; i++) {
      find(
          "NO_LEADER",
          Severity.SEVERITY_CRITICAL,
          "topics/orders/partitions/" + i,
          "partition " + i + " of topic 'orders' has no leader; it takes no writes");
    }
    assertThat(new FindingsView(findings, partitions).line())
        .startsWith(
            "3 partitions have no leader, and can be neither written nor read; broker 1 does");
  }

  @Test
  void otherFindingsAreToldAsTheyAre() {
    find("CLOCK_DIFFERS", Severity.SEVERITY_WARNING, "brokers/3", "its clock is 2 s ahead");
    assertThat(new FindingsView(findings, partitions).render(30))
        .isEqualTo(
            """
            warning   CLOCK_DIFFERS  brokers/3
              its clock is 2 s ahead
              what to do: start it
            """);
  }

  @Test
  void silentBrokersWithDifferentRemediesEachKeepTheirs() {
    find("BROKER_UNREACHABLE", Severity.SEVERITY_WARNING, "brokers/1", "down");
    findings.add(
        findings.get(0).toBuilder().setResource("brokers/2").setHint("empty its disk").build());

    assertThat(new FindingsView(findings, partitions).render(80))
        .contains("what to do: brokers/1: start it; brokers/2: empty its disk");
  }
}
