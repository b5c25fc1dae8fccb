// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.almadia.chaos.workload.Meter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReportPageTest {
  private static ChaosReport report(List<String> broken) {
    List<Meter.Second> load = new ArrayList<>();
    for (int second = 0; second < 60; second++) {
      load.add(new Meter.Second(second, 300, 299, 0, 4.5, 20, 31));
    }
    ChaosReport.Episode episode =
        new ChaosReport.Episode(
            1,
            99,
            "kill-leader",
            5,
            70,
            List.of(new ChaosReport.Case("broker 2 <leads>", 10, 20, 4, 1.5, 2.1)),
            List.of(new ChaosReport.Verdict("groups", Map.of("commit applied", 12L), broken)),
            load,
            List.of());
    return new ChaosReport(
        "smoke",
        7,
        "almadia chaos run smoke --seed 7",
        "1.0",
        "2026-01-01T00:00:00Z",
        72,
        3,
        16,
        35,
        List.of(episode),
        Map.of("loss", "needs a network of its own"),
        List.of(),
        List.of(),
        "");
  }

  @Test
  void theReportNamesTheProcessorsOfItsBrokers() {
    ChaosReport report = report(List.of()).withKept("kept");
    assertThat(ReportPage.of(report)).contains("brokers ran as on 16 processors");
    assertThat(report.toJson()).contains("\"processors\": 16");
  }

  @Test
  void theReportNamesALoweredPace() {
    ChaosReport report = report(List.of()).withKept("kept");
    assertThat(ReportPage.of(report)).contains("workloads ran at 35 % of their rates");
    assertThat(report.toJson()).contains("\"pacePercent\": 35");
  }

  @Test
  void thePageShowsWhatHappenedAndHowToRepeatIt() {
    String page = ReportPage.of(report(List.of()));
    assertThat(page)
        .contains("all promises kept: 1 episode, 1 case, 12 operations")
        .contains("almadia chaos run smoke --seed 7")
        .contains("broker 2 &lt;leads&gt;")
        .contains("<rect class=\"fault\"")
        .contains("loss: needs a network of its own")
        .doesNotContain("<leads>")
        .doesNotContain("<script")
        .doesNotContain("NaN");
  }

  @Test
  void aBrokenPromiseStandsOnTop() {
    ChaosReport broken = report(List.of("lost write (G1): offset 17"));
    assertThat(broken.isBroken()).isTrue();
    assertThat(ReportPage.of(broken))
        .contains("<p class=\"bad\">BROKEN")
        .contains("groups: lost write (G1): offset 17");
  }

  @Test
  void theTwinInJsonHasTheSame() {
    JsonObject tree = JsonParser.parseString(report(List.of()).toJson()).getAsJsonObject();
    assertThat(tree.get("seed").getAsLong()).isEqualTo(7);
    JsonObject episode = tree.getAsJsonArray("episodes").get(0).getAsJsonObject();
    assertThat(episode.getAsJsonArray("load")).hasSize(60);
    assertThat(
            episode.getAsJsonArray("cases").get(0).getAsJsonObject().get("recovery").getAsDouble())
        .isEqualTo(1.5);
  }
}
