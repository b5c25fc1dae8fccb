// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.core.ProducerDeletions;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.TransactionErrors;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.CopyOffsets;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.DeleteTransactionalProducers;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.GroupResult;
import dev.almadia.internal.v1.GroupsState;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.TransactionCommit;
import dev.almadia.internal.v1.TransactionHandle;
import dev.almadia.internal.v1.TransactionStatus;
import dev.almadia.internal.v1.TransactionalIdsState;
import dev.almadia.internal.v1.TransactionalProducer;
import dev.almadia.internal.v1.TransactionsState;
import dev.almadia.raft.core.Entry;
import dev.almadia.v1.ProducerNote;
import dev.almadia.v1.ProducerToDelete;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that a coordinator decides: their outcomes, the decisions that partitions have
 * not confirmed, and the named producers. It follows from the log alone. Shard thread only.
 *
 * <p>A refused commit aborts its transaction. Otherwise a delayed copy of that commit could pass
 * later, after the client was told that nothing counts.
 */
public final class TransactionTable {
  private final Outcomes outcomes;
  private final UndeliveredDecisions undelivered;
  private final OutcomeUsage outcomeUsage;
  private final Capacity capacity;
  private final Map<String, TransactionalProducer> producers = new TreeMap<>();
  private final Consumer<List<DecisionPart>> decided;
  private final KafkaTransactions kafka;
  private long forgottenEpoch;

  /**
   * Restores a checkpoint.
   *
   * @param decided hears of each decision that is applied from now on
   */
  TransactionTable(
      TransactionsState state, Consumer<List<DecisionPart>> decided, Capacity capacity) {
    this.capacity = capacity;
    undelivered = new UndeliveredDecisions(capacity);
    this.decided = decided;
    outcomes = new Outcomes(state.getOutcomes());
    state.getUndeliveredList().forEach(undelivered::add);
    state.getProducersList().forEach(this::put);
    forgottenEpoch = state.getForgottenEpoch();
    kafka = new KafkaTransactions(state.getKafka(), undelivered, capacity);
    outcomeUsage = new OutcomeUsage(outcomes, capacity);
  }

  /** Adds this table to a checkpoint, unless it is unused: older versions can then read that. */
  GroupsState addTo(GroupsState groups) {
    TransactionsState.Builder state =
        TransactionsState.newBuilder()
            .setOutcomes(outcomes.state())
            .addAllUndelivered(undelivered.all())
            .addAllProducers(producers.values())
            .setForgottenEpoch(forgottenEpoch);
    TransactionalIdsState ids = kafka.state();
    if (ids.getIdsCount() + ids.getOutcomesCount() > 0) {
      state.setKafka(ids);
    }
    return state.getOutcomes().getClosedUntilMs() == 0
        ? groups
        : groups.toBuilder().setTransactions(state).build();
  }

  static boolean takes(GroupCommand command) {
    return command.hasCommitTransaction()
        || command.hasClose()
        || command.hasDelivered()
        || command.hasTakeOver()
        || command.hasDeleteProducers()
        || command.getCopy().hasProducer()
        || command.hasKafkaTransaction();
  }

  /** Applies the command of an entry. */
  GroupResult apply(Entry entry, GroupCommand command, ConsumerGroupTable groups) {
    List<TransactionId> open = outcomeUsage.openIn(command);
    GroupResult result = dispatch(entry, command, groups);
    outcomeUsage.update(command.getOwner(), open);
    return result;
  }

