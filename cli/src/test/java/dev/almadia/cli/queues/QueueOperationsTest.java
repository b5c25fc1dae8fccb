// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import dev.almadia.client.QueueClient;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueInfo;
import dev.almadia.v1.SettleAction;
import dev.almadia.v1.Settlement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A person finds a stuck job, sees why, and sends it again. */
@Tag("integration")
class QueueOperationsTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private String name;
  private QueueClient queue;

  @BeforeEach
  void createAQueueOfThreeJobs(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
    queue = CLUSTER.client().queue(name, name);
    run("topics create # --partitions 1").succeeds();
    run("topics create #.dead --partitions 1").succeeds();
    CLUSTER.run("produce " + name, "a\nb\nc\n").succeeds();
    run("queues create # --topic # --lease 1h --backoff-min 1h --dead-letter #.dead").succeeds();
  }

  /** A # stands for the test's name. */
  private Cli.Run run(String line) {
    return CLUSTER.run(line.replace("#", name), "");
  }

  private String out(String line) {
    return run(line).succeeds().out();
  }

  private JsonObject json(String line) {
    return JsonParser.parseString(out(line + " -o json")).getAsJsonObject();
  }

  private LeasedRecord lease() {
    return await()
        .until(
            () -> queue.receive(1, Duration.ofSeconds(1)), answer -> answer.getRecordsCount() > 0)
        .getRecords(0);
  }

  private void rejectAll(String reason) {
    IntStream.range(0, 3).forEach(i -> queue.reject(lease().getLease(), reason));
    await().until(() -> info().getDeadLetters() == 3 && info().getStats().getBacklog() == 0);
  }

  private QueueInfo info() {
    return CLUSTER.client().admin().queues().get(name).getQueues(0);
  }

  @Test
  void eachWayToACompactedQueueWarns(@TempDir Path folder) throws IOException {
    Path file =
        Files.writeString(
            folder.resolve("topics.yaml"), "topics: {" + name + ": {config: {compaction: on}}}");
    run("queues create #.other --topic #.dead").succeeds();

    for (String line :
        List.of(
            "apply --dry-run -f " + file,
            "topics alter # --yes --config compaction=on",
            "queues create #.new --topic #",
            "queues alter #.other --add-topic #")) {
      assertThat(run(line).succeeds().err()).as(line).contains("removes an unfinished job");
    }
  }

  @Test
  void lettersAreFoundByTheirRecordsAndReasons() {
    CLUSTER.run("produce " + name + " --key-separator :", "k:{\"to\":\"ada\"}\n").succeeds();
    IntStream.range(0, 4).forEach(i -> queue.reject(lease().getLease(), "cause-" + i));
    await().until(() -> info().getDeadLetters() == 4);

    for (String filter :
        List.of("--key k", "--key-prefix k", "--where to=ada", "--search CAUSE-3")) {
      assertThat(out("queues dead-letters # -o jsonl " + filter).lines())
          .as(filter)
          .singleElement()
          .asString()
          .contains("cause-3");
    }
    assertThat(run("queues dead-letters # --where to=bob").succeeds().err())
        .contains("searched 4 records, found 0", "skipped 3 values without JSON");
    run("queues dead-letters # --where to").refuses(ExitCode.USAGE, "where is 'to'");
  }

  @Test
  void lettersArePagedAndTheirReasonsStayText() {
    rejectAll("no\n\u001b[2J\u009bgood");

    assertThat(out("queues dead-letters #").lines().skip(1))
        .hasSize(3)
        .allMatch(line -> line.endsWith("no \\u001b[2J\\u009bgood"));
    String token = json("queues dead-letters # --limit 2").get("nextPageToken").getAsString();
    assertThat(out("queues dead-letters # --page-token " + token))
        .contains(name + "/0@2")
        .hasLineCount(2);
    assertThat(out("queues list --topic #")).contains("DEAD-LETTERS").endsWith(" 3\n");
    assertThat(out("topics describe #")).containsPattern("queue groups +" + name);
    run("queues dead-letters # --limit 0").refuses(ExitCode.USAGE, "--limit");
    run("queues dead-letters # --page-token x").refuses(ExitCode.USAGE, "token");
  }

  @Test
  void eachOptionOfARedriveSeesTheMarksOfTheOthers() {
    rejectAll("bad");

    assertThat(out("queues redrive # 0@2")).isEqualTo("1 reopened\n");
    assertThat(out("queues redrive # 0@1 0@2 --dry-run")).isEqualTo("1 skipped, 1 left\n");
    assertThat(out("queues redrive # 0@1 0@2 --republish")).isEqualTo("1 reopened, 1 skipped\n");
    assertThat(info().getDeadLetters()).isEqualTo(1);
    assertThat(out("queues redrive #")).isEqualTo("1 reopened\n");
    assertThat(out("queues redrive # --dry-run")).isEqualTo("no records\n");
    assertThat(out("queues redrive # --consumer-group #.own")).isEqualTo("3 unfinished\n");

    for (String options : List.of("", " --republish")) {
      Cli.Run unknown = run("queues redrive # 0@9" + options);
      assertThat(unknown.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
      assertThat(unknown.err()).contains("no dead letter of this group");
    }
    run("queues redrive # 9").refuses(ExitCode.USAGE, "PARTITION@OFFSET");
  }

  @Test
  void aFailedJobIsFoundReleasedAndRejected() {
    String lease = lease().getLease();
    var unused = lease();
    queue.settle(
        List.of(
            Settlement.newBuilder()
                .setLease(lease)
                .setAction(SettleAction.SETTLE_ACTION_RELEASE)
                .setReason("smtp is down")
                .build()));

    assertThat(out("queues jobs # --failed"))
        .containsPattern("0@0 +delayed +1 .*smtp is down")
        .hasLineCount(2);
    assertThat(out("queues jobs # # -p 0 --state leased -o jsonl"))
        .contains("\"offset\":\"1\"", "\"topic\":\"" + name)
        .hasLineCount(1);
    String token = json("queues jobs # --limit 1").get("nextPageToken").getAsString();
    assertThat(out("queues jobs # --page-token " + token)).contains("0@1").doesNotContain("0@0");
    assertThat(out("queues describe #")).contains("WORKERS", "ACCEPTED/S", "LAST-SEEN");

    assertThat(out("queues release # # 0@0")).contains("delayed");
    assertThat(lease().getOffset()).isZero();
    run("queues reject # # 0@0 --reason hopeless").succeeds();
    await().until(() -> out("queues dead-letters #").contains("hopeless"));

    run("queues alter # --dead-letter=").succeeds();
    run("queues reject # # 0@1").refuses(ExitCode.USAGE, "--yes");
    run("queues jobs # --state stuck").refuses(ExitCode.USAGE, "behind-key");
    run("queues jobs # -p 0").refuses(ExitCode.USAGE, "TOPIC");
    run("queues jobs # --page-token x").refuses(ExitCode.USAGE, "--page-token");
  }
}
