// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.v1.DamagedRange;
import org.junit.jupiter.api.Test;

class FitnessTest {
  private static final ReplicaReport DAMAGED =
      ReplicaReport.newBuilder().addDamage(DamagedRange.getDefaultInstance()).build();

  @Test
  void damageMovesALeadershipOnlyWhereNothingMovesItBack() {
    for (Fitness from : Fitness.values()) {
      for (Fitness to : Fitness.values()) {
        boolean returns =
            from.maySucceed(to, Fitness.Motive.DAMAGE)
                || from.maySucceed(to, Fitness.Motive.PREFERENCE);
        assertThat(to.maySucceed(from, Fitness.Motive.DAMAGE) && returns)
            .as("%s to %s", from, to)
            .isFalse();
      }
    }
  }

  @Test
  void aDamagedReplicaTakesOverFromABlockedOrLeavingOne() {
    assertThat(Fitness.of(DAMAGED).maySucceed(Fitness.UNABLE, Fitness.Motive.DAMAGE)).isTrue();
    assertThat(Fitness.of(DAMAGED).maySucceed(Fitness.INTACT, Fitness.Motive.LEAVING)).isTrue();
    assertThat(Fitness.of(DAMAGED).maySucceed(Fitness.INTACT, Fitness.Motive.PREFERENCE)).isFalse();
  }

  @Test
  void aReplicaThatIsBlockedOrSilentNeverTakesOver() {
    for (Fitness.Motive motive : Fitness.Motive.values()) {
      assertThat(Fitness.of(null).maySucceed(Fitness.UNABLE, motive)).isFalse();
      assertThat(
              Fitness.of(DAMAGED.toBuilder().setBlocked(true).build())
                  .maySucceed(Fitness.UNABLE, motive))
          .isFalse();
    }
  }
}
