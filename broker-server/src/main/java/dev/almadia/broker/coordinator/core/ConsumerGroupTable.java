// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.RecentMarkers;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OffsetResult;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.RecentMarkersState;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.ResetGroupOffsets;
import dev.almadia.internal.v1.TopicTargets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds all groups of a coordinator and applies commands to them. A result depends only on the
 * state and the command. Shard thread only.
 */
final class ConsumerGroupTable {

  private final GroupStore groups;

  /** The sum of {@link ConsumerGroup#bytes}. It follows each command when that is applied. */
  private long bytes;

  private final RecentMarkers markers;
  private final GroupUsage usage;

  /** The groups that were given offsets to hold, by transaction. */
  private final Map<String, Set<String>> holders = new HashMap<>();

  ConsumerGroupTable() {
    this(Capacity.UNLIMITED);
  }

  ConsumerGroupTable(Capacity capacity) {
    this(new GroupStore.Restored(new GroupStore(), GroupsState.getDefaultInstance()), capacity);
  }

  /** Restores a table from a checkpoint. */
  ConsumerGroupTable(GroupStore.Restored state, Capacity capacity) {
    groups = state.store();
    usage = new GroupUsage(groups, capacity);
    markers = new RecentMarkers(state.rest().getMarkers());
    groups.all().keySet().forEach(name -> bytes += bytesOf(name));
    for (ConsumerGroup group : groups.unpacked()) {
      group.held().all().forEach(held -> noteHolder(held.getTransactionId(), group.name()));
    }
  }

  /** Its part of the checkpoint, without the groups. */
  GroupsState state() {
    return stateOf(groups, markers);
  }

  private static GroupsState stateOf(GroupStore groups, RecentMarkers markers) {
    GroupsState.Builder state = GroupsState.newBuilder().setLastSessionId(groups.lastSessionId());
    RecentMarkersState recent = markers.state();
    if (recent.getMarkersCount() > 0) {
      state.setMarkers(recent);
    }
    return state.build();
  }

  /** Whether a table would repeat its part of this checkpoint exactly. */
  static boolean isSound(GroupStore.Restored state) {
    return stateOf(state.store(), new RecentMarkers(state.rest().getMarkers()))
        .equals(state.rest().toBuilder().clearTransactions().build());
  }

  /** Outside a command, it may return a copy. */
  @Nullable ConsumerGroup find(String name) {
    return groups.find(name);
  }

  GroupStore store() {
    return groups;
  }

  int size() {
    return groups.size();
  }

  /** An upper bound of the groups' size in a checkpoint. */
  long bytes() {
    return bytes;
  }

  /** Applies the command of this index. */
  GroupResult change(long index, GroupCommand command) {
    return counting(
        command.getGroup(),
        command.getOwner(),
        () -> {
          ConsumerGroup group = groups.find(command.getGroup());
          boolean hadConsumers = group != null && group.nativeProtocol().hasConsumers();
          if (group != null && !command.hasExpire() && !command.hasForgetTopics()) {
            group.markIdle(0);
          }
          GroupResult result = dispatch(index, command);
          if (group != null && hadConsumers && group.revision() == index && !command.hasKafka()) {
            new ConsumerProtocol(group).raiseEpoch(index);
          }
          return result;
        });
  }

  /** Sets or drops the offsets that are held for a transaction. */
  void end(long index, DecisionPart part) {
    markers.add(part.getMarker().getProducerId(), index);
    for (String name : Objects.requireNonNullElse(holders.remove(part.getId()), Set.<String>of())) {
      counting(
          name,
          "",
          () -> {
            ConsumerGroup group = groups.find(name);
            if (group != null) {
              group
                  .held()
                  .end(part.getId(), part.getMarker().getCommit())
                  .forEach(offset -> group.replaceOffset(offset, index));
            }
            return Ok.OK;
          });
    }
  }

  void noteHolder(String transactionId, String group) {
    holders.computeIfAbsent(transactionId, id -> new TreeSet<>()).add(group);
  }

  boolean hasHolders() {
    return !holders.isEmpty();
  }

  GroupUsage usage() {
    return usage;
  }

  RecentMarkers markers() {
    return markers;
  }

  /** Runs a change that may create, alter or delete this one group, and updates the sums. */
  private <T> T counting(String name, String owner, Supplier<T> change) {
    GroupUsage.Counted counted = usage.of(name);
    groups.open(name);
    long bytesBefore = bytesOf(name);
    T result = change.get();
    bytes += bytesOf(name) - bytesBefore;
    ConsumerGroup group = groups.find(name);
    if (group != null && !owner.isEmpty()) {
      group.passTo(owner);
    }
    groups.settle(name);
    usage.update(name, owner, counted);
    return result;
  }

  private long bytesOf(String name) {
    ConsumerGroup group = groups.find(name);
    return group == null ? 0 : group.bytes();
  }

