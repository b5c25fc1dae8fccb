// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class SegmentWorkTest {
  @Test
  void aJobRunsOnTheThreadOfTheSegmentsEvenIfThatOvertakesTheCaller() {
    Executor overtaking =
        step -> {
          Thread thread = new Thread(step, "segments");
          thread.start();
          Uninterruptibles.joinUninterruptibly(thread);
        };

    CompletableFuture<String> ranOn =
        SegmentWork.startOn(
            overtaking, () -> CompletableFuture.completedFuture(Thread.currentThread().getName()));

    assertThat(ranOn).isCompletedWithValue("segments");
  }
}
