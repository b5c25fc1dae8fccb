// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.DepartedMember;
import dev.almadia.internal.v1.DoneReset;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaMemberRecord;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.TopicTargets;
import dev.almadia.v1.RevokeReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one consumer group. Shard thread only.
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
 * commit with an old id therefore always fails.
 */
final class ConsumerGroup {
  private final String name;
  private final LongSupplier sessionIds;

  /** Current members by id, including those that are away. */
  private final NavigableMap<String, MemberRecord> members = new TreeMap<>();

  /** Partitions that have an owner or a committed offset. */
  private final NavigableMap<PartitionKey, PartitionRecord> partitions = new TreeMap<>();

  /** Index of partitions by owner; holds no empty sets. */
  private final Map<String, NavigableSet<PartitionKey>> partitionsByMember = new HashMap<>();

  /** Recently removed members with the cause, oldest first; bounded. */
  private final Deque<DepartedMember> departed = new ArrayDeque<>();

  /** Request ids of recent resets, oldest first; bounded by count and age. */
  private final Deque<DoneReset> resets = new ArrayDeque<>();

  /** The last generation of Kafka members. Either it or {@link #members} is empty. */
  private KafkaGroupRecord kafka = KafkaGroupRecord.getDefaultInstance();

  /** The checkpoint bytes of the name, the members, the partitions and the Kafka generation. */
  private long bytes;

  /** The part of those bytes that the records of Kafka members take. */
  private long kafkaMemberBytes;

  /** Number of partitions whose next owner differs from their owner. */
  private int revokingCount;

  /** Log index of the last change other than a commit. */
  private long revision;

  /** Log index of the last change of members or subscriptions; an assignment must match it. */
  private long membersRevision;

  /** Metadata revision of the last assignment; never decreases. */
  private long assignedMetadataRevision;

  /** End of the pause, milliseconds since 1970; 0 if not paused, Long.MAX_VALUE if endless. */
  private long pausedUntilMs;

  /** Creation time, milliseconds since 1970. */
  private final long createTimeMs;

  /** Metadata revision at the group's creation. */
  private final long metadataRevision;

  /**
   * Creates an empty group.
   *
   * @param revision index of the command that creates it
   * @param sessionIds supplies unique partition session ids
   */
  ConsumerGroup(
      String name,
      long revision,
      long createTimeMs,
      long metadataRevision,
      LongSupplier sessionIds) {
    this.name = name;
    this.revision = revision;
    this.createTimeMs = createTimeMs;
    this.metadataRevision = metadataRevision;
    this.sessionIds = sessionIds;
    bytes = CheckpointBytes.ofGroup(name) + CheckpointBytes.ofGeneration(kafka);
  }

  /** Restores a group from a checkpoint. */
  ConsumerGroup(GroupRecord kept, LongSupplier sessionIds) {
    this(
        kept.getGroup(),
        kept.getRevision(),
        kept.getCreateTimeMs(),
        kept.getMetadataRevision(),
        sessionIds);
    membersRevision = kept.getMembersRevision();
    assignedMetadataRevision = kept.getAssignedMetadataRevision();
    pausedUntilMs = kept.getPausedUntilMs();
    setKafka(kept.getKafka());
    departed.addAll(kept.getDepartedList());
    resets.addAll(kept.getResetsList());
    kept.getMembersList().forEach(this::putMember);
    kept.getPartitionsList().forEach(this::put);
  }

  String name() {
    return name;
  }

  /** Index of the last command that changed the group; commits do not count. */
  long revision() {
    return revision;
  }

  long membersRevision() {
    return membersRevision;
  }

  long metadataRevision() {
    return metadataRevision;
  }

  long assignedMetadataRevision() {
    return assignedMetadataRevision;
  }

  /** Milliseconds since 1970, 0 if it is not paused. */
  long pausedUntilMs() {
    return pausedUntilMs;
  }

  boolean isEmpty() {
    return memberCount() == 0 && partitions.isEmpty();
  }

  /** Members of either kind. */
  int memberCount() {
    return members.size() + kafka.getMembersCount();
  }

  KafkaGroupRecord kafka() {
    return kafka;
  }

  boolean hasKafkaMembers() {
    return kafka.getMembersCount() > 0;
  }

  /** Whether Kafka members have used it, and neither members nor offsets are left. */
  boolean isAbandoned() {
    return kafka.getGeneration() > 0 && isEmpty() && pausedUntilMs == 0;
  }

  void store(KafkaGroupRecord generation, long index) {
    setKafka(generation);
    revision = index;
  }

  private void setKafka(KafkaGroupRecord generation) {
    bytes += CheckpointBytes.ofGeneration(generation) - CheckpointBytes.ofGeneration(kafka);
    kafkaMemberBytes =
        generation.getMembersList().stream().mapToLong(KafkaMemberRecord::getSerializedSize).sum();
    kafka = generation;
  }

