// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.broker.config.DevSettings;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.server.BrokerDefects;
import dev.almadia.cli.testing.RealBrokers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** No defect of a broker gets past the rigs. */
@Tag("integration")
class RealBrokersTest {
  private final RealBrokers brokers = new RealBrokers();
  private Defects defects;

  @BeforeEach
  void start(@TempDir Path data) throws Exception {
    List<Map<String, String>> settings = DevSettings.atFreePorts(List.of(data));
    DevSettings.formCluster(settings);
    defects = BrokerDefects.of(brokers.start(settings.get(0)));
  }

  @Test
  void failsOnAnIncident() {
    defects.report("a step", new IllegalStateException("planted"));

    assertThatThrownBy(brokers::close).hasMessageStartingWith("a broker had an incident in a step");
  }

  @Test
  void failsOnAFatalError() {
    defects.reportUncaught("a step", new Error("planted"));

    assertThatThrownBy(brokers::close).hasMessageStartingWith("a broker had a fatal error");
  }
}
