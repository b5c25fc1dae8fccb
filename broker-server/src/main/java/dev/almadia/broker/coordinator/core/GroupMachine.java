// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The consumer groups of a coordinator: members, who has which partition, and committed offsets.
 * Shard thread only.
 *
 * <p>Commands are appended as they come and judged when they are applied, on every replica alike.
 * So a leader may propose many at once, and none of them has to wait for another.
 */
public final class GroupMachine implements StateMachine {
  /**
   * How many results are kept. More cannot be applied between a command and the call for its
   * result, as a shard has fewer proposals in flight.
   */
  static final int RESULTS_KEPT = 4096;

  /**
   * How many offsets may be in them, so that huge commits do not fill the memory: twice what a turn
   * of the shard can apply.
   */
  static final int OFFSETS_KEPT = 500_000;

  private final GroupListener listener;
  private final Map<Long, GroupResult> results = new LinkedHashMap<>();
  private int offsetsKept;
  private GroupTable table = new GroupTable();

  /** Without groups. */
  public GroupMachine(GroupListener listener) {
    this.listener = listener;
  }

  /**
   * What the command at this index gave.
   *
   * @throws IllegalStateException if it was not applied here, or too long ago
   */
  public GroupResult resultOf(long index) {
    GroupResult result = results.get(index);
    if (result == null) {
      throw new IllegalStateException("no result of entry " + index);
    }
    return result;
  }

  /** A group with its members and partitions; null if there is none. */
  public @Nullable GroupRecord group(String name) {
    ConsumerGroup group = table.find(name);
    return group == null ? null : group.record();
  }

  /** All groups by name, with numbers of members and partitions in place of their records. */
  public List<GroupRecord> summaries() {
    return table.all().stream().map(ConsumerGroup::summary).toList();
  }

  /** What a member has, or why its membership is over. */
  public WatchMemberResponse memberView(String group, String memberId, long memberEpoch) {
    WatchMemberResponse.Builder view =
        WatchMemberResponse.newBuilder().setRevision(revisionOf(group));
    ConsumerGroup known = table.find(group);
    String cause = table.fencingCause(group, memberId, memberEpoch);
    if (cause == null && known != null && known.isAway(memberId)) {
      // Its partitions wait for it to join again. To answer would let it believe that it has them.
      cause = "expired";
    }
    if (cause != null || known == null) {
      BrokerError error =
          GroupErrors.memberFenced(group, memberId, cause == null ? "removed" : cause);
      return view.setFailure(Failures.of(error)).build();
    }
    for (PartitionRecord partition : known.partitionsOf(memberId)) {
      view.addPartitions(viewOf(partition));
    }
    return view.setPaused(known.pausedUntilMs() != 0).build();
  }

  private static MemberPartition viewOf(PartitionRecord partition) {
    MemberPartition.Builder view =
        MemberPartition.newBuilder()
            .setPartitionSessionId(partition.getPartitionSessionId())
            .setSource(partition.getSource())
            .setRevoking(ConsumerGroup.isRevoking(partition))
            .setReason(partition.getReason());
    if (partition.hasCommittedOffset()) {
      view.setCommittedOffset(partition.getCommittedOffset());
    }
    return view.build();
  }

  /** Revision of a group, which raises with each change but commits; 0 if there is none. */
  public long revisionOf(String group) {
    ConsumerGroup known = table.find(group);
    return known == null ? 0 : known.revision();
  }

  /** Number of groups. */
  public int groupCount() {
    return table.size();
  }

  @Nullable ConsumerGroup find(String group) {
    return table.find(group);
  }

  Collection<ConsumerGroup> groups() {
    return table.all();
  }

  @Override
  public boolean keepsLog() {
    return false;
  }

  @Override
  public void apply(Entry entry) {
    if (entry.kind() != EntryKind.CONTROL) {
      return;
    }
    GroupCommand command = parse(entry.payload());
    if (command == null) {
      keep(
          entry.index(),
          GroupTable.refused(Errors.invalid("command", "", "must be a serialized GroupCommand")));
      return;
    }
    String group = command.getGroup();
    long before = revisionOf(group);
    keep(entry.index(), table.change(entry.index(), command));
    if (revisionOf(group) != before) {
      listener.groupChanged(group);
    }
  }

  /**
   * The entry's checksum was verified, so bytes that are no command were proposed that way. They
   * are refused, on every broker alike; to stop would stop the coordinator for good.
   *
   * @throws NewerVersionException if it is a command of a newer version: to refuse it would make
   *     this replica another one than those that know it
   */
  private static @Nullable GroupCommand parse(byte[] payload) {
    try {
      GroupCommand command = GroupCommand.parseFrom(payload);
      if (command.getCommandCase() == GroupCommand.CommandCase.COMMAND_NOT_SET) {
        NewerFields.checkCommand(command);
      }
      return command;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private void keep(long index, GroupResult result) {
    results.put(index, result);
    offsetsKept += result.getOffsetsCount();
    Iterator<GroupResult> oldest = results.values().iterator();
    while (results.size() > RESULTS_KEPT || offsetsKept > OFFSETS_KEPT) {
      offsetsKept -= oldest.next().getOffsetsCount();
      oldest.remove();
    }
  }

  @Override
  public byte[] checkpoint() {
    return table.state().toByteArray();
  }

  @Override
  public boolean canRestore(byte[] state) {
    return stateOf(state) != null;
  }

  @Override
  public void restore(byte[] state) {
    GroupsState kept = stateOf(state);
    if (kept == null) {
      throw new IllegalStateException("no state of groups in " + state.length + " bytes");
    }
    table = new GroupTable(kept);
  }

  private static @Nullable GroupsState stateOf(byte[] state) {
    try {
      GroupsState kept = GroupsState.parseFrom(state);
      if (GroupTable.isSound(kept)) {
        return kept;
      }
      if (NewerFields.hasAny(kept)) {
        throw new NewerVersionException("consumer groups with fields that are not known");
      }
      return null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  @Override
  public void viewChanged(GroupView view) {
    listener.viewChanged(view);
  }
}
