// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.TopicPartition;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Decides which of a consumer's partitions delivers records next. Under the membership's lock. */
final class ReadyPartitions {
  private final PartitionCallbacks calls;

  /** Round-robin queue of the partitions that may have records to deliver. */
  private final Deque<OwnedPartition> ready = new ArrayDeque<>();

  /** Assignments that have ended while a handler works on them. */
  private final Map<TopicPartition, OwnedPartition> endedInWork = new HashMap<>();

  ReadyPartitions(PartitionCallbacks calls) {
    this.calls = calls;
  }

  /** A partition with records that nobody works on; null if there is none. */
  @Nullable OwnedPartition next() {
    OwnedPartition next = ready.poll();
    while (next != null) {
      next.isQueued = false;
      if (next.isReady()) {
        return next;
      }
      next = ready.poll();
    }
    return null;
  }

  boolean isEmpty() {
    return ready.isEmpty();
  }

  /** A new assignment waits for its onAssign, and for the handler and onRevoke of the last one. */
  void offer(OwnedPartition partition) {
    if (!partition.isQueued
        && partition.isReady()
        && !calls.holdsRecords(partition.source)
        && !endedInWork.containsKey(partition.source)) {
      partition.isQueued = true;
      ready.add(partition);
    }
  }

  /** An assignment has ended while a handler works on it. */
  void endedInWork(OwnedPartition partition) {
    endedInWork.put(partition.source, partition);
  }

  /** Whether a handler still works on an earlier assignment of the partition. */
  boolean isEndedInWork(TopicPartition source) {
    return endedInWork.containsKey(source);
  }

  /** The work on an assignment is over. Returns whether the assignment had ended meanwhile. */
  boolean finish(OwnedPartition partition) {
    return endedInWork.remove(partition.source, partition);
  }
}
