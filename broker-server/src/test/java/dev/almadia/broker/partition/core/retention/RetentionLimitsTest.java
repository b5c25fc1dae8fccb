// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RetentionLimitsTest {
  @Test
  void anObjectMayExceedEachLimitByAnEighth() {
    assertThat(new RetentionLimits(8_000, 800, 80).withObjectSlack(1_000, 1_000))
        .isEqualTo(new RetentionLimits(9_000, 900, 90));
  }

  @Test
  void anObjectMayExceedASizeByAtMostOneFullSegment() {
    assertThat(new RetentionLimits(8_000, 800, 80).withObjectSlack(7, 3))
        .isEqualTo(new RetentionLimits(9_000, 807, 83));
  }

  @Test
  void theSlackOfAnObjectMakesNoLimitOverflow() {
    assertThat(RetentionLimits.KEEP_ALL.withObjectSlack(7, 3)).isEqualTo(RetentionLimits.KEEP_ALL);
  }

  @Test
  void onlyTheTimeLimitSparesRecords() {
    LoggedBatch batch = new LoggedBatch(1, 0, 10, 0, 0, 100);
    RetentionLimits limits = new RetentionLimits(1_000, 500, 50);
    var late = new RetentionLimits.LogEnd(10, 100, 9_000);

    assertThat(limits.sparing(10).isOutside(batch, late)).isTrue();
    assertThat(limits.sparing(9).isOutside(batch, late)).isFalse();
    assertThat(limits.sparing(9).withSlack().isOutside(batch, late)).isFalse();
    assertThat(limits.sparing(9).withObjectSlack(1, 1).isOutside(batch, late)).isFalse();
    assertThat(limits.sparing(0).isOutside(batch, new RetentionLimits.LogEnd(60, 100, 0))).isTrue();
    assertThat(limits.sparing(0).isOutside(batch, new RetentionLimits.LogEnd(10, 600, 0))).isTrue();
  }
}
