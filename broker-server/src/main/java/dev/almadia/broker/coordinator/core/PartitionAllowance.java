// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The partitions that a group reads within its limit. Topics and growths count in the order in
 * which they happened, so a growth never takes a partition from a group.
 *
 * @param counts the number of readable partitions by topic id
 * @param leftOut the number of partitions beyond the limit
 */
record PartitionAllowance(Map<Long, Integer> counts, int leftOut) {
  private record Addition(long revision, long topicId, int partitions) {}

  static PartitionAllowance of(List<TopicImage> topics) {
    List<Addition> additions = new ArrayList<>();
    for (TopicImage topic : topics) {
      int before = 0;
      for (int growthCount = 0; growthCount <= topic.growthCount(); growthCount++) {
        int after = topic.partitionsAt(growthCount);
        additions.add(new Addition(topic.createdRevision(before), topic.topicId(), after - before));
        before = after;
      }
    }
    additions.sort(Comparator.comparingLong(Addition::revision));
    Map<Long, Integer> counts = new TreeMap<>();
    int total = 0;
    int leftOut = 0;
    for (Addition addition : additions) {
      total += addition.partitions();
      if (total > FrozenLimits.PARTITIONS_OF_GROUP_MAX) {
        leftOut += addition.partitions();
      } else {
        counts.merge(addition.topicId(), addition.partitions(), Integer::sum);
      }
    }
    return new PartitionAllowance(counts, leftOut);
  }
}
