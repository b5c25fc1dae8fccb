// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Growth;
import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.DecisionParts;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The leader's check before it appends a command to a coordinator's log. Replicas never refuse for
 * lack of memory, so brokers with different heaps agree. Shard thread only.
 */
public final class Admission {
  private final CoordinatorMachine machine;
  private final Capacity capacity;
  private final GroupCommand.Builder entry;
  private final List<Runnable> reservations = new ArrayList<>();
  private final @Nullable BrokerError refusal;

  Admission(CoordinatorMachine machine, Capacity capacity, GroupCommand command) {
    this.machine = machine;
    this.capacity = capacity;
    entry = command.toBuilder().setAdmitted(command.hasKafka());
    Decision<Ok> verdict =
        TransactionTable.takes(command) ? admitTransaction(machine.transactions()) : admitGroup();
    refusal = verdict.isRefused() ? verdict.error() : null;
  }

  /** A group passes to the principal that makes it grow, so nobody can fill another one's share. */
  private Decision<Ok> admitGroup() {
    Growth growth = GroupGrowth.of(machine.table(), entry.build());
    if (entry.getKafka().hasStore()) {
      entry.setOwner(machine.table().usage().ownerOf(entry.getGroup(), ""));
    } else if (growth.amounts().isEmpty()) {
      entry.clearOwner();
    }
    return reserve(growth);
  }

  private Decision<Ok> admitTransaction(TransactionTable table) {
    Growth none = Growth.of(entry.getOwner(), "");
    if (entry.hasCommitTransaction()) {
      return admitCommit(table, none);
    }
    if (entry.hasKafkaTransaction()) {
      return admitKafka(table.kafka(), none);
    }
    if (entry.hasClose()) {
      admitAborts(none);
      return Decision.ok();
    }
    String name = entry.getTakeOver() + entry.getCopy().getProducer().getProducerId();
    if (name.isEmpty() || table.producer(name).getEpoch() > 0) {
      return Decision.ok();
    }
    return evictOrReserve(
        none.and(Resource.PRODUCERS, 1).and(Resource.TRANSACTION_BYTES, HeapBytes.ofProducer(name)),
        () -> table.idleProducers(entry.getTimeMs(), owner -> mayEvict(entry.getOwner(), owner)));
  }

  /**
   * A repeated commit passes. Offsets without room abort the transaction, which only the log can
   * decide.
   */
  private Decision<Ok> admitCommit(TransactionTable table, Growth none) {
    TransactionCommit commit = entry.getCommitTransaction();
    if (!table.outcomes().isOpen(TransactionId.of(commit.getHandle().getId()))) {
      return Decision.ok();
    }
    Decision<Ok> offsets =
        commit.getOffsets().getOffsetsCount() == 0
            ? Decision.ok()
            : reserve(GroupGrowth.of(machine.table(), TransactionTable.offsetsOf(entry.build())));
    if (offsets.isRefused()) {
      entry.getCommitTransactionBuilder().setRefusal(Failures.of(offsets.error()));
    }
    return reserve(
        none.and(Resource.OUTCOMES, 1)
            .and(
                Resource.RANGES,
                commit.getPartsList().stream().mapToLong(DecisionParts::size).sum()));
  }

  /**
   * Without room for its outcome, a transaction stays open until its deadline, as in a full log.
   */
  private void admitAborts(Growth none) {
    List<String> ids = entry.getClose().getAbortIdsList();
    List<String> ofKafka = ids.stream().filter(id -> TransactionId.of(id).isKafka()).toList();
    if (reserve(none.and(Resource.OUTCOMES, (long) ids.size() - ofKafka.size())).isRefused()) {
      entry.getCloseBuilder().clearAbortIds().addAllAbortIds(ofKafka);
    }
    entry.setEvicts(machine.isShortOfOutcomes());
    entry.setAdmitted(entry.getEvicts() && !machine.transactions().kafka().ids().isAboveFloor());
  }

