// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.Topics;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.DeliveryReport;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.MemberReport;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsResponse;
import dev.almadia.v1.Group;
import dev.almadia.v1.GroupMember;
import dev.almadia.v1.GroupPartition;
import dev.almadia.v1.GroupState;
import dev.almadia.v1.GroupSummary;
import dev.almadia.v1.MemberState;
import dev.almadia.v1.TopicPartition;
import io.grpc.Context;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Builds the API's description of a group from its state and its members' reports. Stateless. */
public final class GroupDescriptions {
  /** The largest Timestamp in milliseconds, the end of 9999. A later time means forever. */
  private static final long TIMESTAMP_MS_MAX = 253_402_300_799_999L;

  private static final Comparator<PartitionRecord> BY_NAME =
      Comparator.comparing((PartitionRecord one) -> one.getSource().getTopic())
          .thenComparingInt(one -> one.getSource().getPartition());

  private GroupDescriptions() {}

  static GroupSummary summary(GroupRecord group, int coordinator, long nowMs) {
    return GroupSummary.newBuilder()
        .setGroup(group.getGroup())
        .setState(stateOf(group, group.getMemberCount(), nowMs))
        .setMembers(group.getMemberCount())
        .setPartitions(group.getPartitionCount())
        .setCoordinatorBrokerId(coordinator)
        .setKafkaProtocolType(KafkaDescriptions.protocolTypeOf(group))
        .build();
  }

  /** The partitions that the group reads. A Kafka client's negative offset alone does not count. */
  static List<PartitionRecord> partitionsOf(GroupRecord group, MetadataImage image) {
    return recordsOf(group, image).stream()
        .filter(one -> !one.hasNegativeOffset() || !one.getMemberId().isEmpty())
        .toList();
  }

  /** Partitions whose topic still is the one that the group read, by topic and number. */
  static List<PartitionRecord> recordsOf(GroupRecord group, MetadataImage image) {
    return group.getPartitionsList().stream()
        .filter(one -> topicExists(one.getSource(), image))
        .sorted(BY_NAME)
        .toList();
  }

  /** A topic that is newer than the local metadata is assumed to exist. */
  private static boolean topicExists(GroupSource source, MetadataImage image) {
    TopicImage topic = image.topic(source.getTopic());
    return source.getTopicId() > image.revision()
        || (topic != null && topic.topicId() == source.getTopicId());
  }

  /** The partition, null if its topic is gone or not known here. */
  static @Nullable PartitionOfTopic partitionOf(GroupSource source, MetadataImage image) {
    TopicImage topic = image.topic(source.getTopic());
    return topic == null
            || topic.topicId() != source.getTopicId()
            || source.getPartition() >= topic.partitions().size()
        ? null
        : new PartitionOfTopic(topic, topic.partitions().get(source.getPartition()));
  }

  /** A partition as groups name it. */
  public static GroupSource sourceOf(PartitionOfTopic partition) {
    return GroupSource.newBuilder()
        .setTopicId(partition.topic().topicId())
        .setTopic(partition.topic().name())
        .setPartition(partition.partition().partition())
        .build();
  }

  /** The whole group but for its lag. */
  static Group group(
      GroupRecord group, List<PartitionRecord> partitions, ReadGroupsResponse read, long nowMs) {
    Map<Long, DeliveryReport> deliveries = new HashMap<>();
    Set<String> stalled = new HashSet<>();
    for (MemberReport report : read.getReportsList()) {
      report.getReportsList().forEach(one -> deliveries.put(one.getPartitionSessionId(), one));
      if (report.getStalled()) {
        stalled.add(report.getMemberId());
      }
    }
    Map<String, Integer> owned = new HashMap<>();
    partitions.forEach(one -> owned.merge(one.getMemberId(), 1, Integer::sum));
    Group.Builder answer =
        Group.newBuilder()
            .setGroup(group.getGroup())
            .setState(stateOf(group, group.getMembersCount(), nowMs))
            .setKafkaProtocolType(KafkaDescriptions.protocolTypeOf(group))
            .setCreateTime(Topics.timestamp(group.getCreateTimeMs()));
    if (group.getPausedUntilMs() > nowMs && group.getPausedUntilMs() <= TIMESTAMP_MS_MAX) {
      answer.setPausedUntil(Topics.timestamp(group.getPausedUntilMs()));
    }
    if (group.getConfig().hasSessionTimeoutMs()) {
      answer.setKafkaSessionTimeoutMs(group.getConfig().getSessionTimeoutMs());
    }
    if (group.getConfig().hasHeartbeatIntervalMs()) {
      answer.setKafkaHeartbeatIntervalMs(group.getConfig().getHeartbeatIntervalMs());
    }
    for (MemberRecord member : group.getMembersList()) {
      String id = member.getJoin().getMemberId();
      answer.addMembers(member(member, stalled.contains(id), owned.getOrDefault(id, 0)));
    }
    for (PartitionRecord one : partitions) {
      answer.addPartitions(
          partition(
              one,
              deliveries.getOrDefault(
                  one.getPartitionSessionId(), DeliveryReport.getDefaultInstance())));
    }
    return answer.build();
  }

