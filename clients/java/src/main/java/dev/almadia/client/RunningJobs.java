// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The handlers that a worker runs, and their time limit. Under the worker's lock, so that an
 * interrupt never reaches a thread's next job.
 *
 * <p>A handler that exceeds the limit is interrupted. Its job is released when it ends, so that the
 * next delivery does not run beside it. If it has not ended after {@link #GRACE}, the job is
 * released anyway, and the thread is lost until it ends.
 */
final class RunningJobs {
  /** Longer than {@code queues work} takes to kill a command. */
  static final Duration GRACE = Duration.ofSeconds(3);

  private static final class Run {
    final Job job;
    long sinceNanos;
    boolean isOverdue;
    boolean isLost;

    Run(Job job, long sinceNanos) {
      this.job = job;
      this.sinceNanos = sinceNanos;
    }
  }

  private final Duration limit;
  private final TimeoutClock clock;
  private final Map<Thread, Run> runs = new HashMap<>();
  private int lostThreads;

  /** A limit of zero means none. */
  RunningJobs(Duration limit, TimeoutClock clock) {
    this.limit = limit;
    this.clock = clock;
  }

  /** The current thread begins a job. */
  void enter(Job job) {
    runs.put(Thread.currentThread(), new Run(job, limit.isZero() ? 0 : System.nanoTime()));
  }

  /** The current thread ends its job, and returns false if that was given up without it. */
  boolean leave() {
    Run run = runs.remove(Thread.currentThread());
    if (run != null && run.isLost) {
      lostThreads--;
      return false;
    }
    return true;
  }

  boolean isInHandler() {
    return runs.containsKey(Thread.currentThread());
  }

  int lostThreads() {
    return lostThreads;
  }

  /** Interrupts all handlers, because the worker stops. */
  void cancelAll() {
    runs.forEach((thread, run) -> {
      if (!run.isOverdue) {
        run.job.cancel();
        thread.interrupt();
      }
    });
  }

  /** Interrupts the handlers that have just exceeded the limit. Returns the jobs to give up now. */
  List<Job> expire() {
    List<Job> lost = new ArrayList<>();
    runs.forEach((thread, run) -> {
      long ranNanos = clock.nanosSince(run.sinceNanos);
      if (!run.isOverdue && ranNanos >= limit.toNanos() && run.job.maybeTimeOut(reason())) {
        run.isOverdue = true;
        run.sinceNanos = System.nanoTime();
        thread.interrupt();
      } else if (run.isOverdue && !run.isLost && ranNanos >= GRACE.toNanos()) {
        run.isLost = true;
        lostThreads++;
        lost.add(run.job);
      }
    });
    return lost;
  }

  private String reason() {
    BigDecimal seconds = BigDecimal.valueOf(limit.toMillis(), 3).stripTrailingZeros();
    return "The job exceeded its time limit of " + seconds.toPlainString() + " s";
  }
}
