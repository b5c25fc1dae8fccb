// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.kafka.ConsumerConfigs;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.ConsumerGroupConfig;
import dev.almadia.internal.v1.DoneReset;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupState;
import dev.almadia.internal.v1.KafkaOffset;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.function.LongSupplier;

/**
 * The replicated state of one consumer group. It keeps the state of all protocols, because
 * generations and departed members must be remembered. Shard thread only.
 */
final class ConsumerGroup implements StoredGroup {
  /** A group with a longer history stays unpacked, because each commit would pack it again. */
  private static final int PACKED_HISTORY_BYTES_MAX = 32 << 10;

  private final String name;
  private String owner = Caller.NOBODY;
  private final GroupOffsets offsets;
  private final HeldOffsets held = new HeldOffsets();
  private final SubscriptionStarts starts = new SubscriptionStarts();
  private final NativeProtocol nativeProtocol;
  private ConsumerGroupConfig config = ConsumerGroupConfig.getDefaultInstance();
  private ClassicProtocol classic = ClassicProtocol.of(KafkaGroupRecord.getDefaultInstance());

  /** Request ids of recent resets, oldest first; bounded by count and age. */
  private final Deque<DoneReset> resets = new ArrayDeque<>();

  /** Log index of the last change other than a commit. */
  private long revision;

  /** End of the pause, milliseconds since 1970; 0 if not paused, Long.MAX_VALUE if endless. */
  private long pausedUntilMs;

