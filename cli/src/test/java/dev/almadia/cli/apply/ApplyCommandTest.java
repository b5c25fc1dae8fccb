// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.v1.Operation;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicCompression;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** {@code apply} and {@code topics export} against real brokers. */
@Tag("integration")
class ApplyCommandTest {
  @RegisterExtension private static final RealCluster CLUSTER = new RealCluster();

  private static Cli.Run apply(String topics, String options) {
    return CLUSTER.run("apply -f - " + options, "topics:\n" + topics.indent(2));
  }

  private static List<Topic> topics(String filter) {
    return CLUSTER.client().admin().listTopics(filter);
  }

  @Test
  void createsWhatThePlanShowsAndThenFindsNothingToDo() {
    String file = "fresh: {partitions: 2, config: {retention.time: 24h, retention.bytes: default}}";
    String plan = "+ fresh  partitions 2, replication-factor 3, retention.time 1d\n";

    assertThat(apply(file, "--dry-run").succeeds().out()).isEqualTo(plan);
    assertThat(apply(file, "--check").exitCode()).isEqualTo(ExitCode.PRECONDITION);
    assertThat(apply(file, "").succeeds().out()).isEqualTo(plan);
    assertThat(apply(file, "--check").succeeds().err()).contains("1 topic unchanged");
  }

  @Test
  void changesOnlyTheKeysOfTheFile() {
    apply("kept: {config: {compression: lz4, dedup.window: 1m}, labels: {a: 1, b: 2}}", "")
        .succeeds();

    Cli.Run run =
        apply("kept: {config: {dedup.window: off}, labels: {b: null, c: 3}}", "").succeeds();

    assertThat(run.out())
        .isEqualTo("~ kept  dedup.window 1m -> off, labels.b 2 -> (none), labels.c (none) -> 3\n");
    Topic topic = topics("kept").get(0);
    assertThat(topic.getLabelsMap()).isEqualTo(Map.of("a", "1", "c", "3"));
    assertThat(topic.getConfig().getDedupWindowMs()).isZero();
    assertThat(topic.getConfig().getCompression())
        .isEqualTo(TopicCompression.TOPIC_COMPRESSION_LZ4);
  }

