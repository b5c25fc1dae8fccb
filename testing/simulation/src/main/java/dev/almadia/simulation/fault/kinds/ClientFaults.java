// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.fault.LinkImpairment;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Faults between clients and brokers. */
final class ClientFaults {
  private static final int EVERY_MILLIS_MAX = 2_000;

  private ClientFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "client-cut",
                "a client is cut off from one broker, in one or both directions",
                ClientFaults::clientCut)
            .lasting(200, 15_000)
            .withClients(),
        Kind.of("client-lost", "a client is cut off from all brokers", ClientFaults::clientLost)
            .lasting(200, 8_000)
            .withClients(),
        Kind.of(
                "client-resets",
                "connections of all clients to a broker are reset",
                ClientFaults::clientResets)
            .lasting(500, 10_000)
            .withClients());
  }

  /** One client loses one broker. */
  private static Fault clientCut(SimRandom random, FaultShape shape) {
    int client = random.pick(shape.allClients());
    int broker = shape.one(random);
    boolean oneWay = random.chance(0.5);
    return Fault.of(
        FaultShape.text(client)
            + " and "
            + FaultShape.text(broker)
            + (oneWay ? ": answers do not arrive" : " do not hear each other"),
        active -> cut(active, client, broker, oneWay));
  }

  private static void cut(ActiveFault active, int client, int broker, boolean oneWay) {
    active.trouble(broker, client, LinkImpairment.CUT);
    if (!oneWay) {
      active.trouble(client, broker, LinkImpairment.CUT);
    }
  }

  /** One client loses all brokers. */
  private static Fault clientLost(SimRandom random, FaultShape shape) {
    int client = random.pick(shape.allClients());
    return Fault.of(
        FaultShape.text(client) + " is cut off from all",
        active ->
            shape.all().forEach(broker -> active.troubleBoth(client, broker, LinkImpairment.CUT)));
  }

  /** Clients do not learn what became of their calls. */
  private static Fault clientResets(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return Fault.of("reset clients of " + FaultShape.text(broker), active -> reset(active, broker));
  }

  private static void reset(ActiveFault active, int broker) {
    active.shape().allClients().forEach(client -> active.reset(client, broker));
    active.later(active.random().between(1, EVERY_MILLIS_MAX), () -> reset(active, broker));
  }
}
