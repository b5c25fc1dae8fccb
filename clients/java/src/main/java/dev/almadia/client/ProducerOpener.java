// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.OpenProducerResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Calls OpenProducer, with retries, whenever the session needs an epoch. Under the producer's lock.
 */
final class ProducerOpener {
  /** The producer. All methods but {@link #locked} are called under its lock. */
  interface Owner {
    /** Takes the lock, runs the step, and gives it back. */
    void locked(Runnable step);

    /** The session is open. */
    void opened();

    /** Opening failed with an error that is not retryable. All waiting records must fail. */
    void refused(AlmadiaException failure);
  }

  private final ProducerSession session;
  private final BrokerConnections brokers;
  private final UnaryCalls calls;
  private final ScheduledExecutorService timer;
  private final ProducerOptions options;
  private final Owner owner;
  private int strangersInRow;

  /** Idempotency key shared by all attempts of the pending opening; 0 if none is pending. */
  private long openingId;

  private boolean pausing;

  ProducerOpener(ProducerContext context, ProducerSession session, Owner owner) {
    this.session = session;
    this.brokers = context.brokers();
    this.calls = new UnaryCalls(brokers);
    this.timer = context.timer();
    this.options = context.options();
    this.owner = owner;
  }

  /** Begins if the session is not open and no pause is due. */
  void pump() {
    if (!session.isNew() || pausing) {
      return;
    }
    AlmadiaException last = session.lastFailure();
    if (last == null) {
      begin();
      return;
    }
    pausing = true;
    try {
      var unused =
          timer.schedule(
              () -> owner.locked(this::pauseOver),
              UnaryCalls.pauseMs(session.failuresInRow(), last),
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      // The client is closed; what waits fails with its producer.
    }
  }

  private void pauseOver() {
    pausing = false;
    if (session.isNew()) {
      begin();
    }
  }

  private void begin() {
    if (openingId == 0) {
      openingId = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    }
    OpenProducerRequest request = session.begin().toBuilder().setOpeningId(openingId).build();
    var unused =
        calls
            .once(ProducerServiceGrpc.getOpenProducerMethod(), request, attemptTimeout())
            .whenComplete((answer, error) -> owner.locked(() -> done(answer, error)));
  }

  /** Timeout of one attempt. It starts short, because the call is safe to retry. */
  private Duration attemptTimeout() {
    AckDeadlines deadlines = new AckDeadlines(options.ackTimeout().toNanos());
    for (int i = 0; i < session.failuresInRow(); i++) {
      deadlines.silent();
    }
    return Duration.ofNanos(deadlines.nanos());
  }

  private void done(@Nullable OpenProducerResponse answer, @Nullable Throwable error) {
    if (session.end() != null) {
      return;
    }
    if (answer != null) {
      strangersInRow = 0;
      openingId = 0;
      session.opened(answer);
      if (session.isOpen()) {
        owner.opened();
      }
      return;
    }
    AlmadiaException failure = failureOf(error);
    strangersInRow = failure.isStranger() ? strangersInRow + 1 : 0;
    boolean mayAskNext = failure.isStranger() && strangersInRow < brokers.count();
    if (mayAskNext) {
      brokers.failed(brokers.current());
    }
    if (!session.refused(failure, mayAskNext)) {
      owner.refused(failure);
    }
  }

  private static AlmadiaException failureOf(@Nullable Throwable error) {
    Throwable cause = error instanceof CompletionException ? error.getCause() : error;
    return cause instanceof AlmadiaException failure
        ? failure
        : ProducerErrors.badAnswer(String.valueOf(cause));
  }
}
