// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.GroupSource;

/**
 * Identifies a partition. A topic that is recreated under its old name has a new id.
 *
 * @param topicId id of the topic
 * @param partition number, from 0
 */
public record PartitionKey(long topicId, int partition) implements Comparable<PartitionKey> {
  static PartitionKey of(GroupSource source) {
    return new PartitionKey(source.getTopicId(), source.getPartition());
  }

  @Override
  public int compareTo(PartitionKey other) {
    int byTopic = Long.compare(topicId, other.topicId);
    return byTopic == 0 ? Integer.compare(partition, other.partition) : byTopic;
  }
}
