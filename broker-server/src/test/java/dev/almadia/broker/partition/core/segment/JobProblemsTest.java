// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static dev.almadia.broker.partition.core.segment.JobProblems.STORE_QUIET_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class JobProblemsTest {
  private final JobProblems problems = new JobProblems();

  @ParameterizedTest
  @EnumSource(names = {"PASS", "MERGE"})
  void anOutageOfTheObjectStoreEndsDuringALongPass(Job.Kind failed) {
    problems.onFailure(failed, "outage", true, 0);

    problems.onSuccess(Job.Kind.PASS, false, STORE_QUIET_NANOS - 1);
    assertThat(problems.first()).isEqualTo("outage");
    problems.onSuccess(Job.Kind.PASS, false, STORE_QUIET_NANOS);
    assertThat(problems.first()).isEmpty();
  }

  @Test
  void anOutageThatComesBackStays() {
    problems.onFailure(Job.Kind.PASS, "outage", true, 0);
    problems.onFailure(Job.Kind.PASS, "outage", true, STORE_QUIET_NANOS / 2);

    problems.onSuccess(Job.Kind.ROLL, false, STORE_QUIET_NANOS);
    assertThat(problems.first()).isEqualTo("outage");
  }

  @Test
  void anotherFailureOfAPassStaysUntilAPassEnds() {
    problems.onFailure(Job.Kind.PASS, "damage", false, 0);

    problems.onSuccess(Job.Kind.PASS, false, STORE_QUIET_NANOS);
    assertThat(problems.first()).isEqualTo("damage");
    problems.onSuccess(Job.Kind.PASS, true, STORE_QUIET_NANOS);
    assertThat(problems.first()).isEmpty();
  }

  @Test
  void aFailureEndsWhenItsJobIsNeitherPausedNorDue() {
    problems.onFailure(Job.Kind.MERGE, "no room", false, 0);

    problems.onNoJob(PlannerState.INITIAL.afterPause(Job.Kind.MERGE, 1));
    assertThat(problems.first()).isEqualTo("no room");
    problems.onNoJob(PlannerState.INITIAL);
    assertThat(problems.first()).isEmpty();
  }
}
