// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.coordinator.core.kafka.GroupCode;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.internal.v1.DecisionPart;
import dev.almadia.internal.v1.GroupCommand;
import dev.almadia.internal.v1.KafkaEnd;
import dev.almadia.internal.v1.KafkaMarker;
import dev.almadia.internal.v1.KafkaOutcome;
import dev.almadia.internal.v1.KafkaTransactionRequest;
import dev.almadia.internal.v1.KafkaTransactionResponse;
import dev.almadia.internal.v1.TransactionalIdRecord;
import dev.almadia.internal.v1.TransactionalIdsState;
import dev.almadia.raft.core.Entry;
import dev.almadia.v1.TransactionState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The rules of Kafka's transactions in one coordinator. The state follows from the log alone. Shard
 * thread only.
 *
 * <p>A producer id with its epoch is a <i>pair</i>. Every end that the producer did not ask for
 * raises the epoch in the same entry. Otherwise the producer could commit the rest of its work.
 */
public final class KafkaTransactions {
  private static final long NO_PRODUCER = -1;

  private record Open(String name, Set<Long> participants) {}

  private final TransactionalIds ids;
  private final Capacity capacity;

  /** The earliest deadline comes first. */
  private final NavigableMap<TransactionId, Open> open = new TreeMap<>();

  /** Whether each recent transaction was committed, oldest first. */
  private final Map<TransactionId, Boolean> outcomes = new LinkedHashMap<>();

  private final UndeliveredDecisions undelivered;

  /** The markers of the entry that is being applied. */
  private final List<DecisionPart> decided = new ArrayList<>();

  /** The markers that the open transactions will need. */
  private int reserved;

  KafkaTransactions(
      TransactionalIdsState state, UndeliveredDecisions undelivered, Capacity capacity) {
    this.capacity = capacity;
    this.ids = new TransactionalIds(this::isBusy, capacity);
    this.undelivered = undelivered;

    for (TransactionalIdRecord id : state.getIdsList()) {
      ids.put(id.toBuilder().clearParticipants().build());
      if (isOpen(id)) {
        open.put(
            TransactionId.of(id.getTransactionId()),
            new Open(id.getName(), new TreeSet<>(id.getParticipantsList())));
        reserve(id, id.getParticipantsCount());
      }
    }
    for (int at = 0; at + 2 < state.getOutcomesCount(); at += 3) {
      outcomes.put(
          new TransactionId(state.getOutcomes(at), state.getOutcomes(at + 1)),
          state.getOutcomes(at + 2) != 0);
    }
  }

  private void reserve(TransactionalIdRecord id, int markers) {
    reserved += markers;
    capacity.add(Resource.MARKERS, id.getOwner(), markers);
  }

  TransactionalIds ids() {
    return ids;
  }

  TransactionalIdsState state() {
    TransactionalIdsState.Builder state = TransactionalIdsState.newBuilder();
    ids.all().forEach(id -> state.addIds(withParticipants(id)));
    outcomes.forEach((id, isCommitted) ->
        state.addOutcomes(id.high()).addOutcomes(id.low()).addOutcomes(isCommitted ? 1 : 0));
    return state.build();
  }

  /** Applies a command at the log's time. */
  KafkaTransactionResponse apply(GroupCommand command, Entry entry, long nowMs) {
    KafkaTransactionRequest request = command.getKafkaTransaction();
    TransactionalIdRecord known = ids.find(request.getName());
    GroupCode code;
    if (request.hasInit()) {
      code = init(known, command, entry, nowMs);
    } else if (known == null) {
      // Flink survives only this error when it commits again after a restart.
      code = request.hasEnd() ? GroupCode.PRODUCER_FENCED : GroupCode.INVALID_PRODUCER_ID_MAPPING;
    } else {
      code =
          request.hasEnd() ? end(known, request, entry, nowMs) : add(known, request, entry, nowMs);
    }
    return responseOf(code, ids.find(request.getName()));
  }