  private GroupResult dispatch(long index, GroupCommand command) {
    String name = command.getGroup();
    if (name.isEmpty()) {
      return refused(Errors.invalid("group", "", "must be named"));
    }
    ConsumerGroup group = groups.find(name);
    // A commit is checked later, because a fenced member must hear why it is fenced.
    if (group != null && !command.hasCommit() && !group.admits(command)) {
      return refused(GroupErrors.groupKind(name));
    }
    return switch (command.getCommandCase()) {
      case KAFKA ->
          GroupResult.newBuilder().setKafka(new KafkaChange(this, index, command).apply()).build();
      case JOIN -> join(index, command);
      case COMMIT -> commit(index, command);
      case RESET -> reset(index, command);
      case COPY -> CopiedOffsets.apply(this, index, command);
      case REMOVE -> remove(group, index, command);
      case DROP -> drop(group, name);
      case EXPIRE ->
          GroupResult.newBuilder().setExpired(maybeExpire(group, index, command)).build();
      case PAUSE -> {
        if (group == null) {
          yield refused(GroupErrors.groupNotFound(name));
        }
        group.pause(command.getPause().getUntilMs(), index);
        yield GroupResult.getDefaultInstance();
      }
      case AWAY, ASSIGN, RELEASE, FORGET_TOPICS ->
          group == null
              ? GroupResult.getDefaultInstance()
              : applyUnlessStale(group, index, command);
      case COMMAND_NOT_SET,
          COMMIT_TRANSACTION,
          CLOSE,
          DELIVERED,
          TAKE_OVER,
          DELETE_PRODUCERS,
          KAFKA_TRANSACTION,
          MARKERS ->
          refused(Errors.invalid("command", "", "must be one that this version knows"));
    };
  }

