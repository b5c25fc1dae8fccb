// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.input.LineReader;
import dev.almadia.cli.testing.ClassLiterals;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.client.Reasons;
import dev.almadia.codec.text.Explanations;
import dev.almadia.codec.text.Suggestions;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.Failure;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks text formatting, and that every error code is explained. */
class TextTest {
  @Test
  void timesAndSizes() {
    assertThat(Units.time("1500ms")).isEqualTo(Duration.ofMillis(1500));
    assertThat(Units.time("7d")).isEqualTo(Duration.ofDays(7));
    assertThat(Units.size("64KiB")).isEqualTo(65_536);
    assertThat(Units.size("1MB")).isEqualTo(1_000_000);
    assertThatThrownBy(() -> Units.time("10")).hasMessageContaining("10s");
    assertThatThrownBy(() -> Units.size("-1")).hasMessageContaining("not a size");
    assertThat(Units.bytes(1_536)).isEqualTo("1.5 KiB");
  }

  @Test
  void yamlKeepsTypesAndQuotesWhatCouldMislead() {
    String json =
        "{\"a\":[{\"b\":1,\"c\":[]},2],\"s\":\"no\",\"t\":\"x: y\",\"n\":null,\"i\":\"1\"}";
    assertThat(Yaml.of(JsonParser.parseString(json)))
        .isEqualTo(
            "a:\n  - b: 1\n    c: []\n  - 2\ns: \"no\"\nt: \"x: y\"\nn: null\ni: \"1\"\n"
                .replace("\nn: null", "\n\"n\": null"));
  }

  @Test
  void yamlQuotesStringsThatAnyVersionOfYamlTakesForAnotherType() {
    for (String text : "010 on 1e3 0o17 0x1F y ~ 1:30 2026-01-02 .5 << = 1_000".split(" ")) {
      JsonObject json = new JsonObject();
      json.addProperty(text, text);
      assertThat(Yaml.of(json)).isEqualTo("\"" + text + "\": \"" + text + "\"\n");
    }
  }

  @Test
  void yamlLoadsAsTheSameTree() {
    String odd = " a\n\t#\"\\\u0085\u2028\u007f\0ü😀 " + "word ".repeat(50);
    Map<String, Object> tree =
        Map.of(odd, odd, "", List.of(List.of(1, List.of()), Map.of("a", Map.of()), 1.5, true));

    Object loaded = new org.yaml.snakeyaml.Yaml().load(Yaml.of(new Gson().toJsonTree(tree)));

    assertThat(loaded).isEqualTo(tree);
    assertThat(Yaml.of(JsonParser.parseString("{'a':1.50,'b':1E400,'c':'7d'}")))
        .isEqualTo("a: 1.50\nb: 1E400\nc: 7d\n");
  }

  @Test
  void tablesAlignNumbersRight() {
    assertThat(new Table("NAME", "N").row("a", 1).row("bcdef", 100).render())
        .isEqualTo("NAME     N\na        1\nbcdef  100\n");
  }

  @Test
  void linesKeepTheirBytes() throws Exception {
    byte[] bytes = {'a', '\r', '\n', (byte) 0xff, '\n', '\n', 'b'};
    LineReader lines = new LineReader(new ByteArrayInputStream(bytes));
    assertThat(lines.next()).containsExactly('a');
    assertThat(lines.next()).containsExactly(0xff);
    assertThat(lines.next()).isEmpty();
    assertThat(lines.next()).containsExactly('b');
    assertThat(lines.next()).isNull();
    assertThat(lines.isOpen()).isTrue();
  }

  @Test
  void everyReasonIsExplained() {
    for (ErrorReason reason : ErrorReason.values()) {
      if (reason == ErrorReason.UNRECOGNIZED || reason == ErrorReason.ERROR_REASON_UNSPECIFIED) {
        continue;
      }
      assertThat(Explanations.find(Reasons.name(reason)))
          .as(reason.name())
          .hasValueSatisfying(entry -> {
            assertThat(entry.what()).isNotEmpty();
            assertThat(entry.why()).isNotEmpty();
            assertThat(entry.now()).isNotEmpty();
          });
    }
  }

  @Test
  void everyHealthFindingIsExplained() throws Exception {
    List<String> codes = new ArrayList<>();
    List<String> texts =
        new ArrayList<>(ClassLiterals.textsOf("/dev/almadia/broker/cluster/HealthCheck.class"));
    texts.addAll(
        ClassLiterals.textsOf("/dev/almadia/broker/cluster/core/health/BackupFindings.class"));
    for (String text : texts) {
      if (text.matches("[A-Z]+(_[A-Z]+)+")) {
        codes.add(text);
      }
    }
    assertThat(codes).contains("BROKER_UNREACHABLE").hasSizeGreaterThan(4);
    assertThat(codes).allSatisfy(code -> assertThat(Explanations.find(code)).as(code).isPresent());
  }

  @Test
  void everythingThatAnOperationWaitsForIsExplained() throws Exception {
    List<String> codes = new ArrayList<>();
    for (String text : ClassLiterals.textsOf("/dev/almadia/broker/cluster/core/Blockers.class")) {
      if (text.matches("[A-Z]+(_[A-Z]+)+")) {
        codes.add(text);
      }
    }
    assertThat(codes).contains("LEARNER_BEHIND", "NOT_ENOUGH_BROKERS");
    assertThat(codes)
        .allSatisfy(code ->
            assertThat(Explanations.find(code))
                .as(code)
                .hasValueSatisfying(entry -> {
                  assertThat(entry.what()).isNotEmpty();
                  assertThat(entry.why()).isNotEmpty();
                  assertThat(entry.now()).isNotEmpty();
                }));
  }

  @Test
  void suggestionsAreNearOrAbsent() {
    List<String> names = List.of("orders", "clicks");
    assertThat(Suggestions.near("ordesr", names)).contains("orders");
    assertThat(Suggestions.near("something", names)).isEmpty();
  }

  private static String tooLarge(String setting, long size) {
    Failure failure =
        Failure.newBuilder()
            .setCode(Status.Code.INVALID_ARGUMENT.value())
            .setReason("RECORD_TOO_LARGE")
            .putAllMetadata(
                Map.of("topic", "orders", "setting", setting, "size", String.valueOf(size)))
            .build();
    return Errors.line(
        "produce orders", AlmadiaException.ofPart(failure, Outcome.NOT_APPLIED, "Produce", ""));
  }

  @Test
  void aSettingIsNamedOnlyWhereItHelpsALargeRecord() {
    assertThat(tooLarge("max.batch.bytes", 200_000))
        .contains("almadia topics alter orders --config max.batch.bytes=2MiB");
    assertThat(tooLarge("max.batch.bytes", (4 << 20) + 1)).contains("max.batch.bytes=5MiB");
    assertThat(
            List.of(tooLarge("max.batch.bytes", 11 << 20), tooLarge("max.record.bytes", 11 << 20)))
        .allSatisfy(line -> assertThat(line).contains("store the large part elsewhere"))
        .noneSatisfy(line -> assertThat(line).contains("--config"));
  }
}
