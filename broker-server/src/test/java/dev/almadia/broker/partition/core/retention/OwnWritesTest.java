// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.retention.RetentionLimits.LogEnd;
import org.junit.jupiter.api.Test;

class OwnWritesTest {
  private static final RetentionLimits LIMITS = new RetentionLimits(1_000, 500, 50);
  private static final LoggedBatch FIRST = new LoggedBatch(1, 0, 10, 100, 0, 900);
  private static final LoggedBatch FILLER = new LoggedBatch(9, 20, 1_000, 200, 1_900, 2_000);

  private static OwnWrites own(long seenMs, LogEnd end) {
    return OwnWrites.after(new OwnWrites.Copy(FIRST, FILLER, seenMs), end, LIMITS.timeMs());
  }

  private static boolean trims(long seenMs, LogEnd end) {
    return own(seenMs, end).filled(LIMITS, end.nowMs()).isOutside(FIRST, end);
  }

  @Test
  void aCopyStaysUntilNewWritesFillALimit() {
    assertThat(trims(200, new LogEnd(1_049, 2_499, 300))).isFalse();
    assertThat(trims(200, new LogEnd(1_050, 2_499, 300))).isTrue();
    assertThat(trims(200, new LogEnd(1_049, 2_500, 300))).isTrue();
  }

  @Test
  void onlyACopyThatItsSourceHeldGetsTheRetentionTimeAgain() {
    assertThat(trims(1_100, new LogEnd(1_000, 2_000, 1_100))).isTrue();
    assertThat(trims(5_000, new LogEnd(1_000, 2_000, 5_999))).isFalse();
    assertThat(trims(5_000, new LogEnd(1_000, 2_000, 6_000))).isTrue();
  }

  @Test
  void aHoldKeepsALargerCopyUntilNewWritesFillItsLimit() {
    RetentionHold hold = new RetentionHold(0, 500);
    LogEnd below = new LogEnd(1_001, 2_499, 300);
    LogEnd full = new LogEnd(1_001, 2_500, 300);
    assertThat(own(200, below).filled(hold).keeps(FIRST, below)).isTrue();
    assertThat(own(200, full).filled(hold).keeps(FIRST, full)).isFalse();
  }
}
