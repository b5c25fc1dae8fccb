// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.ConsumerHeartbeat;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaConsumer;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.KafkaSync;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One request of a member under the consumer protocol: a ConsumerGroupHeartbeat, or a call of a
 * classic member in such a group. Shard thread only.
 *
 * <p>A member takes the group's epoch and new partitions only in its own request, and only when it
 * has nothing to revoke. So the log knows what each member may have been told.
 */
final class ConsumerRequest {
  private static final int JOINS = 0;
  private static final int LEAVES = -1;
  private static final int LEAVES_FOR_A_WHILE = -2;

  /** The heartbeat interval while partitions move. */
  private static final int BALANCING_INTERVAL_MS = 500;

  private final ConsumerGroup group;
  private final ConsumerProtocol protocol;
  private final NativeProtocol members;
  private final KafkaGroupRequest request;
  private final ConsumerHeartbeat heartbeat;

  ConsumerRequest(ConsumerGroup group, KafkaGroupRequest request) {
    this.group = group;
    this.protocol = new ConsumerProtocol(group);
    this.members = group.nativeProtocol();
    this.request = request;
    this.heartbeat = request.getConsumerHeartbeat();
  }

  static boolean joins(KafkaGroupRequest request) {
    return request.hasConsumerHeartbeat() && request.getGeneration() == JOINS;
  }

  /** The response to a request that changes nothing; null if it must go through the log. */
  @Nullable KafkaGroupResponse answerIfIdle() {
    MemberRecord member = protocol.find(request.getSender().getMemberId());
    if (request.hasJoin() || request.hasLeave() || joins(request) || member == null) {
      return null;
    }
    if (request.getSender().hasInstanceId()
        && !request.getSender().equals(member.getJoin().getKafka().getIdentity())) {
      return unknown(request.getSender()).response();
    }
    if (checkEpoch(member) != GroupCode.NONE) {
      return null;
    }
    if (!request.hasConsumerHeartbeat()) {
      return expectsOtherProtocol(member)
          ? GroupCode.INCONSISTENT_GROUP_PROTOCOL.response()
          : answerClassic(member);
    }
    boolean isIdle =
        updated(member.getJoin()).equals(member.getJoin())
            && !releases(member)
            && !advances(member);
    return isIdle ? answer(member, false).build() : null;
  }

  private boolean expectsOtherProtocol(MemberRecord member) {
    KafkaSync sync = request.getSync();
    return (sync.hasProtocolType() && !sync.getProtocolType().equals(KafkaGroup.CONSUMER))
        || (sync.hasProtocol() && !sync.getProtocol().equals(generationOf(member).getProtocol()));
  }

  /**
   * A field that is left out is unchanged, also when a member joins again. Applying a join keeps
   * nothing, so the leader adds those fields to its entry.
   */
  KafkaGroupRequest completed() {
    MemberRecord member = joins(request) ? protocol.find(request.getSender().getMemberId()) : null;
    if (member == null || ConsumerProtocol.isClassic(member)) {
      return request;
    }
    JoinGroup join = updated(member.getJoin());
    return request.toBuilder()
        .setConsumerHeartbeat(
            heartbeat.toBuilder()
                .setHasTopics(true)
                .clearTopics()
                .addAllTopics(join.getTopicsList())
                .setRegex(join.getKafka().getRegex())
                .setAssignor(join.getKafka().getAssignor())
                .setRack(join.getZone()))
        .build();
  }

  /** The member that this request would add or change, for its size. */
  JoinGroup join() {
    if (request.hasJoin()) {
      return ConsumerProtocol.joinOf(request.getJoin().getMember());
    }
    MemberRecord known = joins(request) ? null : protocol.find(request.getSender().getMemberId());
    return updated(
        known != null
            ? known.getJoin()
            : JoinGroup.newBuilder()
                .setMemberId(ConsumerProtocol.keyOf(request.getSender()))
                .setMemberName(heartbeat.getClientId())
                .setKafka(
                    KafkaConsumer.newBuilder()
                        .setIdentity(request.getSender())
                        .setClientHost(heartbeat.getClientHost()))
                .build());
  }

