// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.Waits.await;
import static dev.almadia.broker.server.BrokerClusterTest.awaitEqual;
import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.core.StartupException;
import dev.almadia.broker.server.Broker;
import dev.almadia.broker.server.TestCluster;
import dev.almadia.v1.ClusterServiceGrpc;
import dev.almadia.v1.CreateTopicRequest;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetClusterHealthRequest;
import dev.almadia.v1.TopicServiceGrpc;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Brokers that start on another directory than their own. */
@Tag("integration")
class WrongDiskTest {
  @TempDir Path folder;

  @Test
  void aReplacedDiskReturnsAndAnEmptyOneWaitsWhileItIsNeeded() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      produce(cluster.channel(1), "orders", 0, "first");
      restartOn(cluster, "empty");
      awaitEqual(cluster.channel(1), "orders", 0, 1);
      cluster.awaitReady();
      produce(cluster.channel(1), "orders", 0, "second");

      restartOn(cluster, "broker-3");
      cluster.awaitReady();
      awaitEqual(cluster.channel(1), "orders", 0, 2);
      CreateTopicRequest.Builder single = CreateTopicRequest.newBuilder();
      single.getTopicBuilder().setTopic("single").setPartitions(1).setReplicationFactor(1);
      single.addAssignmentsBuilder().addBrokerIds(3);
      cluster.awaitSettled();
      TopicServiceGrpc.newBlockingStub(cluster.channel(1)).createTopic(single.build());
      cluster.awaitSettled();
      produce(cluster.channel(1), "single", 0, "only copy");

      restartOn(cluster, "empty again");
      for (int asked : List.of(1, 2, 3)) {
        await()
            .untilAsserted(() ->
                assertThat(findings(cluster, asked))
                    .anySatisfy(finding -> {
                      assertThat(finding.getCode()).isEqualTo("DISK_MISSING");
                      assertThat(finding.getMessage())
                          .contains("broker 3", "partition 0 of single");
                      assertThat(finding.getHint()).contains("unsafe-recover --lost 3");
                    }));
      }
      assertThat(cluster.broker(3).isReady()).isFalse();

      restartOn(cluster, "broker-3");
      cluster.awaitReady();
      awaitHealthy(cluster.channel(1));
      assertThat(fetch(cluster.channel(1), "single", 0)).containsExactly("only copy");
    }
  }

  @Test
  void aReplacedMachineDoesNotTakeTheIdWhileItsSuccessorRestarts() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).with("stop-ms", "200").startAll()) {
      Map<String, String> successor = Map.of("data", folder.resolve("new").toString());
      cluster.kill(3);
      cluster.join(3, successor);
      cluster.awaitSettled();
      awaitHealthy(cluster.channel(1));
      cluster.kill(3);

      Broker replaced = cluster.startOutsider(cluster.settings(3));
      try {
        await()
            .untilAsserted(() ->
                assertThat(findings(cluster, 1))
                    .anyMatch(one -> one.getHint().contains("stop the replaced machine")));
        cluster.join(3, successor);

        cluster.awaitReady();
        awaitHealthy(cluster.channel(1));
        assertThat(replaced.isReady()).isFalse();
      } finally {
        replaced.kill();
      }
    }
  }

  @Test
  void aDirectoryOfAnotherClusterThanThatOfJoinIsRefused() throws Exception {
    try (TestCluster one = new TestCluster(folder.resolve("one"), 1).startAll();
        TestCluster other = new TestCluster(folder.resolve("other"), 1).startAll()) {
      other.stop(1);

      assertThatThrownBy(() -> other.join(1, Map.of("join", "127.0.0.1:" + one.internalPort(1))))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining(
              "but join leads to broker 1 of cluster " + one.runningBroker(1).image().clusterId());
    }
  }

  private void restartOn(TestCluster cluster, String directory) throws Exception {
    cluster.kill(3);
    cluster.with(3, "data", folder.resolve(directory).toString()).start(3);
  }

  private static List<Finding> findings(TestCluster cluster, int asked) {
    return ClusterServiceGrpc.newBlockingStub(cluster.channel(asked))
        .getClusterHealth(GetClusterHealthRequest.getDefaultInstance())
        .getFindingsList();
  }
}
