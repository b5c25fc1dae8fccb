// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metrics.GroupLagMeters;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.GroupLag;
import dev.almadia.v1.LagSummary;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Sums the lags of a group's partitions: those with a committed offset or an owner. */
final class GroupSums {
  private final GroupRecord group;
  private final List<PartitionRecord> partitions;

  GroupSums(GroupRecord stored, MetadataImage image) {
    group = KafkaDescriptions.asSessions(stored, image);
    partitions = GroupDescriptions.partitionsOf(group, image);
  }

  String name() {
    return group.getGroup();
  }

  List<GroupLags.Read> reads() {
    return GroupLags.readsOf(group, partitions);
  }

  /** Takes one lag for each partition, reports the sum of each topic, and returns the total. */
  LagSummary sum(Iterator<GroupLag> lags, long nowMs, Consumer<GroupLagMeters.Lag> ofTopic) {
    LagSummary.Builder total = LagSummary.newBuilder();
    Map<String, LagSummary.Builder> topics = new TreeMap<>();
    Map<String, Long> committedMs = new HashMap<>();
    Set<String> read = new HashSet<>();
    group.getMembersList().forEach(member -> read.addAll(member.getJoin().getTopicsList()));
    for (PartitionRecord partition : partitions) {
      String topic = partition.getSource().getTopic();
      committedMs.merge(topic, partition.getCommitTimeMs(), Math::max);
      if (!partition.getMemberId().isEmpty()) {
        read.add(topic);
      }
      if (!partition.hasCommittedOffset()) {
        total.setPartitionsWithoutCommit(total.getPartitionsWithoutCommit() + 1);
      }
      GroupLag lag = lags.next();
      if (lag.hasFailure()) {
        total.setUnknownPartitions(total.getUnknownPartitions() + 1);
      } else {
        add(total, lag);
        add(topics.computeIfAbsent(topic, _ -> LagSummary.newBuilder()), lag);
      }
    }
    topics.forEach((topic, lag) -> {
      long idleMs = read.contains(topic) ? 0 : idleMs(nowMs, committedMs.getOrDefault(topic, 0L));
      ofTopic.accept(
          new GroupLagMeters.Lag(
              name(), topic, lag.getRecords(), lag.getTimeMs() / 1e3, idleMs / 1e3));
    });
    if (group.getMembersCount() == 0) {
      total.setIdleMs(idleMs(nowMs, committedMs.values().stream().reduce(0L, Math::max)));
    }
    return total.build();
  }

  private long idleMs(long nowMs, long committedMs) {
    return Math.max(1, nowMs - Math.max(committedMs, group.getCreateTimeMs()));
  }

  private static void add(LagSummary.Builder sum, GroupLag lag) {
    sum.setRecords(sum.getRecords() + lag.getRecords())
        .setTimeMs(Math.max(sum.getTimeMs(), lag.getTimeMs()));
  }
}
