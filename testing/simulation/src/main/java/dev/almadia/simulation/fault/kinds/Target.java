// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.ActiveFault;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;

/**
 * The target of a fault: a given broker, or a broker that leads a Raft group when the fault begins.
 *
 * @param broker its id; 0 for a leader
 */
record Target(int broker) {
  /** A leader in one draw of three. */
  static Target draw(SimRandom random, FaultShape shape) {
    int broker = shape.one(random);
    return new Target(random.below(3) == 0 ? 0 : broker);
  }

  String text() {
    return broker == 0 ? "a leader" : FaultShape.text(broker);
  }

  int choose(ActiveFault active) {
    return broker == 0 ? active.someLeader() : broker;
  }
}