  /** The mark of {@link GroupExpiry}, milliseconds since 1970; 0 if it has none. */
  private long idleSinceMs;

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
    this(
        GroupRecord.newBuilder()
            .setGroup(name)
            .setRevision(revision)
            .setCreateTimeMs(createTimeMs)
            .setMetadataRevision(metadataRevision)
            .build(),
        new GroupOffsets(),
        sessionIds);
  }

  /** Restores a group from a checkpoint. */
  ConsumerGroup(GroupRecord kept, LongSupplier sessionIds) {
    this(
        kept,
        GroupOffsets.of(
            kept.getPartitionsList().stream()
                .map(one -> NativeProtocol.withOwner(one, PartitionRecord.getDefaultInstance()))
                .toList()),
        sessionIds);
  }

  /** Restores a group whose offsets are restored already. */
  ConsumerGroup(GroupRecord kept, GroupOffsets offsets, LongSupplier sessionIds) {
    this.offsets = offsets;
    name = kept.getGroup();
    revision = kept.getRevision();
    createTimeMs = kept.getCreateTimeMs();
    metadataRevision = kept.getMetadataRevision();
    nativeProtocol = new NativeProtocol(offsets, sessionIds, index -> this.revision = index);
    pausedUntilMs = kept.getPausedUntilMs();
    idleSinceMs = kept.getIdleSinceMs();
    classic = ClassicProtocol.of(kept.getKafka());
    resets.addAll(kept.getResetsList());
    held.restore(kept.getHeldList());
    starts.restore(kept.getSubscriptionStartsList(), kept.getRemembersSince());
    config = kept.getConfig();
    owner = kept.getOwner();
    nativeProtocol.restore(kept);
  }

  String name() {
    return name;
  }

  /** Index of the last command that changed the group; commits do not count. */
  long revision() {
    return revision;
  }

  @Override
  public long createTimeMs() {
    return createTimeMs;
  }

  @Override
  public String owner() {
    return owner;
  }

  void passTo(String principal) {
    owner = principal;
  }

  /** The heap of all but its offsets and its classic members. */
  long memberHeapBytes() {
    return nativeProtocol.heapBytes()
        + starts.heapBytes()
        + held.bytes()
        + (long) HeapBytes.HELD * held.all().size()
        + (long) HeapBytes.HISTORY * resets.size();
  }

  SubscriptionStarts starts() {
    return starts;
  }

  /**
   * Whether this commit takes up a topic that has grown in the group's lifetime. Its present
   * partitions must then not count as added for the group. The topics of a group's first commit
   * count from its creation.
   */
  boolean takesUpGrownTopic(KafkaOffset offset) {
    return offset.getGrowthRevision() > metadataRevision
        && offsets.hasCommitsOnlyOutside(offset.getTopicId());
  }

  long metadataRevision() {
    return metadataRevision;
  }

  /** Milliseconds since 1970, 0 if it is not paused. */
  long pausedUntilMs() {
    return pausedUntilMs;
  }

  boolean isEmpty() {
    return memberCount() == 0 && offsets.size() == 0 && held.isEmpty() && !isConfigured();
  }

  /** A config outlives an expiry, so a group that has only that is not idle. */
  boolean mayExpire() {
    return memberCount() == 0
        && held.isEmpty()
        && pausedUntilMs == 0
        && (offsets.size() > 0 || !isConfigured());
  }

  long idleSinceMs() {
    return idleSinceMs;
  }

  void markIdle(long sinceMs) {
    idleSinceMs = sinceMs;
  }

  boolean isPackable() {
    return memberCount() == 0 && held.isEmpty() && memberHeapBytes() <= PACKED_HISTORY_BYTES_MAX;
  }

  /** The protocol of the present members; the native one if there are none. */
  GroupProtocol protocol() {
    if (nativeProtocol.hasConsumers()) {
      return new ConsumerProtocol(this);
    }
    return classic.memberCount() > 0 ? classic : nativeProtocol;
  }

  NativeProtocol nativeProtocol() {
    return nativeProtocol;
  }

  ClassicProtocol classic() {
    return classic;
  }

  @Override
  public GroupOffsets offsets() {
    return offsets;
  }

  boolean isConfigured() {
    return config.getSerializedSize() > 0;
  }

  ConsumerGroupConfig config() {
    return config;
  }

  void configure(ConsumerGroupConfig next, long index) {
    config = next;
    revision = index;
  }

  int heartbeatIntervalMs() {
    return ConsumerConfigs.heartbeatIntervalMs(config);
  }

  /** How long a Kafka member may be silent. */
  int sessionTimeoutMs(MemberRecord member) {
    return ConsumerProtocol.isClassic(member)
        ? member.getJoin().getKafka().getClassic().getSessionTimeoutMs()
        : ConsumerConfigs.sessionTimeoutMs(config);
  }

  HeldOffsets held() {
    return held;
  }

  /** Whether a command of a gRPC client or an operator may change the group. */
  boolean admits(GroupCommand command) {
    return protocol().admits(command)
        && (held.isEmpty() || !(command.hasJoin() || command.hasCommit() || command.hasReset()));
  }

  int memberCount() {
    return protocol().memberCount();
  }

  /** Whether Kafka members have used it, and neither members nor offsets are left. */
  boolean isAbandoned() {
    return classic.generation().getGeneration() > 0 && isEmpty() && pausedUntilMs == 0;
  }

  void store(KafkaGroupRecord generation, long index) {
    classic = ClassicProtocol.of(generation);
    revision = index;
  }

  /** An upper bound of its size in a checkpoint. It walks only the two short histories. */
  long bytes() {
    return CheckpointBytes.ofGroup(name)
        + (idleSinceMs == 0 ? 0 : CheckpointBytes.IDLE_MARK_BYTES)
        + offsets.bytes()
        + starts.heapBytes()
        + held.bytes()
        + CheckpointBytes.ofRecord(isConfigured() ? config : null)
        + nativeProtocol.bytes()
        + classic.bytes()
        + resets.stream().mapToLong(CheckpointBytes::ofRecord).sum();
  }

  /** Replaces an offset. A record without an offset deletes it. */
  void replaceOffset(PartitionRecord partition, long index) {
    if (GroupOffsets.isStored(partition)
        || nativeProtocol.owner(PartitionKey.of(partition.getSource())) != null) {
      offsets.put(partition);
    } else {
      offsets.remove(PartitionKey.of(partition.getSource()));
      revision = index;
    }
  }

  /** Sets an offset. The partition's owner gets a new session id. */
  void reset(OffsetToCommit offset, long index, long timeMs) {
    offsets.set(offset, timeMs);
    nativeProtocol.renewSession(PartitionKey.of(offset.getSource()));
    revision = index;
  }

  /** Whether a reset with this request id was done lately. */
  boolean knowsReset(String requestId, long timeMs) {
    return resets.stream()
        .anyMatch(one ->
            one.getRequestId().equals(requestId)
                && one.getTimeMs() + FrozenLimits.RESET_KNOWN_MS > timeMs);
  }

  /** Records the request id of a completed reset. */
  void remember(String requestId, long timeMs) {
    resets.removeIf(one ->
        one.getRequestId().equals(requestId)
            || one.getTimeMs() + FrozenLimits.RESET_KNOWN_MS <= timeMs);
    resets.add(DoneReset.newBuilder().setRequestId(requestId).setTimeMs(timeMs).build());
    if (resets.size() > FrozenLimits.RESETS_OF_GROUP_MAX) {
      resets.remove();
    }
  }

  /** Pauses deliveries until this time, in milliseconds since 1970; 0 resumes them. */
  void pause(long untilMs, long index) {
    pausedUntilMs = untilMs;
    revision = index;
  }

  void forgetTopics(Collection<Long> topicIds, long index) {
    for (PartitionRecord partition : offsets.all()) {
      if (topicIds.contains(partition.getSource().getTopicId())) {
        nativeProtocol.free(partition.getSource());
        offsets.remove(PartitionKey.of(partition.getSource()));
        revision = index;
      }
    }
  }

  /** Numbers of members and partitions, without their records. */
  GroupRecord summary() {
    GroupRecord.Builder summary = head();
    if (nativeProtocol.hasConsumers() && new ConsumerProtocol(this).hasMembersBehind()) {
      summary.getKafkaBuilder().setState(KafkaGroupState.KAFKA_GROUP_STATE_SYNCING);
    }
    return summary
        .setActiveTimeMs(activeTimeMs())
        .setMemberCount(memberCount())
        .setPartitionCount(offsets.size())
        .build();
  }

  /** All its state but the partitions. */
  GroupRecord.Builder withoutOffsets() {
    GroupRecord.Builder group =
        nativeProtocol.addTo(head()).addAllResets(resets).addAllHeld(held.all()).setOwner(owner);
    group.addAllSubscriptionStarts(starts.records());
    group.setRemembersSince(starts.since()).setIdleSinceMs(idleSinceMs);
    return classic.generation().getSerializedSize() == 0
        ? group
        : group.setKafka(classic.generation());
  }

  /** What a checkpoint has besides the partitions. */
  GroupRecord.Builder storedHead() {
    GroupRecord.Builder group = withoutOffsets();
    return classic.generation().getGeneration() <= 0 ? group.clearKafka() : group;
  }

  /** The complete state, as stored in a checkpoint. */
  GroupRecord record() {
    GroupRecord.Builder group = storedHead();
    for (PartitionRecord offset : offsets.all()) {
      PartitionRecord owner = nativeProtocol.owner(PartitionKey.of(offset.getSource()));
      group.addPartitions(owner == null ? offset : NativeProtocol.withOwner(offset, owner));
    }
    return group.build();
  }

  private GroupRecord.Builder head() {
    GroupRecord.Builder head = GroupRecord.newBuilder();
    if (classic.generation().getGeneration() > 0) {
      head.setKafka(classic.generation());
    }
    if (isConfigured()) {
      head.setConfig(config);
    }
    return head.setGroup(name)
        .setRevision(revision)
        .setCreateTimeMs(createTimeMs)
        .setMetadataRevision(metadataRevision)
        .setPausedUntilMs(pausedUntilMs)
        .setBalancing(nativeProtocol.isBalancing());
  }
}
