// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.fault.LinkImpairment;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Network partitions between brokers. */
final class CutFaults {
  private static final List<Integer> TURNS_MILLIS_MAX = List.of(20, 200, 2_000);

  private CutFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of("isolate", "a broker is isolated from the others", CutFaults::isolate)
            .lasting(200, 20_000)
            .withBrokers(2),
        Kind.of("halves", "the network splits into two halves", CutFaults::halves)
            .lasting(200, 10_000)
            .withBrokers(2),
        Kind.of(
                "majority-split",
                "some minority is cut off from the majority",
                CutFaults::majoritySplit)
            .lasting(200, 20_000)
            .withBrokers(3),
        Kind.of(
                "bridge",
                "the network splits, but one broker reaches both sides",
                CutFaults::bridge)
            .lasting(500, 20_000)
            .withBrokers(3),
        Kind.of("ring", "each broker reaches only its two neighbours", CutFaults::ring)
            .lasting(500, 20_000)
            .withBrokers(4),
        Kind.of("star", "all brokers reach only one central broker", CutFaults::star)
            .lasting(500, 20_000)
            .withBrokers(3),
        Kind.of("deaf", "a broker can send but not receive", CutFaults::deaf)
            .lasting(200, 20_000)
            .withBrokers(2),
        Kind.of("mute", "a broker can receive but not send", CutFaults::mute)
            .lasting(200, 20_000)
            .withBrokers(2),
        Kind.of("one-way", "one direction between two brokers is cut", CutFaults::oneWay)
            .lasting(200, 20_000)
            .withBrokers(2),
        Kind.of("flapping", "a link goes down and up repeatedly", CutFaults::flapping)
            .lasting(1_000, 20_000)
            .withBrokers(2));
  }

  private static Fault isolate(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    boolean withClients = random.chance(0.3);
    return Fault.of(
        "isolate " + target.text() + (withClients ? ", also from clients" : ""),
        active -> isolateNow(active, target.choose(active), withClients));
  }

  private static void isolateNow(ActiveFault active, int broker, boolean withClients) {
    active.shapeNetwork((from, to) -> from != broker && to != broker);
    if (withClients) {
      active
          .shape()
          .allClients()
          .forEach(client -> active.troubleBoth(client, broker, LinkImpairment.CUT));
    }
  }

  /** Two sides, none with many more brokers than the other. */
  private static Fault halves(SimRandom random, FaultShape shape) {
    List<Integer> side = shape.some(random, shape.brokers() / 2);
    return Fault.of(
        FaultShape.text(side) + " on one side",
        active -> active.shapeNetwork((from, to) -> side.contains(from) == side.contains(to)));
  }

  private static Fault majoritySplit(SimRandom random, FaultShape shape) {
    int most = shape.brokers() - shape.majority();
    List<Integer> side = shape.some(random, random.between(1, most));
    return Fault.of(
        "cut off " + FaultShape.text(side),
        active -> active.shapeNetwork((from, to) -> side.contains(from) == side.contains(to)));
  }

  /** Two overlapping majorities. */
  private static Fault bridge(SimRandom random, FaultShape shape) {
    List<Integer> order = shape.shuffled(random);
    int bridge = order.get(0);
    List<Integer> side = order.subList(1, 1 + (shape.brokers() - 1) / 2);
    return Fault.of(
        FaultShape.text(bridge) + " is the bridge to " + FaultShape.text(side),
        active ->
            active.shapeNetwork((from, to) ->
                from == bridge || to == bridge || side.contains(from) == side.contains(to)));
  }

  /** Each hears a majority, and each another one. */
  private static Fault ring(SimRandom random, FaultShape shape) {
    List<Integer> order = shape.shuffled(random);
    return Fault.of(
        "ring " + FaultShape.text(order),
        active -> active.shapeNetwork((from, to) -> areNeighbours(order, from, to)));
  }

  private static boolean areNeighbours(List<Integer> order, int one, int other) {
    int apart = Math.abs(order.indexOf(one) - order.indexOf(other));
    return apart == 1 || apart == order.size() - 1;
  }

  /** Only one broker hears a majority. */
  private static Fault star(SimRandom random, FaultShape shape) {
    int hub = shape.one(random);
    return Fault.of(
        "all hear only " + FaultShape.text(hub),
        active -> active.shapeNetwork((from, to) -> from == hub || to == hub));
  }

  private static Fault deaf(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    return Fault.of(
        target.text() + " hears no other", active -> deafen(active, target.choose(active)));
  }

  private static void deafen(ActiveFault active, int broker) {
    active.shapeNetwork((from, to) -> to != broker);
  }

  /** One broker is heard by nobody. */
  private static Fault mute(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    return Fault.of(
        target.text() + " is not heard", active -> muteNow(active, target.choose(active)));
  }

  private static void muteNow(ActiveFault active, int broker) {
    active.shapeNetwork((from, to) -> from != broker);
  }

  private static Fault oneWay(SimRandom random, FaultShape shape) {
    List<Integer> two = shape.two(random);
    return Fault.of(
        FaultShape.text(two.get(0)) + " does not hear " + FaultShape.text(two.get(1)),
        active -> active.trouble(two.get(1), two.get(0), LinkImpairment.CUT));
  }

  /** A link that comes and goes. */
  private static Fault flapping(SimRandom random, FaultShape shape) {
    List<Integer> two = shape.two(random);
    int millisMax = random.pick(TURNS_MILLIS_MAX);
    return Fault.of(
        FaultShape.text(two) + " hear each other for at most " + millisMax + " ms",
        active -> cut(active, two, millisMax));
  }

  private static void cut(ActiveFault active, List<Integer> two, int millisMax) {
    active.troubleBoth(two.get(0), two.get(1), LinkImpairment.CUT);
    active.later(
        active.random().between(1, millisMax),
        () -> {
          active.troubleBoth(two.get(0), two.get(1), LinkImpairment.NONE);
          active.later(active.random().between(1, millisMax), () -> cut(active, two, millisMax));
        });
  }
}
