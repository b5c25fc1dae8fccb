// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import com.google.common.collect.Streams;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.coordinator.core.kafka.KafkaCoordinator;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.NewerFields;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupRecord;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.KafkaGroupChange;
import dev.almadia.internal.v1.KafkaGroupRecord;
import dev.almadia.internal.v1.KafkaGroupRequest;
import dev.almadia.internal.v1.KafkaGroupResponse;
import dev.almadia.internal.v1.KafkaPartitions;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.MemberRecord;
import dev.almadia.internal.v1.OpenKafkaTransaction;
import dev.almadia.internal.v1.PartitionRecord;
import dev.almadia.internal.v1.ReadGroupsRequest;
import dev.almadia.internal.v1.TransactionsState;
import dev.almadia.internal.v1.WatchMemberResponse;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.StateMachine;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a coordinator: members, assignments and committed offsets of its groups, and
 * the transactions that it decides. Shard thread only.
 *
 * <p>The leader checks only that a command has room ({@link Admission}). Every replica validates
 * commands when it applies them, with the same result. So many commands can be in flight without
 * waiting for each other.
 */
public final class CoordinatorMachine implements StateMachine, KafkaCoordinator.StoredGroups {
  /**
   * Number of results kept. A shard has fewer proposals in flight, so no result is dropped before
   * its proposer fetches it.
   */
  static final int RESULTS_KEPT = 4096;

  /** Most offsets in the kept results, to bound memory: twice what one shard turn can apply. */
  static final int OFFSETS_KEPT = 500_000;

  /**
   * The result of a Kafka offset is only an error code, and one shard turn can apply 620,000 of
   * them.
   */
  private static final int KAFKA_CODES_PER_OFFSET = 4;

  private final CoordinatorListener listener;
  private final Capacity capacity;

  /** The number of proposals that wait. Without any, as on a follower, no result is kept. */
  private int proposals;

  /** Recent results by log index, oldest first; not part of the checkpoint. */
  private final Map<Long, GroupResult> results = new LinkedHashMap<>();

  /** Number of offsets in those results. */
  private int offsetsKept;

  /** The replicated state; replaced by a restore. */
  private ConsumerGroupTable table;

  private TransactionTable transactions;

  // Written by the shard thread, read by the sweeper.
  private volatile boolean isHolding;

  /** A state machine outside a broker. It counts nothing, and keeps the recent results. */
  public CoordinatorMachine(CoordinatorListener listener) {
    this(listener, Capacity.UNLIMITED);
    proposals = 1;
  }

  public CoordinatorMachine(CoordinatorListener listener, Capacity capacity) {
    this.capacity = capacity;
    this.table = new ConsumerGroupTable(capacity);
    this.listener = listener;
    this.transactions =
        new TransactionTable(TransactionsState.getDefaultInstance(), listener::decided, capacity);
  }

  /** Checks a command before the leader appends it. */
  public Admission admit(GroupCommand command) {
    proposals++;
    return new Admission(this, capacity, command);
  }

  void proposalEnded() {
    if (--proposals == 0) {
      results.clear();
      offsetsKept = 0;
    }
  }

  GroupResult takeResult(long index) {
    GroupResult result = resultOf(index);
    offsetsKept -= offsetsIn(result);
    results.remove(index);
    return result;
  }

  /** Whether outcomes should go from their deadlines on, when they count for nobody. */
  public boolean isShortOfOutcomes() {
    return capacity.isShort(Caller.NOBODY);
  }

  ConsumerGroupTable table() {
    return table;
  }

  @Override
  public boolean admitsMembers(String group, String principal, long heapBytes) {
    Decision<Runnable> room =
        capacity.reserve(table.usage().growthOf(group, principal, 0, 2 * heapBytes, 0));
    if (!room.isRefused()) {
      room.value().run();
    }
    return !room.isRefused();
  }

  @Override
  public void countMembers(String group, String principal, long heapBytes) {
    table.usage().update(group, principal, heapBytes);
  }

  /** The transactions that this coordinator decides. */
  public TransactionTable transactions() {
    return transactions;
  }

