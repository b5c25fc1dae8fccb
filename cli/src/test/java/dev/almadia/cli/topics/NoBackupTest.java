// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.server.Broker;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealBrokers;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class NoBackupTest {
  private static final String WARNING = "it is no backup";

  private Broker broker;

  private Cli.Run run(String line) {
    return new Cli()
        .plain((line + " --timeout 120s --server 127.0.0.1:" + broker.publicPort()).split(" "));
  }

  @Test
  void theDefaultStoreSaysThatItIsNoBackupOnceATopicUsesIt(@TempDir Path data) throws Exception {
    String anyPort = "127.0.0.1:0";
    String internal;
    try (var free = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      internal = "127.0.0.1:" + free.getLocalPort();
    }
    RealBrokers brokers = new RealBrokers();
    broker =
        brokers.start(
            Map.of(
                "broker-id",
                "1",
                "data",
                data.toString(),
                "listen",
                anyPort,
                "internal-listen",
                internal,
                "initial-brokers",
                "1=" + internal,
                "http-listen",
                anyPort,
                "kafka-listen",
                "off",
                "memtable-bytes",
                "4MiB"));
    try (brokers) {
      assertThat(run("cluster health --wait").succeeds().toString()).doesNotContain(WARNING);
      assertThat(run("topics create orders").succeeds().err()).doesNotContain(WARNING);

      assertThat(run("topics alter orders --config tiering=on").succeeds().err()).contains(WARNING);
      assertThat(run("topics create clicks --config tiering=on").succeeds().err())
          .contains(WARNING);
      assertThat(run("topics describe orders").succeeds().out()).contains(WARNING);
      assertThat(run("doctor").out())
          .contains("NO_BACKUP", WARNING)
          .containsPattern("versions.*all run");
    }
  }
}
