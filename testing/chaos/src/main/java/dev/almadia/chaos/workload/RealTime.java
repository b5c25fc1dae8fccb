// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import dev.almadia.simulation.kernel.EventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs an event loop in real time, handling broker responses between events. Everything runs on the
 * thread that calls {@link #runUntil}. Any thread may submit tasks.
 */
final class RealTime implements Executor {
  /** After so many events the answers have their turn, and the other way round. */
  private static final int TURN_MAX = 1_000;

  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final EventLoop loop = new EventLoop();
  private final LinkedBlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
  private final long startNanos = System.nanoTime();

  /** Only the thread that runs the loop may use it. */
  EventLoop loop() {
    return loop;
  }

  /**
   * Time since the start. The loop's own clock stands at the event under way, which may have been
   * due some time ago.
   */
  long nowNanos() {
    return System.nanoTime() - startNanos;
  }

  @Override
  public void execute(Runnable answer) {
    answers.add(answer);
  }

  /** Lets time pass until it holds; looks every 10 ms at least. Returns whether it did in time. */
  boolean runUntil(long millisMax, BooleanSupplier holds) {
    long endNanos = nowNanos() + TimeUnit.MILLISECONDS.toNanos(millisMax);
    while (!holds.getAsBoolean()) {
      if (nowNanos() >= endNanos) {
        return false;
      }
      turn();
    }
    return true;
  }

  private void turn() {
    int events = 0;
    while (events < TURN_MAX && loop.runNext(nowNanos())) {
      events++;
    }
    long waitNanos = Math.min(loop.nextNanos() - nowNanos(), LOOK_NANOS);
    try {
      Runnable answer =
          waitNanos <= 0 ? answers.poll() : answers.poll(waitNanos, TimeUnit.NANOSECONDS);
      for (int done = 1; answer != null; done++) {
        answer.run();
        answer = done < TURN_MAX ? answers.poll() : null;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
