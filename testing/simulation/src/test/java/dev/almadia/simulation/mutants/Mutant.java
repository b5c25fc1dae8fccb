// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * A bug that can be planted. Immutable.
 *
 * @param name of its file, without the ending
 * @param breaks what is wrong then, in one line
 * @param classes its bug classes as listed in planted-bugs.md, or "new"
 * @param guarantee the guarantee that it violates, such as {@code G1}
 * @param scenario where the simulator finds it
 * @param seed where the search begins; the last one that was known to find it
 * @param unfound why the simulator does not find it; empty if it does
 * @param changes of the sources, mostly one
 */
record Mutant(
    String name,
    String breaks,
    String classes,
    String guarantee,
    String scenario,
    long seed,
    String unfound,
    List<SourceChange> changes) {
  Mutant {
    changes = Collections.unmodifiableList(new ArrayList<>(changes));
  }

  /** Also the name of its test. */
  @Override
  public String toString() {
    return name;
  }
}