  private GroupCode init(
      @Nullable TransactionalIdRecord known, GroupCommand command, Entry entry, long nowMs) {
    KafkaTransactionRequest request = command.getKafkaTransaction();
    if (known == null) {
      if (command.getEvicts()) {
        ids.replacedBy(request.getName(), command.getOwner(), nowMs).forEach(ids::evict);
      }
      command.getReplacedIdsList().forEach(ids::evictIfIdle);
      if (!ids.makeRoom(request.getName())) {
        return GroupCode.CONCURRENT_TRANSACTIONS;
      }
      ids.put(
          TransactionalIdRecord.newBuilder()
              .setName(request.getName())
              .setOwner(command.getOwner())
              .setProducerId(request.getNextProducerId())
              .setPreviousProducerId(NO_PRODUCER)
              .setTimeoutMs(request.getInit())
              .setUsedMs(nowMs)
              .build());
      return GroupCode.NONE;
    }
    boolean hasPair = request.getProducerId() != NO_PRODUCER;
    if (hasPair && !isCurrent(known, request)) {
      return isPrevious(known, request) ? repeat(known, request) : GroupCode.PRODUCER_FENCED;
    }
    if (isOpen(known)) {
      decide(known, false, known.getEpoch() + 1, entry);
    }
    TransactionalIdRecord.Builder next =
        raised(known, request)
            .setTimeoutMs(request.getInit())
            .setOwner(command.getOwner())
            .clearOutcome()
            .setUsedMs(nowMs);
    ids.put((hasPair ? next : next.setPreviousProducerId(NO_PRODUCER)).build());
    return GroupCode.NONE;
  }

  /**
   * The sender gets the current pair. An expiry may have left an epoch that no producer may get.
   */
  private GroupCode repeat(TransactionalIdRecord known, KafkaTransactionRequest request) {
    if (known.getEpoch() > request.getEpochMax()) {
      ids.put(known.toBuilder().setProducerId(request.getNextProducerId()).setEpoch(0).build());
    }
    return GroupCode.NONE;
  }

  private static TransactionalIdRecord.Builder raised(
      TransactionalIdRecord id, KafkaTransactionRequest request) {
    return id.getEpoch() < request.getEpochMax()
        ? raised(id)
        : raised(id).setProducerId(request.getNextProducerId()).setEpoch(0);
  }

  private static TransactionalIdRecord.Builder raised(TransactionalIdRecord id) {
    return id.toBuilder()
        .setPreviousProducerId(id.getProducerId())
        .setPreviousEpoch(id.getEpoch())
        .setEpoch(id.getEpoch() + 1);
  }

  private GroupCode add(
      TransactionalIdRecord known, KafkaTransactionRequest request, Entry entry, long nowMs) {
    GroupCode code = checkPair(known, request);
    if (code != GroupCode.NONE) {
      return code;
    }
    // A batch of the next transaction would join the last one where its marker is missing.
    if (isUndelivered(known) && !known.getTransactionId().equals(request.getDeliveredId())) {
      return GroupCode.CONCURRENT_TRANSACTIONS;
    }
    Set<Long> listed = participantsOf(known);
    List<Long> added =
        request.getAdd().getGroupIdsList().stream()
            .distinct()
            .filter(one -> !listed.contains(one))
            .toList();
    if (listed.size() + added.size() > FrozenLimits.PARTICIPANTS_MAX) {
      return GroupCode.POLICY_VIOLATION;
    }
    if (!added.isEmpty()
        && reserved + added.size() + undelivered.markers() > FrozenLimits.MARKERS_MAX) {
      return GroupCode.CONCURRENT_TRANSACTIONS;
    }
    reserve(known, added.size());
    if (isOpen(known)) {
      listed.addAll(added);
      return GroupCode.NONE;
    }
    TransactionId id =
        TransactionId.ofKafka(nowMs + known.getTimeoutMs(), request.getLog(), entry.index());
    open.put(id, new Open(known.getName(), new TreeSet<>(added)));
    ids.put(
        known.toBuilder()
            .setRegular(!known.getTransactionId().isEmpty())
            .setTransactionId(id.toString())
            .setOutcome(KafkaOutcome.KAFKA_OUTCOME_OPEN)
            .setPreviousProducerId(NO_PRODUCER)
            .setUsedMs(nowMs)
            .build());
    return GroupCode.NONE;
  }

