// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.scenario;

import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.Intensity;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.Consumers;
import dev.almadia.simulation.workload.Resenders;
import java.util.List;

/**
 * Draws the variants of the scenario with enforced security. Clients of every kind run, because
 * each path that forwards a call must keep its caller.
 */
final class SecureScenario {
  static final String NAME = "secure";

  /** The share of seeds with transactional clients, which cost more than all others. */
  static final double WITH_TRANSACTIONS = 0.2;

  private static final long FAULT_MILLIS = 12_000;
  private static final Intensity DENSE = new Intensity(4, 10, 40, false);

  /** Dense faults are short. A cut must outlast the response to a change, which may take 2 s. */
  private static final Intensity LONG = new Intensity(1, 10, 10, false);

  private SecureScenario() {}

  /** Leaves out bit flips on the wire: TLS turns them into broken connections. */
  private static List<FaultKind> overTls(List<FaultKind> kinds) {
    return kinds.stream().filter(kind -> !kind.name().equals("wire-flips")).toList();
  }

  /** A seed takes the scenario's own faults, or those of another one. */
  static Scenario draw(Scenario scenario, SimRandom random) {
    boolean isOwn = random.chance(0.35);
    Scenario base =
        isOwn ? scenario : Scenarios.named(random.pick(List.of("mix", "mix", "members", "power")));
    ClusterHints small = base.hints().members() ? ClusterHints.members(3) : ClusterHints.sizes(3);
    return new Scenario(
        NAME,
        scenario.text(),
        overTls(base.kinds()),
        isOwn ? LONG : DENSE,
        random.chance(0.7) ? small : base.hints(),
        FAULT_MILLIS,
        base.ending(),
        false,
        random.chance(0.3) ? new Resenders(1, 1) : Resenders.NONE,
        random.chance(0.5) ? new Consumers(1, 2) : Consumers.NONE,
        0);
  }
}
