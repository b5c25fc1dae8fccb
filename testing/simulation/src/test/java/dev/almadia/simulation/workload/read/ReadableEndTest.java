// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.read;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReadableEndTest {
  private final ReadableEnd readable = new ReadableEnd();

  @BeforeEach
  void oneBrokerToldMoreThanTheNext() {
    readable.told(866);
    readable.askAnother();
    readable.told(790);
  }

  @Test
  void nobodyRefusesAnOffsetForAnEndThatIsOlderThanAnyWasTold() {
    assertThat(readable.isTakenBack(867, 865)).isTrue();
    assertThat(readable.isTakenBack(867, 866)).isFalse();
  }

  /** Seed 31480 of groups: the broker had been paused while another one came to lead. */
  @Test
  void whoIsOvertakenMayHearTheOldEndOfALeaderThatWasReplaced() {
    assertThat(readable.isTakenBack(200, 797)).isFalse();
  }

  @Test
  void theSameBrokerNamesNoOlderEndThanBefore() {
    assertThat(readable.isTakenBack(200, 789)).isTrue();
  }
}
