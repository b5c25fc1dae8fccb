// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies one change by Kafka clients to the replicated groups. The leader checked it against
 * members that may never have been stored, so the check here decides. Shard thread only.
 */
final class KafkaChange {
  /** Kafka's notes may be longer than others, but a group's total is the same. */
  private static final long NOTES_CHARS_MAX =
      (long) FrozenLimits.PARTITIONS_OF_GROUP_MAX * FrozenLimits.NOTE_CHARS_MAX;

  private final GroupTable table;
  private final long index;
  private final GroupCommand command;
  private final KafkaGroupChange change;

  KafkaChange(GroupTable table, long index, GroupCommand command) {
    this.table = table;
    this.index = index;
    this.command = command;
    this.change = command.getKafka();
  }

  KafkaGroupResponse apply() {
    boolean creates = change.hasStore() || (change.hasCommit() && change.getGeneration() < 0);
    ConsumerGroup group =
        creates
            ? table.findOrCreate(index, command, change.getMetadataRevision())
            : table.find(command.getGroup());
    if (group == null) {
      return (creates ? GroupCode.GROUP_MAX_SIZE_REACHED : GroupCode.GROUP_ID_NOT_FOUND).response();
    }
    return switch (change.getChangeCase()) {
      case STORE -> store(group).response();
      case COMMIT -> commit(group);
      case DELETE_OFFSETS -> deleteOffsets(group);
      case DELETE_GROUP -> deleteIf(group.memberCount() == 0, group);
      case EXPIRE -> deleteIf(group.isAbandoned(), group);
      case CHANGE_NOT_SET -> GroupCode.NONE.response();
    };
  }

  /** Whether the group can take Kafka members. Clients retry until a pause ends. */
  static GroupCode checkJoin(ConsumerGroup group) {
    if (!group.members().isEmpty()) {
      return GroupCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    return group.pausedUntilMs() == 0 ? GroupCode.NONE : GroupCode.COORDINATOR_LOAD_IN_PROGRESS;
  }

  private GroupCode store(ConsumerGroup group) {
    GroupCode error = checkJoin(group);
    if (error == GroupCode.NONE) {
      group.store(change.getStore(), index);
      table.keep(group);
    }
    return error;
  }

  private KafkaGroupResponse commit(ConsumerGroup group) {
    GroupCode error = checkCommitter(group);
    if (error != GroupCode.NONE) {
      return error.response();
    }
    if (!hasRoom(group)) {
      return GroupCode.INVALID_COMMIT_OFFSET_SIZE.response();
    }
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaOffset offset : change.getCommit().getOffsetsList()) {
      group.replaceOffset(
          offset.getOffset() < 0 ? partitionOf(offset).build() : committed(offset), index);
      response.addItemErrors(GroupCode.NONE.number());
    }
    table.keepUnlessEmpty(group);
    return response.build();
  }

  private GroupCode checkCommitter(ConsumerGroup group) {
    if (change.getGeneration() < 0 && group.memberCount() == 0) {
      return GroupCode.NONE;
    }
    if (group.kafka().getMembersList().stream()
        .noneMatch(member -> member.getIdentity().getMemberId().equals(change.getMemberId()))) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    boolean isCurrent = change.getGeneration() == group.kafka().getGeneration();
    return isCurrent ? GroupCode.NONE : GroupCode.ILLEGAL_GENERATION;
  }

  private boolean hasRoom(ConsumerGroup group) {
    int partitions = group.partitionCount();
    long addedChars = 0;
    for (KafkaOffset offset : change.getCommit().getOffsetsList()) {
      PartitionRecord known = find(group, offset);
      partitions += known == null ? 1 : 0;
      addedChars +=
          Math.max(0, offset.getNote().length() - (known == null ? 0 : known.getNote().length()));
    }
    return partitions <= FrozenLimits.PARTITIONS_OF_GROUP_MAX
        && (addedChars == 0
            || addedChars
                    + group.partitions().stream().mapToLong(one -> one.getNote().length()).sum()
                <= NOTES_CHARS_MAX);
  }

  private KafkaGroupResponse deleteOffsets(ConsumerGroup group) {
    if (group.hasKafkaMembers() && !group.kafka().getProtocolType().equals(KafkaGroup.CONSUMER)) {
      return GroupCode.NON_EMPTY_GROUP.response();
    }
    Set<String> subscribed = new HashSet<>();
    for (KafkaMemberRecord member : group.kafka().getMembersList()) {
      member.getProtocolsList().forEach(protocol -> subscribed.addAll(protocol.getTopicsList()));
    }
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaOffset offset : change.getDeleteOffsets().getOffsetsList()) {
      PartitionRecord known = find(group, offset);
      boolean isRead =
          subscribed.contains(offset.getTopic())
              || (known != null && !known.getMemberId().isEmpty());
      if (!isRead) {
        group.replaceOffset(partitionOf(offset).build(), index);
      }
      response.addItemErrors(
          (isRead ? GroupCode.GROUP_SUBSCRIBED_TO_TOPIC : GroupCode.NONE).number());
    }
    return response.build();
  }

  private KafkaGroupResponse deleteIf(boolean isAllowed, ConsumerGroup group) {
    if (!isAllowed) {
      return GroupCode.NON_EMPTY_GROUP.response();
    }
    table.delete(group);
    return GroupCode.NONE.response();
  }

  private static @Nullable PartitionRecord find(ConsumerGroup group, KafkaOffset offset) {
    return group.partition(new PartitionKey(offset.getTopicId(), offset.getPartition()));
  }

  private static PartitionRecord.Builder partitionOf(KafkaOffset offset) {
    return PartitionRecord.newBuilder()
        .setSource(
            GroupSource.newBuilder()
                .setTopicId(offset.getTopicId())
                .setTopic(offset.getTopic())
                .setPartition(offset.getPartition()));
  }

  private PartitionRecord committed(KafkaOffset offset) {
    PartitionRecord.Builder partition =
        partitionOf(offset)
            .setCommittedOffset(offset.getOffset())
            .setNote(offset.getNote())
            .setCommitTimeMs(command.getTimeMs());
    return (offset.hasLeaderEpoch() ? partition.setLeaderEpoch(offset.getLeaderEpoch()) : partition)
        .build();
  }
}
