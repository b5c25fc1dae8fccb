// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.broker.metadata.core.QueueImage;
import dev.almadia.broker.metadata.core.topics.BuiltInRetention;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.v1.QueueConfig;
import dev.almadia.v1.TopicConfig;

/**
 * What the leader of a queue's partition knows at one moment, besides the queue's state.
 *
 * @param config with all defaults
 * @param openMax max_open, or less if memory is short
 * @param parkedMax with so many parked rows, the cursor stops; 0 if nothing may be parked
 * @param storesExpiries whether all brokers keep {@link QueueRow#hasExpired}
 * @param storesKept whether all brokers know kept rows
 * @param endOffset the end of the records whose fate is known
 */
public record QueueFacts(
    QueueImage queue,
    int partition,
    QueueConfig config,
    int openMax,
    int parkedMax,
    boolean storesExpiries,
    boolean storesKept,
    long logStartOffset,
    long endOffset,
    long wallMs,
    long monotonicMs) {
  public long queueId() {
    return queue.start(partition).getId();
  }

  boolean mayPark() {
    return parkedMax > 0;
  }

  /** Whether a record that has used its deliveries stays until somebody has seen it. */
  boolean keepsDead() {
    return storesKept && QueueImage.keepsDead(config);
  }

  long raftGroupId() {
    return queue.topic().partitions().get(partition).raftGroupId();
  }

  /** How long after its append retention removes an unfinished record; 0 if time never does. */
  long retentionTimeMs() {
    TopicConfig settings = queue.topic().config();
    long limitMs = RetentionLimits.of(settings).timeMs();
    return limitMs == Long.MAX_VALUE
            || BuiltInRetention.isOf(queue.topic())
            || settings.getRetentionGroup().equals(queue.name())
        ? 0
        : limitMs;
  }

  /** When a lease ends that begins now. The clock's milliseconds are rounded down. */
  long leaseEndMs(long leaseMs) {
    return monotonicMs + leaseMs + 1;
  }
}
