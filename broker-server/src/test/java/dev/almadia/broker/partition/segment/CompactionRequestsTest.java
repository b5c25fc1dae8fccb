// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Errors;
import dev.almadia.v1.CompactPartitionResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CompactionRequestsTest {
  private static final CompactPartitionResponse ANSWER =
      CompactPartitionResponse.newBuilder().setRemovedRecords(7).build();

  private final CompactionRequests requests = new CompactionRequests();

  @Test
  void aPassAnswersOnlyTheCallsThatCameBeforeIt() {
    var before = List.of(requests.add(), requests.add());
    requests.serve();
    var during = requests.add();

    requests.answer(ANSWER);

    assertThat(before).allSatisfy(call -> assertThat(call).isCompletedWithValue(ANSWER));
    assertThat(during).isNotDone();
  }

  @Test
  void theCallsOfAFailedPassGetTheAnswerOfTheNext() {
    var first = requests.add();
    requests.serve();
    requests.waitAgain();
    requests.serve();
    var second = requests.add();
    requests.waitAgain();
    requests.serve();

    requests.answer(ANSWER);

    assertThat(first).isCompletedWithValue(ANSWER);
    assertThat(second).isCompletedWithValue(ANSWER);
  }

  @Test
  void aRefusalReachesTheCallsOfEveryStage() {
    var retried = requests.add();
    requests.serve();
    var served = requests.add();
    requests.waitAgain();
    requests.serve();
    var waiting = requests.add();

    requests.refuseAll(Errors.internal(1));

    assertThat(List.of(retried, served, waiting))
        .allMatch(CompletableFuture::isCompletedExceptionally);
    assertThat(requests.add()).isNotDone();
  }
}
