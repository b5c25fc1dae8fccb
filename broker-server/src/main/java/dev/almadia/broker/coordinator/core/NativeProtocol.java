// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.DepartedMember;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.TopicTargets;
import dev.almadia.v1.RevokeReason;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The members of a consumer group that its coordinator assigns partitions to, and those partitions.
 * They use gRPC, or {@link ConsumerProtocol} speaks for them. Shard thread only.
 *
 * <p>A partition is in one of three states. Only {@link #put} stores one.
 *
 * <pre>
 * free      no owner and no session; only the committed offset is kept
 * owned     the owner is also the next owner
 * revoking  the next owner is another member, or none; the owner must release it
 * </pre>
 *
 * <p>A partition gets a new session id whenever it is given to a member, even to its last owner. A
 * commit with an old id therefore always fails; see {@link #checkOwner}.
 */
final class NativeProtocol implements GroupProtocol {
  private final GroupOffsets offsets;

  /** Receives the log index of each change. */
  private final LongConsumer changed;

  /** The owner fields of the partitions that have an owner. */
  private final NavigableMap<PartitionKey, PartitionRecord> owned = new TreeMap<>();

  /** The checkpoint bytes of the members and the owner fields. */
  private long bytes;

  private long memberObjectBytes;

  private final LongSupplier sessionIds;

  /** Current members by id, including those that are away. */
  private final NavigableMap<String, MemberRecord> members = new TreeMap<>();

  /** Index of partitions by owner; holds no empty sets. */
  private final Map<String, NavigableSet<PartitionKey>> partitionsByMember = new HashMap<>();

  /** Recently removed members with the cause, oldest first; bounded. */
  private final Deque<DepartedMember> departed = new ArrayDeque<>();

  /** Number of partitions whose next owner differs from their owner. */
  private int revokingCount;

  /** Log index of the last change of members or subscriptions; an assignment must match it. */
  private long membersRevision;

  /** Metadata revision of the last assignment; never decreases. */
  private long assignedMetadataRevision;

  NativeProtocol(GroupOffsets offsets, LongSupplier sessionIds, LongConsumer changed) {
    this.offsets = offsets;
    this.sessionIds = sessionIds;
    this.changed = changed;
  }

  /** Takes the members and owners of a checkpoint, after the offsets were restored. */
  void restore(GroupRecord kept) {
    membersRevision = kept.getMembersRevision();
    assignedMetadataRevision = kept.getAssignedMetadataRevision();
    departed.addAll(kept.getDepartedList());
    kept.getMembersList().forEach(this::putMember);
    kept.getPartitionsList().stream()
        .filter(
            partition -> !partition.getMemberId().isEmpty() || !GroupOffsets.isStored(partition))
        .forEach(partition ->
            put(
                withOwner(
                    PartitionRecord.newBuilder().setSource(partition.getSource()).build(),
                    partition)));
  }

  /** Adds its state to a checkpoint, except the owners. */
  GroupRecord.Builder addTo(GroupRecord.Builder group) {
    return group
        .setMembersRevision(membersRevision)
        .setAssignedMetadataRevision(assignedMetadataRevision)
        .addAllDeparted(departed)
        .addAllMembers(members.values());
  }

  /** Returns a partition's record with the owner fields of another one. */
  static PartitionRecord withOwner(PartitionRecord record, PartitionRecord owner) {
    return record.toBuilder()
        .setMemberId(owner.getMemberId())
        .setNextMemberId(owner.getNextMemberId())
        .setPartitionSessionId(owner.getPartitionSessionId())
        .setReasonValue(owner.getReasonValue())
        .setToldEpoch(owner.getToldEpoch())
        .build();
  }

  @Override
  public int memberCount() {
    return members.size();
  }

  @Override
  public boolean admits(GroupCommand command) {
    return true;
  }

  @Override
  public GroupCode checkClassicJoin() {
    return members.isEmpty() ? GroupCode.NONE : GroupCode.INCONSISTENT_GROUP_PROTOCOL;
  }

  /** A Kafka client without a generation may commit for a group without members. */
  @Override
  public GroupCode checkKafkaCommit(KafkaGroupChange change) {
    return change.getGeneration() < 0 && members.isEmpty()
        ? GroupCode.NONE
        : GroupCode.UNKNOWN_MEMBER_ID;
  }

  @Override
  public Predicate<GroupSource> readPartitions() {
    return source -> owned.containsKey(PartitionKey.of(source));
  }

  @Override
  public long bytes() {
    return bytes + departed.stream().mapToLong(CheckpointBytes::ofRecord).sum();
  }

  /**
   * Fences a commit unless it has the partition's owner and session. A free partition has neither.
   */
  Decision<Ok> checkOwner(String group, String memberId, OffsetToCommit offset) {
    PartitionRecord partition = ownerOf(offset.getSource());
    String ownerId = partition.getMemberId();
    long sessionId = partition.getPartitionSessionId();
    return ownerId.equals(memberId) && sessionId == offset.getPartitionSessionId()
        ? Decision.ok()
        : Decision.refuse(GroupErrors.commitStale(group, offset.getSource(), memberId, ownerId));
  }

  /** The owner fields of a partition; null if it is free. */
  @Nullable PartitionRecord owner(PartitionKey key) {
    return owned.get(key);
  }

  /** The owner fields of all owned partitions, by topic id and number. */
  Collection<PartitionRecord> owners() {
    return Collections.unmodifiableCollection(owned.values());
  }

  long heapBytes() {
    return bytes()
        + memberObjectBytes
        + (long) HeapBytes.OWNER * owned.size()
        + (long) HeapBytes.UNCOMMITTED * offsets.uncommittedCount()
        + (long) HeapBytes.HISTORY * departed.size();
  }

  boolean isBalancing() {
    return revokingCount > 0;
  }

  /** Partitions that their owners must release. Cheap if there are none. */
  List<PartitionRecord> revoking() {
    return isBalancing()
        ? owned.values().stream().filter(NativeProtocol::isRevoking).toList()
        : List.of();
  }

  /** The owner fields of a member's partitions, by topic id and number. */
  List<PartitionRecord> partitionsOf(String memberId) {
    return partitionsByMember.getOrDefault(memberId, Collections.emptyNavigableSet()).stream()
        .map(owned::get)
        .toList();
  }

  /** Gives an owned partition a new session id, so that commits in flight fail. */
  void renewSession(PartitionKey key) {
    PartitionRecord partition = owned.get(key);
    if (partition != null) {
      put(partition.toBuilder().setPartitionSessionId(sessionIds.getAsLong()).build());
    }
  }

  /** Takes a partition from its owner at once. */
  void free(GroupSource source) {
    put(PartitionRecord.newBuilder().setSource(source).build());
  }

  long membersRevision() {
    return membersRevision;
  }

  long assignedMetadataRevision() {
    return assignedMetadataRevision;
  }

  /** Returns the members, sorted by id. */
  Collection<MemberRecord> members() {
    return Collections.unmodifiableCollection(members.values());
  }

  @Nullable MemberRecord member(String memberId) {
    return members.get(memberId);
  }

  /** The reason why this member epoch is fenced; null if it is current. */
  @Nullable String fencingCause(String memberId, long memberEpoch) {
    MemberRecord member = members.get(memberId);
    if (member != null) {
      return member.getMemberEpoch() == memberEpoch ? null : "replaced";
    }
    for (DepartedMember gone : departed) {
      if (gone.getMemberId().equals(memberId) && gone.getMemberEpoch() >= memberEpoch) {
        return gone.getMemberEpoch() == memberEpoch ? gone.getCause() : "replaced";
      }
    }
    return "expired";
  }

  /** Adds a member. A member that rejoins keeps its partitions. */
  void join(JoinGroup join, long index, long timeMs) {
    MemberRecord before = members.get(join.getMemberId());
    if (before == null || !Subscription.of(before.getJoin()).equals(Subscription.of(join))) {
      membersRevision = index;
    }
    MemberRecord.Builder member =
        before == null ? MemberRecord.newBuilder() : before.toBuilder().clearAway();
    putMember(member.setJoin(join).setMemberEpoch(index).setJoinTimeMs(timeMs).build());
    changed.accept(index);
  }

  /** Whether the members are Kafka's. */
  boolean hasConsumers() {
    return !members.isEmpty() && members.firstEntry().getValue().getJoin().hasKafka();
  }

  /** Moves a Kafka member to an epoch, in which it is told of its new partitions. */
  void tell(String memberId, int epoch) {
    MemberRecord member = Objects.requireNonNull(members.get(memberId));
    if (member.getKafkaEpoch() != epoch) {
      putMember(
          member.toBuilder()
              .setPreviousKafkaEpoch(member.getKafkaEpoch())
              .setKafkaEpoch(epoch)
              .build());
    }
    partitionsOf(memberId).stream()
        .filter(partition -> partition.getToldEpoch() == 0)
        .forEach(partition -> put(partition.toBuilder().setToldEpoch(epoch).build()));
  }

  /**
   * Notes that a Kafka member has stopped reading. It keeps the partitions that are not to move.
   */
  void untell(String memberId) {
    partitionsOf(memberId).forEach(partition -> give(partition, partition.getNextMemberId()));
  }

  /** Gives a free partition to a member. */
  void grant(GroupSource source, String memberId) {
    if (!owned.containsKey(PartitionKey.of(source))) {
      give(ownerOf(source), memberId);
    }
  }

  private void putMember(MemberRecord member) {
    MemberRecord before = members.put(member.getJoin().getMemberId(), member);
    bytes += CheckpointBytes.ofRecord(member) - CheckpointBytes.ofRecord(before);
    memberObjectBytes +=
        HeapBytes.ofObjects(member.getJoin())
            - (before == null ? 0 : HeapBytes.ofObjects(before.getJoin()));
  }

  /** Marks a member as unreachable. It keeps its partitions. */
  void away(String memberId, long memberEpoch, long index) {
    MemberRecord member = members.get(memberId);
    if (member != null && member.getMemberEpoch() == memberEpoch && !member.getAway()) {
      putMember(member.toBuilder().setAway(true).build());
      changed.accept(index);
    }
  }

  /** Whether the member's stream broke, or its broker was silent for too long. */
  boolean isAway(String memberId) {
    MemberRecord member = members.get(memberId);
    return member != null && member.getAway();
  }

  /** Removes a member and passes its partitions on. Ignores an unknown member. */
  void remove(String memberId, String cause, long index) {
    MemberRecord member = members.remove(memberId);
    if (member == null) {
      return;
    }
    bytes -= CheckpointBytes.ofRecord(member);
    memberObjectBytes -= HeapBytes.ofObjects(member.getJoin());
    departed.add(
        DepartedMember.newBuilder()
            .setMemberId(memberId)
            .setMemberEpoch(member.getMemberEpoch())
            .setCause(cause)
            .build());
    if (departed.size() > FrozenLimits.DEPARTED_MEMBERS_MAX) {
      departed.remove();
    }
    partitionsOf(memberId).forEach(partition -> give(partition, partition.getNextMemberId()));
    if (revokingCount > 0) {
      clearNextOwner(memberId);
    }
    membersRevision = index;
    changed.accept(index);
  }

  /** Cancels the moves to a member. The owners still release, because they were already told to. */
  private void clearNextOwner(String memberId) {
    for (PartitionRecord partition : List.copyOf(owned.values())) {
      if (partition.getNextMemberId().equals(memberId)) {
        put(partition.toBuilder().clearNextMemberId().build());
      }
    }
  }

  /** Applies an assignment, unless it was planned for other members or from older metadata. */
  void assign(AssignPartitions assignment, long index) {
    if (assignment.getMembersRevision() != membersRevision
        || assignment.getMetadataRevision() < assignedMetadataRevision) {
      return;
    }
    assignedMetadataRevision = assignment.getMetadataRevision();
    boolean isChanged = false;
    Map<Long, Integer> partitionCounts = new HashMap<>();
    for (TopicTargets topic : assignment.getTopicsList()) {
      partitionCounts.put(topic.getTopicId(), topic.getMembersCount());
      for (int number = 0; number < topic.getMembersCount(); number++) {
        isChanged |=
            setNextOwner(ownerOf(sourceOf(topic, number)), memberAt(assignment, topic, number));
      }
    }
    for (PartitionRecord partition : List.copyOf(owned.values())) {
      GroupSource source = partition.getSource();
      if (source.getPartition() >= partitionCounts.getOrDefault(source.getTopicId(), 0)) {
        isChanged |= setNextOwner(partition, "");
      }
    }
    if (isChanged) {
      changed.accept(index);
    }
  }

  private static String memberAt(AssignPartitions assignment, TopicTargets topic, int number) {
    int member = topic.getMembers(number);
    return member <= 0 || member > assignment.getMemberIdsCount()
        ? ""
        : assignment.getMemberIds(member - 1);
  }

  /** Sets a partition's next owner. Returns whether anything changed. */
  private boolean setNextOwner(PartitionRecord partition, String memberId) {
    String nextId = members.containsKey(memberId) ? memberId : "";
    String ownerId = partition.getMemberId();
    if (ownerId.isEmpty()) {
      return !nextId.isEmpty() && give(partition, nextId);
    }
    if (hasConsumers() && partition.getToldEpoch() == 0 && !ownerId.equals(nextId)) {
      // Its owner does not know of it, and so would never release it.
      return give(partition, nextId);
    }
    RevokeReason reason =
        ownerId.equals(nextId)
            ? RevokeReason.REVOKE_REASON_UNSPECIFIED
            : nextId.isEmpty()
                ? RevokeReason.REVOKE_REASON_UNSUBSCRIBED
                : RevokeReason.REVOKE_REASON_BALANCE;
    if (partition.getNextMemberId().equals(nextId) && partition.getReason() == reason) {
      return false;
    }
    put(partition.toBuilder().setNextMemberId(nextId).setReason(reason).build());
    return true;
  }

  /**
   * Passes released partitions to their next owners. Ignores those that the member does not own.
   */
  void release(String memberId, Collection<Long> released, long index) {
    for (PartitionRecord partition : partitionsOf(memberId)) {
      if (released.contains(partition.getPartitionSessionId())) {
        give(partition, partition.getNextMemberId());
        changed.accept(index);
      }
    }
  }

  /** Gives a partition to a member under a new session id; it is free if that member is gone. */
  private boolean give(PartitionRecord partition, String memberId) {
    PartitionRecord.Builder given = partition.toBuilder().clearReason().clearToldEpoch();
    if (members.containsKey(memberId)) {
      given
          .setMemberId(memberId)
          .setNextMemberId(memberId)
          .setPartitionSessionId(sessionIds.getAsLong());
    } else {
      given.clearMemberId().clearNextMemberId().clearPartitionSessionId();
    }
    put(given.build());
    return true;
  }

  private void own(String memberId, PartitionKey key) {
    if (!memberId.isEmpty()) {
      partitionsByMember.computeIfAbsent(memberId, _ -> new TreeSet<>()).add(key);
    }
  }

  private void disown(String memberId, PartitionKey key) {
    NavigableSet<PartitionKey> its = partitionsByMember.get(memberId);
    if (its != null && its.remove(key) && its.isEmpty()) {
      partitionsByMember.remove(memberId);
    }
  }

  /** Whether the owner must release the partition. */
  static boolean isRevoking(PartitionRecord partition) {
    return !partition.getMemberId().equals(partition.getNextMemberId());
  }

  private PartitionRecord ownerOf(GroupSource source) {
    PartitionRecord known = owned.get(PartitionKey.of(source));
    return known != null ? known : PartitionRecord.newBuilder().setSource(source).build();
  }

  private static GroupSource sourceOf(TopicTargets topic, int number) {
    return GroupSource.newBuilder()
        .setTopicId(topic.getTopicId())
        .setTopic(topic.getTopic())
        .setPartition(number)
        .build();
  }

  /**
   * Stores the owner fields of a partition. A free partition stays in the group only with a
   * committed offset.
   */
  private void put(PartitionRecord partition) {
    PartitionKey key = PartitionKey.of(partition.getSource());
    String ownerId = partition.getMemberId();
    PartitionRecord before = ownerId.isEmpty() ? owned.remove(key) : owned.put(key, partition);
    bytes += CheckpointBytes.ofOwner(partition) - CheckpointBytes.ofOwner(before);
    revokingCount += isRevoking(partition) ? 1 : 0;
    revokingCount -= before != null && isRevoking(before) ? 1 : 0;
    String ownerBefore = before == null ? "" : before.getMemberId();
    if (!ownerId.equals(ownerBefore)) {
      disown(ownerBefore, key);
      own(ownerId, key);
    }
    PartitionRecord known = offsets.get(key);
    if (known == null && !ownerId.isEmpty()) {
      offsets.put(offsets.recordOf(partition.getSource()));
    } else if (known != null && ownerId.isEmpty() && !GroupOffsets.isStored(known)) {
      offsets.remove(key);
    }
  }
}
