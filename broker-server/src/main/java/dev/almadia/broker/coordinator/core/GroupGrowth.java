// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.TopicTargets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Estimates what one command adds to its group, from the applied state. Shard thread only. */
final class GroupGrowth {
  /** A note up to this length can replace a shorter one without room. */
  private static final int FREE_NOTE_CHARS = 64;

  /**
   * That holds while the coordinator's groups have less than this size in a checkpoint. Millions of
   * packed offsets could otherwise grow to nine times what was admitted.
   */
  private static final long FREE_NOTES_BELOW_BYTES = 4 << 20;

  private final ConsumerGroup group;
  private final boolean hasFreeNotes;
  private final Set<PartitionKey> newBlocks = new HashSet<>();
  private long offsetBytes;
  private long memberBytes;
  private int partitions;

  private GroupGrowth(ConsumerGroup group, boolean hasFreeNotes) {
    this.hasFreeNotes = hasFreeNotes;
    this.group = group;
  }

  static Growth of(ConsumerGroupTable table, GroupCommand command) {
    String name = command.getGroup();
    ConsumerGroup known = table.find(name);
    GroupGrowth sum =
        new GroupGrowth(
            known == null ? new ConsumerGroup(name, 0, 0, 0, () -> 0) : known,
            table.bytes() < FREE_NOTES_BELOW_BYTES);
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
      case COMMIT -> addOffsets(command.getCommit().getOffsetsList(), false);
      case RESET -> {
        addOffsets(command.getReset().getOffsetsList(), false);
        memberBytes += HeapBytes.ofText(command.getReset().getRequestId());
      }
      case COPY -> {
        addOffsets(command.getCopy().getOffsetsList(), command.getCopy().getRound() != 0);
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
          EXPIRE,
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
    List<KafkaOffset> offsets =
        (change.hasHold() ? change.getHold() : change.getCommit()).getOffsetsList();
    List<String> takenUp =
        offsets.stream()
            .filter(group::takesUpGrownTopic)
            .map(KafkaOffset::getTopic)
            .distinct()
            .toList();
    memberBytes += group.starts().growthBy(takenUp);
    for (KafkaOffset offset : offsets) {
      if (offset.getOffset() >= 0 || offset.getKeepsNegative()) {
        addOffset(
            new PartitionKey(offset.getTopicId(), offset.getPartition()),
            offset.getTopic(),
            offset.getOffset(),
            offset.getNote(),
            false);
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

  private void addOffsets(List<OffsetToCommit> offsets, boolean isCopied) {
    for (OffsetToCommit offset : offsets) {
      GroupSource source = offset.getSource();
      addOffset(
          PartitionKey.of(source),
          source.getTopic(),
          offset.getOffset(),
          offset.getNote(),
          isCopied);
    }
  }

  /** A shorter note makes no room for others, because its offset may be refused. */
  private void addOffset(
      PartitionKey key, String topic, long offset, String note, boolean isCopied) {
    long before = HeapBytes.ofOffset(group.offsets().get(key));
    if (before == 0 || note.length() > FREE_NOTE_CHARS || !hasFreeNotes) {
      offsetBytes += Math.max(0, HeapBytes.ofOffset(offset, note, isCopied) - before);
    }
    if (before == 0
        && newBlocks.add(OffsetBlocks.startOf(key))
        && !group.offsets().countsBlockOf(key)) {
      offsetBytes += HeapBytes.ofBlock(topic.length());
    }
  }
}
