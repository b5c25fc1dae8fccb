// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** {@code almadia chaos} with brokers that are processes. */
@Isolated("its brokers must serve as quickly as they are said to")
@Timeout(600)
class ChaosCommandTest {
  @TempDir private Path folder;

  private static Cli.Run run(String... args) {
    return new Cli().plain(args);
  }

  /** Under all workloads; the plans that come with the product take minutes. */
  @Test
  void aKilledLeaderBreaksNoPromise() throws Exception {
    Path plan = folder.resolve("short.json");
    Files.writeString(
        plan,
        "{\"faults\": [\"kill-leader\"], \"minutes\": 0, \"episodeSeconds\": 1,"
            + " \"rate\": 20, \"clientRate\": 15}");
    Path report = folder.resolve("report");

    Cli.Run run = run("chaos", "run", plan.toString(), "--report", report.toString());

    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    assertThat(run.out()).contains("all promises kept: 1 episode, 1 case");
    JsonObject tree =
        JsonParser.parseString(Files.readString(report.resolve("report.json"))).getAsJsonObject();
    assertThat(tree.getAsJsonArray("episodes").get(0).getAsJsonObject().getAsJsonArray("verdicts"))
        .hasSize(10);
    assertThat(report.resolve("report.html")).isNotEmptyFile();
  }

  @Test
  void whatThereIsNotIsOneLineWithWhatWasMeant() {
    run("chaos", "run", "smok").refuses(ExitCode.USAGE, "no plan 'smok'; did you mean 'smoke'?");
    run("chaos", "run", "--faults", "freez").refuses(ExitCode.USAGE, "did you mean 'freeze'?");
    run("chaos", "run", "--brokers", "0").refuses(ExitCode.USAGE, "brokers must be from 1 to 9");
  }
}