  KafkaGroupResponse apply(long index, long timeMs) {
    if (request.hasLeave()) {
      return leaveClassic(index);
    }
    if (request.hasJoin()) {
      return joinClassic(index, timeMs);
    }
    if (joins(request)) {
      return joinConsumer(index, timeMs);
    }
    MemberRecord member = protocol.find(request.getSender().getMemberId());
    if (member == null) {
      return unknown(request.getSender()).response();
    }
    if (request.hasConsumerHeartbeat() && request.getGeneration() < 0) {
      return leave(member, index);
    }
    GroupCode error = checkEpoch(member);
    if (error != GroupCode.NONE) {
      return error.response();
    }
    if (!request.hasConsumerHeartbeat()) {
      return answerClassic(member);
    }
    JoinGroup join = join();
    if (!join.equals(member.getJoin())) {
      members.join(join, index, member.getJoinTimeMs());
      protocol.raiseEpoch(index);
      return answer(current(member), false).setNeedsPlan(true).build();
    }
    boolean hasNews = reconcile(member, index);
    return answer(current(member), hasNews).build();
  }

  private GroupCode unknown(KafkaIdentity identity) {
    return identity.hasInstanceId() && members.member(identity.getInstanceId()) != null
        ? GroupCode.FENCED_INSTANCE_ID
        : GroupCode.UNKNOWN_MEMBER_ID;
  }

  /** The previous epoch repeats a heartbeat whose response was lost. */
  private GroupCode checkEpoch(MemberRecord member) {
    int epoch = request.getGeneration();
    if (ConsumerProtocol.isClassic(member) == request.hasConsumerHeartbeat()) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    if (!request.hasConsumerHeartbeat()) {
      return epoch == member.getKafkaEpoch() ? GroupCode.NONE : GroupCode.ILLEGAL_GENERATION;
    }
    boolean passes =
        epoch == member.getKafkaEpoch()
            || (epoch > 0
                && epoch == member.getPreviousKafkaEpoch()
                && heartbeat.hasOwned()
                && ownedAmong(partitionsOf(member)) == ownedCount());
    return passes && !member.getAway() ? GroupCode.NONE : GroupCode.FENCED_MEMBER_EPOCH;
  }

  private JoinGroup updated(JoinGroup before) {
    JoinGroup.Builder join = before.toBuilder();
    KafkaConsumer.Builder kafka = join.getKafkaBuilder();
    if (heartbeat.getHasTopics()) {
      join.clearTopics().addAllTopics(new TreeSet<>(heartbeat.getTopicsList()));
    }
    if (heartbeat.hasRegex()) {
      kafka.setRegex(heartbeat.getRegex());
      join.clearPrincipals()
          .addAllPrincipals(
              heartbeat.getRegex().isEmpty() ? List.of() : heartbeat.getPrincipalsList());
    }
    kafka.setAssignor(heartbeat.hasAssignor() ? heartbeat.getAssignor() : kafka.getAssignor());
    return join.setZone(heartbeat.hasRack() ? heartbeat.getRack() : before.getZone())
        .setRevokeTimeoutMs(
            heartbeat.hasRebalanceTimeoutMs()
                ? heartbeat.getRebalanceTimeoutMs()
                : before.getRevokeTimeoutMs())
        .build();
  }

  private KafkaGroupResponse joinConsumer(long index, long timeMs) {
    JoinGroup join = join();
    MemberRecord holder = members.member(join.getMemberId());
    if (holder != null
        && !isSender(holder)
        && !holder.getAway()
        && !ConsumerProtocol.isClassic(holder)) {
      return GroupCode.UNRELEASED_INSTANCE_ID.response();
    }
    members.join(join, index, timeMs);
    members.untell(join.getMemberId());
    protocol.raiseEpoch(index);
    members.tell(join.getMemberId(), protocol.epoch());
    return answer(Objects.requireNonNull(members.member(join.getMemberId())), true)
        .setNeedsPlan(true)
        .build();
  }