  private static GroupCode checkPair(TransactionalIdRecord known, KafkaTransactionRequest request) {
    if (request.getProducerId() != known.getProducerId() && !isPrevious(known, request)) {
      return GroupCode.INVALID_PRODUCER_ID_MAPPING;
    }
    return isCurrent(known, request) && known.getEpoch() < Short.MAX_VALUE
        ? GroupCode.NONE
        : GroupCode.PRODUCER_FENCED;
  }

  private GroupCode end(
      TransactionalIdRecord known, KafkaTransactionRequest request, Entry entry, long nowMs) {
    boolean isCommit = request.getEnd().getCommit();
    boolean raises = request.getEnd().getRaisesEpoch();
    KafkaOutcome wanted =
        isCommit ? KafkaOutcome.KAFKA_OUTCOME_COMMITTED : KafkaOutcome.KAFKA_OUTCOME_ABORTED;
    if (!isCurrent(known, request)) {
      return isPrevious(known, request) ? endAgain(known, request) : GroupCode.PRODUCER_FENCED;
    }
    if (isOpen(known)) {
      decide(known, isCommit, known.getEpoch() + (raises ? 1 : 0), entry);
    } else if (isCommit || !raises) {
      return !raises && known.getOutcome() == wanted ? GroupCode.NONE : GroupCode.INVALID_TXN_STATE;
    }
    ids.put(
        (raises ? raised(known, request) : known.toBuilder())
            .setOutcome(wanted)
            .setUsedMs(nowMs)
            .build());
    return GroupCode.NONE;
  }

  /** An end with the previous pair is a repeat, or comes after the timeout. */
  private GroupCode endAgain(TransactionalIdRecord known, KafkaTransactionRequest request) {
    KafkaEnd end = request.getEnd();
    return switch (known.getOutcome()) {
      case KAFKA_OUTCOME_COMMITTED ->
          end.getCommit() ? GroupCode.NONE : GroupCode.INVALID_TXN_STATE;
      case KAFKA_OUTCOME_ABORTED -> end.getCommit() ? GroupCode.INVALID_TXN_STATE : GroupCode.NONE;
      case KAFKA_OUTCOME_FENCED ->
          !end.getCommit() && end.getRaisesEpoch()
              ? repeat(known, request)
              : GroupCode.PRODUCER_FENCED;
      case KAFKA_OUTCOME_OPEN, KAFKA_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> GroupCode.PRODUCER_FENCED;
    };
  }

  /** Aborts the transactions whose deadline has passed, and forgets idle ids. */
  void expire(Entry entry, long nowMs) {
    while (deadlineMs() <= nowMs) {
      fence(open.firstKey(), entry, nowMs);
    }
    ids.forgetIdle(nowMs);
  }

  /** Aborts a transaction against its producer's will, if it is open. */
  void fence(TransactionId id, Entry entry, long nowMs) {
    Open transaction = open.get(id);
    if (transaction != null) {
      TransactionalIdRecord known = Objects.requireNonNull(ids.find(transaction.name()));
      decide(known, false, known.getEpoch() + 1, entry);
      ids.put(raised(known).setOutcome(KafkaOutcome.KAFKA_OUTCOME_FENCED).setUsedMs(nowMs).build());
    }
  }

  private void decide(TransactionalIdRecord known, boolean isCommit, int markerEpoch, Entry entry) {
    TransactionId id = TransactionId.of(known.getTransactionId());
    Set<Long> participants = Objects.requireNonNull(open.remove(id)).participants();
    reserve(known, -participants.size());
    outcomes.put(id, isCommit);
    if (outcomes.size() > FrozenLimits.KAFKA_OUTCOMES_KEPT) {
      outcomes.remove(outcomes.keySet().iterator().next());
    }
    DecisionPart part =
        DecisionPart.newBuilder()
            .setId(known.getTransactionId())
            .setDecisionTerm(entry.term())
            .setDecisionIndex(entry.index())
            .setMarker(
                KafkaMarker.newBuilder()
                    .setProducerId(known.getProducerId())
                    .setEpoch(markerEpoch)
                    .setCommit(isCommit))
            .build();
    List<DecisionPart> parts =
        participants.stream().map(one -> part.toBuilder().setParticipant(one).build()).toList();
    undelivered.addAll(parts, known.getOwner());
    decided.addAll(parts);
  }

