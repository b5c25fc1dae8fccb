// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.SubscriptionStart;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Remembers since which metadata revision a group names each topic. A partition that is younger is
 * read whole, even from "latest". An entry outlives its members and its topic, because either may
 * come back.
 */
final class SubscriptionStarts {
  /** In the order of the last joins that named them. The first one is forgotten at the limit. */
  private final Map<String, Long> revisions = new LinkedHashMap<>();

  private long heapBytes;

  /** The revision of its first join; 0 until then. */
  private long since;

  /** Records a join, and returns the start of each of its topics. */
  Map<String, Long> join(List<String> topics, long joinRevision) {
    if (since == 0 && !topics.isEmpty()) {
      since = joinRevision;
    }
    Map<String, Long> starts = new HashMap<>();
    for (String topic : topics) {
      long revision = revisions.getOrDefault(topic, joinRevision);
      put(topic, revision);
      starts.put(topic, revision);
    }
    forgetSurplus();
    return starts;
  }

  /** Records the start of a topic that Kafka's clients read, unless it has one. */
  void add(String topic, long revision) {
    put(topic, revisions.getOrDefault(topic, revision));
    forgetSurplus();
  }

  private void forgetSurplus() {
    while (revisions.size() > FrozenLimits.SUBSCRIPTION_STARTS_MAX) {
      remove(revisions.keySet().iterator().next());
    }
  }

  private void put(String topic, long revision) {
    remove(topic);
    revisions.put(topic, revision);
    heapBytes += bytesOf(topic);
  }

  private void remove(String topic) {
    heapBytes -= revisions.remove(topic) == null ? 0 : bytesOf(topic);
  }

  /** Subscriptions before this metadata revision are unknown. */
  long since() {
    return since;
  }

  long heapBytes() {
    return heapBytes;
  }

  /** The most heap that a join with these topics adds. */
  long growthBy(List<String> topics) {
    return topics.stream()
        .filter(topic -> !revisions.containsKey(topic))
        .mapToLong(SubscriptionStarts::bytesOf)
        .sum();
  }

  private static long bytesOf(String topic) {
    return HeapBytes.MAP_ENTRY + HeapBytes.ofText(topic);
  }

  List<SubscriptionStart> records() {
    return revisions.entrySet().stream()
        .map(one ->
            SubscriptionStart.newBuilder()
                .setTopic(one.getKey())
                .setMetadataRevision(one.getValue())
                .build())
        .toList();
  }

  void restore(List<SubscriptionStart> records, long keptSince) {
    since = keptSince;
    records.forEach(one -> put(one.getTopic(), one.getMetadataRevision()));
  }
}
