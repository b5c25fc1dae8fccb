// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AckDeadlinesTest {
  private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final AckDeadlines deadlines = new AckDeadlines(MAX_NANOS);

  @Test
  void aSilentStreamIsLeftSoonAtFirstAndLaterEachTime() {
    assertThat(deadlines.nanos()).isEqualTo(AckDeadlines.MIN_NANOS);
    deadlines.silent();
    assertThat(deadlines.nanos()).isEqualTo(2 * AckDeadlines.MIN_NANOS);
    for (int i = 0; i < 100; i++) {
      deadlines.silent();
    }
    assertThat(deadlines.nanos()).isEqualTo(MAX_NANOS);
    deadlines.acknowledged(1);
    assertThat(deadlines.nanos()).isEqualTo(AckDeadlines.MIN_NANOS);
  }

  @Test
  void aSlowWayIsNoSilence() {
    deadlines.acknowledged(TimeUnit.SECONDS.toNanos(2));
    assertThat(deadlines.nanos()).isEqualTo(TimeUnit.SECONDS.toNanos(8));
    deadlines.acknowledged(TimeUnit.SECONDS.toNanos(4));
    assertThat(deadlines.nanos()).isEqualTo(MAX_NANOS);
    for (int i = 0; i < 100; i++) {
      deadlines.acknowledged(1);
    }
    assertThat(deadlines.nanos()).isEqualTo(AckDeadlines.MIN_NANOS);
  }

  @Test
  void theAckTimeoutIsTheLimitAlsoIfItIsShort() {
    assertThat(new AckDeadlines(1_000).nanos()).isEqualTo(1_000);
  }
}
