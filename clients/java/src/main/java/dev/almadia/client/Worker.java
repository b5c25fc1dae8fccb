// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.ReceiveResponse;
import dev.almadia.v1.Settlement;
import io.grpc.Status;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a handler on the records of a queue; see {@link AlmadiaClient#worker}. Thread-safe. It keeps
 * the JVM alive until it ends, and is closed when its client closes or the JVM exits.
 *
 * <p>The worker leases records only for idle threads, and renews each lease while its handler runs.
 * It tries again indefinitely while no broker answers. A job runs at least once: it runs again if
 * the worker dies before the accept.
 *
 * <p>A job whose lease has expired may crash workers, so its last delivery is <i>isolated</i>. The
 * broker gives it only to a worker that holds nothing, and the worker leases nothing more until it
 * is settled.
 */
public final class Worker implements AutoCloseable {
  /**
   * Polls are short, so that a stopping worker can wait for its last one. Cancelling it could lose
   * an answer, which costs the records a lease period and a delivery.
   */
  private static final Duration POLL = Duration.ofSeconds(1);

  private static final Duration POLL_UNTIL_EMPTY = Duration.ofMillis(200);
  private static final long TICK_MS = 50;
  static final int NAME_CHARS_MAX = 100;

  /** Bounds the work that is done but not settled, and that a crash would repeat. */
  private static final int LEASES_PER_THREAD = 4;

  static final Duration CLOSE_DEFAULT = Duration.ofSeconds(20);

  /**
   * The time for settlements after the close timeout. With the default, and 5 s for the producers,
   * a stop ends within the 30 s that Kubernetes allows.
   */
  static final Duration SETTLE_MAX = Duration.ofSeconds(4);

  /** What a worker uses of its client. */
  record Context(
      QueueClient queue,
      ScheduledExecutorService timer,
      TimeoutClock clock,
      SafeTracer tracer,
      OutputLedger output,
      OpenMembers members) {}

  private final Context context;
  private final WorkerOptions options;
  private final JobHandler handler;
  private final WorkerLog log;
  private final HeldLeases leases;
  private final ExecutorService threads;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  private final OpenMembers.Member member =
      new OpenMembers.Member() {
        @Override
        public void beginClose() {
          stop();
        }

        @Override
        public void close() {
          Worker.this.close();
        }

        @Override
        public boolean closesAtExit() {
          return true;
        }
      };

  /** Guards the fields below. Only the receiving thread waits on it. */
  private final Object lock = new Object();

  private final RunningJobs handling;

  /** Jobs that have a thread or wait for one, except those on lost threads. */
  private int runningJobs;

  private int heldJobs;
  private boolean isStopping;
  private long stopNanos;

  private Worker(Context context, WorkerOptions options, JobHandler handler) {
    this.context = context;
    this.options = options;
    this.handler = handler;
    this.log = new WorkerLog(options, context.clock());
    this.handling = new RunningJobs(options.jobTimeout(), context.clock());
    this.leases =
        new HeldLeases(context.queue(), context.clock(), log, () -> change(() -> heldJobs--));
    this.threads =
        Executors.newFixedThreadPool(
            options.threads(), new DefaultThreadFactory("almadia-job-" + options.group(), true));
  }

  static Worker start(Context context, WorkerOptions options, JobHandler handler) {
    if (context.timer().isShutdown()) {
      throw clientClosed();
    }
    Worker worker = new Worker(context, options, handler);
    Future<?> ticks = Timers.repeat(context.timer(), worker::tick, TICK_MS);
    Thread receiver = new Thread(() -> worker.run(ticks), "almadia-worker-" + options.group());
    receiver.setDaemon(true);
    context.members().add(worker.member);
    receiver.start();
    return worker;
  }

  /**
   * Returns a future that completes when the worker has stopped and settled its jobs. It fails with
   * the {@link AlmadiaException} that stopped the worker, such as QUEUE_NOT_FOUND or ACCESS_DENIED,
   * if jobs were left unsettled, or if all threads are stuck in jobs beyond their time limit.
   */
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /** Begins to {@link #close}, without waiting. No further job starts. */
  public void stop() {
    change(() -> {
      stopNanos = isStopping ? stopNanos : System.nanoTime();
      isStopping = true;
    });
  }

  /**
   * Stops leasing, and waits for the running jobs. After the close timeout it interrupts them, and
   * gives them back when their handlers end. It waits up to the client's timeout for the
   * settlements, but with the default close timeout the whole stop takes at most 24 s. The lease of
   * a job that still runs is left to expire. In a handler it does not wait.
   */
  @Override
  public void close() {
    stop();
    synchronized (lock) {
      if (handling.isInHandler()) {
        return;
      }
    }
    ended.exceptionally(logged -> null).join();
  }

  private void run(Future<?> ticks) {
    Throwable failure = null;
    try {
      receive();
    } catch (Throwable e) {
      failure = e;
    }
    stop();
    threads.shutdown();
    await(() -> runningJobs == 0 || hasPassed(options.closeTimeout(), stopNanos));
    long cancelNanos = System.nanoTime();
    change(handling::cancelAll);
    Duration stopMax =
        Collections.max(List.of(options.closeTimeout(), CLOSE_DEFAULT)).plus(SETTLE_MAX);
    await(() ->
        heldJobs == 0
            || hasPassed(context.queue().timeout(), cancelNanos)
            || hasPassed(stopMax, stopNanos));
    ticks.cancel(false);
    AlmadiaException unsettled =
        AlmadiaException.local(
            Status.Code.ABORTED,
            "the worker ended with unsettled jobs; their records return when the leases expire",
            Outcome.UNKNOWN,
            "Settle",
            "");
    if (leases.maybeAbandon(unsettled) && failure == null) {
      failure = unsettled;
    }
    if (failure == null) {
      ended.complete(null);
    } else {
      log.ended(failure);
      ended.completeExceptionally(failure);
    }
    // The JVM may exit from now on, so the callbacks of ended have run first.
    context.members().remove(member);
  }

  private void receive() {
    WorkerRetries retries = new WorkerRetries(context.clock());
    String name = options.name().isEmpty() ? WorkerNames.next() : options.name();
    Duration poll = options.untilEmpty() ? POLL_UNTIL_EMPTY : POLL;
    long beganNanos = System.nanoTime();
    boolean wasFound = false;
    QueueEmptyReason told = QueueEmptyReason.QUEUE_EMPTY_REASON_UNSPECIFIED;
    for (int wanted = awaitIdleThreads(); wanted > 0; wanted = awaitIdleThreads()) {
      ReceiveResponse answer;
      boolean isBusy = !isIdle();
      try {
        answer = context.queue().receiveOnce(wanted, poll, name, isBusy);
      } catch (AlmadiaException e) {
        if ((!wasFound && endsAtStart(e, beganNanos)) || !retries.mayRepeat(e)) {
          throw e;
        }
        backOff(retries, e);
        continue;
      }
      wasFound = true;
      if (retries.reset()) {
        log.recovered(retries);
      }
      answer.getRecordsList().forEach(record -> begin(record, answer));
      answer.getLossesList().forEach(log::dataLost);
      if (answer.getRecordsCount() > 0 && answer.getRecords(0).getIsolated()) {
        await(() -> isStopping || isIdle());
      }
      if (answer.getEmptyReason() == QueueEmptyReason.QUEUE_EMPTY_REASON_LAST_DELIVERY) {
        awaitIdleBriefly();
        continue;
      }
      QueueEmptyReason reason =
          answer.getEmptyReason() == QueueEmptyReason.UNRECOGNIZED
              ? QueueEmptyReason.QUEUE_EMPTY_REASON_WAITING
              : answer.getEmptyReason();
      if (reason != told && reason != QueueEmptyReason.QUEUE_EMPTY_REASON_UNSPECIFIED) {
        told = reason;
        log.idle(reason, answer.getAdvice());
      }
      if (options.untilEmpty() && reason == QueueEmptyReason.QUEUE_EMPTY_REASON_CAUGHT_UP) {
        // A job that has ended since the request may have left more work in the queue.
        if (!isBusy) {
          return;
        }
        awaitIdleBriefly();
      }
    }
  }

  /** A service waits for its brokers, but a program that empties a queue must not hang. */
  private boolean endsAtStart(AlmadiaException failure, long beganNanos) {
    return failure.code() == Status.Code.NOT_FOUND
        || (options.untilEmpty() && hasPassed(context.queue().timeout(), beganNanos));
  }

  private boolean isIdle() {
    synchronized (lock) {
      return runningJobs == 0 && heldJobs == 0;
    }
  }

  private void awaitIdleBriefly() {
    long sinceNanos = System.nanoTime();
    await(() -> isStopping || isIdle() || hasPassed(POLL, sinceNanos));
  }

  private void tick() {
    if (!options.jobTimeout().isZero()) {
      List<Job> lost;
      synchronized (lock) {
        lost = handling.expire();
      }
      lost.forEach(job -> finish(job, null));
    }
    leases.tick();
  }

  private void backOff(WorkerRetries retries, AlmadiaException failure) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(retries.pauseMs(failure));
    if (retries.isToReport(failure)) {
      log.retrying(retries, failure);
    }
    await(() -> isStopping || System.nanoTime() - endNanos >= 0);
  }

  /** Returns how many records to lease; 0 if the worker stops. */
  private int awaitIdleThreads() {
    synchronized (lock) {
      await(() -> isStopping || room() > 0 || hasLostAllThreads());
      if (!isStopping && hasLostAllThreads()) {
        throw AlmadiaException.local(
            Status.Code.ABORTED,
            "all threads of the worker are stuck in jobs that exceeded their time limit; restart the process, and let handlers end when they are interrupted",
            Outcome.NOT_APPLIED,
            "Receive",
            "");
      }
      if (!isStopping && context.timer().isShutdown()) {
        throw clientClosed();
      }
      return isStopping ? 0 : room();
    }
  }

  private boolean hasLostAllThreads() {
    return handling.lostThreads() == options.threads();
  }

  private int room() {
    return Math.min(
        options.threads() - runningJobs - handling.lostThreads(),
        LEASES_PER_THREAD * options.threads() - heldJobs);
  }

  private void begin(LeasedRecord record, ReceiveResponse answer) {
    Job job = new Job(context.queue(), record, Removals.timeMsOf(answer, record), context.output());
    if (job.deliveryCount() == 1 && RecordRules.isEarly(job.record())) {
      log.early(job);
    }
    synchronized (lock) {
      runningJobs++;
      heldJobs++;
    }
    leases.add(job, answer.getLeaseMs());
    threads.execute(() -> work(job));
  }

  private void work(Job job) {
    Throwable failure = null;
    try {
      if (maybeEnter(job)) {
        handle(job);
        job.awaitCommit();
      } else {
        job.giveBack();
      }
    } catch (Throwable e) {
      failure = e;
    }
    boolean isOwn;
    synchronized (lock) {
      isOwn = handling.leave();
    }
    // An interrupt was meant for the handler, and must not fail the settlement's credentials.
    boolean unused = Thread.interrupted();
    if (isOwn) {
      finish(job, failure);
    }
  }

  private void handle(Job job) throws Exception {
    log.began(job);
    long beganNanos = System.nanoTime();
    try {
      context.tracer().process(options.group(), job.consumed(), () -> job.run(handler));
    } finally {
      log.handled(job, System.nanoTime() - beganNanos);
    }
  }

  private void finish(Job job, @Nullable Throwable thrown) {
    Throwable failure = job.failure(thrown);
    if (failure != null) {
      log.failed(job, failure);
    }
    Settlement settlement = job.end(thrown);
    if (settlement != null && Settlements.isFinal(settlement)) {
      settleWhenStored(job, settlement);
    } else {
      leases.settle(job, settlement);
    }
    change(() -> runningJobs--);
  }

  /** The job's thread goes on meanwhile, and its lease is renewed. */
  private void settleWhenStored(Job job, Settlement settlement) {
    var unused =
        job.outputStored()
            .whenComplete((stored, failure) -> {
              if (failure == null) {
                leases.settle(job, settlement);
              } else {
                log.failed(job, failure);
                leases.settle(job, Settlements.release(job.lease(), FailureText.of(failure)));
              }
            });
  }

  private boolean maybeEnter(Job job) {
    synchronized (lock) {
      if (!isStopping) {
        handling.enter(job);
      }
      return !isStopping;
    }
  }

  private void change(Runnable step) {
    synchronized (lock) {
      step.run();
      lock.notifyAll();
    }
  }

  private boolean hasPassed(Duration time, long sinceNanos) {
    return context.clock().nanosSince(sinceNanos) >= time.toNanos();
  }

  /** Also ends when the client is closed, because nothing can be renewed or settled then. */
  private void await(BooleanSupplier condition) {
    synchronized (lock) {
      while (!condition.getAsBoolean() && !context.timer().isShutdown()) {
        try {
          lock.wait(TICK_MS);
        } catch (InterruptedException e) {
          stop();
        }
      }
    }
  }

  private static AlmadiaException clientClosed() {
    return AlmadiaException.local(
        Status.Code.CANCELLED, "the client is closed", Outcome.NOT_APPLIED, "Receive", "");
  }
}
