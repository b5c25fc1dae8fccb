// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.Collection;
import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of one consumer group. Shard thread only.
 *
 * <p>A partition that a member owns has a record here even before its first commit, because it
 * counts towards the group's limits. The records have no owner fields; {@link NativeProtocol} keeps
 * those.
 */
final class GroupOffsets {
  private final NavigableMap<PartitionKey, PartitionRecord> records = new TreeMap<>();
  private long bytes;
  private long heapBytes;
  private int storedCount;

  /** Whether a client has committed it. A negative offset of a Kafka client is no position. */
  static boolean isStored(PartitionRecord record) {
    return record.hasCommittedOffset() || record.hasNegativeOffset();
  }

  int size() {
    return records.size();
  }

  /** An upper bound of its size in a checkpoint. */
  long bytes() {
    return bytes;
  }

  /** All records, by topic id and partition. */
  Collection<PartitionRecord> all() {
    return Collections.unmodifiableCollection(records.values());
  }

  @Nullable PartitionRecord get(PartitionKey key) {
    return records.get(key);
  }

  boolean hasTopic(long topicId) {
    PartitionKey first = records.ceilingKey(new PartitionKey(topicId, 0));
    return first != null && first.topicId() == topicId;
  }

  /** Commits an offset. A give-back only lowers the committed one, and others only raise it. */
  void commit(OffsetToCommit offset, long timeMs) {
    PartitionRecord known = recordOf(offset.getSource());
    boolean applies =
        offset.getGivesBack()
            ? known.getCommittedOffset() > offset.getOffset()
            : !known.hasCommittedOffset() || known.getCommittedOffset() <= offset.getOffset();
    if (applies) {
      set(offset, timeMs);
    }
  }

  /** Sets an offset, even to a lower one. */
  void set(OffsetToCommit offset, long timeMs) {
    PartitionRecord known = recordOf(offset.getSource());
    put(
        known.toBuilder()
            .setCommittedOffset(offset.getOffset())
            .setNote(offset.getKeepsNote() ? known.getNote() : offset.getNote())
            .setCommitTimeMs(timeMs)
            .clearLeaderEpoch()
            .clearCopiedRound()
            .clearNegativeOffset()
            .build());
  }

  /** The partition's record, or a new one that is not stored yet. */
  PartitionRecord recordOf(GroupSource source) {
    PartitionRecord known = records.get(PartitionKey.of(source));
    return known != null ? known : PartitionRecord.newBuilder().setSource(source).build();
  }

  void put(PartitionRecord record) {
    PartitionRecord before = records.put(PartitionKey.of(record.getSource()), record);
    bytes += CheckpointBytes.ofPartition(record) - CheckpointBytes.ofPartition(before);
    count(before, -1);
    count(record, 1);
  }

  void remove(PartitionKey key) {
    PartitionRecord before = records.remove(key);
    bytes -= CheckpointBytes.ofPartition(before);
    count(before, -1);
  }

  private void count(@Nullable PartitionRecord record, int sign) {
    long its = HeapBytes.ofOffset(record);
    heapBytes += sign * its;
    storedCount += sign * Long.signum(its);
  }

  /** The heap of the records that have an offset. */
  long heapBytes() {
    return heapBytes;
  }

  int uncommittedCount() {
    return records.size() - storedCount;
  }
}
