// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.v1.TopicConfig;
import org.junit.jupiter.api.Test;

class PlainRollsTest {
  private static final long MINUTE_MS = 60_000;
  private static final long FULL = SegmentLimits.DEFAULT.bytes();
  private static final LoggedBatch FIRST = new LoggedBatch(1, 0, 1, 0, 0, 1);

  /** The first minute at which a roll is due; -1 if none is in the first hour. */
  private static long firstRoll(long bytesPerMinute, TopicConfig.Builder config) {
    PlainRolls rolls = PlainRolls.INITIAL;
    RetentionLimits retention = RetentionLimits.of(config.build());
    for (long minute = 1; minute <= 60; minute++) {
      var end = new RetentionLimits.LogEnd(minute, minute * bytesPerMinute, minute * MINUTE_MS);
      rolls = rolls.observe(FIRST, end, retention, SegmentLimits.DEFAULT);
      if (rolls.dueBefore(FIRST, SegmentLimits.DEFAULT) > 0) {
        return minute;
      }
    }
    return -1;
  }

  private static TopicConfig.Builder forever() {
    return TopicConfig.newBuilder()
        .setRetentionTimeMs(-1)
        .setRetentionBytes(-1)
        .setRetentionRecords(-1);
  }

  @Test
  void aFullSegmentIsRolledFiveMinutesLater() {
    assertThat(firstRoll(FULL, forever())).isEqualTo(6);
    assertThat(firstRoll(FULL / 8, forever())).isEqualTo(13);
    assertThat(firstRoll(FULL / 100, forever())).isEqualTo(-1);
  }

  @Test
  void recordsThatRetentionRemovesSoonAreNotWrittenAgain() {
    assertThat(firstRoll(FULL, forever().setRetentionTimeMs(60 * MINUTE_MS))).isEqualTo(-1);
    assertThat(firstRoll(FULL, forever().setRetentionBytes(60 * FULL))).isEqualTo(-1);
    assertThat(firstRoll(FULL, forever().setRetentionBytes(70 * FULL))).isEqualTo(6);
  }
}
