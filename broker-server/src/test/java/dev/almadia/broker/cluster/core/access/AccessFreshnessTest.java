// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.access;

import static dev.almadia.broker.cluster.core.access.AccessFreshness.BEHIND_MS;
import static dev.almadia.broker.cluster.core.access.AccessFreshness.SILENT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class AccessFreshnessTest {
  private final AccessFreshness rules = new AccessFreshness(0);
  private long nowMs;
  private long revision = 5;
  private long told;
  private boolean hears = true;
  private boolean isReplayed = true;
  private boolean isEnforced = true;
  private int brokers = 3;
  private boolean isNeededVoter;

  private boolean refusesAfter(long millis) {
    nowMs += millis;
    var facts =
        new AccessFreshness.Facts(
            revision, told, hears, isReplayed, isEnforced, brokers, isNeededVoter);
    return rules.turn(nowMs, facts).isOutdated(revision);
  }

  @Test
  void refusesTenSecondsAfterTheNewsUntilItHasTheChange() {
    told = 6;
    assertThat(refusesAfter(0)).isFalse();
    assertThat(refusesAfter(BEHIND_MS - 1)).isFalse();
    assertThat(refusesAfter(1)).isTrue();
    revision = 6;
    assertThat(refusesAfter(0)).isFalse();
  }

  @Test
  void laterChangesDoNotExtendTheTime() {
    for (told = 6; told < 16; told++) {
      assertThat(refusesAfter(1_000)).isFalse();
    }
    assertThat(refusesAfter(1_000)).isTrue();
  }

  @Test
  void aBrokerThatIsAlwaysOneChangeBehindServes() {
    for (told = 6; told < 100; told++) {
      revision = told - 1;
      assertThat(refusesAfter(1_000)).isFalse();
    }
  }

  @Test
  void theNewsCountsWithoutEnforcementAndInAClusterOfTwo() {
    isEnforced = false;
    brokers = 2;
    told = 6;
    assertThat(refusesAfter(0)).isFalse();
    assertThat(refusesAfter(BEHIND_MS)).isTrue();
  }

  @Test
  void aPeerThatTellsNoRevisionCountsAsHeard() {
    assertThat(refusesAfter(10 * SILENT_MS)).isFalse();
  }

  @Test
  void refusesAfterAMinuteOfSilenceUntilItHearsAPeer() {
    hears = false;
    assertThat(refusesAfter(SILENT_MS - 1)).isFalse();
    assertThat(refusesAfter(1)).isTrue();
    hears = true;
    assertThat(refusesAfter(0)).isFalse();
  }

  @Test
  void silenceIsHarmlessWithoutEnforcement() {
    hears = false;
    isEnforced = false;
    assertThat(refusesAfter(SILENT_MS)).isFalse();
  }

  @Test
  void silenceCountsFromTheThirdBrokerOn() {
    hears = false;
    brokers = 2;
    assertThat(refusesAfter(SILENT_MS)).isFalse();
    brokers = 3;
    assertThat(refusesAfter(SILENT_MS - 1)).isFalse();
    assertThat(refusesAfter(1)).isTrue();
  }

  @Test
  void anUnsafeRecoveryEndsBothRefusals() {
    told = 6;
    hears = false;
    assertThat(refusesAfter(SILENT_MS)).isTrue();
    isNeededVoter = true;
    revision += 1_000_000_000;
    assertThat(refusesAfter(SILENT_MS)).isFalse();
  }

  @Test
  void aBrokerThatWasIsolatedGetsNoTimeToCatchUp() {
    hears = false;
    assertThat(refusesAfter(SILENT_MS)).isTrue();
    hears = true;
    told = 6;
    assertThat(refusesAfter(0)).isTrue();
  }

  @Test
  void aStartingBrokerGetsNoTimeToCatchUp() {
    isReplayed = false;
    told = 6;
    assertThat(refusesAfter(0)).isTrue();
    isReplayed = true;
    assertThat(refusesAfter(0)).isTrue();
  }

  @Test
  void aRefusingBrokerNeedsTheNewestChangeToo() {
    told = 6;
    assertThat(refusesAfter(0)).isFalse();
    assertThat(refusesAfter(BEHIND_MS)).isTrue();
    told = 7;
    assertThat(refusesAfter(0)).isTrue();
    revision = 6;
    assertThat(refusesAfter(0)).isTrue();
  }

  @Test
  void neverServesPastABoundAndNeverRefusesWhenCurrent() {
    Random random = new Random(1);
    TreeMap<Long, Long> toldAtMs = new TreeMap<>();
    long heardAtMs = 0;
    for (int turn = 0; turn < 50_000; turn++) {
      long stepMs = random.nextInt(3_000);
      hears ^= random.nextInt(20) == 0;
      if (hears) {
        heardAtMs = nowMs + stepMs;
        told += random.nextInt(2);
        toldAtMs.putIfAbsent(told, heardAtMs);
      }
      revision += random.nextInt(4) == 0 ? random.nextLong(Math.max(0, told - revision) + 1) : 0;

      boolean refuses = refusesAfter(stepMs);

      var lacking = toldAtMs.higherEntry(revision);
      if (nowMs - heardAtMs >= SILENT_MS
          || (lacking != null && nowMs - lacking.getValue() >= BEHIND_MS)) {
        assertThat(refuses).as("turn %d", turn).isTrue();
      } else if (lacking == null) {
        assertThat(refuses).as("turn %d", turn).isFalse();
      }
    }
  }
}
