// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.Topic;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoredLimitsTest {
  private static long sparedOffset(Topic.Builder topic) {
    StoredQueueGroup.Builder group = StoredQueueGroup.newBuilder();
    group.getConfigBuilder().setDeadLetterTopic("dead");
    group.addQueuesBuilder().setTopicId(1).addStartsBuilder().setOffset(40);
    return new RestoredLimits(topic.build(), List.of(group.build())).of(0).sparedOffset();
  }

  @Test
  void theBuiltInTimeSparesWhatTheRestoredQueuesNeed() {
    assertThat(sparedOffset(Topic.newBuilder().setTopicId(1))).isEqualTo(40);
    assertThat(sparedOffset(Topic.newBuilder().setTopicId(2).setTopic("dead"))).isZero();
    assertThat(sparedOffset(Topic.newBuilder().setTopicId(3))).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aChosenTimeSparesNothing() {
    Topic.Builder topic = Topic.newBuilder().setTopicId(1);
    topic.getSourcesBuilder().addOwn("retention.time");

    assertThat(sparedOffset(topic)).isEqualTo(Long.MAX_VALUE);
  }
}
