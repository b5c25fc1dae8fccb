// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.testing.Cli;
import dev.almadia.cli.testing.RealCluster;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A person looks for records with {@code consume}. */
@Tag("integration")
class ConsumeSearchTest {
  @RegisterExtension static final RealCluster CLUSTER = new RealCluster();

  @BeforeAll
  static void writeOrders() {
    create(
        "orders",
        """
        {"key":"c7","value":{"status":"paid","total":120},"timestamp":"2026-12-20T10:00:00Z"}
        {"key":"c70","value":{"status":"open","total":5},"timestamp":"2026-12-20T12:00:00Z"}
        {"key":"c7","value":"Refund asked","timestamp":"2026-12-20T09:00:00Z"}
        {"key":"c8","value":{"status":"paid","total":30},"timestamp":"2026-12-20T10:30:00Z"}
        """);
    create("empty", "");
  }

  private static void create(String topic, String lines) {
    CLUSTER.run("topics create " + topic + " --partitions 1", "").succeeds();
    if (!lines.isEmpty()) {
      CLUSTER.run("produce " + topic + " --from-json", lines).succeeds();
    }
  }

  private static Cli.Run consume(String line) {
    return CLUSTER.run("consume " + line, "");
  }

  private static String offsets(String line) {
    return consume(line + " -f %o").succeeds().out();
  }

  @Test
  void aSearchWithoutARangeReadsAllRecordsAndEnds() {
    assertThat(offsets("orders --key c7")).isEqualTo("02");
    assertThat(offsets("orders --search REFUND")).isEqualTo("2");
    assertThat(offsets("orders --where total>=30")).isEqualTo("03");
    assertThat(offsets("orders --where status=paid --key c8")).isEqualTo("3");
  }

  @Test
  void aSearchSaysHowMuchItHasSearched() {
    assertThat(consume("orders --search absent").succeeds().err())
        .isEqualTo("searched 4 records, found 0\n");
    assertThat(consume("orders --search paid -O end:end").succeeds().err())
        .isEqualTo("searched 0 records, found 0\n");
    assertThat(consume("orders empty --search paid").succeeds().err())
        .isEqualTo("searched 4 records, found 2\n");
    assertThat(consume("orders --key-prefix c --until-end").succeeds().err()).isEmpty();
  }

  @Test
  void aSearchNamesWhatItCouldNotLookInto() {
    assertThat(consume("orders --where staus=paid").succeeds().err().lines())
        .containsExactly(
            "searched 4 records, found 0",
            "almadia: the search skipped 1 value without JSON",
            "almadia: no searched value has the field 'staus'");
  }

  @Test
  void theTimesOfASearchSelectByTimestampAtBothEnds() {
    String from = "orders --search c --until-end -O @2026-12-20T10:00:00Z";
    assertThat(offsets(from)).isEqualTo("013");
    assertThat(offsets(from + ":@2026-12-20T12:00:00Z")).isEqualTo("03");
  }

  @Test
  void aWrongConditionIsAUsageErrorEvenWithoutRecords() {
    consume("empty --where status").refuses(ExitCode.USAGE, "where is 'status'");
    consume("orders --where status").refuses(ExitCode.USAGE, "where is 'status'");
    Cli.Run member = consume("empty -g typo --until-end --where status");
    assertThat(member.exitCode()).as(member.err()).isEqualTo(ExitCode.USAGE);
    assertThat(member.err()).contains("where is 'status'").doesNotContain("connection lost");
    consume("empty --search=").refuses(ExitCode.USAGE, "must not be empty");
  }

  @Test
  void aGroupSearchesWhatItHasNotRead() {
    String line = "orders -g audit --until-end --search paid -f %o";
    assertThat(consume(line).succeeds().out()).isEqualTo("03");
    Cli.Run again = consume(line).succeeds();
    assertThat(again.out()).isEmpty();
    assertThat(again.err()).contains("only the records that it has not read");
  }

  @Test
  void aViewAppliesToTheSearchAndToTheOutput() {
    // The keys are 42 and 43, and the values are MessagePack for {"a":1} and {"a":2}.
    create(
        "binary",
        """
        {"keyBase64":"AAAAKg==","valueBase64":"gaFhAQ=="}
        {"keyBase64":"AAAAKw==","valueBase64":"gaFhAg=="}
        """);
    for (String line :
        List.of(
            "--key 43 -f %k{int32}",
            "--key 43 --key-as integer -f %k", "--where a=2 --value-as msgpack -f %k{int32}")) {
      assertThat(consume("binary " + line).succeeds().out()).as(line).isEqualTo("43");
    }
    assertThat(consume("binary --until-end --value-as msgpack -f %v").succeeds().out())
        .isEqualTo("{\"a\":1}{\"a\":2}");
  }
}
