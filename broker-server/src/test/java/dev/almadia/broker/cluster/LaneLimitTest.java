// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.config.BrokerConfig;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.Images;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.MetadataCommand;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LaneLimitTest {
  @Test
  void aTopicGrowsOnlyAsFarAsTheLanesOfItsQueuesFit() {
    MetadataImage image = Images.with(Images.brokers(1), "t", 1, 1);
    assertThat(fits(image, 5_000)).isTrue();

    for (int i = 0; i < 10; i++) {
      MetadataCommand.Builder put = MetadataCommand.newBuilder();
      put.getPutQueueGroupBuilder()
          .setGroup("g" + i)
          .addQueuesBuilder()
          .setTopic("t")
          .setTopicId(image.topic("t").topicId());
      image = Images.apply(image, put.build());
    }

    assertThat(fits(image, 500)).isTrue();
    assertThat(fits(image, 5_000)).isFalse();
  }

  @Test
  void oneBrokerWithAHeapOfOneGibTakesTheStatedQueueGroups() {
    // The serial collector reports less than -Xmx1g.
    var heap = new BrokerConfig.Memory(0, 0, 0, 0, 0, 1, 900L << 20, Map.of());
    long limit = LaneLimit.of(new MemoryBounds(1, heap), Images.brokers(1));

    assertThat(FairShares.admits(limit, 9_999, 9_999, 1)).isTrue();
  }

  private static boolean fits(MetadataImage image, int added) {
    AddPartitions.Builder growth = AddPartitions.newBuilder().setTopic("t");
    for (int i = 0; i < added; i++) {
      growth.addAssignmentsBuilder();
    }
    return !LaneLimit.check(MemoryBounds.detached(), image, growth.build()).isRefused();
  }
}
