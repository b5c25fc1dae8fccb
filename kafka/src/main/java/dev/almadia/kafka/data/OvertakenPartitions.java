// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.data;

import dev.almadia.kafka.api.RequestContext;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * The partitions in which a connection's last fetch asked for records that were removed. Event loop
 * only.
 *
 * <p>Such a consumer gets OFFSET_OUT_OF_RANGE. With the default auto.offset.reset it then asks for
 * the latest offset, and would skip all retained records too. So that one request gets the log
 * start. The broker cannot see the consumer's config: answering the fetch from the log start, or
 * raising the committed offset, would hide the loss from those that have set {@code none}.
 */
final class OvertakenPartitions {
  /** Bounds the heap of a connection. In further topics a consumer resets as in Kafka. */
  private static final int TOPICS_MAX = 256;

  /** By topic id. None is empty. */
  private final Map<Long, BitSet> partitions = new HashMap<>();

  static OvertakenPartitions of(RequestContext context) {
    return context.connectionState(OvertakenPartitions.class, OvertakenPartitions::new);
  }

  void add(long topicId, int partition) {
    if (partitions.size() < TOPICS_MAX || partitions.containsKey(topicId)) {
      partitions.computeIfAbsent(topicId, _ -> new BitSet()).set(partition);
    }
  }

  boolean contains(long topicId, int partition) {
    BitSet numbers = partitions.get(topicId);
    return numbers != null && partition >= 0 && numbers.get(partition);
  }

  /** The consumer has a new position in the partition, or has asked for one. */
  void remove(long topicId, int partition) {
    if (!partitions.isEmpty()) {
      partitions.computeIfPresent(
          topicId,
          (_, numbers) -> {
            numbers.clear(partition);
            return numbers.isEmpty() ? null : numbers;
          });
    }
  }
}
