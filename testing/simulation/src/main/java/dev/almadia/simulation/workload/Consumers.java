// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

import dev.almadia.simulation.kernel.SimRandom;

/**
 * Consumer groups and their members.
 *
 * @param groups how many groups
 * @param members clients of each group
 */
public record Consumers(int groups, int members) {
  public static final Consumers NONE = new Consumers(0, 0);

  /** At least one group with one member, and at most so many. */
  public Consumers draw(SimRandom random) {
    return groups == 0
        ? NONE
        : new Consumers(random.between(1, groups), random.between(1, members));
  }

  int clients() {
    return groups * members;
  }
}