  /** An upper bound of its size in a checkpoint. It walks only the two short histories. */
  long bytes() {
    long total = bytes;
    for (DepartedMember gone : departed) {
      total += CheckpointBytes.ofRecord(gone);
    }
    for (DoneReset reset : resets) {
      total += CheckpointBytes.ofRecord(reset);
    }
    return total;
  }

  long kafkaMemberBytes() {
    return kafkaMemberBytes;
  }

  /** Replaces the offset of a free partition. A record without an offset deletes it. */
  void replaceOffset(PartitionRecord partition, long index) {
    put(partition);
    if (!partition.hasCommittedOffset()) {
      revision = index;
    }
  }

  int partitionCount() {
    return partitions.size();
  }

  /** By id. */
  Collection<MemberRecord> members() {
    return Collections.unmodifiableCollection(members.values());
  }

  /** By topic id and number. */
  Collection<PartitionRecord> partitions() {
    return Collections.unmodifiableCollection(partitions.values());
  }

  /** Partitions that their owners must release. Cheap if there are none. */
  List<PartitionRecord> revoking() {
    return revokingCount == 0
        ? List.of()
        : partitions.values().stream().filter(ConsumerGroup::isRevoking).toList();
  }

  @Nullable MemberRecord member(String memberId) {
    return members.get(memberId);
  }

  @Nullable PartitionRecord partition(PartitionKey key) {
    return partitions.get(key);
  }

  /** The member's partitions, sorted by topic id and number. */
  List<PartitionRecord> partitionsOf(String memberId) {
    List<PartitionRecord> its = new ArrayList<>();
    for (PartitionKey key :
        partitionsByMember.getOrDefault(memberId, Collections.emptyNavigableSet())) {
      PartitionRecord partition = partitions.get(key);
      if (partition != null) {
        its.add(partition);
      }
    }
    return its;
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
    putMember(
        MemberRecord.newBuilder()
            .setJoin(join)
            .setMemberEpoch(index)
            .setJoinTimeMs(timeMs)
            .build());
    revision = index;
  }

  private void putMember(MemberRecord member) {
    MemberRecord before = members.put(member.getJoin().getMemberId(), member);
    bytes += CheckpointBytes.ofRecord(member) - CheckpointBytes.ofRecord(before);
  }

  /** Marks a member as unreachable. It keeps its partitions. */
  void away(String memberId, long memberEpoch, long index) {
    MemberRecord member = members.get(memberId);
    if (member != null && member.getMemberEpoch() == memberEpoch && !member.getAway()) {
      putMember(member.toBuilder().setAway(true).build());
      revision = index;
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
    revision = index;
  }

  /** Cancels the moves to a member. The owners still release, because they were already told to. */
  private void clearNextOwner(String memberId) {
    for (PartitionRecord partition : List.copyOf(partitions.values())) {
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
        isChanged |= setNextOwner(partitionAt(topic, number), memberAt(assignment, topic, number));
      }
    }
    for (PartitionRecord partition : List.copyOf(partitions.values())) {
      GroupSource source = partition.getSource();
      if (source.getPartition() >= partitionCounts.getOrDefault(source.getTopicId(), 0)) {
        isChanged |= setNextOwner(partition, "");
      }
    }
    if (isChanged) {
      revision = index;
    }
  }

  private static String memberAt(AssignPartitions assignment, TopicTargets topic, int number) {
    int place = topic.getMembers(number);
    return place <= 0 || place > assignment.getMemberIdsCount()
        ? ""
        : assignment.getMemberIds(place - 1);
  }

  private PartitionRecord partitionAt(TopicTargets topic, int number) {
    PartitionRecord known = partitions.get(new PartitionKey(topic.getTopicId(), number));
    return known != null
        ? known
        : PartitionRecord.newBuilder()
            .setSource(
                GroupSource.newBuilder()
                    .setTopicId(topic.getTopicId())
                    .setTopic(topic.getTopic())
                    .setPartition(number))
            .build();
  }