  @Test
  void oneRefusedTopicKeepsAllFromBeingApplied() {
    apply("fixed:", "").succeeds();

    Cli.Run run =
        apply("all-good:\nbad:\n  config:\n    retention.bytes: 5\nfixed:\n  partitions: 2", "");

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err())
        .contains(
            "input:5: topic.config.retention_bytes", "input:7: topic 'fixed' has 1 partition");
    assertThat(topics("all-good")).isEmpty();
  }

  @Test
  void thePartitionLimitCountsAllNewTopics() {
    apply("big-1: &big {partitions: 6000}\nbig-2: *big", "--dry-run")
        .refuses(ExitCode.PRECONDITION, "need 12,000 partitions");
  }

  @Test
  void removingRecordsOrReplicasNeedsConfirmation() {
    apply("lossy:", "").succeeds();
    try (Producer producer = CLUSTER.client().producer("lossy", ProducerOptions.defaults())) {
      List.of("a", "b", "c").forEach(value -> producer.send("k", value).join());
    }
    List<Topic> before = topics("lossy");

    Cli.Run shorter = apply("lossy: {config: {retention.records: 1}}", "");
    assertThat(shorter.out()).contains("unlimited -> 1; removes up to 2 records");
    assertThat(shorter.err()).contains("needs --yes");
    assertThat(apply("lossy: {replication-factor: 2}", "").err()).contains("needs --yes");
    assertThat(topics("lossy")).isEqualTo(before);

    String both = "lossy: {replication-factor: 2, config: {retention.records: 1}}";
    apply(both, "--yes --wait").succeeds();
    apply(both, "--check").succeeds();
  }

  @Test
  void prunesOnlyUndeclaredTopicsWithTheLabel() {
    apply("p-1: &own {labels: {by: us}}\np-2: *own\np-3: {labels: {by: them}}", "").succeeds();

    assertThat(apply("p-1:", "--prune by=us").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(apply("p-1:", "--prune by=us --yes -o jsonl").succeeds().out())
        .contains("\"action\":\"delete\",\"topic\":\"p-2\"");
    assertThat(topics("p-")).extracting(Topic::getTopic).containsExactly("p-1", "p-3");
  }

  @Test
  void refusesTopicsThatChangedWhileThePlanWasRead(@TempDir Path folder) throws IOException {
    apply("raced: {labels: {race: on}}", "").succeeds();

    assertThat(race(folder, "raced: {replication-factor: 1, labels: {a: b}}"))
        .isEqualTo(ExitCode.PRECONDITION);
    assertThat(race(folder, "raced: {replication-factor: 1}")).isEqualTo(ExitCode.PRECONDITION);
    assertThat(race(folder, "successor: {}")).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(topics("raced")).extracting(Topic::getReplicationFactor).containsExactly(3);
  }

  /** Changes the topic 'raced' while the command waits for its confirmation. */
  private static int race(Path folder, String topics) throws IOException {
    Path file = Files.writeString(folder.resolve("t.yaml"), "topics: {" + topics + "}");
    InputStream typed =
        new ByteArrayInputStream("raced\n".getBytes(UTF_8)) {
          @Override
          public synchronized int read(byte[] to, int offset, int length) {
            if (pos == 0) {
              CLUSTER.run("topics alter raced --label n=" + topics.length(), "").succeeds();
            }
            return super.read(to, offset, length);
          }
        };
    PrintStream out = new PrintStream(OutputStream.nullOutputStream(), true, UTF_8);
    return Cli.call(
        new Console(typed, out, out, Map.of(), true, false, false),
        "apply",
        "-f",
        file.toString(),
        "--prune",
        "race=on",
        "--server",
        CLUSTER.servers());
  }

  @Test
  void anExportRecreatesTheTopic() {
    apply(
            """
            original:
              config: {durability: buffered, max.batch.bytes: 2MB, compression: none, dedup.window: 1500ms,
                retention.time: forever, retention.bytes: 3000000000001, retention.records: 7,
                retention.group: "null", retention.group.max.bytes: 2GiB}
              labels: {"<<": "~", empty: "", "a: b": "#é"}
            """,
            "")
        .succeeds();

    String exported = CLUSTER.run("topics export original", "").succeeds().out();
    CLUSTER.run("apply -f -", exported.replace("original", "original-copy")).succeeds();

    List<Topic> both = topics("original");
    assertThat(exported).contains("max.batch.bytes: 2MB").containsPattern("compaction: .?off");
    assertThat(both.get(1).getConfig()).isEqualTo(both.get(0).getConfig());
    assertThat(both.get(1).getLabelsMap()).isEqualTo(both.get(0).getLabelsMap());
  }

  @Test
  void checksOfSchemasAreExportedAndSwitchedOff() {
    CLUSTER
        .run(
            "topics create checked --config schema.value=content --config schema.key.subject=ids.*",
            "")
        .succeeds();
    String exported = CLUSTER.run("topics export checked", "").succeeds().out();
    CLUSTER.run("apply -f -", exported.replace("checked", "checked-copy")).succeeds();
    assertThat(exported).contains("schema.value: content", "ids.*").doesNotContain("schema.key:");
    assertThat(topics("checked").get(1).getConfig())
        .isEqualTo(topics("checked").get(0).getConfig());

    String off = "checked:\n  config: {schema.value: off, schema.key.subject: default}";
    assertThat(apply(off, "").succeeds().out()).contains("schema.value", "schema.key.subject");

    assertThat(apply(off, "").succeeds().out()).doesNotContain("schema.");
    assertThat(CLUSTER.run("topics describe checked", "").succeeds().out())
        .doesNotContain("schema.");
  }

  @Test
  void findsAnOperationThatTheAnswerDoesNotName() {
    Operation own = Operation.newBuilder().setName("operations/7").setResource("topics/a").build();
    Operation other =
        Operation.newBuilder().setName("operations/8").setResource("topics/b").build();

    for (Operation answer : List.of(own.toBuilder().clearName().build(), other)) {
      assertThat(PlanExecution.startedFor("a", answer, () -> List.of(other, own))).contains(own);
    }
  }
}
