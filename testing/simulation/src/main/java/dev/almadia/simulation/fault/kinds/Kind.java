// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault.kinds;

import dev.almadia.simulation.fault.DurationRange;
import dev.almadia.simulation.fault.Fault;
import dev.almadia.simulation.fault.FaultKind;
import dev.almadia.simulation.fault.FaultShape;
import dev.almadia.simulation.kernel.SimRandom;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * One row of a fault table.
 *
 * @param condition selects the clusters that support it
 * @param drawing draws one fault of this kind
 */
record Kind(
    String name,
    String text,
    DurationRange lasts,
    Predicate<FaultShape> condition,
    Set<Trait> traits,
    BiFunction<SimRandom, FaultShape, Fault> drawing)
    implements FaultKind {
  enum Trait {
    RESTARTS_BROKERS,
    LOSES_UNSYNCED,
    CHANGES_MEMBERS,
    NEEDS_LASTING_PROCESSES
  }

  /** A kind without traits that any cluster can have, for a second. */
  static Kind of(String name, String text, BiFunction<SimRandom, FaultShape, Fault> drawing) {
    return new Kind(name, text, new DurationRange(1_000, 1_000), shape -> true, Set.of(), drawing);
  }

  Kind lasting(long minMillis, long maxMillis) {
    return new Kind(
        name, text, new DurationRange(minMillis, maxMillis), condition, traits, drawing);
  }

  Kind withBrokers(int min) {
    return onlyIf(shape -> shape.brokers() >= min);
  }

  Kind withClients() {
    return onlyIf(shape -> shape.clients() > 0);
  }

  /** Where some brokers may be harmed for good. */
  Kind withVictims() {
    return onlyIf(shape -> !shape.victims().isEmpty());
  }

  private Kind onlyIf(Predicate<FaultShape> needed) {
    return new Kind(name, text, lasts, needed, traits, drawing);
  }

  Kind that(Trait... has) {
    return new Kind(name, text, lasts, condition, Set.of(has), drawing);
  }

  @Override
  public boolean fits(FaultShape shape) {
    return condition.test(shape);
  }

  @Override
  public boolean restartsBrokers() {
    return traits.contains(Trait.RESTARTS_BROKERS);
  }

  @Override
  public boolean losesUnsynced() {
    return traits.contains(Trait.LOSES_UNSYNCED);
  }

  @Override
  public boolean changesMembers() {
    return traits.contains(Trait.CHANGES_MEMBERS);
  }

  @Override
  public boolean needsLastingProcesses() {
    return traits.contains(Trait.NEEDS_LASTING_PROCESSES);
  }

  @Override
  public Fault draw(SimRandom random, FaultShape shape) {
    return drawing.apply(random, shape);
  }
}
