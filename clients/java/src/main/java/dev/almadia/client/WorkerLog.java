// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.DataLoss;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.SettleAction;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/** Logs a worker's trouble with its remedy, and tells the application's listener. Thread-safe. */
final class WorkerLog {
  private final FailureLog failures =
      new FailureLog(LoggerFactory.getLogger(Worker.class), System::nanoTime);
  private final WorkerListener listener;
  private final String worker;
  private final OutageLog outage;
  private final AtomicBoolean hasWarnedOfTime = new AtomicBoolean();

  /** The calls that keep failing: Receive, and Settle for each partition. */
  private final Set<WorkerRetries> failing = new HashSet<>();

  WorkerLog(WorkerOptions options, TimeoutClock clock) {
    this.listener = options.listener();
    this.worker = "a worker of queue group '" + options.group() + "' on '" + options.topic() + "'";
    this.outage = new OutageLog(failures, clock, worker);
  }

  void began(Job job) {
    tell(() -> listener.began(job));
  }

  void handled(Job job, long nanos) {
    tell(() -> listener.handled(job, nanos));
  }

  void settled(Job job, SettleAction action) {
    tell(() -> listener.settled(job, action));
  }

  void failed(Job job, Throwable failure) {
    failures.warn(
        "failed " + FailureText.of(failure).hashCode(),
        "job "
            + job
            + " failed in "
            + worker
            + ". The same error is not logged again, but a WorkerListener hears of each",
        failure);
    tell(() -> listener.failed(job, failure));
  }

  void leaseLost(Job job, AlmadiaException why) {
    failures.warn(worker + " has lost a lease", why, "Job " + job + " may run twice");
    tell(() -> listener.leaseLost(job, why));
  }

  void early(Job job) {
    if (hasWarnedOfTime.getAndSet(true)) {
      return;
    }
    String advice =
        "job "
            + job
            + " runs before the time in its header "
            + RecordRules.DELIVER_AT
            + ". Unless an operator released it, its group is not scheduled. To change that, run:"
            + " almadia queues alter "
            + job.queue().group()
            + " --scheduled";
    failures.write(advice, null);
    tell(() -> listener.early(job, advice));
  }

  void dataLost(DataLoss loss) {
    failures.warn(
        "loss " + loss.getPartition(),
        worker
            + " will never get "
            + loss.getLostRecords()
            + " trimmed records of partition "
            + loss.getPartition()
            + ". Add workers, or keep records longer",
        null);
    tell(() -> listener.dataLost(loss));
  }

  void idle(QueueEmptyReason reason, String advice) {
    if (reason == QueueEmptyReason.QUEUE_EMPTY_REASON_OPEN_LIMIT) {
      failures.warn("open limit", worker + " gets no records (OPEN_LIMIT): " + advice, null);
    }
    tell(() -> listener.idle(reason, advice));
  }

  void retrying(WorkerRetries series, AlmadiaException why) {
    boolean begins;
    synchronized (failing) {
      begins = failing.isEmpty();
      failing.add(series);
      if (!outage.maybeLogFailure(why)) {
        return;
      }
    }
    tell(begins ? () -> listener.retrying(why) : () -> listener.stillRetrying(why));
  }

  void recovered(WorkerRetries series) {
    synchronized (failing) {
      failing.remove(series);
      if (!failing.isEmpty() || !outage.maybeLogEnd()) {
        return;
      }
    }
    tell(listener::recovered);
  }

  void ended(Throwable why) {
    String remedy = "Fix the cause and create a new worker; ended() reports such failures";
    if (why instanceof AlmadiaException known) {
      failures.warn(worker + " has ended", known, remedy);
    } else {
      failures.warn("ended", worker + " has ended. " + remedy, why);
    }
  }

  private void tell(Runnable call) {
    try {
      call.run();
    } catch (Throwable e) {
      failures.warn("listener", "the listener of " + worker + " failed", e);
    }
  }
}
