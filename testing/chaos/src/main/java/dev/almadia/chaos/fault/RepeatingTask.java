// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.fault;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Repeats an action on its own thread. One thread starts and stops it, once. */
final class RepeatingTask {
  /** One of them. */
  interface Step {
    /** Returns how long to wait until the next one; negative: there is none. */
    long run();
  }

  private final CountDownLatch ended = new CountDownLatch(1);
  private final Thread thread;
  private volatile @Nullable RuntimeException failure;

  private RepeatingTask(Step step) {
    thread = new Thread(() -> run(step), "chaos-fault");
    thread.setDaemon(true);
  }

  static RepeatingTask begin(Step step) {
    RepeatingTask steps = new RepeatingTask(step);
    steps.thread.start();
    return steps;
  }

  private void run(Step step) {
    try {
      long pauseMillis = 0;
      while (pauseMillis >= 0 && !ended.await(pauseMillis, TimeUnit.MILLISECONDS)) {
        pauseMillis = step.run();
      }
    } catch (InterruptedException e) {
      // Nobody interrupts it.
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  /** Waits for the end of the step that runs, and throws what a step has thrown. */
  void end() {
    ended.countDown();
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (failure != null) {
      throw failure;
    }
  }

  /** Sleeps, or returns at once on a thread that is interrupted, and leaves it so. */
  static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
