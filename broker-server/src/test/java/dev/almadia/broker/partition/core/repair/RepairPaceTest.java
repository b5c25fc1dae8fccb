// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.repair;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.raft.store.Damage;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepairPaceTest {
  private static final long SECOND = 1_000_000_000;
  private static final List<Damage> KNOWN = List.of(new Damage(7, 5, 9, "bad"));

  private final RepairPace pace = new RepairPace(0);

  @Test
  void onlyNewDamageShortensAGrownPause() {
    for (int i = 0; i < 20; i++) {
      pace.passEnded(0, 0, false, KNOWN);
    }

    assertThat(pace.isDue(9 * SECOND, KNOWN)).isFalse();
    assertThat(pace.isDue(10 * SECOND, KNOWN)).isTrue();
    assertThat(pace.isDue(SECOND, List.of(new Damage(7, 5, 10, "bad")))).isTrue();
  }

  @Test
  void aSlowDriveRestsLonger() {
    pace.passEnded(0, 7 * SECOND, false, KNOWN);

    assertThat(pace.isDue(69 * SECOND, KNOWN)).isFalse();
  }

  @Test
  void aRebuildWaitsForTheFirstPassAndBrieflyForCopies() {
    assertThat(pace.mayHeal(60 * SECOND, false)).isTrue();

    pace.passEnded(0, 0, false, KNOWN);

    assertThat(pace.mayHeal(SECOND, false)).isFalse();
    assertThat(pace.mayHeal(SECOND, true)).isTrue();
    assertThat(pace.mayHeal(20 * SECOND, true)).isFalse();
  }
}
