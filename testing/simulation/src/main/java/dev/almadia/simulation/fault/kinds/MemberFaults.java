// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import static dev.almadia.simulation.fault.kinds.Kind.Trait.CHANGES_MEMBERS;
import static dev.almadia.simulation.fault.kinds.Kind.Trait.LOSES_UNSYNCED;
import static dev.almadia.simulation.fault.kinds.Kind.Trait.RESTARTS_BROKERS;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.DiskCopy;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.List;

/** Brokers that join, leave, or return with a different disk. */
final class MemberFaults {
  private MemberFaults() {}

  static List<FaultKind> all() {
    return List.of(
        Kind.of(
                "broker-joins",
                "a broker joins on a machine that had none",
                MemberFaults::brokerJoins)
            .lasting(100, 2_000)
            .that(CHANGES_MEMBERS),
        Kind.of(
                "disk-lost-and-back",
                "a disk is lost; its broker returns empty and catches up",
                MemberFaults::diskLostAndBack)
            .lasting(100, 10_000)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED, CHANGES_MEMBERS),
        Kind.of(
                "disk-put-back",
                "a disk is restored from a backup that is a few seconds old",
                MemberFaults::diskPutBack)
            .lasting(2_000, 15_000)
            .that(RESTARTS_BROKERS, LOSES_UNSYNCED, CHANGES_MEMBERS),
        Kind.of(
                "decommission-for-good",
                "a broker is decommissioned, then shut down",
                MemberFaults::decommissionForGood)
            .lasting(100, 5_000)
            .that(CHANGES_MEMBERS));
  }

  /** A broker that was not there joins the running cluster, and stays. */
  private static Fault brokerJoins(SimRandom random, FaultShape shape) {
    return Fault.of("a broker joins", ActiveFault::join);
  }

  /** A disk is replaced by an empty one, and the broker comes back and is filled again. */
  private static Fault diskLostAndBack(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    return Fault.of(
        "disk of " + target.text() + " is lost",
        active -> active.replaceDisk(target.choose(active)));
  }

  /**
   * A disk is put back to a backup that was made some seconds before. The broker comes back as if
   * nothing had happened, and has forgotten what it promised since; it has to notice that itself.
   */
  private static Fault diskPutBack(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    return Fault.of(
        "disk of " + target.text() + " is put back",
        active -> backUp(active, target.choose(active)));
  }

  /**
   * Meanwhile another broker hears nobody. What is acknowledged then is on the disks of the others
   * alone: with one that has forgotten it the one that never had it would be a majority.
   */
  private static void backUp(ActiveFault active, int broker) {
    DiskCopy backup = DiskCopy.of(active.cluster(), broker);
    int cutOff = active.shape().one(active.random());
    if (cutOff != broker) {
      active.shapeNetwork((from, to) -> from != cutOff && to != cutOff);
    }
    active.later(active.leftMillis() * 3 / 4, () -> active.putBackDisk(broker, backup));
  }

  /** A broker is decommissioned and taken away; its machine may get another one later. */
  private static Fault decommissionForGood(SimRandom random, FaultShape shape) {
    Target target = Target.draw(random, shape);
    return Fault.of(
        "decommission " + target.text(), active -> active.decommission(target.choose(active)));
  }
}
