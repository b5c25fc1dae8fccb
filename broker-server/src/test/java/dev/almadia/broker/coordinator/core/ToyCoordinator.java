// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.internal.v1.AssignPartitions;
import dev.almadia.internal.v1.CommitGroupOffsets;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupSource;
import dev.almadia.internal.v1.JoinGroup;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReleasePartitions;
import dev.almadia.internal.v1.RemoveGroupMember;
import dev.almadia.internal.v1.TopicTargets;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;

/** A coordinator whose commands are committed as soon as they are proposed. */
final class ToyCoordinator implements CoordinatorListener {
  static final String GROUP = "billing";
  static final long ORDERS = 5;

  /** Groups that changed, in order. */
  final List<String> changes = new ArrayList<>();

  final CoordinatorMachine machine = new CoordinatorMachine(this);

  /** Milliseconds since 1970 that commands are stamped with. */
  long timeMs = 1_000;

  private long index = 10;

  /** Applies a command; what it gave. */
  GroupResult apply(GroupCommand command) {
    return applyBytes(command.toBuilder().setTimeMs(timeMs).build().toByteArray());
  }

  GroupResult applyBytes(byte[] payload) {
    index++;
    EntryDraft draft = new EntryDraft(EntryKind.CONTROL, 0, 0, payload);
    machine.apply(Entry.seal(1, new EntryId(1, index), draft));
    return machine.resultOf(index);
  }

  /** Another one, which has nothing but this checkpoint. */
  ToyCoordinator restart(byte[] checkpoint) {
    ToyCoordinator restarted = new ToyCoordinator();
    restarted.index = index;
    restarted.machine.restore(checkpoint);
    return restarted;
  }

  /** A command for the group. */
  static GroupCommand.Builder command() {
    return GroupCommand.newBuilder().setGroup(GROUP);
  }

  /** A member that reads these topics. */
  static JoinGroup.Builder reader(String memberId, String... topics) {
    return JoinGroup.newBuilder()
        .setMemberId(memberId)
        .addAllTopics(Arrays.asList(topics))
        .setResumeWindowMs(3_000)
        .setRevokeTimeoutMs(30_000)
        .setMetadataRevision(3);
  }

  /** Joins as a reader of "orders"; the epoch. */
  long join(String memberId) {
    return apply(command().setJoin(reader(memberId, "orders")).build()).getMemberEpoch();
  }

  void remove(String memberId, String cause) {
    apply(
        command()
            .setRemove(RemoveGroupMember.newBuilder().setMemberId(memberId).setCause(cause))
            .build());
  }

  /** Assigns the partitions of "orders", from 0 on; an empty name is nobody. */
  void assign(String... memberIds) {
    Assignment assignment = new Assignment(record());
    Arrays.stream(memberIds).forEach(assignment::add);
    apply(assignment.command(0));
  }

  /** An assignment of "orders" that is being made. */
  static final class Assignment {
    private final GroupRecord group;
    private final List<String> memberIds;
    private final TopicTargets.Builder targets =
        TopicTargets.newBuilder().setTopicId(ORDERS).setTopic("orders");

    Assignment(GroupRecord group) {
      this.group = group;
      memberIds =
          group.getMembersList().stream().map(member -> member.getJoin().getMemberId()).toList();
    }

    void add(String memberId) {
      add(memberIds.indexOf(memberId) + 1);
    }

    /** The next partition goes to the member at this place, from 1 on; 0 is nobody. */
    void add(int place) {
      targets.addMembers(place);
    }

    /** The command, as if so many changes of members had come since. */
    GroupCommand command(int late) {
      return ToyCoordinator.command()
          .setAssign(
              AssignPartitions.newBuilder()
                  .setMembersRevision(group.getMembersRevision() - late)
                  .setMetadataRevision(ORDERS)
                  .addAllMemberIds(memberIds)
                  .addTopics(targets))
          .build();
    }
  }

  void release(String memberId, Long... sessionIds) {
    apply(
        command()
            .setRelease(
                ReleasePartitions.newBuilder()
                    .setMemberId(memberId)
                    .addAllPartitionSessionIds(Arrays.asList(sessionIds)))
            .build());
  }

  /** Commits an offset of a partition of "orders" as a member, or as nobody if the id is empty. */
  GroupResult commit(String memberId, long memberEpoch, OffsetToCommit offset) {
    return apply(
        command()
            .setCommit(
                CommitGroupOffsets.newBuilder()
                    .setMemberId(memberId)
                    .setMemberEpoch(memberEpoch)
                    .addOffsets(offset))
            .build());
  }

  /** An offset of a partition of "orders". */
  static OffsetToCommit offset(int partition, long sessionId, long offset) {
    return OffsetToCommit.newBuilder()
        .setSource(source(partition))
        .setPartitionSessionId(sessionId)
        .setOffset(offset)
        .build();
  }

  static GroupSource source(int partition) {
    return GroupSource.newBuilder()
        .setTopicId(ORDERS)
        .setTopic("orders")
        .setPartition(partition)
        .build();
  }

  /** The group with all that it has. */
  GroupRecord record() {
    return Objects.requireNonNull(machine.group(GROUP));
  }

  PartitionRecord partition(int number) {
    return record().getPartitionsList().stream()
        .filter(partition -> partition.getSource().getPartition() == number)
        .findFirst()
        .orElse(PartitionRecord.getDefaultInstance());
  }

  long sessionOf(int partition) {
    return partition(partition).getPartitionSessionId();
  }

  /** What a member has. */
  Collection<MemberPartition> view(String memberId, long memberEpoch) {
    return machine.memberView(GROUP, memberId, memberEpoch).getPartitionsList();
  }

  @Override
  public void groupChanged(String group) {
    changes.add(group);
  }

  @Override
  public void viewChanged(GroupView view) {}
}
