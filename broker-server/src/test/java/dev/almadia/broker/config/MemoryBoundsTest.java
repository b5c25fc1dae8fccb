// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.broker.core.FairShares;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBoundsTest {
  private static long defaultOf(Setting setting) {
    return Long.parseLong(setting.defaultValue().replace("MiB", "")) << 20;
  }

  /**
   * What Java reports for the launcher's heaps with 2, 2.5 and 5 GiB of memory, and a large heap.
   */
  @ParameterizedTest
  @ValueSource(longs = {742, 947, 1_971, 16_000})
  void allDefaultsTogetherLeaveAFifthOfTheHeapFree(long heapMib) {
    BrokerConfig.Memory memory =
        new BrokerConfig.Memory(
            0, 0, 0, 0, 0, defaultOf(Setting.SCHEMA_MEMORY_BYTES), heapMib << 20, Map.of());
    long bounds = Stream.of(Bound.values()).mapToLong(bound -> bound.limit(memory)).sum();
    long fixed =
        Stream.of(Setting.INFLIGHT_BYTES, Setting.TAIL_CACHE_BYTES, Setting.OBJECT_CACHE_BYTES)
            .mapToLong(MemoryBoundsTest::defaultOf)
            .sum();
    assertThat(bounds + fixed).isLessThanOrEqualTo(memory.heapBytes() * 4 / 5);
  }

  @Test
  void aFullFollowerRefusesOnlyItsLargestUser() {
    MemoryBounds memory = MemoryBounds.detached();
    ErrorReason reason = ErrorReason.ERROR_REASON_GROUP_LIMIT;
    memory.hear(
        Map.of(
            3,
            Map.of(
                Bound.GROUPS,
                new FairShares.Usage(800, 700, List.of(new FairShares.Share("key:ads", 700))))));

    assertThat(memory.checkGrowth(Bound.GROUPS, "key:ads", 1, reason).error().message())
        .contains("Broker 3", "key:ads holds 87 %", "group-memory-bytes");
    assertThat(memory.checkGrowth(Bound.GROUPS, "key:shop", 1, reason).isRefused()).isFalse();
    memory.hear(Map.of());
    assertThat(memory.checkGrowth(Bound.GROUPS, "key:ads", 1, reason).isRefused()).isFalse();
  }
}
