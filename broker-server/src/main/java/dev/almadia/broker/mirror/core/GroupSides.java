// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror.core;

import com.google.protobuf.Timestamp;
import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.CopiedSettings;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One consumer group in both clusters.
 *
 * @param here has only its name if the group does not exist here
 * @param source an answer that knows the group
 * @param details what an Almadia source adds; null for any other
 */
public record GroupSides(GroupRecord here, SourceGroups source, @Nullable Group details) {
  public String name() {
    return here.getGroup();
  }

  /** A negative offset is no position. */
  List<OffsetToCommit> sourceOffsets() {
    return source.offsets().getOrDefault(name(), List.of()).stream()
        .filter(offset -> offset.getOffset() >= 0)
        .toList();
  }

  boolean runsThere() {
    return source.running().contains(name());
  }

  boolean runsHere() {
    return here.getMembersCount() + here.getKafka().getMembersCount() + here.getHeldCount() > 0;
  }

  /** The source's pause and configs; null unless they are known to differ. */
  @Nullable CopiedSettings changedSettings() {
    if (details == null) {
      return null;
    }
    long untilMs =
        details.hasPausedUntil()
            ? millis(details.getPausedUntil())
            : details.getState() == GroupState.GROUP_STATE_PAUSED ? Long.MAX_VALUE : 0;
    ConsumerGroupConfig config =
        ConsumerConfigs.merge(
            here.getConfig(),
            ConsumerGroupConfig.newBuilder()
                .setSessionTimeoutMs(details.getKafkaSessionTimeoutMs())
                .setHeartbeatIntervalMs(details.getKafkaHeartbeatIntervalMs())
                .build());
    return untilMs == here.getPausedUntilMs() && config.equals(here.getConfig())
        ? null
        : CopiedSettings.newBuilder().setPausedUntilMs(untilMs).setConfig(config).build();
  }

  /**
   * Tells whether the source's offset supersedes a commit that was made here before an adoption.
   * After a failover, the source may have only a stale copy of that commit.
   */
  BiPredicate<OffsetToCommit, PartitionRecord> supersedes() {
    Map<TopicPartition, GroupPartition> commits = new HashMap<>();
    if (details != null) {
      details.getPartitionsList().forEach(one -> commits.put(one.getSource(), one));
    }
    return (offset, own) -> {
      GroupPartition commit =
          commits.get(
              TopicPartition.newBuilder()
                  .setTopic(own.getSource().getTopic())
                  .setPartition(own.getSource().getPartition())
                  .build());
      boolean isFurther = offset.getOffset() > own.getCommittedOffset();
      if (commit == null) {
        return isFurther || runsThere(); // Kafka's protocol shows no times.
      }
      return millis(commit.getCommitTime()) > own.getCommitTimeMs()
          && (isFurther || !commit.getCopied());
    };
  }

  private static long millis(Timestamp time) {
    return time.getSeconds() * 1_000 + time.getNanos() / 1_000_000;
  }
}
