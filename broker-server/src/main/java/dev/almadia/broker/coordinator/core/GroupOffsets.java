// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The committed offsets of one consumer group. Shard thread only.
 *
 * <p>A partition that a member owns has a record here even before its first commit, because it
 * counts towards the group's limits. The records have no owner fields; {@link NativeProtocol} keeps
 * those. They are always packed ({@link OffsetBlocks}), so a join does not make them larger.
 */
final class GroupOffsets {
  private static final byte[][] NO_BLOCKS = {};

  /** By topic id and partition. None is empty. */
  private byte[][] blocks = NO_BLOCKS;

  private long commitTimeMs;
  private int size;
  private int bytes;
  private int heapBytes;
  private int storedCount;

  /** Whether a client has committed it. A negative offset of a Kafka client is no position. */
  static boolean isStored(PartitionRecord record) {
    return record.hasCommittedOffset() || record.hasNegativeOffset();
  }

  int size() {
    return size;
  }

  /** An upper bound of its size in a checkpoint. */
  long bytes() {
    return bytes;
  }

  /** All records, by topic id and partition. */
  List<PartitionRecord> all() {
    List<PartitionRecord> all = new ArrayList<>(size);
    for (byte[] block : blocks) {
      all.addAll(OffsetBlocks.records(block));
    }
    return all;
  }

  /** The packed records, by topic id and partition. The list is valid until the next change. */
  List<byte[]> blocks() {
    return Arrays.asList(blocks);
  }

  /** A few partitions, among them at least one of each topic. */
  List<GroupSource> samples() {
    return Arrays.stream(blocks).map(block -> OffsetBlocks.first(block).getSource()).toList();
  }

  @Nullable PartitionRecord get(PartitionKey key) {
    int place = placeOf(key);
    return place < 0 ? null : OffsetBlocks.find(blocks[place], key.partition());
  }

  boolean hasTopic(long topicId) {
    int place = placeOf(new PartitionKey(topicId, 0));
    return place >= 0
        || (~place < blocks.length && OffsetBlocks.startOf(blocks[~place]).topicId() == topicId);
  }

  /** Whether a client has committed in other topics, and not in this one. */
  boolean hasCommitsOnlyOutside(long topicId) {
    int first = placeOf(new PartitionKey(topicId, 0));
    for (int place = first < 0 ? ~first : first;
        place < blocks.length && OffsetBlocks.startOf(blocks[place]).topicId() == topicId;
        place++) {
      if (OffsetBlocks.heapBytesOf(blocks[place]) > 0) {
        return false;
      }
    }
    return storedCount > 0;
  }

  /** Whether the partition's block has an offset, and so counts in {@link #heapBytes}. */
  boolean countsBlockOf(PartitionKey key) {
    int place = placeOf(key);
    return place >= 0 && OffsetBlocks.heapBytesOf(blocks[place]) > 0;
  }

  /** The index of the partition's block, or the complement of the index that it would get. */
  private int placeOf(PartitionKey key) {
    PartitionKey start = OffsetBlocks.startOf(key);
    int low = 0;
    int high = blocks.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = OffsetBlocks.startOf(blocks[middle]).compareTo(start);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return ~low;
  }

  /** The newest commit since the group was created or restored. No entry may depend on it. */
  long commitTimeMs() {
    return commitTimeMs;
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
            .setNeedsDeletesFrom(offset.getNeedsDeletesFrom())
            .clearLeaderEpoch()
            .clearCopiedRound()
            .clearNegativeOffset()
            .build());
  }

  /** The partition's record, or a new one that is not stored yet. */
  PartitionRecord recordOf(GroupSource source) {
    PartitionRecord known = get(PartitionKey.of(source));
    return known != null ? known : PartitionRecord.newBuilder().setSource(source).build();
  }

  /** Takes the records of a checkpoint. Packs each block once. */
  static GroupOffsets of(List<PartitionRecord> records) {
    Map<PartitionKey, PartitionRecord> sorted = new TreeMap<>();
    records.forEach(record -> sorted.put(PartitionKey.of(record.getSource()), record));
    Map<PartitionKey, List<PartitionRecord>> byBlock = new LinkedHashMap<>();
    GroupOffsets offsets = new GroupOffsets();
    sorted.forEach((key, record) -> {
      byBlock.computeIfAbsent(OffsetBlocks.startOf(key), start -> new ArrayList<>()).add(record);
      offsets.count(record, 1);
    });
    offsets.blocks = byBlock.values().stream().map(OffsetBlocks::of).toArray(byte[][]::new);
    for (byte[] block : offsets.blocks) {
      offsets.heapBytes += OffsetBlocks.heapBytesOf(block);
    }
    return offsets;
  }

  void put(PartitionRecord record) {
    replace(PartitionKey.of(record.getSource()), record);
  }

  void remove(PartitionKey key) {
    replace(key, null);
  }

  private void replace(PartitionKey key, @Nullable PartitionRecord record) {
    int place = placeOf(key);
    if (place < 0) {
      if (record != null) {
        splice(~place, 0, OffsetBlocks.of(List.of(record)));
      }
    } else {
      count(OffsetBlocks.find(blocks[place], key.partition()), -1);
      heapBytes -= OffsetBlocks.heapBytesOf(blocks[place]);
      splice(place, 1, OffsetBlocks.with(blocks[place], key.partition(), record));
    }
    count(record, 1);
  }

  /** Removes so many blocks at this index, and inserts the block if there is one. */
  private void splice(int place, int removed, byte @Nullable [] block) {
    int added = block == null ? 0 : 1;
    if (added != removed) {
      byte[][] next = Arrays.copyOf(blocks, blocks.length + added - removed);
      System.arraycopy(
          blocks, place + removed, next, place + added, blocks.length - place - removed);
      blocks = next;
    }
    if (block != null) {
      blocks[place] = block;
      heapBytes += OffsetBlocks.heapBytesOf(block);
    }
  }

  private void count(@Nullable PartitionRecord record, int sign) {
    if (record != null) {
      size += sign;
      storedCount += isStored(record) ? sign : 0;
      bytes += sign * (int) CheckpointBytes.ofPartition(record);
      heapBytes += sign * HeapBytes.ofOffset(record);
      commitTimeMs = Math.max(commitTimeMs, record.getCommitTimeMs());
    }
  }

  /** The heap of the records that have an offset. */
  long heapBytes() {
    return heapBytes;
  }

  int uncommittedCount() {
    return size - storedCount;
  }
}
