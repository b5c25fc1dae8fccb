// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.simulation.run.RunResult;
import dev.almadia.simulation.run.RunSpec;
import dev.almadia.simulation.run.Simulator;
import dev.almadia.simulation.workload.OperationCounts;
import dev.almadia.simulation.workload.Trait;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
@Tag("long-run")
class CombinedScenarioTest {
  private static final int SEEDS_MAX = 30;

  @Test
  void eachFeatureHasAnEffectBesideAnother() {
    Set<Trait> missing = EnumSet.allOf(Trait.class);

    for (long seed = 1; seed <= SEEDS_MAX && !missing.isEmpty(); seed++) {
      RunResult result = new Simulator().run(RunSpec.of(seed).withScenario("combined"), null);
      assertThat(result.violation()).isNull();
      for (String count : result.operations().keySet()) {
        missing.removeIf(trait ->
            count.startsWith(OperationCounts.PAIR + " " + trait + " + ")
                || count.endsWith(" + " + trait));
      }
    }

    assertThat(missing).isEmpty();
  }
}
