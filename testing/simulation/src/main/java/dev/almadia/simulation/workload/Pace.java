// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

/** Repeats a client's action at random intervals until the workload stops. */
public final class Pace {
  private final Caller caller;
  private final long pauseMillis;
  private final Runnable step;

  /**
   * Creates a pace.
   *
   * @param pauseMillis from one step to the next, on average; at least 1
   */
  public Pace(Caller caller, long pauseMillis, Runnable step) {
    this.caller = caller;
    this.pauseMillis = pauseMillis;
    this.step = step;
  }

  public void start() {
    caller.afterPause(caller.random().between(1L, 2 * pauseMillis), this::turn);
  }

  private void turn() {
    if (!caller.world().isStopping()) {
      if (!caller.isHeld()) {
        step.run();
      }
      start();
    }
  }
}
