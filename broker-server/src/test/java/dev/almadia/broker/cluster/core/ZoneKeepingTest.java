// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.cluster.core.health.ZoneRules;
import dev.almadia.broker.core.Commands;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.placement.Zones;
import dev.almadia.v1.ReplicaMove;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Brokers 1 and 4 share a zone, and so do 2 and 5. Broker 3 is alone. The topic is on 1, 2 and 3.
 */
class ZoneKeepingTest {
  private final ToyCluster cluster = new ToyCluster(7, 3);

  @BeforeEach
  void spreadOverZones() {
    cluster.image = Images.with(cluster.image, "t", 1, 3);
    IntStream.rangeClosed(1, 5).forEach(id -> cluster.register(id, false));
    cluster.settle(200);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDecommissionWaitsForTheOnlyDestinationInItsZone(boolean hasBegun) {
    cluster.apply(planner().decommission(1).value().command());
    if (hasBegun) {
      cluster.apply(
          Commands.targets(
                  Commands.target(MetadataImage.FIRST_PARTITION_RAFT_GROUP, List.of(2, 3, 4)))
              .build());
    }
    cluster.kill(4);
    cluster.settle(400);
    assertThat(replicas()).doesNotContain(5);
    assertThat(
            Operations.describe(
                    cluster.image, cluster.facts(), cluster.image.runningOperations().get(0))
                .getBlockers(0)
                .toString())
        .contains("zones");

    cluster.revive(4);
    cluster.settle(400);
    assertThat(replicas()).containsExactlyInAnyOrder(2, 3, 4);
  }

  @Test
  void theLastBrokerOfAZoneLeavesWithAWarning() {
    AdminPlan plan = planner().decommission(3).value();
    assertThat(ZoneRules.ofPlan(cluster.image, plan.moves()).orElseThrow())
        .contains("partition 0 of 't' goes from {z0=1, z1=1, z2=1}");
    assertThat(ZoneRules.ofPlan(cluster.image, planner().decommission(1).value().moves()))
        .isEmpty();

    cluster.apply(plan.command());
    cluster.settle(400);
    assertThat(cluster.image.brokers()).doesNotContainKey(3);
    assertThat(ZoneRules.ofPartitions(cluster.image))
        .as("two zones allow nothing better")
        .isEmpty();
  }

  @Test
  void aNeedlessMajorityInOneZoneIsNamedUntilItsHintIsFollowed() {
    cluster.apply(
        planner()
            .move(
                List.of(
                    ReplicaMove.newBuilder()
                        .setTopic("t")
                        .addAllBrokerIds(List.of(1, 2, 4))
                        .build()))
            .value()
            .command());
    cluster.settle(400);
    assertThat(ZoneRules.ofPartitions(cluster.image)).singleElement().asString().contains("z1");

    cluster.apply(planner().rebalance().value().command());
    cluster.settle(400);
    assertThat(ZoneRules.ofPartitions(cluster.image)).isEmpty();
  }

  @Test
  void metadataVotersEvenOutOverZonesThatAlreadyHaveOne() {
    ToyCluster grown = new ToyCluster(7, 3);
    for (int id : List.of(4, 5, 7, 8)) {
      grown.register(id, false);
      grown.settle(400);
    }
    assertThat(Zones.of(grown.image, grown.image.metadataGroup().voterBrokers()).values())
        .containsExactlyInAnyOrder(2, 2, 1);
  }

  private AdminPlanner planner() {
    return new AdminPlanner(cluster.image, cluster.facts(), new AdminPlanner.Caller("test", 0));
  }

  private List<Integer> replicas() {
    return cluster.image.topic("t").partitions().get(0).replicas();
  }
}
