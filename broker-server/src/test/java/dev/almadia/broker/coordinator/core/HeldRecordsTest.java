// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeldRecordsTest {
  private final HeldRecords held = new HeldRecords();

  private static long seconds(long count) {
    return TimeUnit.SECONDS.toNanos(count);
  }

  /** The stall of a member that has just been active. */
  private long stalledAt(long second) {
    return held.stalledNanos(seconds(second), seconds(second));
  }

  @Test
  void aSilentMemberIsStalledOnlyWhileItHoldsRecords() {
    held.sent(0, 5, seconds(10));
    assertThat(held.stalledNanos(0, seconds(70))).isEqualTo(seconds(60));
    held.committed(5, seconds(70));
    assertThat(held.stalledNanos(seconds(70), seconds(200))).isZero();
  }

  @Test
  void aStallBeginsWhenNewerRecordsAreCommittedElsewhere() {
    held.sent(0, 5, seconds(10));
    held.memberWorked(seconds(12), seconds(100));
    held.sent(5, 9, seconds(120));
    held.memberWorked(seconds(129), seconds(130));
    assertThat(stalledAt(130)).isEqualTo(seconds(30));
  }

  @Test
  void waitingBehindOlderRecordsIsNoStall() {
    held.sent(0, 5, seconds(10));
    held.memberWorked(seconds(10) + 1_000, seconds(100));
    assertThat(stalledAt(500)).isZero();
  }

  @Test
  void onlyACommitThatAdvancesEndsAStall() {
    held.sent(0, 5, seconds(10));
    held.committed(2, seconds(11));
    held.memberWorked(seconds(20), seconds(20));
    assertThat(held.committed(2, seconds(30))).isFalse();
    assertThat(stalledAt(30)).isEqualTo(seconds(10));
    assertThat(held.committed(3, seconds(30))).isTrue();
    assertThat(stalledAt(40)).isZero();
  }

  @Test
  void recordsThatASeekHasDroppedAreNotHeld() {
    held.sent(0, 5, seconds(10));
    held.dropped();
    assertThat(held.stalledNanos(0, seconds(100))).isZero();
  }

  @Test
  void aCommitOfOlderRecordsIsNotTakenForWorkOnNewerOnes() {
    held.sent(0, 5, seconds(10));
    held.committed(1, seconds(11));
    held.sent(5, 9, seconds(50));
    held.committed(5, seconds(60));
    assertThat(held.workedSentNanos()).hasValue(seconds(10));
    held.committed(6, seconds(61));
    assertThat(held.workedSentNanos()).hasValue(seconds(50));
  }
}
