// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload;

/** Runs a step when several parallel calls have ended. */
public final class Countdown {
  private final Runnable done;
  private int left = 1;

  public Countdown(Runnable done) {
    this.done = done;
  }

  /** Adds a call, and returns what it must run at its end. */
  public Runnable add() {
    left++;
    return this::ended;
  }

  /** No more calls are added. */
  public void start() {
    ended();
  }

  private void ended() {
    if (--left == 0) {
      done.run();
    }
  }
}
