// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.config.MemoryBounds;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.internal.v1.AddPartitions;
import dev.almadia.internal.v1.StoredQueue;
import dev.almadia.internal.v1.StoredQueueGroup;
import dev.almadia.v1.ErrorReason;

/**
 * Bounds the lanes of a cluster, of which each queue has one in each partition. A lane that exists
 * is never refused its first rows, so all must fit into {@link Bound#JOBS}. Stateless.
 */
public final class LaneLimit {
  public static final String RESOURCE = "partitions of all queues";
  public static final String REMEDY =
      "delete unused queues, or raise state-memory-bytes (and job-memory-bytes, if it is set)";

  /** The heap of a lane with the rows that it may always have. */
  private static final int LANE_BYTES = 8_000;

  private LaneLimit() {}

  public static long of(MemoryBounds memory, MetadataImage image) {
    return memory.mostForJobs() / LANE_BYTES * Math.max(1, image.brokers().size());
  }

  public static long lanesOf(MetadataImage image, StoredQueueGroup group) {
    long lanes = 0;
    for (StoredQueue queue : group.getQueuesList()) {
      TopicImage topic = image.topic(queue.getTopic());
      lanes += topic == null ? 0 : topic.partitions().size();
    }
    return lanes;
  }

  /**
   * Checks the lanes of added partitions. They count as the topic's, so a reader that has used its
   * share elsewhere does not keep the topic from growing.
   */
  static Decision<Ok> check(MemoryBounds memory, MetadataImage image, AddPartitions growth) {
    TopicImage topic = image.topic(growth.getTopic());
    if (topic == null) {
      return Decision.ok();
    }
    var groups = image.queueGroups().values();
    long queues =
        groups.stream().filter(group -> QueueImage.queueOf(group, topic.name()) != null).count();
    long used = groups.stream().mapToLong(group -> lanesOf(image, group)).sum();
    long limit = of(memory, image);
    return FairShares.admits(
            limit, used, queues * topic.partitions().size(), queues * growth.getAssignmentsCount())
        ? Decision.ok()
        : Decision.refuse(
            BrokerError.of(
                ErrorReason.ERROR_REASON_GROUP_LIMIT,
                "The topic's queues would exceed their share of the "
                    + limit
                    + " "
                    + RESOURCE
                    + "; "
                    + REMEDY,
                "resource",
                RESOURCE,
                "limit",
                limit));
  }
}
