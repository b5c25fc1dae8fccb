// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Clients that begin calls and end them at once, in numbers. */
@Isolated("resets are counted per second, so they must come as fast as they are meant to")
@Tag("integration")
class ResetStormTest {
  @TempDir Path folder;

  /** Calls whose deadline passes are resets too, so some thousands a second are nothing bad. */
  @Test
  void resetsInNumbersEndTheirConnectionOnly() throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 1).startAll()) {
      int port = cluster.broker(1).publicPort();
      assertThat(ResetStorm.survives(port, 10_000)).isTrue();
      // A starved broker reads too slowly to see the rate; then the storm goes on.
      await().until(() -> !ResetStorm.survives(port, 30_000));
      assertThat(BrokerClusterTest.topicNames(cluster.channel(1))).isEmpty();
    }
  }
}
