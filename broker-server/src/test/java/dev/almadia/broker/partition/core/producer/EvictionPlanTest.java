// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.partition.core.producer.EvictionPlan.Evictable;
import java.util.List;
import org.junit.jupiter.api.Test;

class EvictionPlanTest {
  private static final long NOW_MS = 10_000;
  private static final Evictable STALE = new Evictable("key:ads", 500, 2_000);
  private static final Evictable RUNNING = new Evictable("key:ads", 500, 9_990);
  private static final Evictable OF_SMALL_OWNER = new Evictable("key:shop", 499, 0);
  private static final List<Evictable> ALL = List.of(STALE, RUNNING, OF_SMALL_OWNER);

  @Test
  void onlyTheLargestOwnersLongestIdleProducersGo() {
    EvictionPlan plan = EvictionPlan.NONE.next(ALL, 0, 0, NOW_MS);

    assertThat(ALL).filteredOn(plan::covers).containsExactly(STALE);
    assertThat(plan.untilMs()).isEqualTo(6_000);
  }

  @Test
  void nothingGoesWithinTheReserve() {
    assertThat(ALL).noneMatch(EvictionPlan.NONE.next(ALL, 1_499, 0, NOW_MS)::covers);
  }

  @Test
  void aProducerThatCannotGoDoesNotProtectYoungerOnes() {
    EvictionPlan plan = EvictionPlan.NONE;
    for (int round = 0; round < 10; round++) {
      plan = plan.next(ALL, 0, 0, NOW_MS);
    }

    assertThat(ALL).filteredOn(plan::covers).containsExactly(STALE, RUNNING);
  }

  @Test
  void producersThatMayStillRetryStayInEveryRound() {
    EvictionPlan plan = EvictionPlan.NONE;
    for (int round = 0; round < 20; round++) {
      plan = plan.next(ALL, 0, 300, NOW_MS);
    }

    assertThat(ALL).filteredOn(plan::covers).containsExactly(STALE);
  }

  @Test
  void anOwnerThatBecomesTheLargestKeepsItsRunningProducers() {
    EvictionPlan deep = EvictionPlan.NONE.next(List.of(RUNNING), 0, 0, NOW_MS);

    assertThat(deep.next(List.of(OF_SMALL_OWNER), 0, 0, NOW_MS).untilMs()).isEqualTo(5_000);
  }

  @Test
  void producersFromAClockThatWasAheadCountAsJustActive() {
    Evictable future = new Evictable("key:ads", 500, 2 * NOW_MS);

    assertThat(EvictionPlan.NONE.next(List.of(future), 0, 0, NOW_MS).covers(future)).isTrue();
  }
}
