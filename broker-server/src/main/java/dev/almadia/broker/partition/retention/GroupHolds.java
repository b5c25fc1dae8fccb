// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.TopicConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Computes the retention holds of topics with {@code retention.group}. It polls the groups'
 * committed offsets. Offsets only rise, except for resets, so a stale answer keeps too much rather
 * than too little. Before the first answer everything is kept, up to the topic's limit. Any thread.
 */
public final class GroupHolds {
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Function<String, CompletableFuture<ReadGroupsResponse>> groups;
  private final LongSupplier nanoTime;
  private final Map<String, Progress> known = new ConcurrentHashMap<>();

  /**
   * How far a group is.
   *
   * @param askedNanos when it was asked for last
   * @param offsets committed offsets by topic id and partition
   */
  private record Progress(long askedNanos, Map<PartitionId, Long> offsets) {}

  private record PartitionId(long topicId, int partition) {}

  /**
   * Knows nothing yet.
   *
   * @param groups reads a group by its name
   */
  public GroupHolds(
      Function<String, CompletableFuture<ReadGroupsResponse>> groups, LongSupplier nanoTime) {
    this.groups = groups;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns the records of a partition that are kept for the consumer group that its topic waits
   * for.
   */
  public RetentionHold of(PartitionOfTopic partition) {
    TopicConfig config = partition.topic().config();
    String group = config.getRetentionGroup();
    if (group.isEmpty()) {
      return RetentionHold.NONE;
    }
    PartitionId id =
        new PartitionId(partition.topic().topicId(), partition.partition().partition());
    long bytes = config.getRetentionGroupMaxBytes();
    return new RetentionHold(
        progress(group).offsets().getOrDefault(id, 0L), bytes < 0 ? Long.MAX_VALUE : bytes);
  }

  private Progress progress(String group) {
    long now = nanoTime.getAsLong();
    Progress progress = known.get(group);
    if (progress != null && now - progress.askedNanos() < REFRESH_NANOS) {
      return progress;
    }
    Progress asked = new Progress(now, progress == null ? Map.of() : progress.offsets());
    known.put(group, asked);
    var unused =
        groups
            .apply(group)
            .thenAccept(answer -> known.put(group, new Progress(now, offsetsOf(answer))));
    return asked;
  }

  private static Map<PartitionId, Long> offsetsOf(ReadGroupsResponse answer) {
    Map<PartitionId, Long> offsets = new HashMap<>();
    for (GroupRecord group : answer.getGroupsList()) {
      for (PartitionRecord partition : group.getPartitionsList()) {
        GroupSource source = partition.getSource();
        if (partition.hasCommittedOffset()) {
          offsets.put(
              new PartitionId(source.getTopicId(), source.getPartition()),
              partition.getCommittedOffset());
        }
      }
    }
    return offsets;
  }
}