  private GroupResult dispatch(Entry entry, GroupCommand command, ConsumerGroupTable groups) {
    if (command.getEvicts() && command.hasClose()) {
      outcomes.advance(command.getClose().getTimeMs(), 0);
      // With `admitted`, the leader has found that the ids may stay.
      if (!command.getAdmitted()) {
        kafka.ids().surplus(command.getClose().getTimeMs()).forEach(kafka.ids()::evict);
      }
    } else if (command.getEvicts() && !command.hasKafkaTransaction()) {
      idleProducers(command.getTimeMs(), owner -> Admission.mayEvict(command.getOwner(), owner))
          .stream()
          .min(Comparator.comparingLong(TransactionalProducer::getUsedMs))
          .ifPresent(this::forget);
    }
    if (command.hasKafkaTransaction()) {
      outcomes.advance(command.getKafkaTransaction().getTimeMs());
      kafka.expire(entry, outcomes.closedUntilMs());
      KafkaTransactionResponse response = kafka.apply(command, entry, outcomes.closedUntilMs());
      announceMarkers();
      return GroupResult.newBuilder().setKafkaTransaction(response).build();
    }
    if (command.hasDelivered()) {
      command.getDelivered().getUpToList().forEach(undelivered::confirm);
    } else if (command.hasClose()) {
      outcomes.close(command.getClose());
      kafka.expire(entry, outcomes.closedUntilMs());
      command
          .getClose()
          .getAbortIdsList()
          .forEach(id -> kafka.fence(TransactionId.of(id), entry, outcomes.closedUntilMs()));
      announceMarkers();
    } else if (command.hasDeleteProducers()) {
      command.getDeleteProducers().getProducersList().forEach(this::deleteIfUnchanged);
    } else if (command.hasCopy()) {
      outcomes.advance(command.getTimeMs());
      return copyNote(command.getCopy(), command.getTimeMs());
    } else if (command.hasTakeOver()) {
      outcomes.advance(command.getTimeMs());
      return takeOver(command.getTakeOver(), command.getOwner(), command.getTimeMs());
    } else {
      Decision<Decision.Ok> verdict = commit(entry, command, groups);
      if (verdict.isRefused()) {
        return ConsumerGroupTable.refused(verdict.error());
      }
    }
    return GroupResult.getDefaultInstance();
  }

  private void announceMarkers() {
    List<DecisionPart> markers = kafka.takeDecided();
    if (!markers.isEmpty()) {
      decided.accept(markers);
    }
  }

  private Decision<Decision.Ok> commit(
      Entry entry, GroupCommand command, ConsumerGroupTable groups) {
    TransactionCommit commit = command.getCommitTransaction();
    TransactionHandle handle = commit.getHandle();
    TransactionId id = TransactionId.of(handle.getId());
    outcomes.advance(commit.getTimeMs());
    if (!outcomes.isOpen(id)) {
      return outcomes.checkRepeated(id, commit.getFingerprint());
    }
    Decision<Decision.Ok> room = outcomes.checkReady(commit).then(ok -> checkUndelivered());
    if (room.isRefused()) {
      return room;
    }
    Decision<Decision.Ok> verdict =
        commit.hasRefusal()
            ? Decision.refuse(Failures.errorOf(commit.getRefusal()))
            : checkEpoch(handle);
    verdict = verdict.then(ok -> outcomes.checkAfter(commit));
    // The offsets come last: they are set if they pass.
    verdict = verdict.then(ok -> groups.compareAndCommit(entry.index(), offsetsOf(command)));
    if (verdict.isRefused()) {
      outcomes.abort(id);
      return verdict;
    }
    outcomes.commit(id, commit.getFingerprint());
    producers.computeIfPresent(
        handle.getProducerId(),
        (name, producer) ->
            producer.toBuilder()
                .setUsedMs(command.getTimeMs())
                .clearCopiedRound()
                .setNote(commit.getNote().isEmpty() ? producer.getNote() : commit.getNote())
                .build());
    List<DecisionPart> parts = new ArrayList<>(commit.getPartsCount());
    for (DecisionPart part : commit.getPartsList()) {
      parts.add(
          part.toBuilder()
              .setId(handle.getId())
              .setDecisionTerm(entry.term())
              .setDecisionIndex(entry.index())
              .build());
    }
    undelivered.addAll(parts, command.getOwner());
    decided.accept(parts);
    return verdict;
  }

