// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Applies one change by Kafka clients to the replicated groups. The leader checked it against
 * members that may never have been stored, so the check here decides. Shard thread only.
 */
final class KafkaChange {
  private final ConsumerGroupTable table;
  private final long index;
  private final GroupCommand command;
  private final KafkaGroupChange change;

  KafkaChange(ConsumerGroupTable table, long index, GroupCommand command) {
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
    GroupCode error = group.protocol().checkClassicJoin();
    return error == GroupCode.NONE && group.pausedUntilMs() != 0
        ? GroupCode.COORDINATOR_LOAD_IN_PROGRESS
        : error;
  }

  private GroupCode store(ConsumerGroup group) {
    GroupCode error = checkJoin(group);
    if (error != GroupCode.NONE) {
      return error;
    }
    long addedBytes = CheckpointBytes.ofGeneration(change.getStore()) - group.classic().bytes();
    if (!fits(group, addedBytes, FrozenLimits.KAFKA_JOIN_BYTES_MAX)) {
      return GroupCode.COORDINATOR_NOT_AVAILABLE;
    }
    group.store(change.getStore(), index);
    table.keep(group);
    return GroupCode.NONE;
  }

  private KafkaGroupResponse commit(ConsumerGroup group) {
    GroupCode error = group.protocol().checkKafkaCommit(change);
    if (error != GroupCode.NONE) {
      return error.response();
    }
    // If a partition is named twice, its last offset counts.
    Map<PartitionKey, PartitionRecord> records = new TreeMap<>();
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaOffset offset : change.getCommit().getOffsetsList()) {
      records.put(
          keyOf(offset), offset.getOffset() < 0 ? partitionOf(offset).build() : committed(offset));
      response.addItemErrors(GroupCode.NONE.number());
    }
    if (!hasRoom(group, records)) {
      return GroupCode.INVALID_COMMIT_OFFSET_SIZE.response();
    }
    records.values().forEach(record -> group.replaceOffset(record, index));
    table.keepUnlessEmpty(group);
    return response.build();
  }

  private boolean hasRoom(ConsumerGroup group, Map<PartitionKey, PartitionRecord> records) {
    int addedPartitions = 0;
    long addedBytes = 0;
    for (Map.Entry<PartitionKey, PartitionRecord> record : records.entrySet()) {
      PartitionRecord before = group.offsets().get(record.getKey());
      PartitionRecord after = record.getValue().hasCommittedOffset() ? record.getValue() : null;
      addedPartitions += (after == null ? 0 : 1) - (before == null ? 0 : 1);
      addedBytes += CheckpointBytes.ofPartition(after) - CheckpointBytes.ofPartition(before);
    }
    return (addedPartitions <= 0
            || group.offsets().size() + addedPartitions <= FrozenLimits.PARTITIONS_OF_GROUP_MAX)
        && fits(group, addedBytes, FrozenLimits.KAFKA_COMMIT_BYTES_MAX);
  }

  /** Only growth needs room, so a full coordinator still serves the groups that it has. */
  private boolean fits(ConsumerGroup group, long addedBytes, long bytesMax) {
    long newGroupBytes = table.find(group.name()) == null ? group.bytes() : 0;
    return addedBytes <= 0 || table.bytes() + newGroupBytes + addedBytes <= bytesMax;
  }

  private KafkaGroupResponse deleteOffsets(ConsumerGroup group) {
    Predicate<GroupSource> read = group.protocol().readPartitions();
    if (read == null) {
      return GroupCode.NON_EMPTY_GROUP.response();
    }
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaOffset offset : change.getDeleteOffsets().getOffsetsList()) {
      boolean isRead = read.test(partitionOf(offset).getSource());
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

  private static PartitionKey keyOf(KafkaOffset offset) {
    return new PartitionKey(offset.getTopicId(), offset.getPartition());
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
