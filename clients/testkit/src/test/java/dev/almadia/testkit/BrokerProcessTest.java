// SPDX-License-Identifier: Apache-2.0
package dev.almadia.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each test has a process of its own, because it ends that process. */
@Tag("integration")
class BrokerProcessTest {
  private static final Duration HANG = Duration.ofMinutes(3);
  private static final Duration SHORT = Duration.ofSeconds(3);

  /** Prints the directory and the pid of its brokers, and waits to be killed. */
  static final class Tests {
    public static void main(String[] arguments) throws Exception {
      BrokerProcess brokers = BrokerProcess.ofThisJvm();
      TestCluster.start(1, Map.of());
      System.out.println(brokers.directory() + "\n" + brokers.process().pid());
      System.in.read();
    }
  }

  @Test
  void theProcessEndsAndDeletesItsDataWhenTheTestsAreKilled() throws Exception {
    Process tests =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Tests.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (var lines = tests.inputReader()) {
      Path directory = Path.of(lines.readLine());
      ProcessHandle brokers = ProcessHandle.of(Long.parseLong(lines.readLine())).orElseThrow();
      assertThat(directory).isNotEmptyDirectory();

      tests.destroyForcibly();

      // A process that has ended has no command, even if nobody collects its exit code.
      await().atMost(HANG).until(() -> brokers.info().command().isEmpty());
      assertThat(directory).doesNotExist();
    } finally {
      tests.destroyForcibly();
    }
  }

  @Test
  void theDeathOfTheProcessFailsEachCallWithItsExitCodeAndLog() throws Exception {
    BrokerProcess brokers = BrokerProcess.start();
    TestCluster cluster = new TestCluster(brokers, 1, Map.of());

    brokers.process().toHandle().destroyForcibly();
    brokers.process().waitFor();

    assertThatThrownBy(cluster::throwIfFailed)
        .hasMessageContainingAll("exit code 137", "INFO", "broker 1 listens on");
    assertThatThrownBy(cluster::close).hasMessageContaining("exit code 137");
    assertThat(brokers.directory()).doesNotExist();
  }

  private static String noise() {
    byte[] random = new byte[500_000];
    ThreadLocalRandom.current().nextBytes(random);
    return Base64.getEncoder().encodeToString(random);
  }

  @Test
  void aFatalErrorIsReportedOnceWithItsCause() throws Exception {
    BrokerProcess brokers = BrokerProcess.start();
    try (TestCluster cluster = new TestCluster(brokers, 1, Map.of())) {
      Path data =
          Folders.list(brokers.directory()).stream()
              .filter(path -> Files.isDirectory(path.resolve("broker-1")))
              .findAny()
              .orElseThrow();
      Folders.deleteIfExists(data.resolve("broker-1"));

      // The store fails when it needs a new file for records.
      AlmadiaClient client = AlmadiaClient.connect(cluster.servers());
      ProducerOptions options = ProducerOptions.defaults().withTimeouts(SHORT, SHORT);
      Throwable failure =
          await()
              .atMost(HANG)
              .until(
                  () -> {
                    catchThrowable(() -> {
                      try (Producer producer = client.producer("orders", options)) {
                        producer.send("key", noise()).join();
                      }
                    });
                    return catchThrowable(cluster::throwIfFailed);
                  },
                  Objects::nonNull);
      catchThrowable(client::close);

      assertThat(failure).hasMessageContainingAll("a broker has failed", "NoSuchFileException");
      cluster.throwIfFailed();
    } finally {
      brokers.process().getOutputStream().close();
    }
  }
}
