// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.HeldOffset;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The offsets that one group holds for open Kafka transactions (KIP-447). Of two commits to a
 * partition, the one that came later counts, whenever their transactions end. Shard thread only.
 */
final class HeldOffsets {
  /** Oldest first. */
  private final List<HeldOffset> held = new ArrayList<>();

  private long bytes;

  List<HeldOffset> all() {
    return Collections.unmodifiableList(held);
  }

  boolean isEmpty() {
    return held.isEmpty();
  }

  /** An upper bound of its size in a checkpoint, and of what its offsets add when they are set. */
  long bytes() {
    return bytes;
  }

  static long bytesOf(HeldOffset offset) {
    return CheckpointBytes.ofRecord(offset) + CheckpointBytes.ofPartition(offset.getOffset());
  }

  /** Adds offsets of one transaction, in place of its earlier ones for those partitions. */
  void hold(List<HeldOffset> offsets) {
    Set<PartitionKey> keys = offsets.stream().map(HeldOffsets::keyOf).collect(Collectors.toSet());
    removeIf(one ->
        keys.contains(keyOf(one))
            && one.getTransactionId().equals(offsets.get(0).getTransactionId()));
    restore(offsets);
  }

  void restore(List<HeldOffset> offsets) {
    held.addAll(offsets);
    bytes += offsets.stream().mapToLong(HeldOffsets::bytesOf).sum();
  }

  /** Drops what is held for partitions that got a plain commit. */
  void drop(Set<PartitionKey> keys) {
    removeIf(one -> keys.contains(keyOf(one)));
  }

  /** Removes the offsets of a transaction, and returns those that are to be set. */
  List<PartitionRecord> end(String transactionId, boolean isCommit) {
    Map<PartitionKey, PartitionRecord> set = new TreeMap<>();
    Collections.reverse(held);
    removeIf(one -> {
      boolean isOwn = one.getTransactionId().equals(transactionId);
      if (isOwn && isCommit) {
        set.put(keyOf(one), one.getOffset());
      }
      return isOwn || set.containsKey(keyOf(one));
    });
    Collections.reverse(held);
    return List.copyOf(set.values());
  }

  private void removeIf(Predicate<HeldOffset> isGone) {
    held.removeIf(one -> {
      boolean goes = isGone.test(one);
      bytes -= goes ? bytesOf(one) : 0;
      return goes;
    });
  }

  private static PartitionKey keyOf(HeldOffset offset) {
    return PartitionKey.of(offset.getOffset().getSource());
  }
}
