// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CensusScheduleTest {
  private static final long MS = 1_000_000;

  private final CensusSchedule schedule = new CensusSchedule(0);

  private long dueAfterMs(long durationMs) {
    return LongStream.rangeClosed(0, 100_000)
        .filter(ms -> schedule.isDue(ms * MS, CensusSchedule.pauseAfter(durationMs * MS, 0)))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aTrimIsFollowedSoonerThanAWriteAndAWriteSoonerThanSilence() {
    assertThat(dueAfterMs(0)).isZero();
    schedule.onStart(0);
    assertThat(dueAfterMs(1)).isEqualTo(60_000);
    schedule.onRound(false);
    assertThat(dueAfterMs(1)).isEqualTo(500);
    schedule.onRound(true);
    schedule.onRound(false);
    assertThat(dueAfterMs(1)).isEqualTo(20);
  }

  @Test
  void censusesTakeAtMostATwentiethOfTheTime() {
    schedule.onStart(0);
    schedule.onRound(true);

    assertThat(dueAfterMs(100)).isEqualTo(2_000);
  }

  @Test
  void oneStalledCensusDelaysTheNextBySecondsOnly() {
    schedule.onStart(0);
    schedule.onRound(true);

    assertThat(dueAfterMs(30_000)).isEqualTo(10_000);
  }

  @Test
  void unfinishedWorkDoesNotWaitForAWrite() {
    schedule.onStart(0);
    schedule.onUnfinished();

    assertThat(dueAfterMs(1)).isEqualTo(500);
  }

  @Test
  void theLongCensusOfALargeDiskAlsoTakesATwentieth() {
    assertThat(CensusSchedule.pauseAfter(30_000 * MS, 15_000 * MS)).isEqualTo(300_000 * MS);
  }
}
