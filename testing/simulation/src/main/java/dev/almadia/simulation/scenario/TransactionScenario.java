// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.fault.kinds.FaultKinds;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.transaction.TransactionOptions;
import java.util.ArrayList;
import java.util.List;

/**
 * Draws the variants of the scenario with transactions. Some faults cannot share a run, so each
 * seed takes the faults of one other scenario and adds those that aim at transactions.
 */
final class TransactionScenario {
  static final String NAME = "transactions";

  /** Runs are short and their faults dense, because timeouts are a few seconds at most. */
  private static final Intensity DENSE = new Intensity(4, 10, 40, false);

  /** An added kind is listed once for so many other kinds, so that it is drawn more often. */
  private static final int ADDED_ONE_IN = 8;

  private TransactionScenario() {}

  static Scenario draw(Scenario scenario, SimRandom seed) {
    SimRandom random = seed.split("variant");
    Scenario base =
        Scenarios.named(
            switch (random.below(20)) {
              case 0, 1, 2, 3 -> "members";
              case 4 -> "backups";
              case 5 -> "lost-disk";
              case 6 -> "wrong-clocks";
              case 7 -> "clocks";
              default -> "mix";
            });
    ClusterHints hints = base.hints();
    List<Integer> sizes = random.chance(0.7) ? List.of(3) : hints.sizes();
    // Runs that change members, and those with fewer than three brokers, always heal fully.
    Ending ending =
        hints.members() || random.chance(0.3) ? Ending.HEAL_ALL : Ending.BROKEN_MINORITY;
    return scenario
        .shortVariant(kinds(base))
        .with(DENSE)
        .with(new ClusterHints(sizes, false, hints.driftPpmMin(), false, hints.members()))
        .with(ending)
        .with(random.chance(0.15) ? new Resenders(1, 1) : Resenders.NONE)
        .with(random.chance(0.1) ? new Consumers(1, 2) : Consumers.NONE)
        .withRetention(base.retentionMillis())
        .withWorkload(TransactionOptions.draw(seed.split("transactions")));
  }

  private static List<FaultKind> kinds(Scenario base) {
    // These two rely on what the running peers remember.
    List<String> added =
        List.of("backups", "lost-disk").contains(base.name())
            ? List.of("late-call")
            : List.of("late-call", "crash-decider", "pause-decider", "lost-releases");
    List<FaultKind> kinds = new ArrayList<>(base.kinds());
    for (int i = 0; i <= base.kinds().size() / ADDED_ONE_IN; i++) {
      kinds.addAll(FaultKinds.named(added));
    }
    return kinds;
  }
}
