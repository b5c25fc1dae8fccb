// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DevBrokerTest {
  @TempDir Path volume;

  private String dataOf(boolean forTests) throws IOException {
    DevBroker broker = new DevBroker();
    Map<String, String> environment = Map.of("ALMADIA_DATA", volume.toString());
    String data = broker.settings(Map.of(), environment, forTests).getOrDefault("data", "");
    broker.deleteTemporaryData();
    return data;
  }

  @Test
  void theVariableNamesADirectoryThatStays() throws IOException {
    assertThat(dataOf(false)).isEqualTo(volume.toString());
    assertThat(volume).exists();
  }

  @Test
  void aVariableOverridesADefaultOfDevelopmentAndAnOptionOverridesBoth() throws IOException {
    Map<String, String> environment =
        Map.of(
            "ALMADIA_DATA", volume.toString(),
            "ALMADIA_KAFKA_LISTEN", "off",
            "ALMADIA_BROKER_ID", "7",
            "ALMADIA_AUTO_CREATE_PARTITIONS", "0");

    assertThat(new DevBroker().settings(Map.of("auto-create-partitions", "4"), environment, false))
        .containsEntry("kafka-listen", "off")
        .containsEntry("initial-brokers", "7=127.0.0.1:9401")
        .containsEntry("auto-create-partitions", "4");
  }

  @Test
  void theBrokerOfATestLeavesThatDirectoryAlone() throws IOException {
    assertThat(dataOf(true)).doesNotStartWith(volume.toString());
  }
}
