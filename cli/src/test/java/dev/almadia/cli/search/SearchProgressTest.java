// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.search;

import static dev.almadia.cli.testing.Hang.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.v1.SearchReport;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks what a search prints on standard error. */
class SearchProgressTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private SearchProgress open(boolean isTerminal) {
    PrintStream stream = new PrintStream(err, true, StandardCharsets.UTF_8);
    Console console =
        new Console(
            InputStream.nullInputStream(), stream, stream, Map.of(), false, false, isTerminal);
    return new SearchProgress(console, GlobalOptions.Color.never, true);
  }

  private String printed() {
    return err.toString(StandardCharsets.UTF_8);
  }

  @Test
  void aTerminalGetsALineThatTheSummaryReplaces() {
    try (SearchProgress progress = open(true)) {
      progress.expect(40);
      progress.pass(10);
      progress.add(SearchReport.newBuilder().setRecords(10).build());
      await()
          .untilAsserted(() -> {
            progress.update();
            assertThat(printed()).contains("search: 10 records", "25%, 0 found");
          });
      progress.summarize();
    }
    assertThat(printed()).endsWith("\r\u001b[Ksearched 10 records, found 0\n");
  }

  @Test
  void reportsAreAddedUpAndSummarizedOnce() {
    SearchReport.Builder report =
        SearchReport.newBuilder()
            .setRecords(5)
            .setJsonValues(2)
            .setUndecodedRecords(1)
            .setBinaryRecords(2)
            .setUncomparedValues(1)
            .putValuesWithField("a", 1)
            .putValuesWithField("b", 0);
    try (SearchProgress progress = open(false)) {
      progress.add(report.build());
      progress.add(report.putValuesWithField("a", 0).build());
      progress.summarize();
      progress.summarize();
    }
    assertThat(printed().lines())
        .containsExactly(
            "searched 10 records, found 0",
            "almadia: the search could not decode 2 records",
            "almadia: the search may have missed a match in 4 records with binary data",
            "almadia: the search skipped 2 values whose field cannot be compared with the number or time",
            "almadia: no searched value has the field 'b'");
  }
}
