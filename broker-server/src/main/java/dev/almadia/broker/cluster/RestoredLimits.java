// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.metadata.core.topics.TopicConfigs;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.Topic;
import dev.almadia.v1.TopicConfig;
import java.util.List;

/** The retention that a topic will have after its restore, beside these restored queue groups. */
record RestoredLimits(Topic topic, List<StoredQueueGroup> queueGroups) {
  RetentionLimits of(int partition) {
    TopicConfig config = TopicConfigs.withDefaults(topic.getConfig());
    RetentionLimits limits = RetentionLimits.of(config);
    return BuiltInRetention.isOf(config, topic.getSources())
        ? limits.sparing(firstNeeded(partition))
        : limits;
  }

  /** The plan does not read dead letters, so it counts all records of their topic as pending. */
  private long firstNeeded(int partition) {
    long first = Long.MAX_VALUE;
    for (StoredQueueGroup group : queueGroups) {
      if (group.getConfig().getDeadLetterTopic().equals(topic.getTopic())) {
        return 0;
      }
      for (StoredQueue queue : group.getQueuesList()) {
        if (queue.getTopicId() == topic.getTopicId()) {
          long start =
              partition < queue.getStartsCount() ? queue.getStarts(partition).getOffset() : 0;
          first = Math.min(first, start);
        }
      }
    }
    return first;
  }
}
