// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import dev.almadia.simulation.kernel.SimRandom;

/**
 * A kind of fault. Immutable; any thread.
 *
 * <p>To add one, add a row (name, description, duration) to a table in {@code kinds} and a method
 * that draws it. The method draws target and severity from the given generator only. {@link
 * Fault#begin} acts through the {@link ActiveFault}, which reverts the effects when the fault ends.
 * A target that is only known then, such as a leader, is chosen with {@link ActiveFault#random}.
 * {@code EveryKindTest} runs every kind on a cluster.
 */
public interface FaultKind {
  /** Name for the command line: small letters and hyphens. */
  String name();

  String text();

  DurationRange lasts();

  /** Whether the cluster supports this kind. */
  default boolean fits(FaultShape shape) {
    return true;
  }

  /** Whether it ends a process that starts again. */
  default boolean restartsBrokers() {
    return false;
  }

  /** Whether it may discard unsynced writes. */
  default boolean losesUnsynced() {
    return false;
  }

  /** Whether it adds or removes brokers. */
  default boolean changesMembers() {
    return false;
  }

  /** Whether it cannot be in one plan with kinds that restart brokers. */
  default boolean needsLastingProcesses() {
    return false;
  }

  /**
   * Draws one fault.
   *
   * @param random a generator for this fault alone
   * @param shape a cluster that {@link #fits}
   */
  Fault draw(SimRandom random, FaultShape shape);
}
