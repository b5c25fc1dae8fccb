// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaGroup;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaAssignment;
import dev.almadia.internal.v1.KafkaConsumer;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaIdentity;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.KafkaProtocol;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The members of a group under Kafka's consumer protocol (KIP-848). {@link NativeProtocol} keeps
 * them and their partitions. The group's epoch continues the classic generations. Shard thread
 * only.
 */
record ConsumerProtocol(ConsumerGroup group) implements GroupProtocol {
  /** The id under which the group keeps a member. The next instance of a static one inherits it. */
  static String keyOf(KafkaIdentity identity) {
    return identity.hasInstanceId() ? identity.getInstanceId() : identity.getMemberId();
  }

  static boolean isClassic(MemberRecord member) {
    return member.getJoin().getKafka().hasClassic();
  }

  /** The fields of a member that speaks the classic protocol. */
  static JoinGroup joinOf(KafkaMemberRecord classic) {
    return JoinGroup.newBuilder()
        .setMemberId(keyOf(classic.getIdentity()))
        .setMemberName(classic.getClientId())
        .addAllTopics(new TreeSet<>(classic.getProtocols(0).getTopicsList()))
        .setRevokeTimeoutMs(classic.getRebalanceTimeoutMs())
        .setKafka(
            KafkaConsumer.newBuilder()
                .setIdentity(classic.getIdentity())
                .setClientHost(classic.getClientHost())
                .setClassic(classic.toBuilder().clearAssignment()))
        .build();
  }

  private NativeProtocol members() {
    return group.nativeProtocol();
  }

  int epoch() {
    return group.classic().generation().getGeneration();
  }

  /** Whether a member is away, or has not taken the group's epoch yet. */
  boolean hasMembersBehind() {
    return members().members().stream()
        .anyMatch(member -> member.getAway() || member.getKafkaEpoch() != epoch());
  }

  /** The member with this Kafka member id; null if there is none. */
  @Nullable MemberRecord find(String memberId) {
    MemberRecord dynamic = members().member(memberId);
    Stream<MemberRecord> candidates =
        dynamic == null ? members().members().stream() : Stream.of(dynamic);
    return candidates
        .filter(member -> member.getJoin().getKafka().getIdentity().getMemberId().equals(memberId))
        .findAny()
        .orElse(null);
  }

  /** The partitions that a member was told of and may keep. */
  KafkaAssignment assignmentOf(MemberRecord member) {
    return toldOf(member, partition -> !NativeProtocol.isRevoking(partition));
  }

  private KafkaAssignment toldOf(MemberRecord member, Predicate<PartitionRecord> counts) {
    Map<Long, KafkaPartitions.Builder> topics = new TreeMap<>();
    for (PartitionRecord partition : members().partitionsOf(member.getJoin().getMemberId())) {
      GroupSource source = partition.getSource();
      if (partition.getToldEpoch() > 0 && counts.test(partition)) {
        topics
            .computeIfAbsent(
                source.getTopicId(),
                id -> KafkaPartitions.newBuilder().setTopicId(id).setTopic(source.getTopic()))
            .addPartitions(source.getPartition());
      }
    }
    KafkaAssignment.Builder assignment = KafkaAssignment.newBuilder();
    topics.values().forEach(assignment::addTopics);
    return assignment.build();
  }

  /** Takes over the members of a classic generation, with their last assignments. */
  void convert(KafkaGroupRecord generation, long index, long timeMs) {
    for (KafkaMemberRecord member : generation.getMembersList()) {
      String key = keyOf(member.getIdentity());
      members().join(joinOf(member), index, timeMs);
      for (KafkaPartitions topic : member.getAssignment().getTopicsList()) {
        topic
            .getPartitionsList()
            .forEach(number ->
                members()
                    .grant(
                        GroupSource.newBuilder()
                            .setTopicId(topic.getTopicId())
                            .setTopic(topic.getTopic())
                            .setPartition(number)
                            .build(),
                        key));
      }
      members().tell(key, Math.max(1, generation.getGeneration()));
    }
    store(Math.max(1, Math.max(epoch(), generation.getGeneration())), index);
  }

