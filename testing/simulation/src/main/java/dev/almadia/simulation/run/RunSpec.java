// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.run;

import java.util.Collection;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The inputs that fully determine a run. {@code keepsTrace} must not affect the run. Immutable.
 *
 * @param seed the source of all randomness
 * @param scenario its name
 * @param faultKinds the allowed kinds, sorted by name; empty for all kinds of the scenario
 * @param droppedFaults numbers of the plan's faults that are left out; the others stay as they are
 *     and keep their numbers. Ascending
 * @param keepsTrace whether {@link RunResult#lastLines} is wanted
 */
public record RunSpec(
    long seed,
    String scenario,
    Set<String> faultKinds,
    Set<Integer> droppedFaults,
    boolean keepsTrace) {
  /** The scenario of everything. */
  public static final String MIX = "mix";

  /** Sorted, because the order of other sets differs from JVM to JVM. */
  public RunSpec {
    faultKinds = Collections.unmodifiableSortedSet(new TreeSet<>(faultKinds));
    droppedFaults = Collections.unmodifiableSortedSet(new TreeSet<>(droppedFaults));
  }

  /** The mix with all its faults. */
  public static RunSpec of(long seed) {
    return new RunSpec(seed, MIX, Set.of(), Set.of(), false);
  }

  public RunSpec withSeed(long other) {
    return new RunSpec(other, scenario, faultKinds, droppedFaults, keepsTrace);
  }

  public RunSpec withScenario(String other) {
    return new RunSpec(seed, other, faultKinds, droppedFaults, keepsTrace);
  }

  /** An empty collection selects all kinds. */
  public RunSpec withFaultKinds(Collection<String> kinds) {
    return new RunSpec(seed, scenario, new TreeSet<>(kinds), droppedFaults, keepsTrace);
  }

  /** Drops these faults of the plan, in addition to those dropped before. */
  public RunSpec withDroppedFaults(Collection<Integer> dropped) {
    return new RunSpec(seed, scenario, faultKinds, new TreeSet<>(dropped), keepsTrace);
  }

  public RunSpec withTrace(boolean keeps) {
    return new RunSpec(seed, scenario, faultKinds, droppedFaults, keeps);
  }
}
