// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static dev.almadia.broker.routing.MetadataBarrier.Outcome.FAILED;
import static dev.almadia.broker.routing.MetadataBarrier.Outcome.FULL;
import static dev.almadia.broker.routing.MetadataBarrier.Outcome.PASSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.routing.MetadataBarrier.Outcome;
import io.grpc.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharedBarrierTest {
  private static final int WAITERS_MAX = 100;

  private final List<CompletableFuture<Boolean>> rounds = new ArrayList<>();
  private final SharedBarrier<Outcome> barrier =
      new SharedBarrier<>(this::startRound, WAITERS_MAX, FULL, FAILED);

  private CompletableFuture<Outcome> startRound() {
    assertThat(rounds).as("one round runs at a time").allMatch(CompletableFuture::isDone);
    rounds.add(new CompletableFuture<>());
    return lastRound().thenApply(passed -> passed ? PASSED : FAILED);
  }

  private CompletableFuture<Boolean> lastRound() {
    return rounds.get(rounds.size() - 1);
  }

  @Test
  void aRoundThatBeganBeforeTheCallDoesNotCount() {
    CompletableFuture<Outcome> early = barrier.await();
    CompletableFuture<Outcome> late = barrier.await();

    lastRound().complete(true);
    assertThat(early).isCompletedWithValue(PASSED);
    assertThat(late).isNotDone();

    lastRound().complete(false);
    assertThat(late).isCompletedWithValue(FAILED);
  }

  @Test
  void aFloodTakesTwoRoundsAndItsExcessIsRefused() {
    var unused = barrier.await();
    var waiting = Stream.generate(barrier::await).limit(WAITERS_MAX).toList();
    assertThat(barrier.await()).isCompletedWithValue(FULL);

    lastRound().complete(true);
    lastRound().complete(true);
    assertThat(rounds).hasSize(2);
    assertThat(waiting).allMatch(one -> one.getNow(FAILED) == PASSED);
    assertThat(barrier.await()).isNotDone();
  }

  @Test
  void aCallerThatGivesUpDoesNotEndTheWaitOfOthers() {
    var unused = barrier.await();
    barrier.await().complete(FAILED);
    CompletableFuture<Outcome> patient = barrier.await();

    lastRound().complete(true);
    lastRound().complete(true);
    assertThat(patient).isCompletedWithValue(PASSED);
  }

  @Test
  void aRoundThatThrowsFailsAndTheNextOneStarts() {
    var throwing =
        new SharedBarrier<>(
            () -> {
              throw new BrokerException(Retryable.metadataBehind());
            },
            WAITERS_MAX,
            FULL,
            FAILED);
    assertThat(throwing.await()).isCompletedWithValue(FAILED);
    assertThat(throwing.await()).isCompletedWithValue(FAILED);
  }

  @Test
  void everyCallerGetsTheFirstRoundAfterItsArrivalInOrder() {
    Random random = new Random(1);
    List<Integer> served = new ArrayList<>();
    List<CompletableFuture<?>> checks = new ArrayList<>();
    for (int step = 0; step < 500; step++) {
      int caller = step;
      int own = rounds.size();
      checks.add(
          barrier
              .await()
              .thenAccept(outcome -> {
                assertThat(rounds.get(own)).isCompletedWithValue(outcome == PASSED);
                served.add(caller);
              }));
      while (random.nextInt(3) == 0) {
        lastRound().complete(random.nextBoolean());
      }
    }
    lastRound().complete(true);
    lastRound().complete(true);

    assertThat(checks).allSatisfy(check -> assertThat(check).isCompleted());
    assertThat(served).isSorted();
  }

  @Test
  void aCallerThatGivesUpFreesItsPlace() {
    var unused = barrier.await();
    var waiting = Stream.generate(barrier::await).limit(WAITERS_MAX).toList();

    waiting.get(0).complete(FAILED);

    assertThat(barrier.await()).isNotDone();
    assertThat(barrier.await()).isCompletedWithValue(FULL);
  }

  @Test
  void onePrincipalLeavesPlacesForOthers() throws Exception {
    var flood =
        Context.ROOT
            .withValue(SharedBarrier.PRINCIPAL, "ann")
            .call(() -> Stream.generate(barrier::await).limit(2 * WAITERS_MAX).toList());

    assertThat(flood.get(WAITERS_MAX)).isCompletedWithValue(FULL);
    assertThat(barrier.await()).isNotDone();
  }
}
