// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BackupAgeTest {
  private static final long SECOND_NANOS = 1_000_000_000;
  private static final long WALL_MS = 1_000_000_000_000L;
  private static final long LAG_MS = 600_000;
  private static final long MONTH_MS = TimeUnit.DAYS.toMillis(30);

  private final BackupAge age = new BackupAge();

  private long ageMs(long offset, long appendMs, long seconds) {
    return age.ageMs(offset, () -> appendMs, LAG_MS, WALL_MS, seconds * SECOND_NANOS);
  }

  @Test
  void aRecordOfThisLeaderAgesWhateverItsTimeSays() {
    age.observe(10, 10, 0);
    age.observe(11, 10, SECOND_NANOS);
    assertThat(List.of(ageMs(10, WALL_MS + MONTH_MS, 21), ageMs(10, WALL_MS - MONTH_MS, 21)))
        .containsOnly(20_000L);
  }

  @Test
  void aPauseOfTheLeaderMakesNoRecordYounger() {
    age.observe(10, 10, 0);
    age.observe(11, 10, 7 * SECOND_NANOS);

    assertThat(ageMs(10, WALL_MS - 9_500, 10)).isEqualTo(9_500);
    assertThat(ageMs(10, WALL_MS - MONTH_MS, 10)).isEqualTo(10_000);
    assertThat(ageMs(10, WALL_MS + MONTH_MS, 10)).isEqualTo(3_000);
  }

  @Test
  void aChangeOfLeadersMakesNoRecordYounger() {
    age.observe(10, 0, 0);
    assertThat(ageMs(0, WALL_MS - 90_000, 1)).isEqualTo(90_000);
  }

  @Test
  void anInheritedRecordFromTheFutureIsDueAtOnce() {
    age.observe(10, 0, 0);
    assertThat(ageMs(0, WALL_MS + MONTH_MS, 2)).isEqualTo(LAG_MS + 2_000);
  }

  @Test
  void aRecordThatTheBackupHasLostCountsFromItsWrite() {
    age.observe(0, 0, 0);
    age.observe(10, 10, SECOND_NANOS);
    age.observe(10, 0, 100 * SECOND_NANOS);
    assertThat(ageMs(0, WALL_MS - 99_000, 100)).isEqualTo(99_000);
  }

  @Test
  void inALongOutageNoAgeIsTooLowAndNoneIsMuchTooHigh() {
    int seconds = 50_000;
    for (int second = 0; second <= seconds; second++) {
      age.observe(second, 0, second * SECOND_NANOS);
    }
    new Random(1)
        .ints(500, 0, seconds)
        .forEach(offset -> {
          long trueMs = 1000L * (seconds - offset - 1);
          assertThat(ageMs(offset, WALL_MS, seconds))
              .isBetween(trueMs, trueMs + 1000L * seconds / 200);
        });
  }
}
