// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

class GrowthTest {
  /** Two hours of one process, with so many open files after each minute. */
  private static List<String> judged(int minutes, IntUnaryOperator files) {
    List<ProcessSample> samples = new ArrayList<>();
    for (int minute = 0; minute < minutes; minute++) {
      samples.add(
          new ProcessSample(minute * 60, 2, 4_711, 300 << 20, files.applyAsInt(minute), 40, 1000));
    }
    return Growth.of(samples, List.of());
  }

  @Test
  void filesThatAreNeverClosedAreNoticed() {
    assertThat(judged(120, minute -> 100 + 2 * minute))
        .singleElement()
        .asString()
        .startsWith("broker 2, process 4711: from 172 to 306 open files");
  }

  @Test
  void whatFillsAtTheBeginningOrComesAndGoesIsFine() {
    assertThat(judged(120, minute -> Math.min(300, 100 + 20 * minute))).isEmpty();
    assertThat(judged(120, minute -> minute % 10 == 0 ? 900 : 100)).isEmpty();
  }

  @Test
  void nothingIsSaidOfAShortLife() {
    assertThat(judged(50, minute -> 100 + 20 * minute)).isEmpty();
  }
}
