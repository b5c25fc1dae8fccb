// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.raft.core.Role;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Faults that wait for an election, and strike right after it. */
final class ElectionFaults {
  private ElectionFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "successor-lost",
                "a leader is cut off, and returns as its successor is killed",
                (random, shape) ->
                    Fault.of("cut off a leader, then kill its successor", ElectionFaults::cutOff))
            .lasting(3_000, 6_000)
            .withBrokers(3)
            .that(Kind.Trait.RESTARTS_BROKERS));
  }

  /** The leader goes on appending, so its log grows longer than those with the next term. */
  private static void cutOff(ActiveFault active) {
    int leader = active.someLeader();
    Set<Long> led =
        active.cluster().broker(leader).views().stream()
            .filter(view -> view.role() == Role.LEADER)
            .map(GroupView::groupId)
            .collect(Collectors.toSet());
    active.shapeNetwork((from, to) -> from != leader && to != leader);
    awaitSuccessor(active, leader, led);
  }

  private static void awaitSuccessor(ActiveFault active, int leader, Set<Long> led) {
    for (SimBroker broker : active.cluster().brokers()) {
      if (broker.id() != leader
          && broker.views().stream()
              .anyMatch(view -> view.leads() && led.contains(view.groupId()))) {
        active.kill(broker.id());
        active.healNetwork();
        return;
      }
    }
    active.later(1, () -> awaitSuccessor(active, leader, led));
  }
}
