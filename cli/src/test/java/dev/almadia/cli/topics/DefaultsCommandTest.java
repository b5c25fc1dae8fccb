// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the manual says of the defaults of new topics, on three real brokers. */
@Tag("integration")
class DefaultsCommandTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static String out(String line) {
    return run(line).succeeds().out();
  }

  /** A change of retention asks first while a partition has no leader to count its records. */
  private static void create(String arguments) {
    out("topics create " + arguments);
    CLUSTER.awaitHealthy();
  }

  private static Cli.Run apply(String topic) {
    return CLUSTER.run("apply -f -", "topics: {" + topic + "}").succeeds();
  }

  @BeforeEach
  void setDefaults() {
    out(
        "topics defaults -p 2 -r 2 --set retention.time=forever --set dedup.window=10m"
            + " --set compaction=default");
  }

  @Test
  void describeSaysWhereEachValueCameFrom() {
    create("mixed --config retention.records=9 --config dedup.window=off");

    assertThat(out("topics describe mixed"))
        .containsPattern("partitions +2 +cluster")
        .containsPattern("replication factor +2 +cluster")
        .containsPattern("retention.time +forever +cluster")
        .containsPattern("retention.records +9 +topic")
        .containsPattern("dedup.window +off +topic")
        .containsPattern("durability +synced +built-in");
    assertThat(out("topics describe mixed -o json").replaceAll("\\s", ""))
        .contains("\"own\":[\"dedup.window\",\"retention.records\"]");
  }

  @Test
  void theValueDefaultTakesTheClustersInBothKindsOfNames() {
    create("reset -p 1 --config retention.ms=5000 --config dedup.window=off");

    out("topics alter reset --config retention.ms=default --config dedup.window=default");

    assertThat(out("topics describe reset"))
        .containsPattern("partitions +1 +topic")
        .containsPattern("retention.time +forever +cluster")
        .containsPattern("dedup.window +10m +cluster");
  }

  @Test
  void aResetByKafkasNameReplacesWhatATopicTook() {
    out("topics defaults --set retention.time=1d --set compression.type=lz4");
    create("took -p 1");
    out("topics defaults --set retention.time=forever --set compression.type=default");

    out("topics alter took --config retention.ms=default --config compression.type=default");

    assertThat(out("topics describe took"))
        .containsPattern("retention.time +forever +cluster")
        .doesNotContain("kafka.compression.type");
  }

  @Test
  void applyKeepsADeclaredLimitThatTheTopicTookWhenCompactionStarts() {
    out("topics defaults --set retention.bytes=5MiB");
    create("limited -p 1");
    out("topics defaults --set retention.bytes=default");

    CLUSTER
        .run(
            "apply -f - --yes",
            "topics: {limited: {config: {compaction: on, retention.bytes: 5MiB}}}")
        .succeeds();

    assertThat(out("topics describe limited")).containsPattern("retention.bytes +5242880 +topic");
  }

  @Test
  void aResetThatStartsCompactionAsksFirst() {
    create("filled -p 1");
    CLUSTER.run("produce filled", "hello\n").succeeds();
    assertThat(run("topics defaults --set compaction=on").succeeds().err())
        .contains("without a key");

    assertThat(run("topics alter filled --config compaction=default").err())
        .contains("needs --yes");
  }

  @Test
  void aDefaultAboveTheBrokersIsAGoalUntilAFileChoosesTheFactor() {
    out("topics defaults --replication-factor 5");
    create("waiting");
    assertThat(out("topics describe waiting")).contains("3 (goal: 5)");
    assertThat(out("topics export waiting")).doesNotContain("replication-factor");

    assertThat(apply("waiting: {replication-factor: 3}").out()).contains("'3 (goal: 5)' -> 3");

    CLUSTER.awaitHealthy();
    assertThat(out("topics describe waiting")).containsPattern("replication factor +3 +topic");
  }

  @Test
  void applyTakesTheDefaultsOnceAndThenLeavesThem() {
    assertThat(apply("filed: {}").out()).contains("partitions 2, replication-factor 2");
    CLUSTER.awaitHealthy();
    out("topics defaults --set retention.time=1d -p 3");

    assertThat(apply("filed: {}").err()).contains("nothing to do");
    assertThat(apply("filed: {config: {retention.time: default}}").out()).contains("forever -> 1d");
    assertThat(out("topics describe filed"))
        .containsPattern("partitions +2 +cluster")
        .containsPattern("retention.time +1d +cluster");
  }

  @Test
  void kafkasNamesSetDefaultsAndADryRunChangesNothing() {
    assertThat(out("topics defaults --set log.retention.ms=60000 --set segment.ms=9000 --dry-run"))
        .containsPattern("retention.time +1m")
        .containsPattern("label kafka.segment.ms +9000");

    assertThat(out("topics defaults")).containsPattern("retention.time +forever");
    run("topics defaults --set retention.tim=1d").refuses(ExitCode.USAGE, "retention.time");
    run("topics defaults -p 0").refuses(ExitCode.USAGE, "above 0");
  }
}
