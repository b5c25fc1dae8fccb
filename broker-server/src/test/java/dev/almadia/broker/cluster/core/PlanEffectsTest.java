// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.v1.BrokerChange;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlanEffectsTest {
  private final MetadataImage image = Images.with(Images.brokers(4), "t", 12, 3);
  private final Map<Long, Long> sizes =
      Maps.toMap(image.partitionsByRaftGroup().keySet(), group -> 1_000L);
  private final AdminPlanner planner =
      new AdminPlanner(
          image, ClusterFactsOf.allConnected(image), new AdminPlanner.Caller("test", 0), sizes);

  @Test
  void aDecommissionShowsWhereTheBytesGoAndStoresItsPlaces() {
    AdminPlan plan = planner.decommission(4).value();

    assertThat(PlanEffects.of(image, plan, sizes))
        .extracting(one -> one.getBefore().getBytes() + " " + one.getAfter().getBytes())
        .containsExactly("9000 12000", "9000 12000", "9000 12000", "9000 0");
    assertThat(plan.command().getSetBrokerState().getOperation().getMovesCount()).isEqualTo(9);
  }

  @Test
  void aDrainMovesOnlyLeaders() {
    List<BrokerChange> changes = PlanEffects.of(image, planner.drain(4).value(), sizes);

    assertThat(changes).extracting(one -> one.getAfter().getLeaders()).containsExactly(4, 4, 4, 0);
    assertThat(changes).extracting(one -> one.getAfter().getBytes()).containsOnly(9_000L);
  }

  @Test
  void aPlanThatChangesNothingShowsNothing() {
    assertThat(PlanEffects.of(image, planner.rebalance().value(), sizes)).isEmpty();
  }
}
