// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class FairExecutorTest {
  @Test
  void aBacklogDelaysAnotherOwnerByOneTurn() {
    Queue<Runnable> pool = new ArrayDeque<>();
    FairExecutor turns = new FairExecutor(pool::add, 2);
    StringBuilder order = new StringBuilder();
    for (String task : "a1 a2 a3 a4 a5 b1 b2 b3".split(" ")) {
      turns.of(task.substring(0, 1)).execute(() -> order.append(task).append(' '));
    }

    while (!pool.isEmpty()) {
      pool.remove().run();
    }

    assertThat(order).hasToString("a1 a2 b1 b2 a3 a4 b3 a5 ");
  }
}
