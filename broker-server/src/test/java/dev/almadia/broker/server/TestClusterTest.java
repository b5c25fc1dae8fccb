// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No defect of a broker gets past the rig. */
@Tag("integration")
class TestClusterTest {
  private final RuntimeException defect = new IllegalStateException("planted");
  private TestCluster cluster;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    cluster = new TestCluster(folder, 1).startAll();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void failsOnAnIncidentFromBeforeARestart() throws Exception {
    BrokerDefects.of(cluster.broker(1)).report("a step", defect);
    cluster.kill(1);
    cluster.startAll();

    assertThatThrownBy(cluster::close)
        .hasMessageStartingWith("broker 1 had an incident in a step")
        .hasCause(defect);
  }

  @Test
  void failsOnAFatalError() {
    BrokerDefects.of(cluster.broker(1)).reportUncaught("a step", new Error("planted"));

    assertThatThrownBy(cluster::close).hasMessageStartingWith("broker 1 had a fatal error");
  }

  @Test
  void allowsAnIncidentThatTheTestNames() {
    cluster.expectIncident("a step");
    BrokerDefects.of(cluster.broker(1)).report("a step", defect);

    assertThatCode(cluster::close).doesNotThrowAnyException();
  }

  @Test
  void failsIfANamedIncidentDoesNotOccur() {
    cluster.expectIncident("a step");

    assertThatThrownBy(cluster::close).hasMessage("there was no incident in a step");
  }
}
