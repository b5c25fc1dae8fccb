// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.broker.coordinator.core.CoordinatorMachine;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.server.RunningBroker;
import dev.almadia.internal.v1.DecisionServiceGrpc;
import dev.almadia.simulation.cluster.SimBroker;
import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.net.LateCalls;
import dev.almadia.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** Faults that aim at transactions. They have no effect without transactional clients. */
final class TransactionFaults {
  private static final long LATE_MILLIS_MAX = 6_000;
  private static final long VERY_LATE_MILLIS_MAX = 150_000;

  private TransactionFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "crash-decider",
                "a coordinator's leader is killed right after a decision",
                (random, shape) ->
                    Fault.of(
                        "kill a leader after a decision",
                        active -> awaitDecision(active, deciders(active).keySet(), active::kill)))
            .lasting(500, 6_000)
            .that(Kind.Trait.RESTARTS_BROKERS),
        Kind.of(
                "pause-decider",
                "a coordinator's leader is paused right after a decision",
                (random, shape) ->
                    Fault.of(
                        "pause a leader after a decision",
                        active -> awaitDecision(active, deciders(active).keySet(), active::pause)))
            .lasting(2_000, 8_000),
        Kind.of(
                "lost-releases",
                "releases between brokers are lost, and then all brokers restart",
                (random, shape) ->
                    Fault.of("lose releases, then restart all", TransactionFaults::loseReleases))
            .lasting(1_500, 4_000)
            .that(Kind.Trait.RESTARTS_BROKERS),
        Kind.of(
                "late-call",
                "calls about transactions fail, and arrive seconds or minutes later",
                TransactionFaults::lateCalls)
            .lasting(500, 5_000));
  }

  private static void awaitDecision(ActiveFault active, Set<String> earlier, IntConsumer strike) {
    Map<String, Integer> fresh = deciders(active);
    fresh.keySet().removeAll(earlier);
    if (fresh.isEmpty()) {
      active.later(1, () -> awaitDecision(active, earlier, strike));
    } else {
      strike.accept(fresh.values().iterator().next());
    }
  }

  /** The undelivered transactions, each with the broker that leads its coordinator. */
  private static Map<String, Integer> deciders(ActiveFault active) {
    Map<String, Integer> deciders = new TreeMap<>();
    for (SimBroker broker : active.cluster().brokers()) {
      RunningBroker running = broker.running();
      if (running == null) {
        continue;
      }
      for (long groupId : LeaderReads.ledRaftGroups(running)) {
        CoordinatorMachine machine = running.coordinatorMachines().machineOf(groupId);
        if (machine != null) {
          machine
              .transactions()
              .undelivered()
              .forEach(part -> deciders.put(part.getId(), broker.id()));
        }
      }
    }
    return deciders;
  }

  /** Decisions wait long enough to get into a checkpoint, from which the next leader must go on. */
  private static void loseReleases(ActiveFault active) {
    String deliver = DecisionServiceGrpc.getDeliverMethod().getFullMethodName();
    active.holdCalls(method -> method.equals(deliver) ? LateCalls.NEVER : 0);
    Consumer<Integer> end = active.random().chance(0.5) ? active::kill : active::stop;
    active.later(active.leftMillis() * 9 / 10, () -> active.shape().all().forEach(end));
  }

  private static Fault lateCalls(SimRandom random, FaultShape shape) {
    long millisMax = random.chance(0.02) ? VERY_LATE_MILLIS_MAX : LATE_MILLIS_MAX;
    return Fault.of(
        "calls come up to " + millisMax + " ms late",
        active ->
            active.holdCalls(method ->
                isAboutTransactions(method) && active.random().chance(0.3)
                    ? active.random().between(1, millisMax)
                    : 0));
  }

  private static boolean isAboutTransactions(String method) {
    return method.startsWith(TransactionServiceGrpc.SERVICE_NAME)
        || method.startsWith(DecisionServiceGrpc.SERVICE_NAME);
  }
}
