// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Clocks and timers that move only when a test advances them. */
public final class ManualTime {
  private final AtomicLong nowMs = new AtomicLong(1_800_000_000_000L);
  private final Queue<Due<?>> tasks = new PriorityBlockingQueue<>();

  public final SecurityRuntime runtime =
      new SecurityRuntime(
          nowMs::get,
          () -> TimeUnit.MILLISECONDS.toNanos(nowMs.get()),
          new ScheduledThreadPoolExecutor(0) {
            @Override
            public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
              return schedule(Executors.callable(task), delay, unit);
            }

            @Override
            public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
              Due<V> due = new Due<>(task, nowMs.get() + unit.toMillis(delay));
              tasks.add(due);
              return due;
            }
          },
          new SimpleMeterRegistry());

  /** Runs the tasks that become due, each at its time. */
  public void advance(long millis) {
    long endMs = nowMs.get() + millis;
    while (!tasks.isEmpty() && tasks.element().atMs <= endMs) {
      Due<?> next = tasks.remove();
      nowMs.set(next.atMs);
      next.run();
    }
    nowMs.set(endMs);
  }

  private final class Due<V> extends FutureTask<V> implements ScheduledFuture<V> {
    private final long atMs;

    Due(Callable<V> task, long atMs) {
      super(task);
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
      return Long.compare(atMs, ((Due<?>) other).atMs);
    }
  }
}
