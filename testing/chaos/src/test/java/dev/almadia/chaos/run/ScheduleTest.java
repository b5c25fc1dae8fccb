// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.chaos.fault.FaultKind;
import dev.almadia.chaos.fault.FaultKinds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ScheduleTest {
  private static List<Schedule.Next> all(ChaosPlan plan, long seed) {
    Schedule schedule = new Schedule(plan, seed, FaultKinds.all());
    List<Schedule.Next> all = new ArrayList<>();
    Optional<Schedule.Next> next = schedule.next(0);
    while (next.isPresent()) {
      all.add(next.get());
      next = schedule.next(all.size());
    }
    return all;
  }

  @Test
  void eachFaultHasItsTurnOnce() {
    ChaosPlan each = Plans.named("each").orElseThrow();
    assertThat(all(each, 1)).extracting(next -> next.faults().get(0)).isEqualTo(FaultKinds.all());
  }

  @Test
  void aSeedDrawsTheSameAgainAndAnotherOneSomethingElse() {
    ChaosPlan mixed = Plans.named("mixed").orElseThrow();
    assertThat(all(mixed, 7)).isEqualTo(all(mixed, 7)).isNotEqualTo(all(mixed, 8));
    assertThat(all(mixed, 7)).hasSize(60);
  }

  @Test
  void noTwoDisksAreAtRiskAtOnce() {
    List<Schedule.Next> mixed = all(Plans.named("mixed").orElseThrow(), 7);
    assertThat(mixed).anyMatch(next -> next.faults().size() > 1);
    assertThat(mixed)
        .allMatch(next -> next.faults().stream().filter(FaultKind::mayCostDisk).count() <= 1);
  }

  @Test
  void theGateHasAKillAPowerLossAndThreeOtherFaultsForEverySeed() {
    ChaosPlan gate = Plans.named("gate").orElseThrow();
    List<FaultKind> kinds = Named.chosen(gate.faults(), FaultKinds.all(), FaultKind::name);
    Set<FaultKind> seen = new HashSet<>();

    for (int seed = 0; seed < 50; seed++) {
      Schedule schedule = new Schedule(gate, seed, kinds);
      Schedule.Next only = schedule.next(0).orElseThrow();

      assertThat(only.isInTurn()).isTrue();
      assertThat(only.faults())
          .extracting(FaultKind::name)
          .hasSize(5)
          .doesNotHaveDuplicates()
          .contains("kill-leader", "power-loss");
      assertThat(schedule.next(0)).isEmpty();
      seen.addAll(only.faults());
    }

    assertThat(seen).containsAll(kinds);
  }

  @Test
  void theLongOutageOfTheStoreIsInCiButNotInTheGate() {
    assertThat(FaultKinds.named("store-outage").orElseThrow().length())
        .contains(Duration.ofMinutes(5));
    assertThat(Plans.all())
        .filteredOn(plan -> plan.faults().contains("store-outage"))
        .extracting(ChaosPlan::name)
        .containsExactly("ci");
  }

  @Test
  void aLongFaultIsNeverCombinedWithAnother() {
    ChaosPlan mixed = Plans.named("mixed").orElseThrow().withMinutes(1_000);
    assertThat(all(mixed, 7))
        .filteredOn(next -> next.faults().stream().anyMatch(kind -> kind.length().isPresent()))
        .isNotEmpty()
        .allMatch(next -> next.faults().size() == 1);
  }

  @Test
  void aSoakIsMostlyCalm() {
    List<Schedule.Next> soak = all(Plans.named("soak").orElseThrow(), 3);
    long calm = soak.stream().filter(next -> next.faults().isEmpty()).count();
    assertThat(calm).isBetween(soak.size() * 7L / 10, soak.size() * 9L / 10);
  }

  @Test
  void thePlansNameFaultsThatThereAre() {
    List<String> names = FaultKinds.all().stream().map(FaultKind::name).toList();
    assertThat(Plans.all()).allSatisfy(plan -> assertThat(names).containsAll(plan.faults()));
  }
}
