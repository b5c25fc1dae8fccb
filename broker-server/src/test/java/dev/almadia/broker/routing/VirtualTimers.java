// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metrics.Defects;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs tasks in virtual time on the test's thread. It starts no thread, and cancels no task. */
final class VirtualTimers extends ScheduledThreadPoolExecutor {
  private record Task(long atMs, long number, Runnable body) {}

  /** What would have halted a broker. */
  final List<Throwable> fatal = new ArrayList<>();

  final List<Defects.Incident> incidents = new ArrayList<>();

  private final Defects defects = new Defects((where, thrown) -> fatal.add(thrown), incidents::add);

  private final Queue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::atMs).thenComparingLong(Task::number));
  private long nowMs;
  private long scheduled;

  VirtualTimers() {
    super(0);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable body, long delay, TimeUnit unit) {
    if (isShutdown()) {
      throw new RejectedExecutionException("has been shut down");
    }
    tasks.add(new Task(nowMs + unit.toMillis(delay), scheduled++, body));
    return null;
  }

  void advance(long millis) {
    long endMs = nowMs + millis;
    while (!isShutdown() && !tasks.isEmpty() && tasks.peek().atMs() <= endMs) {
      Task task = tasks.remove();
      nowMs = task.atMs();
      defects.run(task.body());
    }
    nowMs = endMs;
  }

  boolean isIdle() {
    return tasks.isEmpty();
  }
}