  /**
   * Returns the result of the command at this index.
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
    return summaries(ReadGroupsRequest.getDefaultInstance());
  }

  /** The summaries of the groups that a listing asks for, by name. */
  public List<GroupRecord> summaries(ReadGroupsRequest request) {
    GroupStore groups = table.store();
    long topicId = request.getTopicId();
    Set<String> recent = request.hasRecentAtMs() ? groups.recent(request.getRecentAtMs()) : null;
    return Streams.stream(groups.all().tailMap(request.getAfter(), false).entrySet().iterator())
        .filter(one -> recent == null || recent.contains(one.getKey()))
        .filter(one -> one.getKey().contains(request.getFilter()))
        .filter(one -> topicId == 0 || one.getValue().offsets().hasTopic(topicId))
        .limit(request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE)
        .map(one -> groups.unpack(one.getKey(), one.getValue()).summary())
        .toList();
  }

  /** Returns a member's partitions, or the error that fences it. */
  public WatchMemberResponse memberView(String group, String memberId, long memberEpoch) {
    WatchMemberResponse.Builder view =
        WatchMemberResponse.newBuilder().setRevision(revisionOf(group));
    ConsumerGroup known = table.find(group);
    String cause = table.fencingCause(group, memberId, memberEpoch);
    if (cause == null && known != null && known.nativeProtocol().isAway(memberId)) {
      // The member must rejoin first. A normal response would imply that it owns its partitions.
      cause = "expired";
    }
    if (cause != null || known == null) {
      BrokerError error =
          GroupErrors.memberFenced(group, memberId, cause == null ? "removed" : cause);
      return view.setFailure(Failures.of(error)).build();
    }
    for (PartitionRecord partition : known.nativeProtocol().partitionsOf(memberId)) {
      view.addPartitions(viewOf(partition, known.offsets().recordOf(partition.getSource())));
    }
    return view.setPaused(known.pausedUntilMs() != 0).build();
  }

  private static MemberPartition viewOf(PartitionRecord partition, PartitionRecord offset) {
    MemberPartition.Builder view =
        MemberPartition.newBuilder()
            .setPartitionSessionId(partition.getPartitionSessionId())
            .setSource(partition.getSource())
            .setRevoking(NativeProtocol.isRevoking(partition))
            .setReason(partition.getReason());
    if (offset.hasCommittedOffset()) {
      view.setCommittedOffset(offset.getCommittedOffset())
          .setNeedsDeletesFrom(offset.getNeedsDeletesFrom());
    }
    return view.build();
  }

  /** A group's revision, which every change except a commit raises; 0 if there is no such group. */
  @Override
  public long revisionOf(String group) {
    ConsumerGroup known = table.find(group);
    return known == null ? 0 : known.revision();
  }

  @Override
  public KafkaGroupRecord generationOf(String group) {
    ConsumerGroup known = table.find(group);
    return known == null ? KafkaGroupRecord.getDefaultInstance() : known.classic().generation();
  }

  @Override
  public List<String> withMembers() {
    return table.store().unpacked().stream()
        .filter(group -> group.protocol() instanceof ClassicProtocol)
        .map(ConsumerGroup::name)
        .toList();
  }

  @Override
  public GroupCode checkJoin(String group) {
    ConsumerGroup known = table.find(group);
    return known == null ? GroupCode.NONE : KafkaChange.checkJoin(known);
  }

  /** An upper bound of the groups' size in a checkpoint. Transactions do not count. */
  public long groupBytes() {
    return table.bytes();
  }

  /** The Kafka transactions for which groups hold offsets, with only their ids and producers. */
  public List<OpenKafkaTransaction> holding() {
    return table.store().unpacked().stream()
        .flatMap(group -> group.held().all().stream())
        .map(held ->
            OpenKafkaTransaction.newBuilder()
                .setId(held.getTransactionId())
                .setProducerId(held.getProducerId())
                .build())
        .distinct()
        .toList();
  }

  /** Whether some group may hold offsets of a Kafka transaction. Any thread. */
  public boolean isHolding() {
    return isHolding;
  }

  /** Whether the group's members are under the consumer protocol. */
  @Override
  public boolean hasConsumers(String group) {
    ConsumerGroup known = table.find(group);
    return known != null && known.nativeProtocol().hasConsumers();
  }

  /** The response to a request under the consumer protocol; null if it must go through the log. */
  public @Nullable KafkaGroupResponse answerIfIdle(KafkaGroupRequest request) {
    ConsumerGroup known = table.find(request.getGroup());
    return known != null && known.nativeProtocol().hasConsumers()
        ? new ConsumerRequest(known, request).answerIfIdle()
        : null;
  }

