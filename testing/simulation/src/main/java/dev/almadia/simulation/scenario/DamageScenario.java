// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.damage.DamageWorkload;
import java.util.List;
import java.util.stream.Stream;

/** The scenario in which several replicas cannot read some of their entries and segments. */
final class DamageScenario {
  private static final List<String> DAMAGE = List.of("wrong-bytes", "bad-sectors", "read-errors");
  private static final List<String> RESTARTS =
      List.of("crash", "crash-leader", "crash-all", "power-one", "power-all", "stop");
  private static final List<String> LAGS = List.of("isolate", "one-way", "pause", "slow-disk");

  private DamageScenario() {}

  static Scenario create() {
    return Scenario.of(
            "damage",
            "replicas repair each other's entries and segments; an operator gives up or recovers the rest",
            FaultKinds.named(Stream.of(DAMAGE, RESTARTS, LAGS).flatMap(List::stream).toList()))
        .withRolls(0.4)
        .withWorkload(DamageWorkload::start)
        .withVariants(DamageScenario::draw);
  }

  private static Scenario draw(Scenario scenario, SimRandom seed) {
    SimRandom random = seed.split("variant");
    Scenario variant =
        scenario
            .shortVariant(
                FaultKinds.named(
                    List.of(
                        random.pick(DAMAGE),
                        random.pick(DAMAGE),
                        random.pick(RESTARTS),
                        random.pick(LAGS))))
            .withEveryKind()
            .withRebuilds()
            .with(new Intensity(4, 20, 50, false))
            .with(Ending.HEAL_ALL);
    switch (random.below(5)) {
      case 0 -> variant.with(ClusterHints.members(4)).withMoves();
      case 1 -> variant.with(ClusterHints.sizes(3, 3, 5)).with(Ending.EITHER);
      default -> variant.with(ClusterHints.sizes(3));
    }
    if (random.chance(0.3)) {
      variant.withTrims();
    }
    if (random.chance(0.2)) {
      variant.with(new Consumers(1, 2));
    }
    return variant;
  }
}
