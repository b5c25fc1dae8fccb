// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class SummaryTest {
  @Test
  void namesTheSlowestRecovery() {
    assertThat(summaryOf(4.5, 1)).endsWith("2 cases, full service after 4.5 s at most");
  }

  @Test
  void givesNoTimeIfOneCaseNeverRecovered() {
    assertThat(summaryOf(4.5, -1)).endsWith("2 cases, full service did not return");
  }

  private static String summaryOf(double... recoveries) {
    List<ChaosReport.Case> cases =
        Arrays.stream(recoveries)
            .mapToObj(seconds -> new ChaosReport.Case("kill", 0, 5, 1, seconds, 1))
            .toList();
    return Summary.of(
        new ChaosReport.Episode(1, 1, "kill", 0, 60, cases, List.of(), List.of(), List.of()));
  }
}
