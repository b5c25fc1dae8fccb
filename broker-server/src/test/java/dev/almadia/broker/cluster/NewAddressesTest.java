// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static dev.almadia.broker.server.BrokerClusterTest.awaitHealthy;
import static dev.almadia.broker.server.BrokerClusterTest.fetch;
import static dev.almadia.broker.server.BrokerClusterTest.produce;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All brokers get new addresses at once, as containers do: metadata name the old ones only. */
@Tag("integration")
class NewAddressesTest {
  @TempDir Path folder;

  @Test
  void initialBrokersFindEachOtherByTheirConfiguration() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 3).startAll()) {
      cluster.createTopic("orders", 1);
      assertThat(produce(cluster.channel(1), "orders", 0, "a")).isZero();
      List.of(1, 2, 3).forEach(cluster::stop);

      cluster.move();
      cluster.startAll();

      assertThat(fetch(cluster.channel(3), "orders", 0)).containsExactly("a");
    }
  }

  /** Only the address of broker 1 is configured, and it needs the others to elect a leader. */
  @Test
  void brokersThatJoinedTellWhereTheyAre() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      cluster.join(2, Map.of());
      cluster.join(3, Map.of());
      cluster.awaitReady();
      awaitHealthy(cluster.channel(1));
      List.of(2, 3, 1).forEach(cluster::kill);

      cluster.move();
      cluster.start(1);
      cluster.join(2, Map.of());
      cluster.join(3, Map.of());

      cluster.awaitReady();
      awaitHealthy(cluster.channel(2));
    }
  }
}