  /** The markers since the last call. Those of one entry must travel together. */
  List<DecisionPart> takeDecided() {
    List<DecisionPart> parts = List.copyOf(decided);
    decided.clear();
    return parts;
  }

  /** Answers a request that changes nothing. */
  public KafkaTransactionResponse read(KafkaTransactionRequest request) {
    if (request.hasList()) {
      return KafkaTransactionResponse.newBuilder()
          .addAllListed(ids.all().map(this::described).toList())
          .build();
    }
    TransactionalIdRecord known = ids.find(request.getName());
    if (known == null) {
      return responseOf(
          request.hasDescribe()
              ? GroupCode.TRANSACTIONAL_ID_NOT_FOUND
              : GroupCode.INVALID_PRODUCER_ID_MAPPING,
          null);
    }
    if (request.hasDescribe()) {
      return responseOf(GroupCode.NONE, withParticipants(known));
    }
    GroupCode code = checkPair(known, request);
    return responseOf(
        code == GroupCode.NONE && !participantsOf(known).contains(request.getCheck())
            ? GroupCode.TRANSACTION_ABORTABLE
            : code,
        known);
  }

  /** The ids that have an open transaction. */
  public List<TransactionalIdRecord> open() {
    return open.values().stream()
        .map(one -> withParticipants(Objects.requireNonNull(ids.find(one.name()))))
        .toList();
  }

  /** The earliest deadline; Long.MAX_VALUE if nothing is open. */
  public long deadlineMs() {
    return open.isEmpty() ? Long.MAX_VALUE : open.firstKey().deadlineMs();
  }

  /** The state of a transaction whose markers are all confirmed. */
  TransactionState stateOf(TransactionId id) {
    Boolean isCommitted = outcomes.get(id);
    if (isCommitted == null) {
      return open.containsKey(id)
          ? TransactionState.TRANSACTION_STATE_OPEN
          : TransactionState.TRANSACTION_STATE_FORGOTTEN;
    }
    return isCommitted
        ? TransactionState.TRANSACTION_STATE_RELEASED
        : TransactionState.TRANSACTION_STATE_ABORTED;
  }

  private KafkaTransactionResponse responseOf(GroupCode code, @Nullable TransactionalIdRecord id) {
    KafkaTransactionResponse.Builder response =
        KafkaTransactionResponse.newBuilder().setError(code.number());
    return (id == null ? response : response.setId(described(id))).build();
  }

  private TransactionalIdRecord described(TransactionalIdRecord id) {
    return isUndelivered(id) ? id.toBuilder().setUndelivered(true).build() : id;
  }

  private TransactionalIdRecord withParticipants(TransactionalIdRecord id) {
    return isOpen(id) ? id.toBuilder().addAllParticipants(participantsOf(id)).build() : id;
  }

  Set<Long> participantsOf(TransactionalIdRecord id) {
    return isOpen(id)
        ? Objects.requireNonNull(open.get(TransactionId.of(id.getTransactionId()))).participants()
        : Set.of();
  }

  private boolean isBusy(TransactionalIdRecord id) {
    return isOpen(id) || isUndelivered(id);
  }

  private boolean isUndelivered(TransactionalIdRecord id) {
    return !undelivered.pending(id.getTransactionId()).isEmpty();
  }

  private static boolean isOpen(TransactionalIdRecord id) {
    return id.getOutcome() == KafkaOutcome.KAFKA_OUTCOME_OPEN;
  }

  private static boolean isCurrent(TransactionalIdRecord id, KafkaTransactionRequest request) {
    return id.getProducerId() == request.getProducerId() && id.getEpoch() == request.getEpoch();
  }

  private static boolean isPrevious(TransactionalIdRecord id, KafkaTransactionRequest request) {
    return request.getProducerId() != NO_PRODUCER
        && id.getPreviousProducerId() == request.getProducerId()
        && id.getPreviousEpoch() == request.getEpoch();
  }
}
