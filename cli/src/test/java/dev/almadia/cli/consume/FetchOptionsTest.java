// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.cli.testing.RealCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Checks filters, follower reads and the reaction to data loss in {@code consume}. */
@Tag("integration")
class FetchOptionsTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final Pattern NEAR = Pattern.compile("from broker 2, \\d+ ms old");

  @Test
  void whatRetentionRemovedIsAnErrorOrALineOnStandardError() throws Exception {
    FakeCluster cluster = new FakeCluster();
    try {
      Cli cli = new Cli(cluster);
      cli.run("topics create orders --partitions 1").succeeds();
      cli.input = "a\nb\nc\nd\n";
      cli.run("produce orders").succeeds();
      cluster.log.logStart = 3;

      cli.run("consume orders -O 1:4")
          .refuses(ExitCode.PRECONDITION, "2 records were removed", "OFFSET_OUT_OF_RANGE");
      Cli.Run skipped = cli.run("consume orders -O 1:4 -f %o%v --on-data-loss skip").succeeds();
      assertThat(skipped.out()).isEqualTo("3d");
      assertThat(skipped.err())
          .isEqualTo(
              "partition 0: up to 2 records removed before they were read; continuing at offset 3\n");
      cli.run("consume orders --on-data-loss maybe").refuses(ExitCode.USAGE, "maybe");
      cli.run("consume orders --max-staleness 5ms").refuses(ExitCode.USAGE, "100ms to 1d");
    } finally {
      cluster.close();
    }
  }

  @Test
  void aReadFromTheStartFollowsATrimBeforeItsFirstRecord() throws Exception {
    FakeCluster cluster = new FakeCluster();
    try {
      Cli cli = new Cli(cluster);
      cli.run("topics create orders --partitions 1").succeeds();
      cli.input = "a\nb\nc\nd\n";
      cli.run("produce orders").succeeds();
      cluster.log.logStart = 3;
      cluster.log.isTrimLate = true;

      Cli.Run read = cli.run("consume orders -O start:end -f %o%v").succeeds();

      assertThat(read.out()).isEqualTo("3d");
      assertThat(read.err()).contains("3 records removed", "continuing at offset 3");
      cli.run("consume orders -O start:3").refuses(ExitCode.PRECONDITION, "OFFSET_OUT_OF_RANGE");
    } finally {
      cluster.close();
    }
  }

  @Test
  void brokersSendWhatIsAskedForAndSayHowOldItIs() {
    Cli cli = new Cli(null);

    run(cli, CLUSTER.servers(), "topics create orders --partitions 3").succeeds();
    cli.input = "a1:1\nb1:2\na2:3\nb2:4\n";
    run(cli, CLUSTER.servers(), "produce orders --key-separator : -H kind=new").succeeds();
    run(cli, CLUSTER.servers(), "produce orders --key-separator : -H kind=old").succeeds();

    assertThat(
            run(
                    cli,
                    CLUSTER.servers(),
                    "consume orders -O start:end --key-prefix b -H kind=old -f %k=%v\\n")
                .succeeds()
                .out()
                .lines())
        .containsExactlyInAnyOrder("b1=2", "b2=4");
    String second = CLUSTER.servers().split(",")[1];
    // What a replica has not heard of yet is read at the leader.
    await()
        .untilAsserted(() -> {
          Cli.Run near =
              run(cli, second, "consume orders -O start --until-end --max-staleness 1m --meta")
                  .succeeds();
          assertThat(near.out().lines()).hasSize(8);
          assertThat(near.err()).containsPattern(NEAR);
        });
  }

  private static Cli.Run run(Cli cli, String servers, String line) {
    List<String> all = new ArrayList<>(List.of(line.split(" +")));
    all.addAll(List.of("--server", servers));
    return cli.plain(all.toArray(String[]::new));
  }
}
