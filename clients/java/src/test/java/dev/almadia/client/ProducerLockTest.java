// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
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
}
