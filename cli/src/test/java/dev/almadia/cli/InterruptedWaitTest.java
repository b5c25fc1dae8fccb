// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static dev.almadia.cli.testing.Hang.HANG_SECONDS;
import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.CommandProcess;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.v1.Blocker;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Commands that are ended by a real signal, as by Ctrl-C. */
@Tag("integration")
class InterruptedWaitTest {
  @Test
  @DisabledOnOs(OS.WINDOWS)
  void anEndBySignalLeavesTheOperationRunningAndSaysHowToFollowIt() throws Exception {
    try (FakeCluster cluster = new FakeCluster()) {
      cluster.membership.operation =
          cluster.membership.operation.toBuilder()
              .addBlockers(
                  Blocker.newBuilder()
                      .setCode("NOT_ENOUGH_BROKERS")
                      .setResource("topics/orders/partitions/0")
                      .setMessage("no other broker"))
              .build();
      Process process =
          CommandProcess.of("operations", "wait", "7", "--server", cluster.address())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (BufferedReader err =
          new BufferedReader(
              new InputStreamReader(process.getErrorStream(), StandardCharsets.UTF_8))) {
        // It waits once it has said what for.
        assertThat(err.readLine()).startsWith("waits: topics/orders/partitions/0");
        CommandProcess.interrupt(process);
        List<String> lines = err.lines().toList();
        assertThat(lines)
            .containsExactly(
                "almadia: operations/7 (drain brokers/2) keeps running; follow it with: almadia"
                    + " operations wait operations/7; cancel it with: almadia operations cancel"
                    + " operations/7");
        assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as("as shells tell a signal").isEqualTo(143);
        assertThat(cluster.membership.orders).as("nothing was cancelled").isEmpty();
      } finally {
        process.destroyForcibly();
      }
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void whoEndsProduceHearsHowManyRecordsAreIn() throws Exception {
    try (FakeCluster cluster = new FakeCluster()) {
      new Cli(cluster).run("topics create orders --partitions 1").succeeds();
      Process process =
          CommandProcess.of("produce", "orders", "--server", cluster.address())
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      try (OutputStream typed = process.getOutputStream();
          InputStream err = process.getErrorStream()) {
        typed.write("one\ntwo\nthree\n".getBytes(StandardCharsets.UTF_8));
        typed.flush();
        await().until(() -> cluster.log.records("orders", 0).size() == 3);
        CommandProcess.interrupt(process);
        assertThat(new String(err.readAllBytes(), StandardCharsets.UTF_8))
            .startsWith("almadia: interrupted; 3 records acknowledged\ngo on at line 4; ")
            .endsWith(" --from-line 4\n");
        assertThat(process.waitFor(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as("as shells tell a signal").isEqualTo(143);
      } finally {
        process.destroyForcibly();
      }
    }
  }
}
