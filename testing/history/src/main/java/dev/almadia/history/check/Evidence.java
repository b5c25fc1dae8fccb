// SPDX-License-Identifier: Apache-2.0
package dev.almadia.history.check;

import dev.almadia.history.Admin;
import dev.almadia.history.AssignmentId;
import dev.almadia.history.Call;
import dev.almadia.history.Commit;
import dev.almadia.history.FinalRead;
import dev.almadia.history.History;
import dev.almadia.history.Operation;
import dev.almadia.history.Ownership;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.QueueCall;
import dev.almadia.history.Read;
import dev.almadia.history.ReplicaLog;
import dev.almadia.history.Resolve;
import dev.almadia.history.Transaction;
import dev.almadia.history.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Indexes a history for O(1) lookups by the checkers. Built once per check, then read-only. Nothing
 * is iterated in hash order.
 */
final class Evidence {
  private final Map<PartitionId, PartitionEvidence> partitions = new TreeMap<>();
  private final Map<PartitionId, PartitionEvidence> byHash = new HashMap<>();
  private final Map<GroupEvidence.Key, GroupEvidence> groups = new TreeMap<>();
  private final Map<GroupEvidence.Key, QueueEvidence> queues = new TreeMap<>();
  private final Map<Value, Sent> sent = new HashMap<>();
  private final List<Produce> produces = new ArrayList<>();
  private final Map<Long, Call> creations = new HashMap<>();
  private final TransactionIndex transactions = new TransactionIndex();
  private final Set<Long> retained = new HashSet<>();
  private final Map<Long, Long> windowsMillis = new HashMap<>();

  Evidence(History history) {
    for (Operation operation : history.operations()) {
      add(operation);
    }
    for (PartitionEvidence partition : partitions.values()) {
      if (retained.contains(partition.id.topicId())) {
        partition.trimmableBefore = Long.MAX_VALUE;
      }
      partition.settle(this);
      transactions.locate(partition);
    }
    queues.values().forEach(QueueEvidence::settle);
  }

  private void add(Operation operation) {
    switch (operation) {
      case Produce produce -> add(produce);
      case Read read -> of(read.partition()).add(read);
      case Resolve resolve -> of(resolve.partition()).add(resolve);
      case Admin admin -> add(admin);
      case FinalRead whole -> of(whole.partition()).add(whole);
      case ReplicaLog log -> of(log.partition()).add(log);
      case Ownership ownership -> of(ownership.tenure(), ownership.partition()).add(ownership);
      case Commit commit -> of(commit.tenure(), commit.partition()).add(commit);
      case Transaction transaction -> transactions.add(transaction);
      case QueueCall call -> add(call);
      default -> throw new IllegalStateException("No evidence from " + operation.getClass());
    }
  }

  private void add(QueueCall call) {
    if (call.partition().known()) {
      queues
          .computeIfAbsent(
              new GroupEvidence.Key(call.queue(), call.partition()),
              key -> new QueueEvidence(call.queue(), of(call.partition())))
          .add(call);
    }
  }

  private void add(Produce produce) {
    produces.add(produce);
    int index = 0;
    for (Value value : produce.values()) {
      sent.put(value, new Sent(produce, index, sent.get(value)));
      index++;
    }
    if (produce.partition().known()) {
      of(produce.partition()).add(produce);
    }
  }

  private void add(Admin admin) {
    if (admin.refused()) {
      return;
    }
    switch (admin.action()) {
      case CREATE -> creations.putIfAbsent(admin.partition().topicId(), admin.call());
      case RETAIN -> retained.add(admin.partition().topicId());
      case REMEMBER ->
          windowsMillis.merge(admin.partition().topicId(), admin.windowMillis(), Math::min);
      case TRIM -> {
        PartitionEvidence partition = of(admin.partition());
        partition.trimmableBefore = Math.max(partition.trimmableBefore, admin.beforeOffset());
      }
      case DELETE, OTHER -> {}
    }
  }

  private PartitionEvidence of(PartitionId id) {
    PartitionEvidence there = byHash.get(id);
    if (there == null) {
      there = new PartitionEvidence(id);
      byHash.put(id, there);
      partitions.put(id, there);
    }
    return there;
  }

  private GroupEvidence of(AssignmentId tenure, PartitionId partition) {
    return groups.computeIfAbsent(
        new GroupEvidence.Key(tenure.group(), partition),
        key -> new GroupEvidence(tenure.group(), of(partition)));
  }

  /** Every group in each of its partitions, by group and partition. */
  Collection<GroupEvidence> groups() {
    return groups.values();
  }

  /** Every queue in each of its partitions. */
  Collection<QueueEvidence> queues() {
    return queues.values();
  }

  /** Every partition, by topic id and number. */
  Collection<PartitionEvidence> partitions() {
    return partitions.values();
  }

  /** The partitions whose acknowledgements hold whatever happens. */
  List<PartitionEvidence> durablePartitions() {
    return partitions.values().stream().filter(partition -> !partition.buffered).toList();
  }

  /** Every write, in the order of invocation. */
  List<Produce> produces() {
    return produces;
  }

  /** The requests that carried a value; null if nobody sent it. */
  @Nullable Sent sent(Value value) {
    return sent.get(value);
  }

  /**
   * How long this incarnation of a topic knows the ids of records at least: the shortest time that
   * it was ever told. 0 if it may know none.
   */
  long windowMillis(long topicId) {
    return windowsMillis.getOrDefault(topicId, 0L);
  }

  /** Returns the operation that created this incarnation of a topic, if the history has it. */
  @Nullable Call creation(long topicId) {
    return creations.get(topicId);
  }

  TransactionIndex transactions() {
    return transactions;
  }

  /** A partition; null if only transactions name it. */
  @Nullable PartitionEvidence partition(PartitionId id) {
    return byHash.get(id);
  }
}
