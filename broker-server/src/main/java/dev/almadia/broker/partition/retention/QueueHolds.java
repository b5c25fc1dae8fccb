// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import java.util.concurrent.CompletableFuture;

/**
 * Tells which records of a led partition the built-in retention spares for queues. An offset of
 * {@link #NOTHING} spares none. Any thread; nothing blocks.
 */
public interface QueueHolds {
  long NOTHING = Long.MAX_VALUE;

  /** The oldest unfinished job of the queues that this broker's metadata has on the partition. */
  default long firstUnfinished(PartitionOfTopic partition) {
    return firstUnfinished(partition, partition.topic().config().getRetentionGroup());
  }

  /** The same without the topic's retention.group, which has the hold and bound that were set. */
  long firstUnfinished(PartitionOfTopic partition, String retentionGroup);

  /**
   * Waits for current metadata, and then finds an offset before which no dead letter is pending. A
   * queue that the metadata lacks proves nothing until this has succeeded.
   */
  CompletableFuture<Long> confirmFirstPending(PartitionOfTopic partition);
}
