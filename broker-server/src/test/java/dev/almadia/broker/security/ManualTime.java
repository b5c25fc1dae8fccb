// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Queue;
import java.util.concurrent.Delayed;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Clocks and timers that move only when a test advances them. */
public final class ManualTime {
  private final AtomicLong nowMs = new AtomicLong(1_800_000_000_000L);
  private final Queue<Due> tasks = new PriorityBlockingQueue<>();

  public final SecurityRuntime runtime =
      new SecurityRuntime(
          nowMs::get,
          () -> TimeUnit.MILLISECONDS.toNanos(nowMs.get()),
          new ScheduledThreadPoolExecutor(0) {
            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
              Due due = new Due(task, nowMs.get() + unit.toMillis(delay));
              tasks.add(due);
              return due;
            }
          },
          new SimpleMeterRegistry());

  /** Runs the tasks that become due, each at its time. */
  public void advance(long millis) {
    long endMs = nowMs.get() + millis;
    while (!tasks.isEmpty() && tasks.element().atMs <= endMs) {
      Due next = tasks.remove();
      nowMs.set(next.atMs);
      next.run();
    }
    nowMs.set(endMs);
  }

  private final class Due extends FutureTask<Boolean> implements ScheduledFuture<Boolean> {
    private final long atMs;

    Due(Runnable task, long atMs) {
      super(task, true);
      this.atMs = atMs;
    }

    @Override
    protected void setException(Throwable thrown) {
      throw new AssertionError(thrown);
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(atMs - nowMs.get(), TimeUnit.MILLISECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(atMs, ((Due) other).atMs);
    }
  }
}
