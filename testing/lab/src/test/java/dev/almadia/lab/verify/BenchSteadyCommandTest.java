// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code almadia bench steady} against a fake cluster. */
@Tag("integration")
class BenchSteadyCommandTest {
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aSteadyLoadIsCheckedAndReportedByPhase() {
    cli.run("topics create steady --partitions 4");
    Cli.Run steady =
        cli.run("bench steady --topic steady --duration 300ms --rate 200 --probe-rate 20 -o json");
    assertThat(steady.exitCode()).as(steady.err()).isZero();
    var tree = JsonParser.parseString(steady.out()).getAsJsonObject();
    assertThat(tree.get("acknowledged").getAsLong()).isEqualTo(66);
    assertThat(tree.get("failed").getAsLong()).isZero();
    assertThat(tree.getAsJsonArray("problems")).isEmpty();
    assertThat(tree.getAsJsonArray("phases")).hasSize(1);
    assertThat(tree.get("longestLatencyMs").getAsDouble()).isPositive();
  }

  @Test
  void aSteadyLoadOnATopicThatIsNotEmptyIsRefused() {
    cli.run("topics create used");
    cli.input = "x\n";
    cli.run("produce used");
    Cli.Run steady = cli.run("bench steady --topic used --duration 100ms");
    assertThat(steady.exitCode()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(steady.err()).contains("topic 'used' is not empty");
  }
}