  private boolean isSender(MemberRecord member) {
    return member
        .getJoin()
        .getKafka()
        .getIdentity()
        .getMemberId()
        .equals(request.getSender().getMemberId());
  }

  private KafkaGroupResponse leave(MemberRecord member, long index) {
    String key = member.getJoin().getMemberId();
    boolean staysAway =
        request.getGeneration() == LEAVES_FOR_A_WHILE
            && member.getJoin().getKafka().getIdentity().hasInstanceId();
    if (staysAway) {
      members.untell(key);
      members.away(key, member.getMemberEpoch(), index);
    } else {
      members.remove(key, "left", index);
      protocol.raiseEpoch(index);
    }
    return KafkaGroupResponse.newBuilder()
        .setMemberId(request.getSender().getMemberId())
        .setGroup(
            KafkaGroupRecord.newBuilder().setGeneration(staysAway ? LEAVES_FOR_A_WHILE : LEAVES))
        .build();
  }

  /**
   * Releases what the member has given up, and moves it on if it may. Returns whether it did
   * either.
   */
  private boolean reconcile(MemberRecord member, long index) {
    String key = member.getJoin().getMemberId();
    boolean releases = releases(member);
    if (releases) {
      members.release(
          key,
          revoking(member).stream()
              .map(PartitionRecord::getPartitionSessionId)
              .collect(Collectors.toSet()),
          index);
    }
    boolean advances = advances(member);
    if (advances) {
      members.tell(key, protocol.epoch());
    }
    return releases || advances;
  }

  private boolean releases(MemberRecord member) {
    List<PartitionRecord> revoking = revoking(member);
    return !revoking.isEmpty()
        && (heartbeat.hasOwned() || request.hasJoin())
        && ownedAmong(revoking) == 0;
  }

  private boolean advances(MemberRecord member) {
    return revoking(member).isEmpty()
        && (member.getKafkaEpoch() < protocol.epoch()
            || partitionsOf(member).stream().anyMatch(partition -> partition.getToldEpoch() == 0));
  }

  private KafkaGroupResponse.Builder answer(MemberRecord member, boolean hasNews) {
    int intervalMs = group.heartbeatIntervalMs();
    KafkaGroupResponse.Builder response =
        KafkaGroupResponse.newBuilder()
            .setMemberId(request.getSender().getMemberId())
            .setGroup(KafkaGroupRecord.newBuilder().setGeneration(member.getKafkaEpoch()))
            .setHeartbeatIntervalMs(
                members.isBalancing() || member.getKafkaEpoch() < protocol.epoch()
                    ? Math.min(intervalMs, BALANCING_INTERVAL_MS)
                    : intervalMs);
    // Clients send all fields after an error, which may have swallowed a response.
    boolean isFull =
        heartbeat.hasRebalanceTimeoutMs()
            && (heartbeat.getHasTopics() || heartbeat.hasRegex())
            && heartbeat.hasOwned();
    boolean lacksSome =
        heartbeat.hasOwned() && ownedAmong(partitionsOf(member)) < partitionsOf(member).size();
    return hasNews
            || isFull
            || lacksSome
            || request.getGeneration() != member.getKafkaEpoch()
            || !revoking(member).isEmpty()
        ? response.setAssignment(protocol.assignmentOf(member))
        : response;
  }

