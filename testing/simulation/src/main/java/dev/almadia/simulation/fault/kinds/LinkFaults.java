// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.fault.LinkImpairment;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Delay, loss, duplication and corruption on links between brokers. */
final class LinkFaults {
  private static final List<Long> DELAYS_MILLIS = List.of(60L, 200L, 700L, 2_000L);
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final List<Double> SHARES = List.of(0.01, 0.1, 0.3);
  private static final List<Double> DUPLICATES_SHARES = List.of(0.05, 0.3, 0.5);
  private static final List<Double> REORDER_SHARES = List.of(0.05, 0.3, 0.7);
  private static final List<Double> WIRE_FLIPS_SHARES = List.of(0.001, 0.01, 0.1);
  private static final List<Integer> EVERY_MILLIS_MAX = List.of(50, 500, 5_000);

  private LinkFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "slow-link",
                "messages between two brokers take up to seconds",
                LinkFaults::slowLink)
            .lasting(1_000, 20_000)
            .withBrokers(2),
        Kind.of(
                "clog",
                "one direction between two brokers stalls, then delivers a burst",
                LinkFaults::clog)
            .lasting(300, 10_000)
            .withBrokers(2),
        Kind.of("lossy", "some messages between brokers are lost", LinkFaults::lossy)
            .lasting(1_000, 20_000)
            .withBrokers(2),
        Kind.of(
                "duplicates",
                "some messages between brokers are duplicated",
                LinkFaults::duplicates)
            .lasting(1_000, 20_000)
            .withBrokers(2),
        Kind.of(
                "reorder",
                "some messages between brokers arrive far out of order",
                LinkFaults::reorder)
            .lasting(1_000, 20_000)
            .withBrokers(2),
        Kind.of("wire-flips", "bits flip in some messages between brokers", LinkFaults::wireFlips)
            .lasting(1_000, 20_000)
            .withBrokers(2),
        Kind.of(
                "resets",
                "connections between two brokers are reset again and again",
                LinkFaults::resets)
            .lasting(500, 15_000)
            .withBrokers(2));
  }

  private static Fault slowLink(SimRandom random, FaultShape shape) {
    List<Integer> two = shape.two(random);
    long millis = random.pick(DELAYS_MILLIS);
    return Fault.of(
        FaultShape.text(two) + " are " + millis + " ms apart",
        active ->
            active.troubleBoth(
                two.get(0),
                two.get(1),
                LinkImpairment.slow(millis * NANOS_PER_MILLI, millis * NANOS_PER_MILLI / 2)));
  }

  /** One direction stands still. */
  private static Fault clog(SimRandom random, FaultShape shape) {
    List<Integer> two = shape.two(random);
    return Fault.of(
        FaultShape.text(two.get(0)) + " to " + FaultShape.text(two.get(1)) + " stands still",
        active -> active.clog(two.get(0), two.get(1)));
  }

  private static Fault lossy(SimRandom random, FaultShape shape) {
    double share = random.pick(SHARES);
    return Fault.of("share lost " + share, active -> active.troubleAll(LinkImpairment.loss(share)));
  }

  private static Fault duplicates(SimRandom random, FaultShape shape) {
    double share = random.pick(DUPLICATES_SHARES);
    return Fault.of(
        "share twice " + share, active -> active.troubleAll(LinkImpairment.duplicates(share)));
  }

  private static Fault reorder(SimRandom random, FaultShape shape) {
    double share = random.pick(REORDER_SHARES);
    return Fault.of(
        "share overtaken " + share, active -> active.troubleAll(LinkImpairment.reorder(share)));
  }

  private static Fault wireFlips(SimRandom random, FaultShape shape) {
    double share = random.pick(WIRE_FLIPS_SHARES);
    return Fault.of(
        "share changed " + share, active -> active.troubleAll(LinkImpairment.flips(share)));
  }

  private static Fault resets(SimRandom random, FaultShape shape) {
    List<Integer> two = shape.two(random);
    int millisMax = random.pick(EVERY_MILLIS_MAX);
    return Fault.of(
        "reset " + FaultShape.text(two) + " every " + millisMax + " ms or sooner",
        active -> reset(active, two, millisMax));
  }

  private static void reset(ActiveFault active, List<Integer> two, int millisMax) {
    active.reset(two.get(0), two.get(1));
    active.later(active.random().between(1, millisMax), () -> reset(active, two, millisMax));
  }
}
