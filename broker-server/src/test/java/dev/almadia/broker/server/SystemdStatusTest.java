// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import static dev.almadia.broker.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class SystemdStatusTest {
  private final List<String> heard = new ArrayList<>();
  private final SystemdStatus status = new SystemdStatus(heard::addAll);

  @Test
  void aFounderSaysWhomItWaitsForAndIsReadyOnlyWithTheCluster(@TempDir Path folder)
      throws Exception {
    try (TestCluster cluster = new TestCluster(folder, 2)) {
      Broker first = cluster.start(1);
      awaitReport(first, "no answer from broker 2");
      assertThat(heard).doesNotContain("READY=1");

      cluster.start(2);

      awaitReport(first, "READY=1");
    }
  }

  @Test
  void aFailedReportIsRepeatedAndADeliveredOneIsNot() {
    AtomicBoolean isFull = new AtomicBoolean(true);
    SystemdStatus retrying =
        new SystemdStatus(assignments -> {
          if (isFull.getAndSet(false)) {
            throw new IOException("full");
          }
          heard.addAll(assignments);
        });

    for (int turn = 0; turn < 3; turn++) {
      assertThat(retrying.turn(null)).isTrue();
    }

    assertThat(heard).hasSize(1);
  }

  @Test
  void theReasonForAnEndStaysAndFitsIntoOneAssignment() {
    status.stop("damaged\nREADY=1" + "€".repeat(5_000));
    status.stop("later");

    assertThat(status.turn(null)).isFalse();
    assertThat(heard).singleElement().asString().startsWith("STATUS=damaged READY=1");
    assertThat(heard.get(0).getBytes(StandardCharsets.UTF_8)).hasSizeLessThan(4_096);
  }

  private void awaitReport(Broker broker, String part) {
    await()
        .until(() -> status.turn(broker) && heard.stream().anyMatch(line -> line.contains(part)));
  }
}