  private Decision<Ok> admitKafka(KafkaTransactions table, Growth none) {
    KafkaTransactionRequest request = entry.getKafkaTransaction();
    String name = request.getName();
    TransactionalIdRecord known = table.ids().find(name);
    if (known != null) {
      Set<Long> listed = table.participantsOf(known);
      long added =
          request.getAdd().getGroupIdsList().stream().filter(one -> !listed.contains(one)).count();
      return reserve(
          Growth.of(known.getOwner(), "")
              .and(Resource.MARKERS, Math.min(added, FrozenLimits.PARTICIPANTS_MAX)));
    }
    return request.hasInit() ? admitNewId(table.ids(), name, none) : Decision.ok();
  }

  /**
   * A new id replaces abandoned ones when room is short, and any idle ones when there is none. It
   * needs free room only if all are busy.
   */
  private Decision<Ok> admitNewId(TransactionalIds ids, String name, Growth none) {
    Growth growth =
        none.and(Resource.IDS, 1)
            .and(Resource.ID_NAME_BYTES, TransactionalIds.bytesOf(name))
            .and(Resource.TRANSACTION_BYTES, ReplaceableIds.heapBytesOf(name));
    long nowMs = entry.getKafkaTransaction().getTimeMs();
    boolean wantsRoom =
        !capacity.fits(growth) || (capacity.isShort(none.owner()) && ids.isNextAbandoned(nowMs));
    if (ids.fits(name) && !(ids.isAboveFloor() && wantsRoom)) {
      return Decision.ok();
    }
    List<String> replaced = ids.claimFor(name, none.owner(), nowMs);
    entry.addAllReplacedIds(replaced);
    reservations.add(() -> ids.release(replaced));
    return replaced.isEmpty() ? reserve(growth) : Decision.ok();
  }

  /** A principal replaces only what is its own or nobody's. */
  static boolean mayEvict(String principal, String owner) {
    return owner.isEmpty() || owner.equals(principal);
  }

  /** When room is short, the entry evicts idle state. It needs free room only if none is idle. */
  private Decision<Ok> evictOrReserve(Growth growth, Supplier<List<?>> idle) {
    boolean isShort = capacity.isShort(growth.owner()) || !capacity.fits(growth);
    entry.setEvicts(isShort && !idle.get().isEmpty());
    return entry.getEvicts() ? Decision.ok() : reserve(growth);
  }

  private Decision<Ok> reserve(Growth growth) {
    return growth.amounts().isEmpty()
        ? Decision.ok()
        : capacity
            .reserve(growth)
            .map(release -> {
              reservations.add(release);
              return Ok.OK;
            });
  }

  /** The entry to append; null if the command is refused. */
  public @Nullable EntryDraft draft(long nextOffset, long maxTimestampMs) {
    return refusal != null
        ? null
        : new EntryDraft(
            EntryKind.CONTROL, nextOffset, maxTimestampMs, entry.build().toByteArray());
  }

  /** Ends a proposal that was applied, and returns its result. */
  public GroupResult applied(long index) {
    GroupResult result = machine.takeResult(index);
    end();
    return result;
  }

  /**
   * Ends a refused proposal. Kafka's consumers get a code at which they stop. Its producers retry,
   * because their room frees itself.
   */
  public GroupResult refused() {
    end();
    GroupCode ofGroup =
        entry.getKafka().hasCommit() || entry.getKafka().hasHold()
            ? GroupCode.INVALID_COMMIT_OFFSET_SIZE
            : GroupCode.GROUP_MAX_SIZE_REACHED;
    return GroupResult.newBuilder()
        .setFailure(Failures.of(Objects.requireNonNull(refusal)))
        .setKafka(ofGroup.response())
        .setKafkaTransaction(
            KafkaTransactionResponse.newBuilder()
                .setError(GroupCode.CONCURRENT_TRANSACTIONS.number()))
        .build();
  }

  /** Ends a proposal that failed. Each admission ends once. */
  public void end() {
    reservations.forEach(Runnable::run);
    machine.proposalEnded();
  }
}
