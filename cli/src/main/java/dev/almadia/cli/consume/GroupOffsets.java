// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Reads and advances a group's committed offsets from outside the group. One thread. */
final class GroupOffsets {
  /** The most that one request takes. */
  private static final int COMMIT_OFFSETS_MAX = 10_000;

  private final Admin admin;
  private final String group;

  GroupOffsets(Admin admin, String group) {
    this.admin = admin;
    this.group = group;
  }

  static TopicPartition source(String topic, int partition) {
    return TopicPartition.newBuilder().setTopic(topic).setPartition(partition).build();
  }

  /** The current bounds of a topic's partitions. */
  List<ResolvedOffset> bounds(String topic) {
    List<ResolvedOffset> bounds =
        admin.resolveOffsets(topic, List.of(), OffsetRange.end().position());
    bounds.forEach(RangeResolver::check);
    return bounds;
  }

  /** The committed offsets of those of the partitions that have one. */
  Map<TopicPartition, Long> committed(Collection<TopicPartition> partitions) {
    try {
      return admin.groups().committed(group, partitions).stream()
          .filter(CommittedOffset::hasOffset)
          .collect(Collectors.toMap(CommittedOffset::getSource, CommittedOffset::getOffset));
    } catch (AlmadiaException e) {
      // It begins with its first member, which may still be on its way.
      if (!e.reason().equals("GROUP_NOT_FOUND")) {
        throw e;
      }
      return Map.of();
    }
  }

  /**
   * Starts the partitions without a committed offset some records before their ends. Brokers count
   * offsets for that, so it commits the start where gaps make a difference.
   */
  void startAtTail(String topic, OffsetRange.Point tail, BrokerScan scan) {
    List<ResolvedOffset> fresh =
        new ArrayList<>(admin.resolveOffsets(topic, List.of(), OffsetRange.end().position()));
    // A partition that is down must not keep the member from the others.
    fresh.removeIf(ResolvedOffset::hasFailure);
    Map<TopicPartition, Long> known =
        committed(fresh.stream().map(one -> source(topic, one.getPartition())).toList());
    fresh.removeIf(one -> known.containsKey(source(topic, one.getPartition())));
    Map<Integer, Long> counted = scan.offsetsOf(topic, fresh, tail);
    Map<TopicPartition, Long> starts = new HashMap<>();
    for (ResolvedOffset one : fresh) {
      long withoutGaps = one.getHighWatermark() - tail.position().getTailRecords();
      long start = counted.getOrDefault(one.getPartition(), withoutGaps);
      if (start < withoutGaps) {
        starts.put(source(topic, one.getPartition()), start);
      }
    }
    advance(starts);
  }

  /** Commits offsets. A partition that a member owns is left to that member. */
  void advance(Map<TopicPartition, Long> offsets) {
    List<PartitionOffset> all = new ArrayList<>();
    offsets.forEach((source, offset) ->
        all.add(PartitionOffset.newBuilder().setSource(source).setOffset(offset).build()));
    for (int from = 0; from < all.size(); from += COMMIT_OFFSETS_MAX) {
      int to = Math.min(all.size(), from + COMMIT_OFFSETS_MAX);
      for (CommittedOffset result : admin.groups().commit(group, all.subList(from, to))) {
        if (result.hasFailure() && !result.getFailure().getReason().equals("COMMIT_STALE")) {
          throw AlmadiaException.ofPart(
              result.getFailure(), Outcome.NOT_APPLIED, "CommitOffsets", "");
        }
      }
    }
  }
}
