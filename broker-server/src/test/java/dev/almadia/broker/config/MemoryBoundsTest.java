// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBoundsTest {
  private static final long IDLE_BYTES = 64 << 20;
  private static final ErrorReason REASON = ErrorReason.ERROR_REASON_GROUP_LIMIT;

  private static long defaultOf(Setting setting) {
    return Long.parseLong(setting.defaultValue().replace("MiB", "")) << 20;
  }

  private static long settingsBytes(long heapBytes) {
    BrokerConfig.Memory memory =
        new BrokerConfig.Memory(
            0, 0, 0, 0, 0, defaultOf(Setting.SCHEMA_MEMORY_BYTES), heapBytes, Map.of());
    long memberBytes = Bound.GROUPS.limit(memory) / 2;
    return memberBytes
        + new MemoryBounds(1, memory).forOpenSegments()
        + Stream.of(Bound.values())
            .filter(bound -> !bound.isPooled())
            .mapToLong(bound -> bound.limit(memory))
            .sum()
        + Stream.of(Setting.INFLIGHT_BYTES, Setting.TAIL_CACHE_BYTES, Setting.OBJECT_CACHE_BYTES)
            .mapToLong(MemoryBoundsTest::defaultOf)
            .sum();
  }

  /** Java reports these sizes for the launcher's heaps with 2 and 2.5 GiB of memory. */
  @ParameterizedTest
  @ValueSource(longs = {742, 947})
  void allMemorySettingsFitASmallHeap(long heapMib) {
    assertThat(settingsBytes(heapMib << 20) + IDLE_BYTES).isLessThan(heapMib << 20);
  }

  @Test
  void everyRowOfTheTableOfBoundsFitsTheDefaultHeapAtOnce() {
    long heapBytes = 2_995L << 20;
    long replicaBytes = 10_000 * 11_000;
    long connectionBytes = heapBytes / 16 + 10_000 * (6 << 10);
    // One Kafka request and one decoded record of the largest size, and the waiting schema work.
    long largestBytes = (100L + 150 + 64) << 20;
    assertThat(
            settingsBytes(heapBytes) + IDLE_BYTES + replicaBytes + connectionBytes + largestBytes)
        .isLessThan(heapBytes * 9 / 10);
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
        .contains("Broker 3", "key:ads holds 87 %", "groups prune", "state-memory-bytes");
    assertThat(memory.checkGrowth(Bound.GROUPS, "key:shop", 1, reason).isRefused()).isFalse();
    memory.hear(Map.of());
    assertThat(memory.checkGrowth(Bound.GROUPS, "key:ads", 1, reason).isRefused()).isFalse();
  }

  @Test
  void oneKindCanFillThreeQuartersOfThePool() {
    MemoryBounds memory = MemoryBounds.detached();

    fill(memory, Bound.PRODUCERS, "key:ads");

    assertThat(percentOfPool(memory)).isBetween(74L, 75L);
  }

  @Test
  void aBacklogOfJobsLeavesOtherKindsMoreThanTheirParts() {
    MemoryBounds memory = MemoryBounds.detached();

    fill(memory, Bound.JOBS, "key:ads");

    assertThat(percentOfPool(memory)).isBetween(49L, 50L);
    assertThat(fill(memory, Bound.PRODUCERS, "key:ads"))
        .isGreaterThan(memory.partOf(Bound.PRODUCERS));
  }

  @Test
  void aPrincipalThatHasFilledOneKindCanStillUseAnother() {
    MemoryBounds memory = MemoryBounds.detached();
    memory.of(Bound.PRODUCERS).add("topic t", memory.of(Bound.STATE).limit() / 3);

    fill(memory, Bound.JOBS, "");

    assertThat(fill(memory, Bound.GROUPS, "")).isGreaterThan(memory.of(Bound.STATE).limit() / 16);
  }

  @Test
  void aPrincipalThatFillsAllKindsLeavesAnEighthToOthers() {
    MemoryBounds memory = MemoryBounds.detached();

    Stream.of(Bound.values())
        .filter(Bound::isPooled)
        .forEach(kind -> fill(memory, kind, "key:ads"));

    assertThat(percentOfPool(memory)).isBetween(86L, 87L);
    assertThat(Stream.of(Bound.values()).filter(Bound::isPooled))
        .allMatch(kind -> admits(memory, kind, "key:shop", 1 << 20));
  }

  @Test
  void allKindsAtOnceHoldWhatTheirSeparateLimitsHeld() {
    MemoryBounds memory = MemoryBounds.detached();

    for (Bound kind : Stream.of(Bound.values()).filter(Bound::isPooled).toList()) {
      memory.of(kind).add("key:ads", memory.partOf(kind) / 8 * 7 - 1_024);
      assertThat(admits(memory, kind, "key:ads", 1)).as("%s", kind).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {8L << 20, 8L << 30})
  void aKindsOwnSettingIsItsCapAndCanRaiseThePool(long capBytes) {
    var settings = Map.of(Setting.GROUP_MEMORY_BYTES.key(), capBytes);
    MemoryBounds memory =
        new MemoryBounds(1, new BrokerConfig.Memory(0, 0, 0, 0, 0, 0, 2L << 30, settings));

    assertThat(fill(memory, Bound.GROUPS, "key:ads")).isEqualTo(capBytes / 8 * 7);
    assertThat(memory.raisedBy(Bound.GROUPS)).isEqualTo(Setting.GROUP_MEMORY_BYTES);
    assertThat(memory.raisedBy(Bound.JOBS)).isEqualTo(Setting.STATE_MEMORY_BYTES);
  }

  @Test
  void theRemedyForAFullPoolIsThatOfItsLargestKind() {
    MemoryBounds memory = MemoryBounds.detached();
    fill(memory, Bound.PRODUCERS, "key:ads");
    fill(memory, Bound.JOBS, "key:ads");
    memory.of(Bound.JOBS).add("key:ads", 1 << 20);

    var error = memory.checkGrowth(Bound.GROUPS, "key:ads", 1, REASON).error();

    assertThat(error.message()).contains("stored state", "producers prune", "state-memory-bytes");
    assertThat(error.metadata()).containsEntry("resource", "group-memory-bytes");
  }

  private static boolean admits(MemoryBounds memory, Bound kind, String principal, long bytes) {
    return !memory.checkGrowth(kind, principal, bytes, REASON).isRefused();
  }

  /** Returns what the principal holds of the kind when it is refused. */
  private static long fill(MemoryBounds memory, Bound kind, String principal) {
    while (admits(memory, kind, principal, 1 << 16)) {
      memory.of(kind).add(principal, 1 << 16);
    }
    return memory.of(kind).heldBy(principal);
  }

  private static long percentOfPool(MemoryBounds memory) {
    return 100 * memory.of(Bound.STATE).used() / memory.of(Bound.STATE).limit();
  }

  @Test
  void aRaisedInflightBytesRaisesTheMemoryForRequests() {
    var usual =
        new BrokerConfig.Memory(
            0, defaultOf(Setting.INFLIGHT_BYTES), 0, 0, 0, 0, 2L << 30, Map.of());
    var raised =
        new BrokerConfig.Memory(0, usual.inflightBytes() + 1_000, 0, 0, 0, 0, 2L << 30, Map.of());
    assertThat(Bound.REQUESTS.limit(raised)).isEqualTo(Bound.REQUESTS.limit(usual) + 1_000);
  }
}
