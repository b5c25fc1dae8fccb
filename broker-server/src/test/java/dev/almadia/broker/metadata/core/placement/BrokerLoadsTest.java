// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.placement;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.RandomHistory;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BrokerLoadsTest {
  @Test
  void takingEveryPartitionAwayLeavesNoLoad() {
    RandomHistory history = new RandomHistory(1);
    for (int step = 0; step < 300; step++) {
      MetadataImage image = history.next();
      Collection<PartitionOfTopic> all = image.partitionsByRaftGroup().values();
      Map<Long, Long> sizes = new TreeMap<>();
      image.partitionsByRaftGroup().keySet().forEach(id -> sizes.put(id, id));
      BrokerLoads loads = new BrokerLoads(image, sizes);

      all.forEach(one -> loads.count(loads.loadOf(one), one.partition().replicas(), -1));

      assertEmpty(loads.all);
      all.forEach(one -> assertEmpty(loads.loadOf(one).topic()));
      assertThat(loads.bytes).containsOnly(0);
      assertThat(loads.follows).isDeepEqualTo(new int[4][4]);
    }
  }

  private static void assertEmpty(BrokerLoads.Counts counts) {
    assertThat(counts.holds).containsOnly(0);
    assertThat(counts.leads).containsOnly(0);
  }
}
