// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Draws the variants of the scenario in which most Raft groups sleep. */
final class IdleScenario {
  private static final List<String> BASES =
      List.of(
          "mix",
          "members",
          "partitions",
          "one-way",
          "pauses",
          "crashes",
          "power",
          "minority-for-ever");

  /** Groups must fall asleep between two faults. */
  private static final Intensity FEW = new Intensity(2, 2, 8, false);

  private IdleScenario() {}

  static Scenario draw(Scenario scenario, SimRandom seed) {
    Scenario base = Scenarios.named(seed.split("variant").pick(BASES));
    return scenario
        .shortVariant(base.kinds())
        .with(FEW)
        .with(base.hints().members() ? ClusterHints.members(3, 4) : ClusterHints.sizes(3, 3, 5))
        .with(base.ending());
  }
}
