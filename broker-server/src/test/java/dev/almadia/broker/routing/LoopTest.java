// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metrics.Defects;
import dev.almadia.raft.core.InvariantViolation;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The contract of {@link Loop}, in virtual time. */
class LoopTest {
  private static final String NAME = "the test's turn";
  private static final long PAUSE_MS = 100;

  private final VirtualTimers timers = new VirtualTimers();
  private final RuntimeException defect = new IllegalStateException("a defect");
  private final InvariantViolation violation = new InvariantViolation("a broken invariant");
  private final CompletableFuture<Void> pending = new CompletableFuture<>();
  private Supplier<CompletableFuture<?>> firstTurn = () -> Loop.DONE;
  private int turns;
  private final Loop loop =
      Loop.awaiting(NAME, timers, PAUSE_MS, () -> ++turns == 1 ? firstTurn.get() : Loop.DONE);

  @Test
  void takesATurnAfterEachPause() {
    Loop.every(NAME, timers, PAUSE_MS, () -> turns++).start();

    assertThat(turnsAfter(PAUSE_MS - 1)).isZero();
    assertThat(turnsAfter(1)).isEqualTo(1);
    assertThat(turnsAfter(3 * PAUSE_MS)).isEqualTo(4);
  }

  @Test
  void takesAnImmediateFirstTurnOnItsExecutor() {
    loop.startNow();

    assertThat(turns).isZero();
    assertThat(turnsAfter(0)).isEqualTo(1);
    assertThat(turnsAfter(PAUSE_MS)).isEqualTo(2);
  }

  @Test
  void asksForThePauseAfterEachTurn() {
    Loop.paced(NAME, timers, () -> Duration.ofMillis(PAUSE_MS << turns), () -> turns++).start();

    assertThat(turnsAfter(3 * PAUSE_MS - 1)).isEqualTo(1);
    assertThat(turnsAfter(1)).isEqualTo(2);
  }

  @Test
  void keepsTheLastPauseIfItsSupplierThrows() {
    Supplier<Duration> pause =
        () -> {
          if (turns == 1) {
            throw defect;
          }
          return Duration.ofMillis(PAUSE_MS);
        };
    Loop.paced(NAME, timers, pause, () -> turns++).startNow();

    assertOneIncidentAndANextTurn();
  }

  @Test
  void beginsThePauseWhenTheFutureOfATurnIsDone() {
    begin(() -> pending);
    assertThat(turnsAfter(10 * PAUSE_MS)).isEqualTo(1);

    pending.complete(null);

    assertThat(turnsAfter(PAUSE_MS - 1)).isEqualTo(1);
    assertThat(turnsAfter(1)).isEqualTo(2);
  }

  @Test
  void aThrownExceptionIsOneIncident() {
    begin(() -> {
      throw defect;
    });

    assertOneIncidentAndANextTurn();
  }

  @Test
  void aFutureThatFailsOutsideTheBrokersThreadsIsOneIncident() {
    begin(() -> pending.thenRun(() -> {}));

    pending.completeExceptionally(defect);

    assertOneIncidentAndANextTurn();
  }

  @Test
  void anExpectedFailureIsNoIncident() {
    begin(() -> CompletableFuture.failedFuture(Status.UNAVAILABLE.asRuntimeException()));

    assertThat(turnsAfter(PAUSE_MS)).isEqualTo(2);
    assertThat(timers.incidents).isEmpty();
  }

  @Test
  void aThrownViolationIsFatal() {
    begin(() -> {
      throw violation;
    });

    assertThat(timers.fatal).containsExactly(violation);
  }

  @Test
  void aViolationInTheFutureIsFatal() {
    begin(() -> pending.thenRun(() -> {}));

    pending.completeExceptionally(violation);

    assertThat(timers.fatal).containsExactly(violation);
  }

  @Test
  void anyThrownErrorIsFatal() {
    Error error = new OutOfMemoryError("no direct memory");
    begin(() -> {
      throw error;
    });

    assertThat(timers.fatal).containsExactly(error);
  }

  @Test
  void endsWhenItIsClosedInAPause() {
    loop.start();

    loop.close();

    assertThat(turnsAfter(PAUSE_MS)).isZero();
    assertThat(timers.isIdle()).isTrue();
  }

  @Test
  void endsWhenItIsClosedInATurn() {
    begin(() -> pending);

    loop.close();
    pending.complete(null);

    assertThat(timers.isIdle()).isTrue();
  }

  @Test
  void endsQuietlyWithItsExecutor() {
    begin(() -> pending);

    timers.shutdown();
    pending.complete(null);

    assertThat(timers.isIdle()).isTrue();
    assertThat(timers.incidents).isEmpty();
  }

  private void begin(Supplier<CompletableFuture<?>> turn) {
    firstTurn = turn;
    loop.startNow();
    timers.advance(0);
  }

  private int turnsAfter(long millis) {
    timers.advance(millis);
    return turns;
  }

  private void assertOneIncidentAndANextTurn() {
    assertThat(turnsAfter(PAUSE_MS)).isEqualTo(2);
    assertThat(timers.incidents).extracting(Defects.Incident::cause).containsExactly(defect);
    assertThat(timers.incidents.get(0).where()).isEqualTo(NAME);
    assertThat(timers.fatal).isEmpty();
  }
}
