// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the records of all plain producers of one client, so that a commit or an accept can wait
 * for the output of its work. Thread-safe; it calls no producer and no callback under its lock.
 *
 * <p>It counts records in <i>runs</i>. A run holds records that one producer queued in a row, for
 * one job or for none. Runs are numbered as they open. A mark is the number of the newest run, and
 * ends all open runs. A run is forgotten once its records are <i>settled</i>: stored or failed.
 */
final class OutputLedger {
  /** Stands for a job, without holding its record. */
  static final class JobToken {}

  /** The records of one producer. */
  final class Account {
    /** Null for a transaction, which counts as one record. */
    final @Nullable String topic;

    private volatile Runnable endLinger;

    /** Under the producer's lock. */
    private @Nullable Run open;

    private Account(@Nullable String topic, Runnable endLinger) {
      this.topic = topic;
      this.endLinger = endLinger;
    }

    /** Counts a record that the current thread has queued. Call it under the producer's lock. */
    @SuppressWarnings("ReferenceEquality")
    void add(SendFuture<?> record) {
      Object job = CURRENT_JOB.get();
      Run run = open;
      if (run == null || run.job != job || run.number <= marked.get() || !run.maybeGrow()) {
        run = openRun(this, job);
        open = run;
      }
      record.run = run;
    }

    /** Lets go of the producer, so that a future which the program keeps does not hold it. */
    void close() {
      endLinger = () -> {};
    }

    /** Throws a failure of this producer that the program has not seen. It does so once. */
    void raiseUnseen() {
      failures.raiseUnseen(this);
    }
  }

  /** Records that one producer queued in a row, with no mark between them. */
  final class Run {
    final long number;
    final Account account;

    /** Stands for the job or consumer whose handler queued the records; null if none is known. */
    final @Nullable Object job;

    private final AtomicInteger unsettled = new AtomicInteger(1);
    private final CompletableFuture<Void> settled = new CompletableFuture<>();

    private Run(long number, Account account, @Nullable Object job) {
      this.number = number;
      this.account = account;
      this.job = job;
    }

    /** A run that has settled takes no further record. */
    private boolean maybeGrow() {
      return unsettled.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    private void settle(int records) {
      if (unsettled.addAndGet(-records) == 0) {
        synchronized (OutputLedger.this) {
          unsettledRuns.remove(number);
        }
        settled.complete(null);
      }
    }

    FailedRecords failures() {
      return failures;
    }

    /**
     * Whether it counts for a job. Only the run of another job does not, because a thread that has
     * polled a consumer may work for any job. For a commit, which has no job, every run counts.
     */
    @SuppressWarnings("ReferenceEquality")
    boolean concerns(@Nullable Object asking) {
      return asking == null || !(job instanceof JobToken) || job == asking;
    }
  }

  private static final ThreadLocal<@Nullable Object> CURRENT_JOB = new ThreadLocal<>();

  private final FailedRecords failures = new FailedRecords();

  /** Number of the newest run. It is written under the lock. */
  private final AtomicLong newest = new AtomicLong();

  /** The highest mark so far. */
  private final AtomicLong marked = new AtomicLong();

  /** By number, under the lock. The producers' buffers bound it. */
  private final NavigableMap<Long, Run> unsettledRuns = new TreeMap<>();

  /**
   * Opens the account of a producer.
   *
   * @param endLinger makes the producer send its open batches soon; it must take no lock
   */
  Account account(String topic, Runnable endLinger) {
    return new Account(topic, endLinger);
  }

  /** Counts a transaction's commit as a record, and returns the future for the program. */
  <T> SendFuture<T> track(CompletableFuture<T> commit) {
    SendFuture<T> record = new SendFuture<>();
    new Account(null, () -> {}).add(record);
    var unused =
        commit.whenComplete((answer, error) -> {
          Throwable cause = error instanceof CompletionException ? error.getCause() : error;
          if (cause == null) {
            record.complete(answer);
          } else if (cause instanceof AlmadiaException failure) {
            record.fail(failure);
          } else {
            record.countFailure(AlmadiaException.ofWrite(cause, true, "Transaction", ""));
            record.completeExceptionally(cause);
          }
          settle(List.of(record));
        });
    return record;
  }

