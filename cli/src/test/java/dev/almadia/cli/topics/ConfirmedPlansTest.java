// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.topics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Checks that commands which copy, skip or remove do what they showed, on real brokers. */
@Tag("integration")
class ConfirmedPlansTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  private static Cli.Run run(String line) {
    return CLUSTER.run(line, "");
  }

  private static void produce(String target, int records) {
    CLUSTER.run("produce " + target, "x\n".repeat(records)).succeeds();
  }

  private static void produceAt(String topic, String day) {
    String line = "{\"value\":\"" + day + "\",\"timestamp\":\"" + day + "T00:00:00Z\"}\n";
    CLUSTER.run("produce " + topic + " --from-json", line).succeeds();
  }

  /** Runs a command on a terminal, where something happens before the user's first answer. */
  private static Cli.Run answer(String line, String typed, Runnable meanwhile) {
    InputStream in =
        new ByteArrayInputStream((typed + "\n").getBytes(UTF_8)) {
          @Override
          public synchronized int read(byte[] into, int offset, int length) {
            if (pos == 0) {
              meanwhile.run();
            }
            return super.read(into, offset, length);
          }
        };
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream to = new PrintStream(text, true, UTF_8);
    int code =
        Cli.call(
            new Console(in, to, to, Map.of(), true, false, false),
            (line + " --server " + CLUSTER.servers()).split(" ", -1));
    return new Cli.Run(code, "", text.toString(UTF_8));
  }

  @Test
  void offsetsGoToAFileAndBackAndABadFileChangesNothing(@TempDir Path dir) throws IOException {
    run("topics create saved -p 2").succeeds();
    produce("saved -p 0", 3);
    produce("saved -p 1", 5);
    run("groups seek saver saved --to end").succeeds();
    String saved = run("groups export saver").succeeds().out();
    assertThat(saved).isEqualTo("saved,0,3\nsaved,1,5\n");
    run("groups seek copy --like saver").succeeds();
    assertThat(run("groups export copy").out()).isEqualTo(saved);

    run("groups seek saver --to start").succeeds();
    Path file = dir.resolve("offsets");
    String seek = "groups seek saver --from-file " + file;
    for (String bad : new String[] {"saved 1 6", "saved,2,0", "saved,0,2", "saved,1", "s*,1,1"}) {
      Files.writeString(file, "saved,0,1\n" + bad);
      assertThat(run(seek + " --yes").exitCode()).as(bad).isNotZero();
      assertThat(run("groups export saver").out()).isEqualTo("saved,0,0\nsaved,1,0\n");
    }
    Files.writeString(file, saved);
    assertThat(run(seek).err()).contains("skips up to 8 records and needs --yes");
    run(seek + " --yes").succeeds();
    assertThat(run("groups export saver").out()).isEqualTo(saved);
  }

  @Test
  void aSeekSkipsNoRecordThatArrivesWhileItAsks() {
    run("topics create busy").succeeds();
    produce("busy", 3);
    run("groups seek late busy --to start").succeeds();
    answer("groups seek late --to end", "late", () -> produce("busy", 4)).succeeds();
    assertThat(run("groups export late").out()).isEqualTo("busy,0,3\n");
    answer("groups seek late --to -1", "late", () -> produce("busy", 4)).succeeds();
    assertThat(run("groups export late").out()).isEqualTo("busy,0,6\n");
  }

  @Test
  void aTrimByTimeKeepsEveryNewerRecordAndWhatArrivesWhileItAsks() {
    run("topics create dated --config retention.time=forever").succeeds();
    for (String day : new String[] {"2020-01-01", "2020-03-01", "2020-01-02", "2020-04-01"}) {
      produceAt("dated", day);
    }
    for (String bad : new String[] {"end", "47", "@-99999d", "@-999999999999d"}) {
      run("topics trim dated --yes --before-time " + bad).refuses(ExitCode.USAGE, "--before-time");
    }
    String read = "consume dated --offset start --until-end -f %v,";
    run("topics trim dated --before-time @2020-03-01T00:00:00Z --yes").succeeds();
    assertThat(run(read).out()).isEqualTo("2020-03-01,2020-01-02,2020-04-01,");

    answer(
            "topics trim dated --before-time 2021-01-01",
            "dated",
            () -> produceAt("dated", "2019-01-01"))
        .succeeds();
    assertThat(run(read).out()).isEqualTo("2019-01-01,");
  }

  @Test
  void aRetentionChangeAsksAgainIfItRemovesMore(@TempDir Path dir) throws IOException {
    run("topics create kept").succeeds();
    produce("kept", 5);
    produce("kept", 5);
    Cli.Run asked =
        answer("topics alter kept --set retention.records=5", "kept", () -> produce("kept", 5));
    assertThat(asked.err()).contains("up to 5 records", "up to 10 records", "nothing was done");

    Path file = dir.resolve("kept.yaml");
    Files.writeString(file, "topics: {kept: {partitions: 1, config: {retention.records: 5}}}");
    asked = answer("apply -f " + file, "kept", () -> produce("kept", 5));
    assertThat(asked.err()).contains("up to 15 records", "nothing was done");
  }

  @Test
  void aDeletionNamesRecordsAndGroupsAndSparesANewTopicOfTheName() {
    run("topics create doomed").succeeds();
    produce("doomed", 7);
    run("groups seek fan doomed --to start").succeeds();
    Cli.Run asked =
        answer(
            "topics delete doomed",
            "doomed",
            () -> {
              run("topics delete doomed --yes").succeeds();
              run("topics create doomed").succeeds();
            });
    assertThat(asked.err()).contains("up to 7 records", "offsets in it: fan");
    assertThat(asked.exitCode()).isEqualTo(ExitCode.PRECONDITION);
    run("topics describe doomed").succeeds();
  }

  @Test
  void aTopicLikeAnotherHasItsSettingsUnlessOptionsOverrideThem() {
    run("topics create model -p 2 -r 1 --set retention.time=2d --set retention.bytes=1GiB --label a=b")
        .succeeds();
    run("topics create twin --like model").succeeds();
    assertThat(run("topics export twin").succeeds().out())
        .isEqualTo(run("topics export model").out().replace("model", "twin"));
    run("topics create other --like model -p 1 --set retention.ms=3600000").succeeds();
    assertThat(run("topics export other").out())
        .contains("partitions: 1", "retention.time: 1h", "retention.bytes: 1GiB", "a: b");
    run("topics create table --like model --set compaction=on").succeeds();
    assertThat(run("topics export table").out())
        .contains("compaction")
        .doesNotContain("2d", "1GiB");
    assertThat(run("topics list --stats --filter twin -o jsonl").out())
        .startsWith("{\"topic\":\"twin\"");
  }
}
