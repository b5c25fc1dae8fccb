// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.metrics.Defects;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class LiveClusterTest {
  @Test
  void failsOnAnIncidentOnTheThreadOfABrokerThatWasKilled(@TempDir Path folder) throws Exception {
    RuntimeException defect = new IllegalStateException("planted");
    try (LiveCluster cluster = new LiveCluster(folder, 1, LiveCluster.LIMITS)) {
      cluster.broker(1).timers().submit(() -> Defects.current().report("a step", defect)).get();
      cluster.kill(1);

      assertThatThrownBy(cluster::close).hasCause(defect);
    }
  }
}
