// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class AsyncTest {
  @Test
  void aJobRunsOnItsThreadEvenIfThatOvertakesTheCaller() {
    Executor overtaking =
        step -> {
          Thread thread = new Thread(step, "segments");
          thread.start();
          Uninterruptibles.joinUninterruptibly(thread);
        };

    CompletableFuture<String> ranOn =
        Async.startOn(
            overtaking, () -> CompletableFuture.completedFuture(Thread.currentThread().getName()));

    assertThat(ranOn).isCompletedWithValue("segments");
  }
}
