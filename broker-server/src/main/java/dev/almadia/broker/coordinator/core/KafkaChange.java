// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.HeldOffset;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaOffsets;
import dev.almadia.internal.v1.KafkaTransactionSender;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    boolean creates =
        change.hasStore()
            || change.hasConfigure()
            || ConsumerRequest.joins(change.getMember())
            || ((change.hasCommit() || change.hasHold()) && change.getGeneration() < 0);
    ConsumerGroup group =
        creates
            ? table.findOrCreate(index, command, change.getMetadataRevision())
            : table.find(command.getGroup());
    if (group == null && change.hasMember() && !creates) {
      return GroupCode.UNKNOWN_MEMBER_ID.response();
    }
    if (group == null) {
      return (creates ? GroupCode.GROUP_MAX_SIZE_REACHED : GroupCode.GROUP_ID_NOT_FOUND).response();
    }
    return switch (change.getChangeCase()) {
      case STORE -> store(group).response();
      case COMMIT -> commit(group, change.getCommit());
      case HOLD -> commit(group, change.getHold());
      case MEMBER -> serveMember(group);
      case CONFIGURE -> configure(group).response();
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

  private KafkaGroupResponse serveMember(ConsumerGroup group) {
    KafkaGroupRequest request = change.getMember();
    if (!group.nativeProtocol().hasConsumers() && !ConsumerRequest.joins(request)) {
      // A classic member was sent here just before its group became classic again.
      return (request.hasConsumerHeartbeat()
              ? GroupCode.UNKNOWN_MEMBER_ID
              : GroupCode.NOT_COORDINATOR)
          .response();
    }
    ConsumerRequest member = new ConsumerRequest(group, request);
    GroupCode error =
        request.hasJoin() || (request.hasConsumerHeartbeat() && request.getGeneration() >= 0)
            ? admit(group, member)
            : GroupCode.NONE;
    if (error != GroupCode.NONE) {
      return error.response();
    }
    if (change.hasConverted() && !group.nativeProtocol().hasConsumers()) {
      new ConsumerProtocol(group).convert(change.getConverted(), index, command.getTimeMs());
    }
    table.keep(group);
    return member.apply(index, command.getTimeMs());
  }

  private GroupCode admit(ConsumerGroup group, ConsumerRequest member) {
    KafkaGroupRequest request = change.getMember();
    if (request.hasJoin()
        && (!request.getJoin().getProtocolType().equals(KafkaGroup.CONSUMER)
            || new ConsumerProtocol(group)
                .commonProtocols(request.getJoin().getMember())
                .isEmpty())) {
      return GroupCode.INCONSISTENT_GROUP_PROTOCOL;
    }
    if (group.protocol() instanceof NativeProtocol && group.memberCount() > 0) {
      return GroupCode.GROUP_ID_NOT_FOUND;
    }
    if (group.pausedUntilMs() != 0
        || (group.protocol() instanceof ClassicProtocol && !change.hasConverted())) {
      return GroupCode.COORDINATOR_LOAD_IN_PROGRESS;
    }
    JoinGroup join = member.join();
    MemberRecord before = group.nativeProtocol().member(join.getMemberId());
    if (before == null && !request.hasJoin() && !ConsumerRequest.joins(request)) {
      return GroupCode.NONE;
    }
    if (before == null && group.memberCount() >= FrozenLimits.MEMBERS_OF_GROUP_MAX) {
      return GroupCode.GROUP_MAX_SIZE_REACHED;
    }
    long addedBytes =
        join.getSerializedSize() - (before == null ? 0L : before.getJoin().getSerializedSize());
    return fits(group, addedBytes, FrozenLimits.KAFKA_JOIN_BYTES_MAX) ? GroupCode.NONE : noRoom();
  }

  private GroupCode configure(ConsumerGroup group) {
    ConsumerGroupConfig next = ConsumerConfigs.merge(group.config(), change.getConfigure());
    if (ConsumerConfigs.heartbeatIntervalMs(next) >= ConsumerConfigs.sessionTimeoutMs(next)) {
      return GroupCode.INVALID_CONFIG;
    }
    if (!fits(
        group,
        next.getSerializedSize() - (long) group.config().getSerializedSize(),
        FrozenLimits.KAFKA_COMMIT_BYTES_MAX)) {
      return noRoom();
    }
    group.configure(next, index);
    table.keepUnlessEmpty(group);
    return GroupCode.NONE;
  }

  private GroupCode store(ConsumerGroup group) {
    GroupCode error = checkJoin(group);
    if (error != GroupCode.NONE) {
      return error;
    }
    long addedBytes = CheckpointBytes.ofGeneration(change.getStore()) - group.classic().bytes();
    if (!fits(group, addedBytes, FrozenLimits.KAFKA_JOIN_BYTES_MAX)) {
      return noRoom();
    }
    group.store(change.getStore(), index);
    table.keep(group);
    return GroupCode.NONE;
  }

  private KafkaGroupResponse commit(ConsumerGroup group, KafkaOffsets offsets) {
    // Producers before KIP-447 name no member.
    boolean isAnonymous =
        change.hasHold() && change.getGeneration() < 0 && change.getMemberId().isEmpty();
    GroupCode error =
        isAnonymous && !(group.protocol() instanceof NativeProtocol)
            ? GroupCode.NONE
            : group.protocol().checkKafkaCommit(change);
    if (error != GroupCode.NONE) {
      return error.response();
    }
    // If a partition is named twice, its last offset counts.
    Map<PartitionKey, PartitionRecord> records = new TreeMap<>();
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaOffset offset : offsets.getOffsetsList()) {
      records.put(
          keyOf(offset),
          offset.getOffset() < 0 && !offset.getKeepsNegative()
              ? partitionOf(offset).build()
              : committed(offset));
      response.addItemErrors(GroupCode.NONE.number());
    }
    if (!hasRoom(group, records)) {
      return GroupCode.INVALID_COMMIT_OFFSET_SIZE.response();
    }
    for (KafkaOffset offset : offsets.getOffsetsList()) {
      if (group.takesUpGrownTopic(offset)) {
        group.starts().add(offset.getTopic(), offset.getGrowthRevision());
      }
    }
    if (change.hasHold()) {
      error = hold(group, records.values());
    } else {
      group.held().drop(records.keySet());
      records.values().forEach(record -> group.replaceOffset(record, index));
    }
    table.keepUnlessEmpty(group);
    return error == GroupCode.NONE ? response.build() : error.response();
  }

  private GroupCode hold(ConsumerGroup group, Collection<PartitionRecord> records) {
    KafkaTransactionSender sender = change.getTransaction();
    if (!table.markers().isConfirmed(sender)) {
      return GroupCode.COORDINATOR_LOAD_IN_PROGRESS;
    }
    String id = sender.getConfirmed().getId();
    List<HeldOffset> held =
        records.stream()
            .map(record ->
                HeldOffset.newBuilder()
                    .setTransactionId(id)
                    .setProducerId(sender.getProducerId())
                    .setOffset(record)
                    .build())
            .toList();
    // The room between the two limits keeps the transactions of a full coordinator running.
    if (group.held().all().size() + held.size() > 2 * FrozenLimits.PARTITIONS_OF_GROUP_MAX
        || !fits(
            group,
            held.stream().mapToLong(HeldOffsets::bytesOf).sum(),
            FrozenLimits.KAFKA_JOIN_BYTES_MAX)) {
      return GroupCode.INVALID_COMMIT_OFFSET_SIZE;
    }
    group.held().hold(held);
    table.noteHolder(id, group.name());
    return GroupCode.NONE;
  }

  private boolean hasRoom(ConsumerGroup group, Map<PartitionKey, PartitionRecord> records) {
    int addedPartitions = 0;
    long addedBytes = 0;
    for (Map.Entry<PartitionKey, PartitionRecord> record : records.entrySet()) {
      PartitionRecord before = group.offsets().get(record.getKey());
      PartitionRecord after = GroupOffsets.isStored(record.getValue()) ? record.getValue() : null;
      addedPartitions += (after == null ? 0 : 1) - (before == null ? 0 : 1);
      addedBytes += CheckpointBytes.ofPartition(after) - CheckpointBytes.ofPartition(before);
    }
    return (addedPartitions <= 0
            || group.offsets().size() + addedPartitions <= FrozenLimits.PARTITIONS_OF_GROUP_MAX)
        && fits(group, addedBytes, FrozenLimits.KAFKA_COMMIT_BYTES_MAX);
  }

  /** Only growth needs room, so a full coordinator still serves the groups that it has. */
  private boolean fits(ConsumerGroup group, long addedBytes, long bytesMax) {
    if (command.getAdmitted()) {
      // One message between brokers must still hold the group.
      return addedBytes <= 0 || group.bytes() + addedBytes <= bytesMax;
    }
    long newGroupBytes = table.find(group.name()) == null ? group.bytes() : 0;
    return addedBytes <= 0 || table.bytes() + newGroupBytes + addedBytes <= bytesMax;
  }

  private GroupCode noRoom() {
    return command.getAdmitted()
        ? GroupCode.GROUP_MAX_SIZE_REACHED
        : GroupCode.COORDINATOR_NOT_AVAILABLE;
  }

  private KafkaGroupResponse deleteOffsets(ConsumerGroup group) {
    Predicate<GroupSource> read = group.protocol().readPartitions();
    if (read == null) {
      return GroupCode.NON_EMPTY_GROUP.response();
    }
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    Set<PartitionKey> deleted = new HashSet<>();
    for (KafkaOffset offset : change.getDeleteOffsets().getOffsetsList()) {
      boolean isRead = read.test(partitionOf(offset).getSource());
      if (!isRead) {
        deleted.add(keyOf(offset));
        group.replaceOffset(partitionOf(offset).build(), index);
      }
      response.addItemErrors(
          (isRead ? GroupCode.GROUP_SUBSCRIBED_TO_TOPIC : GroupCode.NONE).number());
    }
    group.held().drop(deleted);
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
        partitionOf(offset).setNote(offset.getNote()).setCommitTimeMs(command.getTimeMs());
    if (offset.getOffset() < 0) {
      partition.setNegativeOffset(offset.getOffset());
    } else {
      partition.setCommittedOffset(offset.getOffset());
    }
    return (offset.hasLeaderEpoch() ? partition.setLeaderEpoch(offset.getLeaderEpoch()) : partition)
        .build();
  }
}
