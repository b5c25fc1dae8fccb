// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.v1.PartitionImpact;
import dev.almadia.v1.RetentionImpact;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks the preview and the confirmation of retention changes and trims. */
class RetentionCommandTest {
  private static final RetentionImpact SOME =
      RetentionImpact.newBuilder()
          .setRecords(1200)
          .setBytes(3 << 20)
          .addPartitions(
              PartitionImpact.newBuilder()
                  .setPartition(2)
                  .setLogStartOffset(5000)
                  .setRecords(1200)
                  .setBytes(3 << 20))
          .build();

  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    cli.run("topics create orders --partitions 3").succeeds();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private long timeMs() {
    return cluster.topics.get("orders").getConfig().getRetentionTimeMs();
  }

  @Test
  void limitsAreWrittenAndReadAsPeopleSayThem() {
    cli.run(
            "topics create logs --config retention.time=2d --config retention.bytes=10GiB"
                + " --config retention.records=5000")
        .succeeds();
    assertThat(cli.run("topics describe logs").out())
        .containsPattern("retention.time +2d")
        .containsPattern("retention.bytes +10737418240")
        .containsPattern("retention.records +5000");
    cli.run("topics alter logs --config retention.time=forever --set retention.bytes=unlimited")
        .succeeds();
    assertThat(cli.run("topics describe logs").out())
        .containsPattern("retention.time +forever")
        .containsPattern("retention.bytes +unlimited");

    cli.run("topics alter logs --config retention.time=soon")
        .refuses(ExitCode.USAGE, "retention.time", "or 'forever'");
    cli.run("topics alter logs --config retention.records=0")
        .refuses(ExitCode.USAGE, "retention.records", "'0' keeps nothing", "or 'unlimited'");
    cli.run("topics alter logs --config retention.size=1GiB")
        .refuses(ExitCode.USAGE, "no setting 'retention.size'", "retention.");
  }

  @Test
  void aDryRunSaysWhatWouldGoAndChangesNothing() {
    cluster.impact = SOME;

    Cli.Run dry = cli.run("topics alter orders --set retention.time=1h --dry-run").succeeds();

    assertThat(dry.out()).containsPattern("2 +5000 +1200 +3.0 MiB");
    assertThat(dry.err())
        .isEqualTo("removes up to 1,200 records (3.0 MiB) of 1 partition; nothing was changed\n");
    assertThat(timeMs()).isZero();
    String json = cli.run("topics alter orders --set retention.time=1h --dry-run -o json").out();
    assertThat(
            JsonParser.parseString(json)
                .getAsJsonObject()
                .getAsJsonObject("retentionImpact")
                .get("records")
                .getAsString())
        .isEqualTo("1200");
  }

  @Test
  void aDryRunSaysHowMuchOfTheDiskComesBack() {
    cluster.impact = SOME.toBuilder().setFreedBytes(1 << 20).build();

    assertThat(cli.run("topics alter orders --set retention.time=1h --dry-run").succeeds().err())
        .contains("(3.0 MiB) of 1 partition; that frees 1.0 MiB of disk per replica;");
    assertThat(cli.run("topics delete orders --dry-run").succeeds().err())
        .containsPattern("It frees .* of disk per replica");
  }

  @Test
  void recordsGoOnlyIfSomebodySaysSo() {
    cluster.impact = SOME;
    cli.run("topics alter orders --config retention.time=1h")
        .refuses(ExitCode.USAGE, "removes up to 1,200 records", "needs --yes");
    cli.inIsTerminal = true;
    cli.input = "no\n";
    Cli.Run unsure = cli.run("topics alter orders --config retention.time=1h");
    assertThat(unsure.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(unsure.err()).contains("5000", "removes up to 1,200 records", "nothing was done");
    assertThat(timeMs()).isZero();

    cli.input = "orders\n";
    cli.run("topics alter orders --config retention.time=1h").succeeds();
    assertThat(timeMs()).isEqualTo(3_600_000);
    cli.inIsTerminal = false;
    cli.run("topics alter orders --config retention.time=2h --yes").succeeds();
    assertThat(timeMs()).isEqualTo(7_200_000);

    cluster.impact = RetentionImpact.getDefaultInstance();
    cli.run("topics alter orders --config retention.time=3h").succeeds();
    cluster.impact = RetentionImpact.newBuilder().addUnknownPartitions(1).build();
    cli.run("topics alter orders --config retention.time=4h")
        .refuses(ExitCode.USAGE, "partitions without a leader: 1", "needs --yes");
  }

  @Test
  void aPartitionIsTrimmedBeforeAnOffset() {
    Cli.Run dry = cli.run("topics trim orders/1 --before-offset 40 --dry-run").succeeds();
    assertThat(dry.out()).containsPattern("orders/1 +40 +40 +40.0 KiB");
    assertThat(dry.err()).isEqualTo("would remove up to 40 records; nothing was removed\n");
    assertThat(cluster.starts).isEmpty();
    cli.run("topics trim orders/1 --before-offset 40")
        .refuses(ExitCode.USAGE, "removing up to 40 records of orders/1 needs --yes");

    assertThat(cli.run("topics trim orders/1 --before-offset 40 --yes").succeeds().err())
        .isEqualTo("removed up to 40 records\n");

    assertThat(cluster.starts).containsOnlyKeys("orders/1").containsValue(40L);
    cli.run("topics trim orders/1 --before-offset 40").succeeds();
    cli.run("topics trim orders --before-offset 40")
        .refuses(ExitCode.USAGE, "'orders' is not a partition");
    assertThat(cli.run("topics trim orders/1").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void allOfATopicGoesUpToWhereItEndsNow() {
    cli.input = "a\nb\nc\n";
    cli.run("produce orders -p 2").succeeds();

    cli.run("topics trim orders --all --yes").succeeds();

    assertThat(cluster.starts)
        .containsEntry("orders/0", 0L)
        .containsEntry("orders/1", 0L)
        .containsEntry("orders/2", 3L);
  }
}