  private synchronized Run openRun(Account account, @Nullable Object job) {
    Run run = new Run(newest.incrementAndGet(), account, job);
    unsettledRuns.put(run.number, run);
    return run;
  }

  /** Counts records as settled, after their futures have completed. Call it without a lock. */
  static void settle(List<? extends SendFuture<?>> records) {
    int from = 0;
    for (int i = 1; i <= records.size(); i++) {
      Run run = records.get(from).run;
      if (i == records.size() || records.get(i).run != run) {
        if (run != null) {
          run.settle(i - from);
        }
        from = i;
      }
    }
  }

  /** Returns a mark behind all records that are queued so far. It stays while none is added. */
  long mark() {
    long mark = newest.get();
    if (marked.get() < mark) {
      marked.accumulateAndGet(mark, Math::max);
    }
    return mark;
  }

  /** Returns a mark before all records that are not settled yet. */
  synchronized long markBeforeUnsettled() {
    return unsettledRuns.isEmpty() ? mark() : unsettledRuns.firstKey() - 1;
  }

  /** Attributes the current thread's records to a job or a consumer; null stands for none. */
  static void setCurrentJob(@Nullable Object job) {
    CURRENT_JOB.set(job);
  }

  /**
   * Returns a future that completes when all records between two marks are settled. It fails with
   * an {@link AlmadiaException} if one has failed, unless the program has waited for that record.
   *
   * <p>The caller may hold a lock. The future may be complete already. Otherwise it completes on a
   * producer's thread outside all locks, so its callbacks must not block.
   */
  CompletableFuture<Void> stored(long from, long to) {
    return stored(from, to, null);
  }

  /** Like {@link #stored(long, long)}, but leaves out the records of other jobs. */
  CompletableFuture<Void> stored(long from, long to, @Nullable Object job) {
    if (to <= from) {
      return CompletableFuture.completedFuture(null);
    }
    List<CompletableFuture<Void>> awaited = new ArrayList<>();
    Set<Account> accounts = new HashSet<>();
    synchronized (this) {
      for (Run run : unsettledRuns.subMap(from, false, to, true).values()) {
        if (run.concerns(job)) {
          awaited.add(run.settled);
          accounts.add(run.account);
        }
      }
    }
    accounts.forEach(account -> account.endLinger.run());
    CompletableFuture<Void> stored = new CompletableFuture<>();
    var unused =
        CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> {
              AlmadiaException failure = failures.blocking(from, to, job);
              if (failure == null) {
                stored.complete(null);
              } else {
                stored.completeExceptionally(failure);
              }
            });
    return stored;
  }

  /**
   * The input of the records between two marks comes again, so their failures need no report.
   *
   * @param isMeant gets what stands for a record's handler, or null
   */
  void repeat(long from, long to, Predicate<@Nullable Object> isMeant) {
    failures.markRaised(from, to, isMeant);
    var unused =
        stored(from, to).whenComplete((done, why) -> failures.markRaised(from, to, isMeant));
  }

  /** Whether a record after the mark has failed unawaited, and its handler passes the test. */
  boolean hasFailed(long from, Predicate<@Nullable Object> isMeant) {
    return failures.hasBlocking(from, isMeant);
  }

  /** Waits until all records are settled, or the time is over. */
  void awaitSettled(Duration atMost) {
    stored(0, mark())
        .exceptionally(reportedElsewhere -> null)
        .completeOnTimeout(null, atMost.toNanos(), TimeUnit.NANOSECONDS)
        .join();
  }

  /** Throws a failure of any producer that the program has not seen. It does so once. */
  void raiseUnseen() {
    failures.raiseUnseen(null);
  }

  /** What {@link #raiseUnseen} would throw; null if nothing. */
  @Nullable AlmadiaException unseen() {
    return failures.unseen(null);
  }
}
