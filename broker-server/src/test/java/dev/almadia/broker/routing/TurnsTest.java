// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.VirtualBroker.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.core.InvariantViolation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TurnsTest {
  private final List<Throwable> fatal = new ArrayList<>();
  private final Defects defects = new Defects((where, cause) -> fatal.add(cause));
  private final Queue<Runnable> steps = new ArrayDeque<>();
  private final Turns turns = new Turns("jobs", steps::add, 1, 2);

  private void runSteps() {
    while (!steps.isEmpty()) {
      defects.run(steps.remove());
    }
  }

  private static CompletableFuture<String> quickJob() {
    return CompletableFuture.completedFuture("done");
  }

  @Test
  void aJobStartsInAStepOfItsOwn() {
    var outcome = turns.run(TurnsTest::quickJob);
    assertThat(outcome).isNotDone();

    runSteps();

    assertThat(outcome).isCompletedWithValue("done");
  }

  @Test
  void jobsBeyondTheRunningOnesWaitInOrder() {
    Turns two = new Turns("jobs", steps::add, 2, 4);
    List<CompletableFuture<String>> started = new ArrayList<>();
    List<CompletableFuture<String>> jobs =
        IntStream.range(0, 4).mapToObj(number -> new CompletableFuture<String>()).toList();
    for (CompletableFuture<String> job : jobs) {
      var unused =
          two.run(() -> {
            started.add(job);
            return job;
          });
    }
    runSteps();
    assertThat(started).isEqualTo(jobs.subList(0, 2));

    jobs.get(1).complete("done");
    runSteps();

    assertThat(started).isEqualTo(jobs.subList(0, 3));
  }

  @Test
  void aJobBeyondTheBoundIsRefused() {
    assertThat(turns.run(TurnsTest::quickJob)).isNotDone();
    assertThat(turns.run(TurnsTest::quickJob)).isNotDone();

    assertThat(errorOf(turns.run(TurnsTest::quickJob))).isEqualTo(Errors.throttled("jobs", 2));
  }

  @Test
  void theTurnIsFreeWhenTheCallerSeesTheOutcome() {
    var wasIdle = turns.run(TurnsTest::quickJob).thenApply(done -> turns.isIdle());
    assertThat(turns.isIdle()).isFalse();

    runSteps();

    assertThat(wasIdle).isCompletedWithValue(true);
  }

  @Test
  void aRefusedJobHoldsUpNoOther() {
    var refused = turns.run(() -> Async.refused(Retryable.metadataBehind()));
    var next = turns.run(TurnsTest::quickJob);

    runSteps();

    assertThat(errorOf(refused)).isEqualTo(Retryable.metadataBehind());
    assertThat(next).isCompleted();
    assertThat(defects.count()).isZero();
  }

  @Test
  void anExceptionCountsOneIncident() {
    var failed =
        turns.run(() -> {
          throw new IllegalStateException("planted");
        });

    runSteps();

    assertThat(failed).isCompletedExceptionally();
    assertThat(turns.isIdle()).isTrue();
    assertThat(defects.count()).isOne();
    assertThat(fatal).isEmpty();
  }

  @Test
  void aViolationIsFatal() {
    var violation = new InvariantViolation("planted");
    var unused =
        turns.run(() -> {
          throw violation;
        });

    runSteps();

    assertThat(fatal).containsExactly(violation);
  }

  @Test
  void jobsFromManyThreadsNeverOverlap() {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      Turns shared = new Turns("jobs", threads, 1, 1_000);
      AtomicInteger running = new AtomicInteger();
      var others =
          IntStream.range(0, 1_000)
              .mapToObj(number ->
                  Async.startOn(
                      threads,
                      () ->
                          shared.run(() -> {
                            running.incrementAndGet();
                            return CompletableFuture.supplyAsync(running::decrementAndGet, threads);
                          })))
              .toList();

      assertThat(Async.all(others).join()).containsOnly(0);
    } finally {
      threads.shutdown();
    }
  }
}