  /** Sets a partition's next owner. Returns whether anything changed. */
  private boolean setNextOwner(PartitionRecord partition, String memberId) {
    String nextId = members.containsKey(memberId) ? memberId : "";
    String ownerId = partition.getMemberId();
    if (ownerId.isEmpty()) {
      return !nextId.isEmpty() && give(partition, nextId);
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
  void release(String memberId, Collection<Long> sessionIdsOfIt, long index) {
    for (PartitionRecord partition : partitionsOf(memberId)) {
      if (sessionIdsOfIt.contains(partition.getPartitionSessionId())) {
        give(partition, partition.getNextMemberId());
        revision = index;
      }
    }
  }

  /** Commits an offset, unless a higher one is committed. */
  void commit(OffsetToCommit offset, long timeMs) {
    PartitionRecord partition = partitionOf(offset.getSource());
    if (!partition.hasCommittedOffset() || partition.getCommittedOffset() <= offset.getOffset()) {
      put(withOffset(partition, offset, timeMs));
    }
  }

  /** Sets an offset. The partition's owner gets a new session id. */
  void reset(OffsetToCommit offset, long index, long timeMs) {
    PartitionRecord partition = withOffset(partitionOf(offset.getSource()), offset, timeMs);
    if (!partition.getMemberId().isEmpty()) {
      partition = partition.toBuilder().setPartitionSessionId(sessionIds.getAsLong()).build();
    }
    put(partition);
    revision = index;
  }

  /** Whether a reset with this request id was done lately. */
  boolean knowsReset(String requestId, long timeMs) {
    return resets.stream()
        .anyMatch(
            one ->
                one.getRequestId().equals(requestId)
                    && one.getTimeMs() + FrozenLimits.RESET_KNOWN_MS > timeMs);
  }

  /** Records the request id of a completed reset. */
  void remember(String requestId, long timeMs) {
    resets.removeIf(
        one ->
            one.getRequestId().equals(requestId)
                || one.getTimeMs() + FrozenLimits.RESET_KNOWN_MS <= timeMs);
    resets.add(DoneReset.newBuilder().setRequestId(requestId).setTimeMs(timeMs).build());
    if (resets.size() > FrozenLimits.RESETS_OF_GROUP_MAX) {
      resets.remove();
    }
  }

  private PartitionRecord partitionOf(GroupSource source) {
    PartitionRecord known = partitions.get(PartitionKey.of(source));
    return known != null ? known : PartitionRecord.newBuilder().setSource(source).build();
  }

  private static PartitionRecord withOffset(
      PartitionRecord partition, OffsetToCommit offset, long timeMs) {
    return partition.toBuilder()
        .setCommittedOffset(offset.getOffset())
        .setNote(offset.getKeepsNote() ? partition.getNote() : offset.getNote())
        .setCommitTimeMs(timeMs)
        .clearLeaderEpoch()
        .build();
  }

  /** Pauses deliveries until this time, in milliseconds since 1970; 0 resumes them. */
  void pause(long untilMs, long index) {
    pausedUntilMs = untilMs;
    revision = index;
  }

  /** Forgets topics that are gone. */
  void forgetTopics(Collection<Long> topicIds, long index) {
    for (PartitionRecord partition : List.copyOf(partitions.values())) {
      if (topicIds.contains(partition.getSource().getTopicId())) {
        drop(partition);
        revision = index;
      }
    }
  }

  /** Gives a partition to a member under a new session id; it is free if that member is gone. */
  private boolean give(PartitionRecord partition, String memberId) {
    PartitionRecord.Builder given = partition.toBuilder().clearReason();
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

  /** Stores a partition. Drops it if it has neither owner nor committed offset. */
  private void put(PartitionRecord partition) {
    String ownerId = partition.getMemberId();
    if (ownerId.isEmpty() && !partition.hasCommittedOffset()) {
      drop(partition);
      return;
    }
    PartitionKey key = PartitionKey.of(partition.getSource());
    PartitionRecord before = partitions.put(key, partition);
    bytes += CheckpointBytes.ofPartition(partition) - CheckpointBytes.ofPartition(before);
    revokingCount += isRevoking(partition) ? 1 : 0;
    revokingCount -= before != null && isRevoking(before) ? 1 : 0;
    String ownerBefore = before == null ? "" : before.getMemberId();
    if (!ownerId.equals(ownerBefore)) {
      disown(ownerBefore, key);
      own(ownerId, key);
    }
  }

  private void drop(PartitionRecord partition) {
    PartitionKey key = PartitionKey.of(partition.getSource());
    PartitionRecord before = partitions.remove(key);
    if (before != null) {
      bytes -= CheckpointBytes.ofPartition(before);
      revokingCount -= isRevoking(before) ? 1 : 0;
      disown(before.getMemberId(), key);
    }
  }

  private void own(String memberId, PartitionKey key) {
    if (!memberId.isEmpty()) {
      partitionsByMember.computeIfAbsent(memberId, unused -> new TreeSet<>()).add(key);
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

  boolean hasPartitionOf(long topicId) {
    PartitionKey first = partitions.ceilingKey(new PartitionKey(topicId, 0));
    return first != null && first.topicId() == topicId;
  }

  /** Numbers of members and partitions, without their records. */
  GroupRecord summary() {
    return head().setMemberCount(memberCount()).setPartitionCount(partitions.size()).build();
  }

  /** The complete state, as stored in a checkpoint. */
  GroupRecord record() {
    return head()
        .setMembersRevision(membersRevision)
        .setAssignedMetadataRevision(assignedMetadataRevision)
        .addAllDeparted(departed)
        .addAllResets(resets)
        .addAllMembers(members.values())
        .addAllPartitions(partitions.values())
        .build();
  }

  private GroupRecord.Builder head() {
    GroupRecord.Builder head = GroupRecord.newBuilder();
    if (kafka.getGeneration() > 0) {
      head.setKafka(kafka);
    }
    return head.setGroup(name)
        .setRevision(revision)
        .setCreateTimeMs(createTimeMs)
        .setMetadataRevision(metadataRevision)
        .setPausedUntilMs(pausedUntilMs)
        .setBalancing(revokingCount > 0);
  }
}
