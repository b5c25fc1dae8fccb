// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.VirtualBroker.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.core.InvariantViolation;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReadPoolTest {
  private final List<Throwable> fatal = new ArrayList<>();
  private final Defects defects = new Defects((where, cause) -> fatal.add(cause));
  private final VirtualBroker broker = new VirtualBroker();
  private final ReadPool pool = new ReadPool(7, this::execute);
  private boolean isFull;

  private void execute(Runnable task) {
    if (isFull) {
      throw new RejectedExecutionException();
    }
    defects.run(task);
  }

  @Test
  void anExceptionCountsOneIncident() {
    var result =
        pool.supply(() -> {
          throw new IllegalStateException("planted");
        });

    assertThat(errorOf(result)).isEqualTo(Errors.internal(7));
    assertThat(defects.count()).isOne();
    assertThat(fatal).isEmpty();
  }

  @Test
  void everyErrorIsFatal() {
    List<Error> errors =
        List.of(new InvariantViolation("planted"), new OutOfMemoryError("planted"));

    for (Error error : errors) {
      var result =
          pool.newLane()
              .supply(() -> {
                throw error;
              });
      assertThat(errorOf(result)).isEqualTo(Errors.internal(7));
    }

    assertThat(fatal).isEqualTo(errors);
  }

  @Test
  void aFailureOfTheStoreIsNoIncident() {
    var result =
        pool.supply(() -> {
          throw new StoreException(StoreException.Reason.IO, "planted");
        });

    assertThat(errorOf(result)).isEqualTo(Errors.internal(7));
    assertThat(defects.count()).isZero();
  }

  @Test
  void workWithoutABudgetIsRefusedByAFullPool() {
    isFull = true;

    assertThat(errorOf(pool.supply(() -> 1))).isEqualTo(Errors.throttled("read pool", 0));
  }

  @Test
  void workWithABudgetWaitsForRoom() {
    isFull = true;
    var result = pool.supply(() -> 1, broker.budget(1_000));
    broker.advance(500);
    assertThat(result).isNotDone();

    isFull = false;
    broker.advance(500);

    assertThat(result).isCompletedWithValue(1);
  }

  @Test
  void theWaitEndsWithTheBudget() {
    isFull = true;
    var result = pool.supply(() -> 1, broker.budget(1_000));

    broker.advance(1_000);

    assertThat(errorOf(result)).isEqualTo(Errors.throttled("read pool", 0));
  }

  @Test
  void workThatThrottlesIsNotRepeated() {
    AtomicInteger runs = new AtomicInteger();
    var result =
        pool.supply(
            () -> {
              throw new BrokerException(Errors.throttled("runs", runs.incrementAndGet()));
            },
            broker.budget(1_000));

    broker.advance(1_000);

    assertThat(errorOf(result)).isEqualTo(Errors.throttled("runs", 1));
  }

  @Test
  void onePrincipalCannotFillTheQueue() {
    List<Runnable> queue = new ArrayList<>();
    ReadPool shared = new ReadPool(7, queue::add, new FairShares(8));
    ReadPool ofAnn = shared.of(new Caller(Caller.Kind.API_KEY, "ann", List.of(), "", Caller.NEVER));
    ReadPool ofBob = shared.of(new Caller(Caller.Kind.API_KEY, "bob", List.of(), "", Caller.NEVER));

    assertThat(IntStream.range(0, 20).filter(i -> ofAnn.maybeRun(() -> {}))).hasSize(7);
    assertThat(ofBob.maybeRun(() -> {})).isTrue();
    queue.forEach(Runnable::run);
    assertThat(shared.places().used()).isZero();
  }
}
