// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The order of steps under a producer's lock. */
class ProducerLockTest {
  @Test
  void anAnswerThatComesAtOnceWaitsForTheStepThatAsked() {
    ProducerLock lock = new ProducerLock(List::of);
    List<String> order = new ArrayList<>();
    lock.locked(() -> {
      lock.locked(() -> order.add("answer"));
      order.add("rest of the step");
    });
    assertThat(order).containsExactly("rest of the step", "answer");
  }

  @Test
  void anErrorWhileSendingBlocksNoOtherThread() {
    ProducerLock lock = new ProducerLock(ProducerLockTest::fail);

    assertThatThrownBy(() -> lock.locked(() -> {})).isInstanceOf(NoSuchMethodError.class);

    assertThat(CompletableFuture.runAsync(lock::lock)).succeedsWithin(Duration.ofMinutes(1));
  }

  @Test
  void anErrorInACompletionHoldsUpNoFlush() {
    ProducerLock lock = new ProducerLock(List::of);

    assertThatThrownBy(() -> lock.locked(() -> lock.defer(ProducerLockTest::fail)))
        .isInstanceOf(NoSuchMethodError.class);

    assertThat(lock.isCompleting()).isFalse();
  }

  private static List<PendingBatch> fail() {
    throw new NoSuchMethodError("an old library");
  }
}
