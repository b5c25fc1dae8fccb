// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.Pacer;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Has the broker redrive dead letters, and counts the results. One thread. */
final class BrokerRedrive {
  private static final long RETRY_NANOS = 200_000_000;

  /** One call takes so many letters. */
  private static final int IDS_MAX = 1_000;

  /** What became of a record of the dead-letter topic. */
  enum Result {
    REOPENED,
    /** Its original was in the queue already. */
    UNFINISHED,
    REPUBLISHED,
    SKIPPED,
    /** It is no dead letter of this group. */
    FOREIGN,
    /** It waits for another run. */
    LEFT
  }

  private final Function<RedriveDeadLettersRequest, RedriveDeadLettersResponse> broker;
  private final RedriveDeadLettersRequest base;
  private final Tally<Result> tally;
  private String advice = "";

  BrokerRedrive(
      Function<RedriveDeadLettersRequest, RedriveDeadLettersResponse> broker,
      RedriveDeadLettersRequest base,
      Tally<Result> tally) {
    this.broker = broker;
    this.base = base;
    this.tally = tally;
  }

  /** Why the first letter stays; empty if none does. */
  String advice() {
    return advice;
  }

  void some(List<DeadLetterId> letters, Consumer<String> onReopened) {
    for (int from = 0; from < letters.size(); from += IDS_MAX) {
      RedriveDeadLettersRequest.Builder request = base.toBuilder();
      request.addAllIds(letters.subList(from, Math.min(letters.size(), from + IDS_MAX)));
      RedriveDeadLettersResponse answer = call(request);
      answer.getReopenedList().forEach(onReopened);
      countLeft(answer);
    }
  }

  /** It waits for room until workers have made none for so long. */
  void all(Duration patience) {
    RedriveDeadLettersRequest.Builder request = base.toBuilder().setAll(true);
    long progressNanos = System.nanoTime();
    do {
      RedriveDeadLettersResponse answer = call(request);
      progressNanos =
          answer.getRedriven() + answer.getRepublished() > 0 ? System.nanoTime() : progressNanos;
      if (!answer.getRetryPageToken().isEmpty()
          && System.nanoTime() - progressNanos < patience.toNanos()) {
        Pacer.awaitUntil(System.nanoTime() + RETRY_NANOS);
        request.setPageToken(answer.getRetryPageToken());
      } else {
        countLeft(answer);
        request.setPageToken(answer.getNextPageToken());
      }
    } while (!request.getPageToken().isEmpty());
  }

  private RedriveDeadLettersResponse call(RedriveDeadLettersRequest.Builder request) {
    RedriveDeadLettersResponse answer = withinQuota(request.build());
    count(Result.REOPENED, answer.getRedriven() - answer.getUnfinished());
    count(Result.UNFINISHED, answer.getUnfinished());
    count(Result.REPUBLISHED, answer.getRepublished());
    count(Result.SKIPPED, answer.getSkipped());
    count(Result.FOREIGN, answer.getForeign());
    return answer;
  }

  /** The copies of one call can use up the quota for longer than the next call may take. */
  private RedriveDeadLettersResponse withinQuota(RedriveDeadLettersRequest request) {
    try {
      return broker.apply(request);
    } catch (AlmadiaException e) {
      if (!e.reason().equals("THROTTLED") || e.outcome() != Outcome.NOT_APPLIED) {
        throw e;
      }
      Pacer.awaitUntil(System.nanoTime() + e.retryDelay().orElse(Duration.ZERO).toNanos());
      return broker.apply(request);
    }
  }

  private void countLeft(RedriveDeadLettersResponse answer) {
    count(Result.LEFT, answer.getLeft());
    advice = advice.isEmpty() ? answer.getAdvice() : advice;
  }

  private void count(Result result, long letters) {
    for (long i = 0; i < letters; i++) {
      tally.add(result);
    }
  }
}
