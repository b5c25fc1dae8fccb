// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.Pacer;
import dev.almadia.client.QueueAdmin;
import dev.almadia.codec.text.RedriveCursor;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.RedriveDeadLettersRequest;
import dev.almadia.v1.RedriveDeadLettersResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Has the broker redrive dead letters, and counts the results. One thread. */
final class BrokerRedrive {
  static final long RETRY_NANOS = 200_000_000;

  private final QueueAdmin queues;
  private final RedriveDeadLettersRequest base;
  private final Tally<Redriver.Result> tally;
  private String advice = "";

  BrokerRedrive(QueueAdmin queues, String group, boolean skipsGone, Tally<Redriver.Result> tally) {
    this.queues = queues;
    this.base =
        RedriveDeadLettersRequest.newBuilder().setGroup(group).setSkipGone(skipsGone).build();
    this.tally = tally;
  }

  /** Why the first letter stays; empty if none does. */
  String advice() {
    return advice;
  }

  void some(List<DeadLetterId> letters, Consumer<String> onReopened) {
    for (int from = 0; from < letters.size(); from += RedriveCursor.WINDOW) {
      RedriveDeadLettersRequest.Builder request = base.toBuilder();
      request.addAllIds(
          letters.subList(from, Math.min(letters.size(), from + RedriveCursor.WINDOW)));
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
      progressNanos = answer.getRedriven() > 0 ? System.nanoTime() : progressNanos;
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
    RedriveDeadLettersResponse answer = queues.redriveDeadLetters(request.build());
    count(Redriver.Result.REOPENED, answer.getRedriven() - answer.getUnfinished());
    count(Redriver.Result.UNFINISHED, answer.getUnfinished());
    count(Redriver.Result.SKIPPED, answer.getSkipped());
    count(Redriver.Result.FOREIGN, answer.getForeign());
    return answer;
  }

  private void countLeft(RedriveDeadLettersResponse answer) {
    count(Redriver.Result.LEFT, answer.getLeft());
    advice = advice.isEmpty() ? answer.getAdvice() : advice;
  }

  private void count(Redriver.Result result, long letters) {
    for (long i = 0; i < letters; i++) {
      tally.add(result);
    }
  }
}
