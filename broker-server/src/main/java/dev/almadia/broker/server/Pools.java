// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.metrics.Metric;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The broker's thread pools besides shards and event loops. Blocking reads have a bounded pool and
 * queue; a full queue refuses a read at once. Links have their own timer thread, so that no other
 * task can delay a reconnect.
 *
 * <p>What a task throws goes to {@link Defects#reportUncaught}. All threads start at once, because
 * a later start could fail at a limit of threads.
 */
final class Pools implements AutoCloseable {
  private static final long CLOSE_MS = 2000;

  private final Defects defects;
  private final ThreadPoolExecutor reads;
  private final ScheduledThreadPoolExecutor timers;
  private final ScheduledThreadPoolExecutor links;
  private final ScheduledThreadPoolExecutor segments;
  private final ScheduledThreadPoolExecutor space;
  private final ScheduledThreadPoolExecutor notes;

  Pools(String prefix, BrokerConfig.Threads threads, MeterRegistry meters, Defects defects) {
    this.defects = defects;
    reads =
        new ThreadPoolExecutor(
            threads.readThreads(),
            threads.readThreads(),
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(threads.readQueueMax()),
            defects.threads(named(prefix + "read-")),
            new ThreadPoolExecutor.AbortPolicy());
    reads.prestartAllCoreThreads();
    timers = timer(prefix + "timer-");
    links = timer(prefix + "links-");
    segments = timer(prefix + "segments-");
    space = timer(prefix + "space-");
    notes = timer(prefix + "notes-");
    Metric.READ_QUEUE.read(meters, reads, pool -> pool.getQueue().size());
    Metric.READ_ACTIVE.read(meters, reads, ThreadPoolExecutor::getActiveCount);
    Metric.TIMER_QUEUE.read(meters, timers, pool -> pool.getQueue().size());
  }

  /** A timer keeps an exception in the task's future, where the thread's handler never sees it. */
  private void check(Throwable thrown) {
    defects.uncaughtException(Thread.currentThread(), thrown);
  }

  private ScheduledThreadPoolExecutor timer(String name) {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, defects.threads(named(name))) {
          @Override
          protected void afterExecute(Runnable task, @Nullable Throwable unused) {
            if (task instanceof Future<?> done && done.isDone() && !done.isCancelled()) {
              try {
                Object ignored = done.get();
              } catch (ExecutionException e) {
                check(Objects.requireNonNullElse(e.getCause(), e));
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            }
          }
        };
    timer.prestartCoreThread();
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return timer;
  }

  static ThreadFactory named(String prefix) {
    AtomicInteger number = new AtomicInteger();
    return task -> {
      Thread thread = new Thread(task, prefix + number.incrementAndGet());
      thread.setDaemon(true);
      return thread;
    };
  }

  ThreadPoolExecutor reads() {
    return reads;
  }

  ScheduledExecutorService timers() {
    return timers;
  }

  ScheduledExecutorService links() {
    return links;
  }

  ScheduledExecutorService space() {
    return space;
  }

  ScheduledExecutorService notes() {
    return notes;
  }

  ScheduledExecutorService segments() {
    return segments;
  }

  /**
   * Runs the links' due tasks, which close their channels. Also waits for running reads and the
   * work on segments and notes, because the store is closed next.
   */
  @Override
  public void close() {
    timers.shutdownNow();
    segments.shutdownNow();
    space.shutdown();
    links.shutdown();
    awaitEnd(links);
    reads.shutdownNow();
    notes.shutdown();
    awaitEnd(reads);
    awaitEnd(space);
    awaitEnd(notes);
    awaitEnd(segments);
  }

  private static void awaitEnd(ThreadPoolExecutor pool) {
    try {
      boolean _ = pool.awaitTermination(CLOSE_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
