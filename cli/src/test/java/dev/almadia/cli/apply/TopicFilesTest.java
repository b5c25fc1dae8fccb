// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.testing.CommandProcess;
import dev.almadia.v1.Topic;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class TopicFilesTest {
  private final ByteArrayOutputStream said = new ByteArrayOutputStream();

  private Map<String, DeclaredTopic> read(byte[] input, String... sources) {
    PrintStream out = new PrintStream(said, true, UTF_8);
    return new TopicFiles(
            new Console(new ByteArrayInputStream(input), out, out, Map.of(), false, false, false))
        .read(List.of(sources));
  }

  private Map<String, DeclaredTopic> read(String text) {
    return read(text.getBytes(UTF_8), "-");
  }

  private void refuses(String text, String... parts) {
    assertThatThrownBy(() -> read(text))
        .isInstanceOf(CliException.class)
        .hasMessageContainingAll(parts);
  }

  @Test
  void wordsAndNumbersAreText() {
    var topics =
        read(
            """
            topics:
              null:
              007:
              no:
                config: {dedup.window: off}
                labels: {on: NO, version: 1.10, at: 9:30, day: 2026-01-02, quoted: "null", gone: null}
            """);

    assertThat(topics).containsOnlyKeys("null", "007", "no");
    assertThat(topics.get("no").labelsOver(Map.of("gone", "x")))
        .isEqualTo(
            Map.of(
                "on",
                "NO",
                "version",
                "1.10",
                "at",
                "9:30",
                "day",
                "2026-01-02",
                "quoted",
                "null"));
  }

  @Test
  void ownKeysWinOverMergedOnesAndEarlierAliasesOverLater() {
    Topic topic =
        read("""
        x-a: &a {partitions: 2, replication-factor: 1}
        x-b: &b {replication-factor: 3, labels: {team: shop}}
        topics:
          orders: {partitions: 6, <<: [*a, *b]}
        """)
            .get("orders")
            .topic();

    assertThat(topic)
        .isEqualTo(
            Topic.newBuilder()
                .setTopic("orders")
                .setPartitions(6)
                .setReplicationFactor(1)
                .putLabels("team", "shop")
                .build());
  }

  @Test
  void readsFilesAsWindowsSavesThem() {
    String text = "topics:\n  a:\n    labels:\n      city: Málaga 🌊\n";
    for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      assertThat(read(("\uFEFF" + text.replace("\n", "\r\n")).getBytes(charset), "-"))
          .isEqualTo(read(text));
    }
    assertThatThrownBy(() -> read(text.getBytes(StandardCharsets.ISO_8859_1), "-"))
        .hasMessageContaining(":4: it is not text in UTF-8");
  }

  @Test
  void readsJsonAndSeveralDocuments() {
    assertThat(read("{\n\t\"topics\":{\"a\":{\"partitions\":2}}\n}")).containsOnlyKeys("a");
    assertThat(read("---\ntopics: {a: }\n---\ntopics: {b: }\n---\n")).containsOnlyKeys("a", "b");
  }

  @Test
  void fiveThousandTopicsShareOneAnchor() {
    StringBuilder text = new StringBuilder("x-all: &all {partitions: 2}\ntopics:\n");
    for (int i = 0; i < 5_000; i++) {
      text.append("  t").append(i).append(": *all # 🌊\n");
    }
    assertThat(read(text.toString())).hasSize(5_000);
  }

  @Test
  void mistakesNameTheirLine() {
    String topic = "topics:\n  a:\n";
    refuses(topic + "    partitons: 2", "standard input:3: ", "did you mean 'partitions'");
    refuses(topic + "    partitions: 010", ":3: ", "not '010'");
    refuses(topic + "    partitions:2", ":3: ", "not the text 'partitions:2'");
    refuses(topic + "    partitions: !env N", ":3: ", "!env");
    refuses(topic + "    partitions\u200B: 2", ":3: ", "<ZERO WIDTH SPACE>");
    refuses(topic + "\tpartitions: 2", ":3: ", "TAB");
    refuses(topic + "    partitions:\u00A02\n    labels:", ":3: ", "no-break space");
    refuses(topic + "    retention.time: 1d", ":3: ", "under 'config:'");
    refuses(topic + "    config:\n      retention.time: 7", ":4: ", "'7' is not a time");
    refuses(topic + "    labels:\n      team:", ":4: ", "has no value");
    refuses(topic + "    <<: *missing", ":3: ", "undefined alias");
    refuses(topic + "  a:", ":3: ", "also in line 2");
    refuses(topic + "---\n" + topic, ":5: ", "also in standard input:2");
    refuses(topic + "\u001b", ":3: ", "U+001B");
    refuses("topics:\n  - name: a", ":2: ", "not a list");
    refuses("topics:\na:", ":2: ", "unknown key 'a'");
  }

  @Test
  void oneRunReportsSeveralMistakes() {
    refuses("topics:\n  a: &a {partitions: x}\n  b: {size: 1}\n  c: *a", "2 problems");
    assertThat(said.toString(UTF_8)).contains(":2: ", ":3: ");
  }

  @Test
  void havingNoTopicsMustBeExplicit() {
    for (String text : List.of("", "# later", "topics:")) {
      refuses(text, "write 'topics: {}'");
    }
    assertThat(read("topics: {}")).isEmpty();
  }

  @Test
  void expansionIsBounded() {
    refuses("topics: &t {<<: *t}", "into itself");
    refuses("[".repeat(1_000), "not valid YAML");
    refuses("#".repeat(9 << 20), "larger than 8.0 MiB");
    StringBuilder text = new StringBuilder("x-0: &a0 {}\n");
    for (int i = 1; i <= 9; i++) {
      text.append("x-" + i + ": &a" + i + " {<<: [" + ("*a" + (i - 1) + " ,").repeat(50) + "]}\n");
    }
    refuses(text + "topics: *a9", "aliases expand");
  }

  @Test
  void readsEachFileOfAFolderOnceAndSkipsHiddenOnes(@TempDir Path folder) throws IOException {
    Path inner = Files.createDirectory(folder.resolve("inner"));
    assertThatThrownBy(() -> read(new byte[0], folder.toString()))
        .hasMessageContaining("has no .yaml");
    Files.writeString(folder.resolve("a.yaml"), "topics: {a: }");
    Files.writeString(inner.resolve("b.YML"), "topics: {b: }");
    Files.writeString(folder.resolve(".ci.yml"), "jobs:");
    Files.writeString(folder.resolve("README.md"), "text");
    Files.createSymbolicLink(inner.resolve("loop"), folder);

    assertThat(read(new byte[0], folder.toString(), folder + "/a.yaml")).containsOnlyKeys("a", "b");
  }

  @Test
  void readsARealPipe() throws IOException {
    Process process = CommandProcess.of("apply", "-f", "-").start();
    try (OutputStream pipe = process.getOutputStream()) {
      pipe.write("\nother:".getBytes(UTF_8));
    }
    assertThat(new String(process.getErrorStream().readAllBytes(), UTF_8))
        .contains("standard input:2: unknown key");
  }
}
