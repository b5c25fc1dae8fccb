// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import dev.almadia.simulation.workload.transaction.TransactionOptions;
import java.util.List;

/**
 * Draws the variants of the scenario with enforced security. Clients of every kind run, because
 * each path that forwards a call must keep its caller.
 */
final class SecureScenario {

  /** The share of seeds with transactional clients, which cost more than all others. */
  private static final double WITH_TRANSACTIONS = 0.2;

  private static final Intensity DENSE = new Intensity(4, 10, 40, false);

  /** Dense faults are short. A cut must outlast the response to a change, which may take 2 s. */
  private static final Intensity LONG = new Intensity(1, 10, 10, false);

  private SecureScenario() {}

  /** Leaves out bit flips on the wire: TLS turns them into broken connections. */
  static List<FaultKind> overTls(List<FaultKind> kinds) {
    return kinds.stream().filter(kind -> !kind.name().equals("wire-flips")).toList();
  }

  /** A seed takes the scenario's own faults, or those of another one. */
  static Scenario draw(Scenario scenario, SimRandom seed) {
    SimRandom random = seed.split("variant");
    boolean isOwn = random.chance(0.35);
    Scenario base =
        isOwn ? scenario : Scenarios.named(random.pick(List.of("mix", "mix", "members", "power")));
    ClusterHints small = base.hints().members() ? ClusterHints.members(3) : ClusterHints.sizes(3);
    Scenario variant =
        scenario
            .shortVariant(overTls(base.kinds()))
            .with(isOwn ? LONG : DENSE)
            .with(random.chance(0.7) ? small : base.hints())
            .with(base.ending())
            .with(random.chance(0.3) ? new Resenders(1, 1) : Resenders.NONE)
            .with(random.chance(0.5) ? new Consumers(1, 2) : Consumers.NONE);
    SimRandom transactions = seed.split("transactions");
    return transactions.chance(WITH_TRANSACTIONS)
        ? variant.withWorkload(TransactionOptions.draw(transactions))
        : variant;
  }
}
