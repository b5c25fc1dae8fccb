// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.TopicTargets;
import java.util.List;
import java.util.stream.Stream;

/** Estimates what one command adds to its group, from the applied state. Shard thread only. */
final class GroupGrowth {
  /** A note up to this length can always replace a shorter one. */
  private static final int FREE_NOTE_CHARS = 64;

  private final ConsumerGroup group;
  private long offsetBytes;
  private long memberBytes;
  private int partitions;

  private GroupGrowth(ConsumerGroup group) {
    this.group = group;
  }

  static Growth of(ConsumerGroupTable table, GroupCommand command) {
    String name = command.getGroup();
    ConsumerGroup known = table.find(name);
    GroupGrowth sum =
        new GroupGrowth(known == null ? new ConsumerGroup(name, 0, 0, 0, () -> 0) : known);
    sum.add(command);
    return table
        .usage()
        .growthOf(name, command.getOwner(), sum.offsetBytes, sum.memberBytes, sum.partitions);
  }

  private void add(GroupCommand command) {
    switch (command.getCommandCase()) {
      case JOIN -> {
        addMember(command.getJoin());
        if (command.getRemembersTopics()) {
          memberBytes += group.starts().growthBy(command.getJoin().getTopicsList());
        }
      }
      case COMMIT -> command.getCommit().getOffsetsList().forEach(this::addOffset);
      case RESET -> {
        command.getReset().getOffsetsList().forEach(this::addOffset);
        memberBytes += HeapBytes.ofText(command.getReset().getRequestId());
      }
      case COPY -> {
        command.getCopy().getOffsetsList().forEach(this::addOffset);
        addConfig(command.getCopy().getSettings().getConfig());
      }
      case ASSIGN ->
          addOwners(
              command.getAssign().getTopicsList().stream()
                  .mapToInt(TopicTargets::getMembersCount)
                  .sum(),
              command.getAssign().getMemberIdsList().stream());
      case KAFKA -> add(command.getKafka());
      case AWAY,
          REMOVE,
          RELEASE,
          PAUSE,
          DROP,
          FORGET_TOPICS,
          COMMIT_TRANSACTION,
          DELETE_PRODUCERS,
          CLOSE,
          DELIVERED,
          TAKE_OVER,
          KAFKA_TRANSACTION,
          MARKERS,
          COMMAND_NOT_SET -> {}
    }
  }

  /** A stored generation adds nothing here, because its joins and syncs were admitted. */
  private void add(KafkaGroupChange change) {
    addConfig(change.getConfigure());
    for (KafkaOffset offset :
        (change.hasHold() ? change.getHold() : change.getCommit()).getOffsetsList()) {
      if (offset.getOffset() >= 0 || offset.getKeepsNegative()) {
        addOffset(
            new PartitionKey(offset.getTopicId(), offset.getPartition()),
            offset.getTopic(),
            offset.getNote());
      }
      memberBytes += change.hasHold() ? HeapBytes.HELD + 2L * offset.getSerializedSize() : 0;
    }
    KafkaGroupRequest request = change.getMember();
    boolean mayUpdate =
        request.hasConsumerHeartbeat()
            && request.getGeneration() > 0
            && new ConsumerProtocol(group).find(request.getSender().getMemberId()) != null;
    if (request.hasJoin() || ConsumerRequest.joins(request) || mayUpdate) {
      addMember(new ConsumerRequest(group, request).join());
    }
    if (change.hasConverted()) {
      List<KafkaMemberRecord> members = change.getConverted().getMembersList();
      addOwners(
          members.stream()
              .flatMap(member -> member.getAssignment().getTopicsList().stream())
              .mapToInt(KafkaPartitions::getPartitionsCount)
              .sum(),
          members.stream().map(member -> ConsumerProtocol.keyOf(member.getIdentity())));
    }
  }

  /** A config is tiny, but it can create its group. */
  private void addConfig(ConsumerGroupConfig config) {
    offsetBytes += group.revision() == 0 ? config.getSerializedSize() : 0;
  }

  private void addMember(JoinGroup join) {
    MemberRecord before = group.nativeProtocol().member(join.getMemberId());
    memberBytes += bytesOf(join) - (before == null ? 0 : bytesOf(before.getJoin()));
  }

  private static long bytesOf(JoinGroup join) {
    return HeapBytes.ofObjects(join) + join.getSerializedSize();
  }

  private void addOwners(int wanted, Stream<String> memberIds) {
    partitions = Math.max(0, wanted - group.offsets().size());
    long each = HeapBytes.OWNER + 2L * memberIds.mapToInt(String::length).max().orElse(0);
    memberBytes +=
        each * (wanted - group.nativeProtocol().owners().size())
            + (long) HeapBytes.UNCOMMITTED * partitions;
  }

  private void addOffset(OffsetToCommit offset) {
    addOffset(PartitionKey.of(offset.getSource()), offset.getSource().getTopic(), offset.getNote());
  }

  /** A shorter note makes no room for others, because its offset may be refused. */
  private void addOffset(PartitionKey key, String topic, String note) {
    long before = HeapBytes.ofOffset(group.offsets().get(key));
    if (before == 0 || note.length() > FREE_NOTE_CHARS) {
      offsetBytes += Math.max(0, HeapBytes.ofOffset(topic, note) - before);
    }
  }
}