  /** Applies one of the commands that are ignored when they arrive too late. */
  private static GroupResult applyUnlessStale(
      ConsumerGroup group, long index, GroupCommand command) {
    if (command.hasAway()) {
      group
          .nativeProtocol()
          .away(command.getAway().getMemberId(), command.getAway().getMemberEpoch(), index);
    } else if (command.hasRelease()) {
      ReleasePartitions release = command.getRelease();
      group
          .nativeProtocol()
          .release(
              release.getMemberId(), new HashSet<>(release.getPartitionSessionIdsList()), index);
    } else if (command.hasForgetTopics()) {
      group.forgetTopics(new HashSet<>(command.getForgetTopics().getTopicIdsList()), index);
    } else {
      long partitions =
          command.getAssign().getTopicsList().stream()
              .mapToLong(TopicTargets::getMembersCount)
              .sum();
      if (partitions > FrozenLimits.PARTITIONS_OF_GROUP_MAX) {
        return refused(
            GroupErrors.limit(group.name(), "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX));
      }
      group.nativeProtocol().assign(command.getAssign(), index);
    }
    return GroupResult.getDefaultInstance();
  }

  private GroupResult join(long index, GroupCommand command) {
    JoinGroup join = command.getJoin();
    if (join.getMemberId().isEmpty()) {
      return refused(Errors.invalid("member_id", "", "must not be empty"));
    }
    ConsumerGroup group = findOrCreate(index, command, join.getMetadataRevision());
    if (group == null) {
      return refused(
          GroupErrors.limit(
              command.getGroup(),
              "groups of a coordinator",
              FrozenLimits.GROUPS_OF_COORDINATOR_MAX));
    }
    boolean isNewMember = group.nativeProtocol().member(join.getMemberId()) == null;
    if (group.memberCount() >= FrozenLimits.MEMBERS_OF_GROUP_MAX && isNewMember) {
      return refused(GroupErrors.limit(group.name(), "members", FrozenLimits.MEMBERS_OF_GROUP_MAX));
    }
    group.nativeProtocol().join(join, index, command.getTimeMs());
    if (group.classic().generation().getIsConsumer()) {
      group.store(group.classic().generation().toBuilder().clearIsConsumer().build(), index);
    }
    List<String> topics = command.getRemembersTopics() ? join.getTopicsList() : List.of();
    Map<String, Long> starts = group.starts().join(topics, join.getMetadataRevision());
    groups.put(group);
    return GroupResult.newBuilder()
        .setMemberEpoch(index)
        .putAllTopicRevisions(starts)
        .setRemembersSince(group.starts().since())
        .setIsNewMember(isNewMember)
        .setGroupRevision(group.metadataRevision())
        .setLastSessionId(groups.lastSessionId())
        .build();
  }

  /** Returns the group, or a new one that is not stored yet; null at the limit of groups. */
  @Nullable ConsumerGroup findOrCreate(long index, GroupCommand command, long metadataRevision) {
    ConsumerGroup known = groups.find(command.getGroup());
    if (known != null || groups.size() >= FrozenLimits.GROUPS_OF_COORDINATOR_MAX) {
      return known;
    }
    return new ConsumerGroup(
        command.getGroup(), index, command.getTimeMs(), metadataRevision, groups::nextSessionId);
  }

  private static GroupResult remove(
      @Nullable ConsumerGroup group, long index, GroupCommand command) {
    RemoveGroupMember remove = command.getRemove();
    boolean isAnyEpoch = remove.getMemberEpoch() == 0;
    if (group == null) {
      return isAnyEpoch
          ? refused(GroupErrors.groupNotFound(command.getGroup()))
          : GroupResult.getDefaultInstance();
    }
    MemberRecord member = group.nativeProtocol().member(remove.getMemberId());
    if (member == null && isAnyEpoch) {
      return refused(GroupErrors.memberNotFound(group.name(), remove.getMemberId()));
    }
    if (member != null && (isAnyEpoch || member.getMemberEpoch() == remove.getMemberEpoch())) {
      group.nativeProtocol().remove(remove.getMemberId(), remove.getCause(), index);
    }
    return GroupResult.getDefaultInstance();
  }

  /** Applies a step of {@link GroupExpiry}, and returns whether the group has expired. */
  private boolean maybeExpire(@Nullable ConsumerGroup group, long index, GroupCommand command) {
    if (group == null
        || !group.mayExpire()
        || group.idleSinceMs() != command.getExpire().getIdleSinceMs()) {
      return false;
    }
    if (group.idleSinceMs() == 0) {
      group.markIdle(command.getTimeMs());
      return false;
    }
    groups.remove(group.name());
    if (group.isConfigured()) {
      ConsumerGroup rest =
          new ConsumerGroup(
              group.name(),
              index,
              command.getTimeMs(),
              group.metadataRevision(),
              groups::nextSessionId);
      rest.configure(group.config(), index);
      rest.passTo(group.owner());
      groups.put(rest);
    }
    return true;
  }

  private GroupResult drop(@Nullable ConsumerGroup group, String name) {
    if (group == null) {
      return refused(GroupErrors.groupNotFound(name));
    }
    if (group.memberCount() > 0) {
      return refused(GroupErrors.groupNotEmpty(name, group.memberCount()));
    }
    groups.remove(name);
    return GroupResult.getDefaultInstance();
  }

  /**
   * The group that a commit goes to, unless the membership is over or there are too many groups.
   */
  private Decision<ConsumerGroup> committingGroup(long index, GroupCommand command) {
    CommitGroupOffsets commit = command.getCommit();
    if (!commit.getMemberId().isEmpty()) {
      String cause =
          fencingCause(command.getGroup(), commit.getMemberId(), commit.getMemberEpoch());
      if (cause != null) {
        return Decision.refuse(
            GroupErrors.memberFenced(command.getGroup(), commit.getMemberId(), cause));
      }
    }
    ConsumerGroup group = findOrCreate(index, command, commit.getMetadataRevision());
    if (group != null && !group.admits(command)) {
      return Decision.refuse(GroupErrors.groupKind(group.name()));
    }
    return group == null
        ? Decision.refuse(
            GroupErrors.limit(
                command.getGroup(),
                "groups of a coordinator",
                FrozenLimits.GROUPS_OF_COORDINATOR_MAX))
        : Decision.accept(group);
  }

  /** Sets all offsets of a transaction, or none. Each must continue from what is committed. */
  Decision<Ok> compareAndCommit(long index, GroupCommand command) {
    return counting(command.getGroup(), command.getOwner(), () -> commitAllOrNone(index, command));
  }

  private Decision<Ok> commitAllOrNone(long index, GroupCommand command) {
    CommitGroupOffsets commit = command.getCommit();
    if (commit.getOffsetsCount() == 0) {
      return Decision.ok();
    }
    Decision<ConsumerGroup> found = committingGroup(index, command);
    Decision<Ok> verdict = found.then(group -> compare(group, commit));
    if (!verdict.isRefused()) {
      found.value().markIdle(0);
      commit
          .getOffsetsList()
          .forEach(offset -> found.value().offsets().commit(offset, command.getTimeMs()));
      keepUnlessEmpty(found.value());
    }
    return verdict;
  }

  private static Decision<Ok> compare(ConsumerGroup group, CommitGroupOffsets commit) {
    int partitions = group.offsets().size();
    for (OffsetToCommit offset : commit.getOffsetsList()) {
      Decision<Ok> owned = checkCommit(group, commit.getMemberId(), offset);
      if (owned.isRefused()) {
        return owned;
      }
      PartitionRecord known = group.offsets().get(PartitionKey.of(offset.getSource()));
      long committed =
          known != null && known.hasCommittedOffset() ? known.getCommittedOffset() : -1;
      if (committed != offset.getFromOffset()) {
        return Decision.refuse(GroupErrors.offsetMoved(group.name(), offset, committed));
      }
      if (known == null && ++partitions > FrozenLimits.PARTITIONS_OF_GROUP_MAX) {
        return Decision.refuse(
            GroupErrors.limit(group.name(), "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX));
      }
    }
    return Decision.ok();
  }

  private GroupResult commit(long index, GroupCommand command) {
    CommitGroupOffsets commit = command.getCommit();
    Decision<ConsumerGroup> found = committingGroup(index, command);
    if (found.isRefused()) {
      return refused(found.error());
    }
    ConsumerGroup group = found.value();
    GroupResult.Builder result = GroupResult.newBuilder();
    for (OffsetToCommit offset : commit.getOffsetsList()) {
      Decision<Ok> allowed = checkCommit(group, commit.getMemberId(), offset);
      if (!allowed.isRefused()) {
        group.offsets().commit(offset, command.getTimeMs());
      }
      result.addOffsets(resultOf(group, offset, allowed));
    }
    keepUnlessEmpty(group);
    return result.build();
  }

  /** The reason why this member epoch is fenced; null if it is current. */
  @Nullable String fencingCause(String name, String memberId, long memberEpoch) {
    ConsumerGroup group = groups.find(name);
    return group == null ? "removed" : group.nativeProtocol().fencingCause(memberId, memberEpoch);
  }

  private GroupResult reset(long index, GroupCommand command) {
    ResetGroupOffsets reset = command.getReset();
    ConsumerGroup group = findOrCreate(index, command, reset.getMetadataRevision());
    if (group == null) {
      return refused(
          GroupErrors.limit(
              command.getGroup(),
              "groups of a coordinator",
              FrozenLimits.GROUPS_OF_COORDINATOR_MAX));
    }
    String requestId = reset.getRequestId();
    boolean isDone = !requestId.isEmpty() && group.knowsReset(requestId, command.getTimeMs());
    boolean isChanged = false;
    GroupResult.Builder result = GroupResult.newBuilder().setDoneBefore(isDone);
    for (OffsetToCommit offset : reset.getOffsetsList()) {
      Decision<Ok> allowed = isDone ? Decision.ok() : checkOffset(group, offset);
      if (!allowed.isRefused() && !isDone) {
        group.reset(offset, index, command.getTimeMs());
        isChanged = true;
      }
      result.addOffsets(resultOf(group, offset, allowed));
    }
    if (isChanged && !requestId.isEmpty()) {
      group.remember(requestId, command.getTimeMs());
    }
    keepUnlessEmpty(group);
    return result.build();
  }

  void keep(ConsumerGroup group) {
    groups.put(group);
  }

  void delete(ConsumerGroup group) {
    groups.remove(group.name());
  }

  void keepUnlessEmpty(ConsumerGroup group) {
    if (!group.isEmpty()) {
      groups.put(group);
    }
  }

  private static Decision<Ok> checkCommit(
      ConsumerGroup group, String memberId, OffsetToCommit offset) {
    return group
        .nativeProtocol()
        .checkOwner(group.name(), memberId, offset)
        .then(ok -> checkOffset(group, offset));
  }

  private static Decision<Ok> checkOffset(ConsumerGroup group, OffsetToCommit offset) {
    if (offset.getOffset() < 0) {
      return Decision.refuse(
          Errors.invalid("offset", String.valueOf(offset.getOffset()), "must be at least 0"));
    }
    if (offset.getNote().length() > FrozenLimits.NOTE_CHARS_MAX) {
      return Decision.refuse(
          GroupErrors.limit(group.name(), "characters of a note", FrozenLimits.NOTE_CHARS_MAX));
    }
    boolean isNew = group.offsets().get(PartitionKey.of(offset.getSource())) == null;
    return isNew && group.offsets().size() >= FrozenLimits.PARTITIONS_OF_GROUP_MAX
        ? Decision.refuse(
            GroupErrors.limit(group.name(), "partitions", FrozenLimits.PARTITIONS_OF_GROUP_MAX))
        : Decision.ok();
  }

  private static OffsetResult resultOf(
      ConsumerGroup group, OffsetToCommit offset, Decision<Ok> allowed) {
    OffsetResult.Builder result = OffsetResult.newBuilder();
    PartitionRecord partition = group.offsets().get(PartitionKey.of(offset.getSource()));
    if (partition != null && partition.hasCommittedOffset()) {
      result.setCommittedOffset(partition.getCommittedOffset());
    }
    if (allowed.isRefused()) {
      result.setFailure(Failures.of(allowed.error()));
    }
    return result.build();
  }

  static GroupResult refused(BrokerError error) {
    return GroupResult.newBuilder().setFailure(Failures.of(error)).build();
  }
}
