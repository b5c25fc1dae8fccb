// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core.kafka;

import dev.almadia.internal.v1.KafkaPartitions;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tells when a generation's assignment has missed a subscribed topic that came later. Shard thread
 * only.
 *
 * <p>Kafka leaves this to the clients, and they usually rejoin within a second. But librdkafka
 * never does if it has rejoined just after the topic vanished, and the topic returns with as many
 * partitions as before. That is the usual course of a cluster's restore.
 */
public final class LateTopics {
  /** The clients get this long to notice the topic themselves. */
  public static final int GRACE_MS = 5_000;

  private static final long NEVER = Long.MAX_VALUE;

  private final KafkaMembers members;
  private final Predicate<String> isServed;

  /** The subscribed topics that the generation's leader could not assign. */
  private long missingCount;

  private long dueMs = NEVER;

  LateTopics(KafkaMembers members, Predicate<String> isServed) {
    this.members = members;
    this.isServed = isServed;
  }

  /** Call it when a generation starts or is resumed. */
  void startGeneration() {
    missingCount = countMissing();
    dueMs = NEVER;
  }

  /**
   * Whether the group must rebalance. A topic must have come since the generation's start, so an
   * assignor that leaves a topic out on purpose causes no loop.
   */
  boolean needsRebalance(long nowMs) {
    boolean isMissed = missingCount > 0 && countMissing() < missingCount && isAnyUnassigned();
    dueMs = isMissed ? Math.min(dueMs, nowMs + GRACE_MS) : NEVER;
    return dueMs <= nowMs;
  }

  private long countMissing() {
    return subscribed().stream().filter(isServed.negate()).count();
  }

  private boolean isAnyUnassigned() {
    Set<String> assigned =
        members.all().stream()
            .flatMap(member -> member.record().getAssignment().getTopicsList().stream())
            .filter(topic -> topic.getPartitionsCount() > 0)
            .map(KafkaPartitions::getTopic)
            .collect(Collectors.toSet());
    return subscribed().stream().anyMatch(isServed.and(topic -> !assigned.contains(topic)));
  }

  private Set<String> subscribed() {
    return members.all().stream()
        .flatMap(member -> member.record().getProtocolsList().stream())
        .flatMap(protocol -> protocol.getTopicsList().stream())
        .collect(Collectors.toSet());
  }
}
