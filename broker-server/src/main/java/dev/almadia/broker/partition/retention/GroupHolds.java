// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.routing.Async;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.TopicConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Computes the retention holds of topics with {@code retention.group}. It polls the groups'
 * committed offsets. Offsets only rise, except for resets, so a stale answer keeps too much rather
 * than too little. Before the first answer everything is kept, up to the topic's limit. Any thread.
 */
public final class GroupHolds {
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Function<String, CompletableFuture<ReadGroupsResponse>> groups;
  private final LongSupplier nanoTime;
  private final BiFunction<String, PartitionOfTopic, OptionalLong> queues;
  private final Map<String, Progress> known = new ConcurrentHashMap<>();

  /**
   * How far a group is.
   *
   * @param askedNanos when it was asked for last
   * @param offsets committed offsets by topic id and partition
   * @param originRevision the latest adoption or promotion before it was asked for
   */
  private record Progress(
      long askedNanos, Map<PartitionId, Long> offsets, boolean isAnswered, long originRevision) {}

  private record PartitionId(long topicId, int partition) {}

  /**
   * Knows nothing yet.
   *
   * @param groups reads a group by its name
   */
  public GroupHolds(
      Function<String, CompletableFuture<ReadGroupsResponse>> groups, LongSupplier nanoTime) {
    this(groups, nanoTime, (group, partition) -> OptionalLong.empty());
  }

  private GroupHolds(
      Function<String, CompletableFuture<ReadGroupsResponse>> groups,
      LongSupplier nanoTime,
      BiFunction<String, PartitionOfTopic, OptionalLong> queues) {
    this.groups = groups;
    this.nanoTime = nanoTime;
    this.queues = queues;
  }

  /**
   * Holds that also wait for a queue group of the name. The function gives its oldest unfinished
   * offset.
   */
  public GroupHolds withQueues(BiFunction<String, PartitionOfTopic, OptionalLong> oldestOffsets) {
    return new GroupHolds(groups, nanoTime, oldestOffsets);
  }

  /** Returns the records of a partition that are kept for the group that its topic waits for. */
  public RetentionHold of(PartitionOfTopic partition) {
    TopicConfig config = partition.topic().config();
    String group = config.getRetentionGroup();
    if (group.isEmpty()) {
      return RetentionHold.NONE;
    }
    return of(partition, config, progress(group, partition.topic().origin().getRevision()));
  }

  /**
   * Reads the holds that a topic would have with planned settings, and remembers nothing. A group
   * that cannot be read before the timeout holds everything, as it does for retention.
   */
  CompletableFuture<Function<PartitionOfTopic, RetentionHold>> planned(
      TopicConfig config, Supplier<CompletableFuture<?>> timeout) {
    if (config.getRetentionGroup().isEmpty()) {
      return CompletableFuture.completedFuture(_ -> RetentionHold.NONE);
    }
    Progress unknown = new Progress(0, Map.of(), false, 0);
    return Async.watched(groups.apply(config.getRetentionGroup()))
        .handle((answer, thrown) ->
            thrown == null ? new Progress(0, offsetsOf(answer), true, 0) : unknown)
        .applyToEither(
            timeout.get().thenApply(_ -> unknown),
            progress -> partition -> of(partition, config, progress));
  }

  private RetentionHold of(PartitionOfTopic partition, TopicConfig config, Progress progress) {
    PartitionId id =
        new PartitionId(partition.topic().topicId(), partition.partition().partition());
    long bytes = config.getRetentionGroupMaxBytes();
    OptionalLong unfinished = queues.apply(config.getRetentionGroup(), partition);
    long committed =
        progress.offsets().getOrDefault(id, progress.isAnswered() ? unfinished.orElse(0) : 0);
    return new RetentionHold(
        Math.min(committed, unfinished.orElse(committed)), bytes < 0 ? Long.MAX_VALUE : bytes);
  }

  /** A mirror may have moved the group back, so an answer from before a promotion is dropped. */
  private Progress progress(String group, long originRevision) {
    long now = nanoTime.getAsLong();
    Progress progress = known.get(group);
    if (progress == null || progress.originRevision() < originRevision) {
      progress = new Progress(now, Map.of(), false, originRevision);
    } else if (now - progress.askedNanos() < REFRESH_NANOS) {
      return progress;
    }
    long revision = progress.originRevision();
    Progress asked = new Progress(now, progress.offsets(), progress.isAnswered(), revision);
    known.put(group, asked);
    Async.detach(
        groups
            .apply(group)
            .thenAccept(
                answer -> known.put(group, new Progress(now, offsetsOf(answer), true, revision))));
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
