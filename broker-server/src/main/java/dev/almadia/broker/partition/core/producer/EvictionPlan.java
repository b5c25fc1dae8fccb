// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.producer;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Says which Kafka and transient producers of a broker make room when memory is short: the longest
 * idle ones of the largest owners.
 *
 * <p>A plan takes all that have been idle for half as long as the longest. So it needs no order
 * across partitions, and few plans free much. Each further plan at least halves the time, because
 * the longest idle one may stay: it can have an open transaction, or its partition no leader.
 *
 * @param owners those that hold at least half as much as the largest
 * @param idleMs how long a producer that goes has been idle
 * @param untilMs when it was active at the latest
 */
public record EvictionPlan(Set<String> owners, long idleMs, long untilMs) {
  /** Evicts nothing. */
  public static final EvictionPlan NONE = new EvictionPlan(Set.of(), Long.MAX_VALUE, 0);

  /**
   * The Kafka and transient producers of one replica.
   *
   * @param oldestUseMs when the longest idle one was active
   */
  public record Evictable(String owner, long bytes, long oldestUseMs) {}

  /**
   * The plan after this one, if memory is still short.
   *
   * @param reserveBytes up to this size nothing goes, or other state could displace running
   *     producers without gaining any room to speak of
   * @param idleMsMin no producer goes that has been idle for less
   */
  public EvictionPlan next(
      List<Evictable> replicas, long reserveBytes, long idleMsMin, long nowMs) {
    Map<String, Long> bytes = new HashMap<>();
    replicas.forEach(replica -> bytes.merge(replica.owner(), replica.bytes(), Long::sum));
    if (replicas.stream().mapToLong(Evictable::bytes).sum() <= reserveBytes) {
      return NONE;
    }
    long largest = bytes.values().stream().mapToLong(Long::longValue).max().orElseThrow();
    Set<String> large =
        bytes.entrySet().stream()
            .filter(owner -> 2 * owner.getValue() >= largest)
            .map(Map.Entry::getKey)
            .collect(Collectors.toUnmodifiableSet());
    long oldestMs =
        replicas.stream()
            .filter(replica -> large.contains(replica.owner()))
            .mapToLong(Evictable::oldestUseMs)
            .reduce(nowMs, Math::min);
    // An owner that was spared so far begins with its own longest idle producers.
    long longestMs = Math.min(nowMs - oldestMs, owners.containsAll(large) ? idleMs : nowMs);
    long nextIdleMs = Math.max(idleMsMin, longestMs / 2);
    // In the end all go, also those that a clock has dated ahead.
    return new EvictionPlan(
        large, nextIdleMs, nextIdleMs == 0 ? Long.MAX_VALUE - 1 : nowMs - nextIdleMs);
  }

  public boolean covers(Evictable replica) {
    return owners.contains(replica.owner()) && replica.oldestUseMs() <= untilMs;
  }
}
