// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.CommandProcess;
import dev.almadia.cli.testing.FakeCluster;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A plan file moves the partitions that its author meant, or gets a message that says why not. */
@Tag("integration")
class PlanFileTest {
  private static final String MOVE = "{'topic':'orders','partition':3,'brokerIds':[1,2]}";

  private FakeCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private static String json(String plan) {
    return plan.replace("MOVE", MOVE).replace('\'', '"');
  }

  private Cli.Run move(String plan, String option) {
    Cli cli = new Cli(cluster);
    cli.input = json(plan);
    return cli.run("partitions move --plan - " + option);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "[{'topic':'a','partition':null,'brokerIds':[1]}] | move 1: partition is null",
        "[{'topic':'a','partition':1,'partition':2,'brokerIds':[1]}] | has $[0].partition twice",
        "{'plan':[MOVE],'moves':[MOVE]} | has both",
        "{'moves':[MOVE],'validateOnly':true} | add --dry-run",
        "{'moves':[MOVE],'validate_only':true} | add --dry-run",
        "[MOVE] [MOVE] | is not JSON: malformed JSON at line 1",
        "```json [MOVE] ``` | Markdown code fence",
        "\"\" | is empty"
      })
  void anUnclearPlanIsRefused(String plan, String message) {
    move(plan, "--no-wait").refuses(ExitCode.USAGE, message);
  }

  @Test
  void anOmittedPartitionAndAnIgnoredThrottleGetWarnings() {
    String plan =
        "{'moves':[MOVE,{'topic':'a','brokerIds':[1]}],"
            + "'validateOnly':true,'throttleBytesPerSecond':5}";
    assertThat(move(plan, "--dry-run").succeeds().err())
        .contains("move 2 names no partition", "use --throttle")
        .doesNotContain("move 1");
  }

  @Test
  void aPlanIsReadFromARealPipe() throws Exception {
    Process process =
        CommandProcess.of(
                "partitions",
                "move",
                "--plan",
                "-",
                "--dry-run",
                "--server",
                cluster.address(),
                "--timeout",
                "40s")
            .redirectErrorStream(true)
            .start();
    try {
      try (OutputStream in = process.getOutputStream()) {
        in.write(json("[MOVE]").getBytes(StandardCharsets.UTF_8));
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(process.waitFor()).as(output).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
