// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.client.AlmadiaClient;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class TestClusterTest {
  private static long send(TestCluster cluster) {
    try (AlmadiaClient client = AlmadiaClient.connect(cluster.servers())) {
      return client.send("orders", "key", "value").join().offset();
    }
  }

  @Test
  void clustersThatStartAtOnceShareNoDataAndEndSeparately() {
    var starting = CompletableFuture.supplyAsync(() -> TestCluster.start(1, Map.of()));
    try (TestCluster kept = TestCluster.start(1, Map.of())) {
      TestCluster closed = starting.join();
      assertThat(send(closed)).isZero();
      assertThat(send(kept)).isZero();

      closed.close();
      closed.close();

      assertThat(send(kept)).isEqualTo(1);
      assertThatThrownBy(closed::heal).hasMessageStartingWith("the cluster is closed");
      assertThatThrownBy(() -> kept.kill(2)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void aWrongSettingIsNamedWithItsValue() {
    assertThatThrownBy(() -> TestCluster.start(1, Map.of("auto-create-partitions", "für 2")))
        .hasMessageStartingWith("broker 1 cannot start")
        .hasMessageContainingAll("auto-create-partitions", "für 2");
  }

  @Test
  void aClusterNeedsABroker() {
    assertThatThrownBy(() -> TestCluster.start(0, Map.of())).hasMessageContaining("at least 1");
  }
}
