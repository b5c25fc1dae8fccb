// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The faults of the object store, as two brokers see them. */
@Tag("integration")
class StoreServerTest {
  /** Only a hang reaches it. */
  private static final int LONG_MILLIS = 120_000;

  /** How long a silence is watched. A slow machine only makes it more silent. */
  private static final int SHORT_MILLIS = 400;

  private static final String ENDPOINT = "object-endpoint=http://";

  @TempDir private Path directory;
  private CleanupLog cleanupLog;
  private StoreServer server;
  private String first;
  private String second;

  @BeforeEach
  void start() throws IOException {
    assumeTrue(StoreServer.isInstalled(), "needs SeaweedFS's command weed");
    cleanupLog = CleanupLog.open(directory.resolve("cleanup"));
    server = new StoreServer(cleanupLog, directory, directory.resolve("log"));
    first = endpointIn(server.add(1, "127.0.0.1"));
    second = endpointIn(server.add(2, "127.0.0.1"));
    server.start();
  }

  private static String endpointIn(List<String> settings) {
    return settings.stream()
        .filter(setting -> setting.startsWith(ENDPOINT))
        .findFirst()
        .orElseThrow()
        .substring(ENDPOINT.length());
  }

  private static boolean answers(String endpoint, int waitMillis) {
    return EchoBroker.ask(endpoint, "GET /status HTTP/1.0\r\n\r", waitMillis).endsWith("200 OK");
  }

  @AfterEach
  void close() {
    if (server != null) {
      server.close();
      cleanupLog.close();
    }
  }

  @Test
  void aCutOrADelayHitsOnlyItsBrokerUntilItIsHealed() {
    for (Runnable fault :
        List.<Runnable>of(
            () -> server.cutRequests(1),
            () -> server.cutAnswers(1),
            () -> server.delay(1, LONG_MILLIS))) {
      fault.run();
      assertThat(answers(first, SHORT_MILLIS)).isFalse();
      assertThat(answers(second, LONG_MILLIS)).isTrue();
      server.heal();
      assertThat(answers(first, LONG_MILLIS)).isTrue();
    }
  }

  @Test
  void aKilledStoreComesBackAtTheSameAddress() {
    server.kill();
    assertThat(answers(first, LONG_MILLIS)).isFalse();
    server.start();
    assertThat(answers(first, LONG_MILLIS)).isTrue();
  }
}
