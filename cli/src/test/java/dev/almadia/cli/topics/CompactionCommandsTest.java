// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.Admin;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the manual says of compacted topics, on three real brokers. */
@Tag("integration")
class CompactionCommandsTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static final String AT_ONCE = " --config compaction=on --config compaction.min.age=0";

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static String out(String line) {
    return run(line).succeeds().out();
  }

  /** Each record is KEY=VALUE, KEY for a tombstone, or :VALUE without a key. */
  private static Cli.Run produce(String topic, String... records) {
    StringBuilder lines = new StringBuilder();
    for (String record : records) {
      String[] parts = record.split("[=:]", -1);
      JsonObject json = new JsonObject();
      json.addProperty("key", record.startsWith(":") ? null : parts[0]);
      json.addProperty("value", parts.length == 1 ? null : parts[1]);
      lines.append(json).append('\n');
    }
    return CLUSTER.run("produce " + topic + " --from-json", lines.toString());
  }

  /** Compacts the topic, and returns its records as OFFSET:KEY=VALUE. */
  private static List<String> compacted(String topic) {
    out("partitions compact " + topic);
    return read(topic);
  }

  private static List<String> read(String topic) {
    return out("consume " + topic + " -O start:end -f %o:%k=%v\\n").lines().toList();
  }

  @Test
  void theNewestRecordOfEachKeyStaysAtItsOffset() {
    out("topics create prices" + AT_ONCE);
    produce("prices", "a=1", "b=1", "a=2", "c=1", "b", "c=2").succeeds();

    assertThat(out("partitions compact prices")).containsPattern("0 +6 +6 +3 ");

    assertThat(read("prices")).containsExactly("2:a=2", "4:b=", "5:c=2");
    assertThat(out("consume prices -O 3:end -f %o,")).isEqualTo("4,5,");
    assertThat(out("consume prices -g fresh --from start --until-end -f %o,")).isEqualTo("2,4,5,");
    assertThat(out("get prices a -f %o:%v")).isEqualTo("2:2");
    run("get prices b").refuses(ExitCode.NOT_FOUND, "key 'b' has no value");
    assertThat(out("partitions verify prices")).containsPattern("0 +yes");
    assertThat(out("partitions describe prices 0"))
        .contains("in 1 segment; compacted before offset 6");
    assertThat(out("topics list --stats --filter prices")).contains("RECORDS≤");
    assertThat(out("topics describe prices"))
        .contains("up to 6 records")
        .containsPattern("retention.time +forever");
  }

  @Test
  void kafkasCompactPolicyRemovesNothingByTimeOrSize() {
    Cli.Run created =
        run(
            "topics create table --set cleanup.policy=compact --set retention.ms=86400000 --set retention.bytes=2097152 --set min.insync.replicas=2");
    assertThat(created.succeeds().err())
        .contains("compaction=on", "retention.ms has no effect", "min.insync.replicas is only");
    assertThat(out("topics describe table"))
        .containsPattern("retention.time +forever")
        .containsPattern("retention.bytes +unlimited");

    out("topics alter table --set cleanup.policy=compact,delete -y");
    assertThat(out("topics describe table"))
        .containsPattern("retention.time +1d")
        .containsPattern("retention.bytes +2097152");
  }

  @Test
  void kafkasNamesNeedTheSameConfirmationAsOurs() {
    out("topics create asked");
    produce("asked", "a=1").succeeds();
    String alter = "topics alter asked --set cleanup.policy=compact,delete";
    assertThat(run(alter).err()).contains("needs --yes");
    out(alter + " -y");
    assertThat(out("topics describe asked"))
        .containsPattern("retention.time +7d")
        .containsPattern("compaction +on");
    run("topics alter asked --set retention.ms=soon").refuses(ExitCode.USAGE, "retention.ms");
  }

  @Test
  void defaultResetsEachSetting() {
    out("topics create usual");
    out(
        "topics create reset --set max.batch.bytes=2MiB --set durability=buffered --set compression=lz4 --set dedup.window=1h --set retention.bytes=1TiB"
            + AT_ONCE);
    out(
        "topics alter reset -y"
            + TopicConfigs.KEYS.stream()
                .filter(key -> !key.equals(TopicConfigs.RETENTION_GROUP))
                .map(key -> " --set " + key + "=default")
                .collect(Collectors.joining()));
    Admin admin = CLUSTER.client().admin();
    assertThat(admin.getTopic("reset").getConfig()).isEqualTo(admin.getTopic("usual").getConfig());
  }

  @Test
  void theDefaultWindowOfRecordIdsIsShownAndAFileCanSwitchItOffAndOn() {
    out("topics create ids");
    String produce = "produce ids --record-id one";
    String file = "topics: {ids: {config: {dedup.window: %s}}}";

    assertThat(out("topics describe ids")).containsPattern("dedup.window +10m +built-in");
    assertThat(out("topics export ids")).doesNotContain("dedup.window");
    CLUSTER.run(produce, "a").succeeds();
    assertThat(CLUSTER.run(produce, "a").succeeds().err()).contains("already stored");

    assertThat(CLUSTER.run("apply -f -", file.formatted("off")).succeeds().out())
        .contains("dedup.window default -> off");
    CLUSTER.run(produce, "a").refuses(ExitCode.USAGE, "remembers no ids");
    assertThat(CLUSTER.run("apply -f -", file.formatted("default")).succeeds().out())
        .contains("dedup.window off -> default");
    assertThat(out("topics describe ids")).containsPattern("dedup.window +10m +built-in");
  }

  @Test
  void aRecordWithoutAKeyIsRefusedWithItsBatch() {
    out("topics create keyed" + AT_ONCE);

    Cli.Run refused = produce("keyed", ":1");

    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.err()).contains("KEY_REQUIRED");
    assertThat(read("keyed")).isEmpty();
  }

  @Test
  void anEmptyKeyIsAKeyAndAnEmptyValueIsAValue() {
    out("topics create empty" + AT_ONCE);
    produce("empty", "=1", "=2", "a=").succeeds();

    assertThat(compacted("empty")).containsExactly("1:=2", "2:a=");
    assertThat(CLUSTER.client().reader().latest("empty", "").orElseThrow().valueText())
        .isEqualTo("2");
    assertThat(out("get empty --base64 YQ==")).contains("\"value\":\"\"");
    run("get empty --base64 a*").refuses(ExitCode.USAGE, "is not base64");
  }

  @Test
  void aTombstoneExpiresAndAReaderThatIsBehindIsTold() {
    out("topics create deletes --config compaction.deletes=0" + AT_ONCE);
    produce("deletes", "a=1", "b=1").succeeds();
    out("consume deletes -g slow --from start --until-end");
    produce("deletes", "a", "unknown", "c=1").succeeds();

    await().untilAsserted(() -> assertThat(compacted("deletes")).containsExactly("1:b=1", "4:c=1"));

    assertThat(run("consume deletes -O start:end").err()).isEmpty();
    assertThat(run("consume deletes -O 2:end").err()).contains("deletes may be missing");
    run("consume deletes -g slow --until-end").refuses(ExitCode.PRECONDITION, "DELETES_MISSED");
    assertThat(run("consume deletes -g slow --until-end --on-data-loss skip").succeeds().err())
        .contains("deletes may be missing");
    assertThat(run("consume deletes -g new --from start --until-end").err())
        .doesNotContain("deletes may be missing");
  }

  @Test
  void youngRecordsStay() {
    out("topics create young --config compaction=on");
    produce("young", "a=1", "a=2").succeeds();

    assertThat(run("partitions compact young").succeeds().err()).contains("compaction.min.age");

    assertThat(read("young")).hasSize(2);
    assertThat(out("get young a -f %v")).isEqualTo("2");
  }

  @Test
  void anOldTopicIsCompactedOnlyWhileThatIsSwitchedOn() {
    out("topics create old");
    produce("old", ":keyless", "a=1", "a=2").succeeds();
    run("get old a").refuses(ExitCode.PRECONDITION, "NOT_COMPACTED", "compaction=on");
    run("topics alter old" + AT_ONCE)
        .refuses(ExitCode.USAGE, "newest record of each key", "needs --yes");

    out("topics alter old --yes" + AT_ONCE);
    assertThat(compacted("old")).containsExactly("0:=keyless", "2:a=2");

    out("topics alter old --config compaction=off");
    await().untilAsserted(() -> produce("old", ":again").succeeds());
    produce("old", "a=3").succeeds();
    run("partitions compact old").refuses(ExitCode.PRECONDITION, "NOT_COMPACTED");
    assertThat(read("old")).containsExactly("0:=keyless", "2:a=2", "3:=again", "4:a=3");
  }

  @Test
  void retentionRemovesEvenTheOnlyRecordOfAKey() {
    out("topics create window" + AT_ONCE);
    produce("window", "a=1", "a=2").succeeds();
    assertThat(compacted("window")).containsExactly("1:a=2");

    out("topics alter window --config retention.time=1s --yes");

    await()
        .untilAsserted(
            () -> assertThat(run("get window a").exitCode()).isEqualTo(ExitCode.NOT_FOUND));
    assertThat(read("window")).isEmpty();
  }

  @Test
  void afterAGrowthAMovedKeyKeepsItsValueInItsFormerPartition() {
    out("topics create grown" + AT_ONCE);
    produce("grown", "d=1").succeeds();

    assertThat(run("topics alter grown --partitions 2 --yes").succeeds().err())
        .contains("keeps its old value in its former partition");

    assertThat(out("get grown d -f %p:%v")).isEqualTo("0:1");
    run("get grown d --hashed-only").refuses(ExitCode.NOT_FOUND, "has no value");
    run("get grown d -p 2").refuses(ExitCode.NOT_FOUND, "PARTITION_NOT_FOUND");

    CLUSTER.run("produce grown --from-json -p 1", "{\"key\":\"d\",\"value\":null}").succeeds();

    run("get grown d").refuses(ExitCode.NOT_FOUND, "has no value");
    assertThat(out("get grown d -p 0 -f %v")).isEqualTo("1");
  }

  @Test
  void aLookUpFindsTheNewestRecordInWhicheverPartition() {
    out("topics create spread --partitions 6" + AT_ONCE);
    for (int partition : List.of(4, 0, 5, 2)) {
      CLUSTER.run("produce spread --key k -p " + partition, "in " + partition).succeeds();

      assertThat(out("get spread k -f %v")).isEqualTo("in " + partition);
    }
    out("partitions compact spread");

    assertThat(out("get spread k -f %v")).isEqualTo("in 2");
    run("get spread other").refuses(ExitCode.NOT_FOUND, "has no value");
  }

  @Test
  void aPartitionThatDoesNotAnswerProvesNothing() {
    out("topics create partial --partitions 3 --replication-factor 1" + AT_ONCE);
    CLUSTER.kill(3);
    try {
      Cli.Run unanswered = run("get partial k --timeout 2s");

      assertThat(unanswered.exitCode()).isNotIn(ExitCode.OK, ExitCode.NOT_FOUND);
    } finally {
      CLUSTER.restart(3);
    }
    run("get partial k").refuses(ExitCode.NOT_FOUND, "has no value");
  }

  @Test
  void settingsSurviveExportAndApply() {
    out("topics create filed --config compaction.max.age=2h" + AT_ONCE);
    String file = out("topics export filed");

    assertThat(CLUSTER.run("apply -f - --dry-run", file).succeeds().out())
        .doesNotContain("compaction");
    String off = file.replaceFirst("compaction: .*", "compaction: off");
    assertThat(CLUSTER.run("apply -f -", off).succeeds().out()).contains("compaction on -> off");
    assertThat(CLUSTER.run("apply -f - --dry-run", off).succeeds().out())
        .doesNotContain("compaction");
    assertThat(CLUSTER.run("apply -f -", file).err()).contains("needs --yes");
    assertThat(out("topics describe filed"))
        .containsPattern("compaction.min.age +0s")
        .containsPattern("compaction.max.age +2h");
  }

  @Test
  void anExportNamesSevenDaysOnlyIfSomebodyChoseThem() {
    out("topics create unchosen");
    out("topics create weekly --config retention.time=7d");
    String file = out("topics export unchosen");

    CLUSTER.run("apply -f -", file.replace("unchosen", "unchosen-copy")).succeeds();

    assertThat(out("topics describe unchosen-copy"))
        .containsPattern("retention.time +7d +built-in");
    assertThat(out("topics export weekly")).contains("retention.time: 7d");
  }

  @Test
  void aFileThatStartsCompactionKeepsTheRetentionThatItNames() {
    out("topics create named");
    out("topics create unnamed");
    String file =
        "topics: {named: {config: {compaction: on, retention.time: 7d}}, unnamed: {config: {compaction: on}}}";

    CLUSTER.run("apply -f - --yes", file).succeeds();

    assertThat(out("topics describe named")).containsPattern("retention.time +7d");
    assertThat(out("topics describe unnamed")).containsPattern("retention.time +forever");
  }

  @Test
  void wrongSettingsAreRefusedByName() {
    run("topics create x --config compaction=yes").refuses(ExitCode.USAGE, "'on' or 'off'");
    run("topics create x --config compaction.max.age=0")
        .refuses(ExitCode.USAGE, "compaction.max.age", "at least 1s");
    run("topics create x --config compaction.deletes=soon")
        .refuses(ExitCode.USAGE, "compaction.deletes", "not a time");
  }
}