  private static GroupState stateOf(GroupRecord group, int members, long nowMs) {
    if (group.getPausedUntilMs() > nowMs) {
      return GroupState.GROUP_STATE_PAUSED;
    }
    if (members == 0) {
      return GroupState.GROUP_STATE_EMPTY;
    }
    boolean isMoving =
        group.getBalancing()
            || group.getPartitionsList().stream()
                .anyMatch(one -> !one.getMemberId().equals(one.getNextMemberId()));
    return isMoving ? GroupState.GROUP_STATE_BALANCING : GroupState.GROUP_STATE_STABLE;
  }

  private static GroupMember member(MemberRecord member, boolean stalled, int partitions) {
    JoinGroup join = member.getJoin();
    MemberState state =
        member.getAway()
            ? MemberState.MEMBER_STATE_AWAY
            : stalled ? MemberState.MEMBER_STATE_STALLED : MemberState.MEMBER_STATE_CONNECTED;
    return GroupMember.newBuilder()
        .setMemberId(join.getMemberId())
        .setMemberName(join.getMemberName())
        .setState(state)
        .setBrokerId(join.getBrokerId())
        .setZone(join.getZone())
        .addAllTopics(join.getTopicsList())
        .setTopicGlob(join.getTopicGlob())
        .setPartitions(partitions)
        .setJoinTime(Topics.timestamp(member.getJoinTimeMs()))
        .setDelivery(join.getDelivery())
        .build();
  }

  private static GroupPartition partition(PartitionRecord one, DeliveryReport delivery) {
    GroupPartition.Builder answer =
        GroupPartition.newBuilder()
            .setSource(
                TopicPartition.newBuilder()
                    .setTopic(one.getSource().getTopic())
                    .setPartition(one.getSource().getPartition()))
            .setNote(one.getNote())
            .setMemberId(one.getMemberId())
            .setNextDeliveredOffset(delivery.getNextOffset())
            .setReason(delivery.getReason());
    if (!one.getNextMemberId().equals(one.getMemberId())) {
      answer.setNextMemberId(one.getNextMemberId());
    }
    if (one.getCopiedRound() != 0) {
      answer.setCopied(true);
    }
    if (one.hasCommittedOffset()) {
      answer.setCommittedOffset(one.getCommittedOffset());
    }
    if (one.hasCommittedOffset() && one.getCommitTimeMs() > 0) {
      answer.setCommitTime(Topics.timestamp(one.getCommitTimeMs()));
    }
    return answer.build();
  }

  /**
   * An image that has the group's partitions, except for deleted ones. A coordinator may have heard
   * of a partition before this broker has.
   */
  static CompletableFuture<MetadataImage> imageFor(
      GroupRecord group, BrokerContext broker, Context call) {
    return broker.imageWith(
        image -> group.getPartitionsList().stream().allMatch(one -> knows(image, one.getSource())),
        call.getDeadline());
  }

  private static boolean knows(MetadataImage image, GroupSource source) {
    TopicImage topic = image.topic(source.getTopic());
    if (topic == null || topic.topicId() != source.getTopicId()) {
      return image.revision() >= source.getTopicId();
    }
    return source.getPartition() < topic.partitions().size();
  }
}