  private KafkaGroupResponse joinClassic(long index, long timeMs) {
    KafkaIdentity sender = request.getSender();
    KafkaMemberRecord joining = request.getJoin().getMember();
    MemberRecord holder = members.member(ConsumerProtocol.keyOf(joining.getIdentity()));
    if (sender.getMemberId().isEmpty()
        && !sender.hasInstanceId()
        && request.getJoin().getCanRejoinWithId()) {
      return GroupCode.MEMBER_ID_REQUIRED.response(joining.getIdentity().getMemberId());
    }
    if (!sender.getMemberId().isEmpty()
        && sender.hasInstanceId()
        && (holder == null || !isSender(holder))) {
      return unknown(sender).response();
    }
    if (holder != null && !ConsumerProtocol.isClassic(holder) && !holder.getAway()) {
      return GroupCode.FENCED_INSTANCE_ID.response();
    }
    JoinGroup join = join();
    boolean isNew = holder == null || !isSender(holder);
    boolean isChanged =
        holder == null || isNew || !holder.getJoin().getTopicsList().equals(join.getTopicsList());
    members.join(join, index, timeMs);
    if (isNew) {
      members.untell(join.getMemberId());
    }
    if (isChanged) {
      protocol.raiseEpoch(index);
    }
    MemberRecord member = members.member(join.getMemberId());
    if (member == null) {
      // It has replaced the last member of the other kind, so the group is classic again.
      return GroupCode.REBALANCE_IN_PROGRESS.response(joining.getIdentity().getMemberId());
    }
    boolean _ = reconcile(member, index);
    return KafkaGroupResponse.newBuilder()
        .setMemberId(joining.getIdentity().getMemberId())
        .setGroup(generationOf(current(member)))
        .build();
  }

  private KafkaGroupResponse answerClassic(MemberRecord member) {
    if (request.hasSync()) {
      return KafkaGroupResponse.newBuilder()
          .setGroup(generationOf(member))
          .setAssignment(protocol.assignmentOf(member))
          .build();
    }
    return (advances(member) || !revoking(member).isEmpty()
            ? GroupCode.REBALANCE_IN_PROGRESS
            : GroupCode.NONE)
        .response();
  }

  /** It names no leader, so no member computes an assignment. */
  private static KafkaGroupRecord generationOf(MemberRecord member) {
    return KafkaGroupRecord.newBuilder()
        .setGeneration(member.getKafkaEpoch())
        .setProtocolType(KafkaGroup.CONSUMER)
        .setProtocol(member.getJoin().getKafka().getClassic().getProtocols(0).getName())
        .setIsConsumer(true)
        .build();
  }

  private KafkaGroupResponse leaveClassic(long index) {
    KafkaGroupResponse.Builder response = KafkaGroupResponse.newBuilder();
    for (KafkaIdentity identity : request.getLeave().getMembersList()) {
      MemberRecord member =
          identity.getMemberId().isEmpty()
              ? members.member(ConsumerProtocol.keyOf(identity))
              : protocol.find(identity.getMemberId());
      if (member != null) {
        members.remove(member.getJoin().getMemberId(), "left", index);
      }
      response.addItemErrors((member == null ? unknown(identity) : GroupCode.NONE).number());
    }
    if (group.revision() == index) {
      protocol.raiseEpoch(index);
    }
    return response.build();
  }

  private MemberRecord current(MemberRecord member) {
    return Objects.requireNonNull(members.member(member.getJoin().getMemberId()));
  }

  private List<PartitionRecord> partitionsOf(MemberRecord member) {
    return members.partitionsOf(member.getJoin().getMemberId());
  }

  private List<PartitionRecord> revoking(MemberRecord member) {
    return members.isBalancing()
        ? partitionsOf(member).stream().filter(NativeProtocol::isRevoking).toList()
        : List.of();
  }

  private List<KafkaPartitions> owned() {
    return request.hasJoin()
        ? request.getJoin().getOwnedList()
        : heartbeat.getOwned().getTopicsList();
  }

  private long ownedCount() {
    return owned().stream().mapToLong(KafkaPartitions::getPartitionsCount).sum();
  }

  /**
   * How many of these partitions the sender says that it owns. Classic members name their topics.
   */
  private long ownedAmong(List<PartitionRecord> partitions) {
    Map<String, Set<Integer>> byTopic = new HashMap<>();
    owned()
        .forEach(topic ->
            byTopic
                .computeIfAbsent(
                    request.hasJoin() ? topic.getTopic() : Long.toString(topic.getTopicId()),
                    name -> new HashSet<>())
                .addAll(topic.getPartitionsList()));
    return partitions.stream()
        .map(PartitionRecord::getSource)
        .filter(source ->
            byTopic
                .getOrDefault(
                    request.hasJoin() ? source.getTopic() : Long.toString(source.getTopicId()),
                    Set.of())
                .contains(source.getPartition()))
        .count();
  }
}
