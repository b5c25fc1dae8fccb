// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.server.BrokerClusterTest.commit;
import static dev.almadia.broker.server.BrokerClusterTest.committed;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.leaderOf;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import java.nio.file.Path;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The one test with real brokers that runs among the unit tests. */
@Order(1)
class ClusterSmokeTest {
  @Test
  void recordsAndCommittedOffsetsOutliveTheLeader(@TempDir Path folder) throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).forSmokeTest().startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "before")).isZero();
      commit(cluster.channel(1), "orders", 1);

      cluster.kill(leaderOf(cluster.channel(1), "orders"));
      cluster.awaitSettled();

      Channel survivor = cluster.channel(cluster.running().get(0));
      assertThat(produce(survivor, "orders", 0, "after")).isEqualTo(1);
      assertThat(fetch(survivor, "orders", 0)).containsExactly("before", "after");
      assertThat(committed(survivor, "orders")).isEqualTo(1);
    }
  }
}
