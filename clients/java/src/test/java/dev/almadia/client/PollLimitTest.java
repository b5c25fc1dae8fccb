// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PollLimitTest {
  private final PollLimit limit = new PollLimit(500, MILLISECONDS.toNanos(30_000));

  private int afterPolls(int count, long pollMs, long recordMs) {
    for (int poll = 0; poll < count; poll++) {
      limit.processed(limit.records(), MILLISECONDS.toNanos(pollMs + recordMs * limit.records()));
    }
    return limit.records();
  }

  @Test
  void pollsThatFitTheRevokeTimeoutStayWhole() {
    assertThat(afterPolls(10, 0, 45)).isEqualTo(500);
  }

  @Test
  void aSlowApplicationGetsHalfATimeoutOfWorkUntilItIsFastAgain() {
    assertThat(afterPolls(10, 0, 150)).isEqualTo(100);
    assertThat(afterPolls(10, 0, 1)).isEqualTo(500);
  }

  @Test
  void anApplicationWithAFixedCostForEachPollKeepsItsLargePolls() {
    assertThat(afterPolls(10, 40_000, 1)).isEqualTo(500);
  }
}
