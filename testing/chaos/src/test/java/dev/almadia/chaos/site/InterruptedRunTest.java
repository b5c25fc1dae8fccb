// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Scanner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class InterruptedRunTest {
  private static final Duration HANG = Duration.ofMinutes(2);

  /** Makes a network, names its link, and exits. Its shutdown lasts until its input ends. */
  static final class Run {
    public static void main(String[] args) {
      CleanupLog log = CleanupLog.open(Path.of(args[0]));
      NamespaceNetwork.open(log);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> new Scanner(System.in).hasNext()));
      System.out.println("alm" + log.name().substring(0, 8));
      System.exit(0);
    }
  }

  @Test
  void theClientsKeepTheirLinkUntilTheProcessEnds(@TempDir Path logs) throws Exception {
    assumeTrue(Sites.namespacesMissing().isEmpty(), () -> Sites.namespacesMissing().get());
    Process run =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Run.class.getName(),
                logs.toString())
            .start();
    try {
      Path link = Path.of("/sys/class/net", run.inputReader().readLine());
      await().atMost(HANG).untilAsserted(() -> assertThat(logs).isEmptyDirectory());
      assertThat(link).exists();

      run.getOutputStream().close();
      await().atMost(HANG).until(() -> Files.notExists(link));
    } finally {
      run.destroyForcibly();
    }
  }
}