  static GroupCommand offsetsOf(GroupCommand command) {
    TransactionCommit commit = command.getCommitTransaction();
    return GroupCommand.newBuilder()
        .setTimeMs(command.getTimeMs())
        .setGroup(commit.getHandle().getGroup())
        .setCommit(commit.getOffsets())
        .setOwner(command.getOwner())
        .build();
  }

  private Decision<Decision.Ok> checkUndelivered() {
    return undelivered.ranges() < FrozenLimits.UNDELIVERED_RANGES_MAX
        ? Decision.ok()
        : Decision.refuse(
            TransactionErrors.full(
                "committed batches that wait for their partitions",
                FrozenLimits.UNDELIVERED_RANGES_MAX,
                "Send the commit again later; 'almadia doctor' shows partitions without a leader"));
  }

  /** Refuses the handle of a producer's instance that is not the newest one. */
  public Decision<Decision.Ok> checkEpoch(TransactionHandle handle) {
    long epoch = producer(handle.getProducerId()).getEpoch();
    return epoch == handle.getProducerEpoch()
        ? Decision.ok()
        : Decision.refuse(TransactionErrors.fenced(handle, epoch));
  }

  private GroupResult takeOver(String name, String owner, long timeMs) {
    boolean isNew = !producers.containsKey(name);
    if (isNew
        && producers.size() >= FrozenLimits.TRANSACTIONAL_PRODUCERS_MAX
        && !maybeForgetIdle(timeMs)) {
      return ConsumerGroupTable.refused(
          TransactionErrors.full(
              "producers of one coordinator",
              FrozenLimits.TRANSACTIONAL_PRODUCERS_MAX,
              "Keep a producer's name across restarts, or remove old names with 'almadia transactions producers prune'"));
    }
    TransactionalProducer before = producer(name);
    TransactionalProducer now =
        before.toBuilder()
            .setProducerId(name)
            .setOwner(owner)
            .setEpoch((isNew ? forgottenEpoch : before.getEpoch()) + 1)
            .setUsedMs(timeMs)
            .build();
    put(now);
    return GroupResult.newBuilder().setProducer(now).build();
  }

  /**
   * Takes a note from another cluster, unless this one's is newer. It answers with the one that
   * counts. A run that began here with an older copy is fenced, or it would repeat records.
   */
  private GroupResult copyNote(CopyOffsets copy, long timeMs) {
    TransactionalProducer there = copy.getProducer();
    String name = there.getProducerId();
    TransactionalProducer here = producers.get(name);
    if (here == null
        || (here.getCopiedRound() == 0
            ? here.getUsedMs() < Math.min(there.getUsedMs(), copy.getProducerAdoptedMs())
            : here.getCopiedRound() <= copy.getRound())) {
      if (here == null || !here.getNote().equals(there.getNote())) {
        GroupResult fenced = takeOver(name, Caller.NOBODY, timeMs);
        if (fenced.hasFailure()) {
          return fenced;
        }
      }
      put(
          there.toBuilder()
              .setEpoch(producer(name).getEpoch())
              .setCopiedRound(copy.getRound())
              .build());
    }
    return GroupResult.newBuilder().setProducer(producer(name)).build();
  }

  public List<ProducerNote> notes() {
    return producers.values().stream()
        .filter(one -> !one.getNote().isEmpty())
        .map(one ->
            ProducerNote.newBuilder()
                .setProducerId(one.getProducerId())
                .setNote(one.getNote())
                .setUsedMs(one.getUsedMs())
                .build())
        .toList();
  }

  /**
   * A producer with a note stays until it is deleted: it would read its source from the beginning.
   */
  List<TransactionalProducer> idleProducers(long timeMs, Predicate<String> ofOwner) {
    return producers.values().stream()
        .filter(producer -> producer.getNote().isEmpty() && ofOwner.test(producer.getOwner()))
        .filter(producer -> timeMs - producer.getUsedMs() >= FrozenLimits.PRODUCER_IDLE_MS)
        .toList();
  }

