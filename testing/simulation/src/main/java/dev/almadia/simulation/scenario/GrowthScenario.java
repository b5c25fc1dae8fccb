// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Draws the variants of the scenario in which a topic grows. */
final class GrowthScenario {

  private static final Intensity DENSE = new Intensity(4, 10, 30, false);

  /** A broker must miss a growth for long enough to route resends by the old count. */
  private static final Intensity LONG = new Intensity(1, 10, 10, false);

  private GrowthScenario() {}

  /** A seed takes the scenario's own faults, or those of another one. */
  static Scenario draw(Scenario scenario, SimRandom seed) {
    SimRandom random = seed.split("variant");
    boolean isOwn = random.chance(0.4);
    Scenario base =
        isOwn
            ? scenario
            : Scenarios.named(random.pick(List.of("mix", "elections", "members", "power")));
    ClusterHints hints =
        base.hints().members() ? ClusterHints.members(3, 4) : ClusterHints.sizes(3, 3, 5);
    boolean lags = isOwn && random.chance(0.4);
    return scenario
        .shortVariant(lags ? FaultKinds.named(List.of("metadata-lag")) : base.kinds())
        .with(isOwn ? LONG : DENSE)
        .with(hints)
        .with(base.ending());
  }
}
