// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.FakeCluster;
import dev.almadia.client.KeyHash;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks how {@code produce} reads files and text arguments. */
class ProduceFilesTest {
  @TempDir private Path folder;
  private FakeCluster cluster;
  private Cli cli;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster();
    cli = new Cli(cluster);
    cli.run("topics create t").succeeds();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Cli.Run run(String input, String... args) {
    cli.input = input;
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("--server", cluster.address()));
    return cli.plain(all.toArray(String[]::new));
  }

  private String consumed(String topic, String format) {
    return run("", "consume", topic, "-O", "start", "--until-end", "-f", format).succeeds().out();
  }

  @Test
  void aTabCanBeNamed() {
    run("k1\tv1\nk1\tv2\n", "produce", "t", "--key-separator", "\\t").succeeds();
    run("a\\b\n", "produce", "t", "--key-separator", "\\").succeeds();
    assertThat(consumed("t", "%k=%v ")).isEqualTo("k1=v1 k1=v2 a=b ");
  }

  @Test
  void textOnTheCommandLineIsWhatWasTyped() throws Exception {
    Path file = Files.writeString(folder.resolve("home"), "other");
    run("v\n", "produce", "t", "-k", "@" + file, "-H", "tag=a", "-H", "tag=b=c").succeeds();
    assertThat(consumed("t", "%k %h")).isEqualTo("@" + file + " tag=a,tag=b=c");
    run("", "produce", "t", "-H", "x").refuses(ExitCode.USAGE, "'x' is not a header", "env=test");
    run("", "produce", "t", "-k", "M\uFFFDller").refuses(ExitCode.USAGE, "LC_ALL=C.UTF-8");
  }

  /** Else new records of a key would go elsewhere than the copied ones. */
  @Test
  void aCopyGoesToThePartitionsOfItsKeys() {
    run("", "topics", "create", "small", "--partitions", "2").succeeds();
    run("a:1\nb:2\nc:3\nd:4\ne:5\n", "produce", "small", "--key-separator", ":").succeeds();
    run("x\n", "produce", "small", "-p", "1").succeeds();
    String copy = run("", "consume", "small", "-O", "start", "--until-end").succeeds().out();
    run("", "topics", "create", "large", "--partitions", "7").succeeds();
    run("", "topics", "create", "kept", "--partitions", "7").succeeds();
    Cli.Run byKey = run(copy, "produce", "large", "--from-json");
    Cli.Run kept = run(copy, "produce", "kept", "--from-json", "--keep-partitions");

    assertThat(byKey.succeeds().err()).contains("changed partition", "--keep-partitions");
    assertThat(kept.succeeds().err()).doesNotContain("changed partition");
    assertThat(consumed("large", "%p %k\\n").lines())
        .hasSize(6)
        .contains("1 ")
        .filteredOn(line -> line.length() > 2)
        .allMatch(line -> line.startsWith(partition(line.substring(2), 7) + " "));
    assertThat(consumed("kept", "%p %k\\n").lines())
        .filteredOn(line -> line.length() > 2)
        .allMatch(line -> line.startsWith(partition(line.substring(2), 2) + " "));
  }

  @Test
  void aCopyKeepsThePartitionsOfAnotherHashIfTheNumbersAgree() {
    for (String topic : List.of("foreign", "same")) {
      run("", "topics", "create", topic, "--partitions", "3").succeeds();
    }
    run("a:1\nb:2\nc:3\nd:4\n", "produce", "foreign", "--key-separator", ":", "-p", "2").succeeds();
    String copy = run("", "consume", "foreign", "--until-end").succeeds().out();

    Cli.Run loaded = run(copy, "produce", "same", "--from-json");

    assertThat(copy).contains("\"partitions\":3");
    assertThat(loaded.succeeds().err()).doesNotContain("partition");
    assertThat(consumed("same", "%p%k ")).isEqualTo("2a 2b 2c 2d ");
  }

  private static int partition(String key, int partitions) {
    return KeyHash.partition(ByteString.copyFromUtf8(key), partitions);
  }

  @Test
  void aPartitionThatTheInputNamesIsKept() {
    run("", "topics", "create", "three", "--partitions", "3").succeeds();
    run(
            "{\"key\":\"a\",\"partition\":2}{\"key\":\"b\",\"partition\":1}",
            "produce",
            "three",
            "--from-json")
        .succeeds();
    assertThat(consumed("three", "%p %k\\n")).contains("2 a\n", "1 b\n");
  }

  @Test
  void acknowledgementsAndFailuresNameTheLineOfTheirRecord() throws Exception {
    Path acks = folder.resolve("acks");
    run("\n{}\n\n{}\n", "produce", "t", "--from-json", "--atomic", "--acks", acks.toString())
        .succeeds();
    Cli.Run failed = run("{}\n\n{\"partition\":9}\n", "produce", "t", "--from-json");

    assertThat(Files.readAllLines(acks)).containsExactly("0 0 2", "0 1 4");
    assertThat(failed.exitCode()).isEqualTo(ExitCode.PARTLY_DONE);
    assertThat(failed.err()).contains("produce t (line 3) failed", "1 not applied");
  }

  @Test
  void acknowledgementsNeverReplaceTheInput() throws Exception {
    Path file = Files.writeString(folder.resolve("h"), "a\n");
    run("", "produce", "t", "--file", file.toString(), "--acks", folder + "/./h")
        .refuses(ExitCode.USAGE, "--acks names the input");
    assertThat(file).hasContent("a");
  }

  @Test
  void aLaterLineKeepsTheHeaderAndTheEarlierAcknowledgements() throws Exception {
    Path acks = Files.writeString(folder.resolve("acks"), "earlier\n");
    String table = "id,note\n1,\"two\nlines\"\n2,b\n";
    run(table, "produce", "t", "--from-csv", "--from-line", "3", "--acks", acks.toString())
        .succeeds();

    assertThat(consumed("t", "%v")).isEqualTo("{\"id\":\"2\",\"note\":\"b\"}");
    assertThat(Files.readAllLines(acks)).containsExactly("earlier", "0 0 4");
    run("", "produce", "t", "--from-line", "0").refuses(ExitCode.USAGE, "at least 1");
  }

  @Test
  void theAdviceReplacesTheLineOfAnEarlierOne() {
    for (String option : List.of("--from-line=2", "--from-line 2")) {
      String[] produce = ("produce t --from-json " + option).split(" ");
      assertThat(run("{}\n{}\n{\"partition\":9}\n", produce).err())
          .contains("go on at line 3", "almadia produce t --from-json --")
          .endsWith(" --from-line 3\n")
          .containsOnlyOnce("--from-line");
      run("{}\n{}\nbad\n", produce).refuses(ExitCode.PARTLY_DONE, "again with --from-line 3");
    }
  }

  @Test
  void aTimeWithoutAZoneNeedsTheOption() {
    String line = "{\"at\":\"2026-12-23 10:00:00\"}\n";
    run(line, "produce", "t", "--timestamp-field=at").refuses(ExitCode.FAILED, "--time-zone");
    run(line, "produce", "t", "--timestamp-field=at", "--time-zone=Berlin")
        .refuses(ExitCode.USAGE, "is unknown");
    run(line, "produce", "t", "--time-zone=UTC").refuses(ExitCode.USAGE, "needs --timestamp-field");
    run(line, "produce", "t", "--timestamp-field=at", "--time-zone=Europe/Berlin").succeeds();
    String table = "id,at\n1,2026-12-23 10:00:00\n2,1798016400\n";
    run(table, "produce", "t", "--from-csv", "--timestamp-column=at", "--time-zone=+01:00")
        .succeeds();

    assertThat(run("", "consume", "t", "-O", "start", "--until-end").out().lines())
        .hasSize(3)
        .allMatch(record -> record.contains("\"timestamp\":\"2026-12-23T09:00:00Z\""));
  }

  /** PowerShell redirects output as UTF-16. */
  @Test
  void aPlanMayBeUtf16() throws Exception {
    Path plan = folder.resolve("plan.json");
    Files.write(plan, "\ufeff{\"plan\": []}".getBytes(java.nio.charset.StandardCharsets.UTF_16LE));
    run("", "partitions", "move", "--plan", plan.toString())
        .refuses(ExitCode.USAGE, "has no moves");
  }

  @Test
  void aWholeFileIsOneRecordByteForByte() throws Exception {
    List<String> files = List.of("0a0161100d", "efbbbf610d0a", "1f8b00ff", "");
    for (String hex : files) {
      Path file = Files.write(folder.resolve("one.bin"), HexFormat.of().parseHex(hex));
      run("", "produce", "t", "--whole", "--file", file.toString()).succeeds();
    }
    assertThat(consumed("t", "%v{hex}\\n").lines()).containsExactlyElementsOf(files);
    run("", "produce", "t", "--whole", "--from-csv").refuses(ExitCode.USAGE, "does not split");
  }

  @Test
  void inputThatIsNotTextIsRefusedWithTheFileAndTheRemedies() throws Exception {
    Path file = Files.write(folder.resolve("one.gz"), HexFormat.of().parseHex("1f8b0800"));
    run("", "produce", "t", "--file", file.toString())
        .refuses(ExitCode.FAILED, "line 1", "one.gz", "unpack or convert", "--whole");
    assertThat(run("k\1\33[1mé\t\r\n", "produce", "t", "--key-separator", "\1").succeeds().err())
        .doesNotContain("--whole");
  }

  @Test
  void theWarningOfMovedKeysDoesNotWaitForTheEndOfTheLoad() {
    String copy = "{\"key\":\"a\",\"partition\":3,\"offset\":0}\nbroken";
    assertThat(run(copy, "produce", "t", "--from-json", "--atomic").err())
        .containsSubsequence("warning", "--keep-partitions", "nothing was sent");
  }
}
