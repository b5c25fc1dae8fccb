// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DeletionPaceTest {
  private boolean isScarce;
  private final DeletionPace pace = new DeletionPace(() -> isScarce, 0);

  @Test
  void aPauseGrowsWithItsStepUpToALimit() {
    assertThat(pace.pauseNanos(1, 10, 15)).isEqualTo(20);
    assertThat(pace.pauseNanos(1, 10, DeletionPace.DELAY_NANOS_MAX))
        .isEqualTo(DeletionPace.PAUSE_NANOS_MAX);
  }

  @Test
  void anOldDeletionDoesNotPause() {
    assertThat(pace.pauseNanos(1, 10, DeletionPace.DELAY_NANOS_MAX + 2)).isZero();
  }

  @Test
  void aFullDiskEndsThePauses() {
    isScarce = true;
    assertThat(pace.pauseNanos(1, 10, 15)).isZero();
  }

  @Test
  void aHurryConcernsOnlyTheDeletionsBeforeIt() {
    pace.hurry(5);
    assertThat(pace.pauseNanos(5, 10, 15)).isZero();
    assertThat(pace.pauseNanos(6, 10, 15)).isPositive();
  }
}
