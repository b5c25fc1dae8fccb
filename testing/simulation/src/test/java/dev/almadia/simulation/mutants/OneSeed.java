// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import dev.almadia.simulation.run.RunSpec;
import dev.almadia.simulation.run.Simulator;
import dev.almadia.simulation.run.Violation;
import org.jspecify.annotations.Nullable;

/** The simulator's entry point for callers in another class loader. */
public final class OneSeed {
  private OneSeed() {}

  /**
   * Runs a seed.
   *
   * @param scenario its name
   * @return the first broken promise in a line that starts with its number; null if none is
   */
  public static @Nullable String run(long seed, String scenario) {
    RunSpec wanted = RunSpec.of(seed).withScenario(scenario);
    Violation violation = new Simulator().run(wanted, null).violation();
    return violation == null
        ? null
        : violation.guarantee() + " " + violation.rule() + ": " + violation.text();
  }
}
