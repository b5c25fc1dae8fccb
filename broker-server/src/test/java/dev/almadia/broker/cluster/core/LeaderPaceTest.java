// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LeaderPaceTest {
  @Test
  void eachBrokerGetsOneLeadershipInATurn() {
    MetadataImage image = Images.with(Images.formed(3), "orders", 30, 3);
    TreeMap<Long, Integer> leaders = new TreeMap<>();
    image.partitionsByRaftGroup().keySet().forEach(raftGroupId -> leaders.put(raftGroupId, 1));
    var facts =
        new ClusterFacts(
            ControllerSettings.DEFAULT.leadAfterMillis(),
            1,
            ClusterFactsOf.allConnected(image).links(),
            leaders,
            new TreeMap<>());

    var actions = new ClusterController(ControllerSettings.DEFAULT).turn(image, facts);

    assertThat(actions.handOvers())
        .extracting(ClusterActions.HandOver::toBrokerId)
        .containsExactlyInAnyOrder(2, 3);
  }
}
