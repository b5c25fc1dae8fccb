// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.fault;

import java.util.function.Consumer;

/** One fault, with its parameters drawn in advance. It begins at most once. */
public interface Fault {
  /** A one-line description, such as {@code isolate b2}. */
  String text();

  /**
   * Injects the fault. Effects made through the argument are reverted at the end; {@link
   * ActiveFault#later} schedules further steps. Brokers may already be down or affected by other
   * faults.
   */
  void begin(ActiveFault active);

  /** Reverts effects that are not reverted automatically. */
  default void end(ActiveFault active) {}

  /** A fault that needs no end of its own. */
  static Fault of(String text, Consumer<ActiveFault> begin) {
    return new Fault() {
      @Override
      public String text() {
        return text;
      }

      @Override
      public void begin(ActiveFault active) {
        begin.accept(active);
      }
    };
  }
}
