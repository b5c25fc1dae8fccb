// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SubscriptionStartsTest {
  private final SubscriptionStarts starts = new SubscriptionStarts();

  private Map<String, Long> join(long revision, String... topics) {
    return starts.join(List.of(topics), revision);
  }

  @Test
  void aTopicCountsFromTheFirstJoinThatNamedIt() {
    assertThat(join(10, "a")).isEqualTo(Map.of("a", 10L));
    assertThat(join(20, "b")).isEqualTo(Map.of("b", 20L));
    assertThat(join(30, "a", "b")).isEqualTo(Map.of("a", 10L, "b", 20L));
    assertThat(starts.since()).isEqualTo(10);
  }

  @Test
  void atTheLimitTheTopicThatWasNamedLongestAgoIsForgotten() {
    join(10, "kept", "old");
    for (int i = 1; i < FrozenLimits.SUBSCRIPTION_STARTS_MAX; i++) {
      join(20, "kept", "topic-" + i);
    }

    assertThat(starts.records()).hasSize(FrozenLimits.SUBSCRIPTION_STARTS_MAX);
    assertThat(join(30, "kept", "old")).isEqualTo(Map.of("kept", 10L, "old", 30L));
  }

  @Test
  void aCheckpointRestoresTheOrderAndTheSize() {
    long expectedBytes = starts.growthBy(List.of("a", "b"));
    join(10, "b");
    join(20, "a");
    join(30, "b");
    SubscriptionStarts restored = new SubscriptionStarts();

    restored.restore(starts.records(), starts.since());

    assertThat(restored.records()).isEqualTo(starts.records());
    assertThat(restored.since()).isEqualTo(10);
    assertThat(restored.heapBytes()).isEqualTo(starts.heapBytes()).isEqualTo(expectedBytes);
  }
}
