// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RetentionPaceTest {
  private final RetentionPace pace = new RetentionPace();

  /** Takes a turn after the pause, and returns what a log has gained in it. */
  private long turnWithLogAt(long megabytesPerSecond, boolean wasDue) {
    long gainedBytes = megabytesPerSecond * 1000 * pace.intervalMs();
    pace.hasGrown(gainedBytes);
    pace.hasGrown(1);
    pace.endTurn(wasDue);
    return gainedBytes;
  }

  @Test
  void slowLogsAreCheckedOnceASecond() {
    turnWithLogAt(30, false);

    assertThat(pace.intervalMs()).isEqualTo(1000);
  }

  @Test
  void aTrimShortensThePauseForSomeTurns() {
    turnWithLogAt(0, true);
    for (int turn = 0; turn < RetentionPace.BUSY_TURNS; turn++) {
      assertThat(pace.intervalMs()).isEqualTo(RetentionPace.BUSY_MS);
      turnWithLogAt(0, false);
    }

    assertThat(pace.intervalMs()).isEqualTo(RetentionPace.QUIET_MS);
  }

  @ParameterizedTest
  @ValueSource(longs = {40, 170, 490, 670})
  void aFastLogGainsOnlyAFixedAmountBetweenTwoChecksEvenBeforeItsFirstTrim(long rate) {
    turnWithLogAt(rate, false);

    for (int turn = 0; turn < 100; turn++) {
      assertThat(turnWithLogAt(rate, turn > 50)).isLessThanOrEqualTo(RetentionPace.GROWTH_BYTES);
    }
  }

  @Test
  void noRateMakesTheTurnsEndless() {
    turnWithLogAt(100_000, true);

    assertThat(pace.intervalMs()).isEqualTo(RetentionPace.SHORTEST_MS);
  }

  @Test
  void thePauseIsLongAgainWhenTheWritesEnd() {
    turnWithLogAt(490, false);
    turnWithLogAt(0, false);

    assertThat(pace.intervalMs()).isEqualTo(RetentionPace.QUIET_MS);
  }
}
