// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.lab.chaos.ExecSchedule.Step;
import dev.almadia.lab.chaos.FaultLine.Verb;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ExecScheduleTest {
  private static List<Step> steps(long seed, int brokers) {
    return Stream.generate(new ExecSchedule(seed, brokers, ExecSchedule.kindsFor(brokers))::next)
        .limit(30)
        .toList();
  }

  @Test
  void theSeedDecidesTheFaults() {
    assertThat(steps(1, 3)).isEqualTo(steps(1, 3)).isNotEqualTo(steps(2, 3));
  }

  @Test
  void allBrokersLoseAnswersEarlyForEverySeed() {
    for (long seed = 0; seed < 200; seed++) {
      List<Step> steps = steps(seed, 3);

      assertThat(steps.subList(0, 2))
          .anyMatch(
              step -> step.begin().equals("lose-answers 1,2,3") && step.faultMillis() >= 4_000);
      assertThat(steps.get(0).begin()).doesNotStartWith("kill");
    }
  }

  @Test
  void eachRoundHasEachKindOnce() {
    assertThat(steps(7, 3).subList(6, 12))
        .extracting(step -> FaultLine.parse(step.begin(), 3).verb())
        .containsExactlyInAnyOrderElementsOf(ExecSchedule.KINDS);
  }

  @Test
  void eachFaultIsValidAndUndoneForEveryNumberOfBrokers() {
    for (int brokers = 1; brokers <= 7; brokers++) {
      for (Step step : steps(brokers, brokers)) {
        FaultLine begin = FaultLine.parse(step.begin(), brokers);
        FaultLine undo =
            switch (begin.verb()) {
              case KILL -> new FaultLine(Verb.START, begin.groups(), 0);
              case PAUSE -> new FaultLine(Verb.RESUME, begin.groups(), 0);
              default -> new FaultLine(Verb.HEAL, List.of(), 0);
            };
        assertThat(FaultLine.parse(step.end(), brokers)).isEqualTo(undo);
      }
    }
  }

  @Test
  void onlyTheChosenKindsComeUp() {
    assertThat(Stream.generate(new ExecSchedule(1, 3, List.of(Verb.PAUSE))::next).limit(5))
        .allMatch(step -> step.begin().startsWith("pause"));
  }
}