  /** The request with all that a known member leaves out when it joins again. */
  public KafkaGroupRequest completed(KafkaGroupRequest request) {
    ConsumerGroup known = table.find(request.getGroup());
    return known == null ? request : new ConsumerRequest(known, request).completed();
  }

  /**
   * The member under the consumer protocol that has this Kafka member id; null if there is none.
   */
  public @Nullable MemberRecord consumer(String group, String memberId) {
    ConsumerGroup known = table.find(group);
    return known == null ? null : new ConsumerProtocol(known).find(memberId);
  }

  public int groupCount() {
    return table.size();
  }

  @Nullable ConsumerGroup find(String group) {
    return table.find(group);
  }

  GroupStore groups() {
    return table.store();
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
          ConsumerGroupTable.refused(
              Errors.invalid("command", "", "must be a serialized GroupCommand")));
      return;
    }
    if (command.hasMarkers()) {
      command.getMarkers().getPartsList().forEach(part -> table.end(entry.index(), part));
      keep(entry.index(), GroupResult.getDefaultInstance());
      return;
    }
    String group =
        command.hasCommitTransaction()
            ? command.getCommitTransaction().getHandle().getGroup()
            : command.getGroup();
    long before = revisionOf(group);
    keep(
        entry.index(),
        TransactionTable.takes(command)
            ? transactions.apply(entry, command, table)
            : table.change(entry.index(), command));
    if (revisionOf(group) != before) {
      listener.groupChanged(group);
    }
  }

  /**
   * Returns null for bytes that are not a command. The entry's checksum was verified, so they were
   * proposed that way. Every replica refuses them; halting would stop the coordinator forever.
   *
   * @throws NewerVersionException for a command of a newer version, because refusing it would make
   *     this replica diverge
   */
  private static @Nullable GroupCommand parse(byte[] payload) {
    try {
      GroupCommand command = GroupCommand.parseFrom(payload);
      if (command.getCommandCase() == GroupCommand.CommandCase.COMMAND_NOT_SET) {
        NewerFields.checkCommand(command);
      } else if (command.getKafka().getChangeCase() == KafkaGroupChange.ChangeCase.CHANGE_NOT_SET) {
        NewerFields.checkCommand(command.getKafka());
      }
      return command;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  private void keep(long index, GroupResult result) {
    if (proposals == 0) {
      return;
    }
    results.put(index, result);
    offsetsKept += offsetsIn(result);
    Iterator<GroupResult> oldest = results.values().iterator();
    while (results.size() > RESULTS_KEPT || offsetsKept > OFFSETS_KEPT) {
      offsetsKept -= offsetsIn(oldest.next());
      oldest.remove();
    }
  }

  private static int offsetsIn(GroupResult result) {
    int assigned =
        result.getKafka().getAssignment().getTopicsList().stream()
            .mapToInt(KafkaPartitions::getPartitionsCount)
            .sum();
    return result.getOffsetsCount()
        + (result.getKafka().getItemErrorsCount() + assigned) / KAFKA_CODES_PER_OFFSET;
  }

  @Override
  public byte[] checkpoint() {
    return table.store().checkpoint(transactions.addTo(table.state()));
  }

  @Override
  public boolean canRestore(byte[] state) {
    return stateOf(state) != null;
  }

  @Override
  public void restore(byte[] state) {
    GroupStore.Restored kept = stateOf(state);
    if (kept == null) {
      throw new IllegalStateException("no state of groups in " + state.length + " bytes");
    }
    capacity.clear();
    table = new ConsumerGroupTable(kept, capacity);
    transactions = new TransactionTable(kept.rest().getTransactions(), listener::decided, capacity);
  }

  private static GroupStore.@Nullable Restored stateOf(byte[] state) {
    GroupStore.Restored kept = GroupStore.restore(state);
    if (kept != null
        && ConsumerGroupTable.isSound(kept)
        && !NewerFields.hasAny(kept.rest().getTransactions())) {
      return kept;
    }
    try {
      if (NewerFields.hasAny(GroupsState.parseFrom(state))) {
        throw new NewerVersionException("consumer groups with fields that are not known");
      }
      return null;
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  @Override
  public void viewChanged(GroupView view) {
    isHolding = table.hasHolders();
    listener.viewChanged(view);
    listener.transactionsAt(view, transactions);
  }
}