  private boolean maybeForgetIdle(long timeMs) {
    List<TransactionalProducer> idle = idleProducers(timeMs, owner -> true);
    idle.forEach(this::forget);
    return !idle.isEmpty();
  }

  private void deleteIfUnchanged(TransactionalProducer seen) {
    TransactionalProducer known = producers.get(seen.getProducerId());
    if (known != null
        && known.getEpoch() == seen.getEpoch()
        && known.getUsedMs() == seen.getUsedMs()) {
      forget(known);
    }
  }

  private void forget(TransactionalProducer producer) {
    count(producers.remove(producer.getProducerId()), -1);
    forgottenEpoch = Math.max(forgottenEpoch, producer.getEpoch());
  }

  private void put(TransactionalProducer producer) {
    count(producers.put(producer.getProducerId(), producer), -1);
    count(producer, 1);
  }

  private void count(@Nullable TransactionalProducer producer, int sign) {
    if (producer != null) {
      capacity.add(Resource.PRODUCERS, producer.getOwner(), sign);
      capacity.add(
          Resource.TRANSACTION_BYTES,
          producer.getOwner(),
          sign * HeapBytes.ofProducer(producer.getProducerId()));
    }
  }

  /** A producer; an unknown one has epoch 0. */
  public TransactionalProducer producer(String name) {
    return producers.getOrDefault(name, TransactionalProducer.getDefaultInstance());
  }

  /** All producers, by name. */
  public List<TransactionalProducer> producers() {
    return List.copyOf(producers.values());
  }

  /** The names of those producers that exist. */
  public List<String> known(List<ProducerToDelete> asked) {
    return asked.stream()
        .map(ProducerToDelete::getProducerId)
        .filter(producers::containsKey)
        .toList();
  }

  /**
   * The command for those that meet their conditions. It spares one that is used before it applies.
   */
  public DeleteTransactionalProducers deletionOf(List<ProducerToDelete> asked) {
    DeleteTransactionalProducers.Builder deletion = DeleteTransactionalProducers.newBuilder();
    for (ProducerToDelete one : asked) {
      TransactionalProducer known = producers.get(one.getProducerId());
      if (known != null && ProducerDeletions.allows(one, known.getEpoch(), known.getUsedMs())) {
        deletion
            .addProducersBuilder()
            .setProducerId(known.getProducerId())
            .setEpoch(known.getEpoch())
            .setUsedMs(known.getUsedMs());
      }
    }
    return deletion.build();
  }

  public KafkaTransactions kafka() {
    return kafka;
  }

  /** Whether moving the log's time to this one would free room that commits may be waiting for. */
  public boolean hasOverdueOutcomes(long timeMs) {
    return outcomeUsage.isOverdue(timeMs);
  }

  /** Whether a close that evicts would free anything at this time. */
  public boolean hasEvictable(long timeMs) {
    return outcomes.hasDeadlineUpTo(timeMs)
        || (kafka.ids().isAboveFloor() && !kafka.ids().surplus(timeMs).isEmpty());
  }

  public Outcomes outcomes() {
    return outcomes;
  }

  /** The decisions that partitions have not confirmed, in order for each partition. */
  public List<DecisionPart> undelivered() {
    return undelivered.all();
  }

  /** The state of a transaction. A decision counts as undelivered until an entry says otherwise. */
  public TransactionStatus statusOf(String id) {
    Set<Long> pending = undelivered.pending(id);
    TransactionId parsed = TransactionId.of(id);
    TransactionState state = parsed.isKafka() ? kafka.stateOf(parsed) : outcomes.stateOf(parsed);
    if (!pending.isEmpty()) {
      state =
          undelivered.isAborted(id)
              ? TransactionState.TRANSACTION_STATE_ABORTED
              : TransactionState.TRANSACTION_STATE_COMMITTED;
    }
    return TransactionStatus.newBuilder().setState(state).addAllPending(pending).build();
  }
}