  /**
   * Raises the epoch after a change of members or of the plan. Classic members that are left alone
   * rebalance. Until then they keep their epoch and their partitions, also if the group is
   * converted again.
   */
  void raiseEpoch(long index) {
    List<MemberRecord> all = List.copyOf(members().members());
    if (all.isEmpty() || !all.stream().allMatch(ConsumerProtocol::isClassic)) {
      store(epoch() + 1, index);
      return;
    }
    String protocol =
        commonProtocols(all.get(0).getJoin().getKafka().getClassic()).stream()
            .findFirst()
            .orElseThrow();
    KafkaGroupRecord.Builder generation =
        KafkaGroupRecord.newBuilder()
            .setState(KafkaGroupState.KAFKA_GROUP_STATE_JOINING)
            .setGeneration(epoch())
            .setProtocolType(KafkaGroup.CONSUMER)
            .setProtocol(protocol);
    all.forEach(member ->
        generation.addMembers(
            member.getJoin().getKafka().getClassic().toBuilder()
                .setAssignment(toldOf(member, partition -> true))));
    all.forEach(member -> members().remove(member.getJoin().getMemberId(), "left", index));
    group.store(generation.build(), index);
  }

  private void store(int epoch, long index) {
    group.store(
        KafkaGroupRecord.newBuilder()
            .setState(
                memberCount() == 0
                    ? KafkaGroupState.KAFKA_GROUP_STATE_EMPTY
                    : KafkaGroupState.KAFKA_GROUP_STATE_STABLE)
            .setGeneration(epoch)
            .setProtocolType(KafkaGroup.CONSUMER)
            .setIsConsumer(true)
            .build(),
        index);
  }

  /** The protocols of a classic member that all other classic members support too. */
  List<String> commonProtocols(KafkaMemberRecord classic) {
    List<String> common = new ArrayList<>(namesOf(classic));
    members().members().stream()
        .filter(ConsumerProtocol::isClassic)
        .forEach(other -> common.retainAll(namesOf(other.getJoin().getKafka().getClassic())));
    return common;
  }

  private static List<String> namesOf(KafkaMemberRecord classic) {
    return classic.getProtocolsList().stream().map(KafkaProtocol::getName).toList();
  }

  @Override
  public int memberCount() {
    return members().memberCount();
  }

  @Override
  public boolean admits(GroupCommand command) {
    return !(command.hasJoin()
        || command.hasCommit()
        || command.hasReset()
        || command.getPause().getUntilMs() != 0);
  }

  /** A classic group that lost the race for its first member; the next join comes here. */
  @Override
  public GroupCode checkClassicJoin() {
    return GroupCode.REBALANCE_IN_PROGRESS;
  }

  /** An older epoch passes for the partitions that the member has held since then (KIP-1251). */
  @Override
  public GroupCode checkKafkaCommit(KafkaGroupChange change) {
    MemberRecord member = find(change.getMemberId());
    if (member == null) {
      return GroupCode.UNKNOWN_MEMBER_ID;
    }
    int epoch = change.getGeneration();
    boolean passes =
        epoch == member.getKafkaEpoch()
            || (epoch < member.getKafkaEpoch()
                && !isClassic(member)
                && (change.hasHold() ? change.getHold() : change.getCommit())
                    .getOffsetsList().stream()
                        .allMatch(offset -> holdsSince(member, offset, epoch)));
    if (passes && !member.getAway()) {
      return GroupCode.NONE;
    }
    return isClassic(member) ? GroupCode.ILLEGAL_GENERATION : GroupCode.STALE_MEMBER_EPOCH;
  }

  private boolean holdsSince(MemberRecord member, KafkaOffset offset, int epoch) {
    PartitionRecord partition =
        members().owner(new PartitionKey(offset.getTopicId(), offset.getPartition()));
    return partition != null
        && partition.getMemberId().equals(member.getJoin().getMemberId())
        && partition.getToldEpoch() > 0
        && partition.getToldEpoch() <= epoch;
  }

  @Override
  public Predicate<GroupSource> readPartitions() {
    Set<String> topics = new HashSet<>();
    members().members().forEach(member -> topics.addAll(member.getJoin().getTopicsList()));
    members().owners().forEach(partition -> topics.add(partition.getSource().getTopic()));
    return source -> topics.contains(source.getTopic());
  }

  @Override
  public long bytes() {
    return members().bytes();
  }
}
