// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.testkit.BrokerLog.Event;
import org.junit.jupiter.api.Test;

class BrokerLogTest {
  @Test
  void anEventKeepsItsLevelLoggerAndLines() {
    assertThat(BrokerLog.parse("ERROR a.Broker [main] failed\u2028\tat here\u2028"))
        .isEqualTo(new Event("ERROR", "a.Broker", "[main] failed\n\tat here"));
  }

  @Test
  void aLineOfTheJvmIsAWarning() {
    assertThat(BrokerLog.parse("Out of memory").level()).isEqualTo("WARN");
  }

  @Test
  void aFailureQuotesOnlyTheEndOfTheLog() {
    BrokerLog log = new BrokerLog();
    for (int line = 0; line < 100; line++) {
      log.add("INFO a.Broker line " + line);
    }

    assertThat(log.failure("cause"))
        .hasMessageStartingWith("cause")
        .hasMessageEndingWith("line 99")
        .hasMessageNotContaining("line 69");
  }
}
