// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RunPaceTest {
  private final List<String> lines = new ArrayList<>();
  private final List<Integer> tried = new ArrayList<>();

  /** A cluster that is slow above the given pace. */
  private RunPace.Probe carrying(RunPace pace, int percentMax) {
    return () -> {
      tried.add(pace.workloads().percent());
      return pace.workloads().percent() <= percentMax ? 100 : Double.POSITIVE_INFINITY;
    };
  }

  @Test
  void aClusterWithRoomKeepsTheFullPace() throws InterruptedException {
    RunPace pace = new RunPace(0, lines::add);
    pace.measureOnce(carrying(pace, 100));
    assertThat(tried).containsExactly(100);
    assertThat(lines).last().isEqualTo("pace: the workloads run at 100 % of their rates");
  }

  @Test
  void halvesThePaceUntilItIsCarried() throws InterruptedException {
    RunPace pace = new RunPace(0, lines::add);
    pace.measureOnce(carrying(pace, 40));
    assertThat(tried).containsExactly(100, 50, 25);
    assertThat(pace.workloads().percent()).isEqualTo(25);
    assertThat(lines)
        .endsWith(
            "pace: at 50 %, the p90 of the steady load is over 500 ms; the aim is 100 ms",
            "pace: at 25 %, the p90 of the steady load is 100 ms; the aim is 100 ms",
            "pace: the workloads run at 25 % of their rates");
  }

  @Test
  void stopsAtTheLowestPaceAndSaysSo() throws InterruptedException {
    RunPace pace = new RunPace(0, lines::add);
    pace.measureOnce(carrying(pace, 0));
    assertThat(pace.percent()).isEqualTo(RunPace.PERCENT_MIN);
    assertThat(lines).last().asString().endsWith("the lowest pace; the machine has little room");
  }

  @Test
  void aClusterThatBecomesSlowerGetsNoLowerPace() throws InterruptedException {
    RunPace pace = new RunPace(0, lines::add);
    pace.measureOnce(carrying(pace, 50));
    pace.lift();
    assertThat(pace.workloads().percent()).isEqualTo(100);

    pace.beginEpisode();
    pace.measureOnce(carrying(pace, 0));
    assertThat(pace.workloads().percent()).isEqualTo(50);
  }

  @Test
  void aGivenPaceIsNotMeasured() throws InterruptedException {
    RunPace pace = new RunPace(80, lines::add);
    pace.beginEpisode();
    pace.measureOnce(carrying(pace, 0));
    assertThat(tried).isEmpty();
    assertThat(pace.workloads().percent()).isEqualTo(80);
  }
}
