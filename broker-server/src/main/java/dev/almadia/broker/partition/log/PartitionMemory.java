// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
import dev.almadia.broker.partition.core.recordid.DedupSetting;
import dev.almadia.broker.partition.core.recordid.PartitionRecordIds;
import dev.almadia.broker.partition.core.transaction.Outcomes;
import dev.almadia.broker.partition.core.transaction.StagedTable;
import dev.almadia.broker.partition.core.transaction.TransactionId;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.internal.v1.PartitionControl;
import dev.almadia.internal.v1.StateEviction;
import dev.almadia.internal.v1.StateOwners;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.Proposal;
import dev.almadia.v1.ErrorReason;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap of one replica's producers and transactions. As leader, it admits their growth,
 * and evicts through the log when memory is short. Shard thread only, unless a method says
 * otherwise.
 *
 * <p>Nothing is refused before {@link Feature#OWNERS}, because nothing could be freed.
 */
public final class PartitionMemory {
  /** Clients give up a batch much sooner: Kafka's after two minutes, librdkafka after five. */
  private static final long IDLE_MS = TimeUnit.MINUTES.toMillis(15);

  /**
   * The pause between evictions doubles while they find nothing, so that the partition can sleep.
   */
  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  /** An owner gives up idle state if it cannot grow by so much. */
  private static final int IDLE_PERCENT = 33;

  /** It gives up what helps late resends only just before it is refused. */
  private static final int RESENDS_PERCENT = 15;

  /** A partition with fewer outcomes refuses no commit and no abort. */
  private static final int FREE_OUTCOME_BYTES = 32 * Outcomes.OUTCOME_BYTES;

  /** A displaced producer cannot learn the outcome of a resend, so a recent writer stays. */
  private static final long SILENT_MS = TimeUnit.MINUTES.toMillis(1);

  private static final int TRANSIENTS_KEPT_MIN = 16;

  private static final int ENTRY_BYTES = 1024;

  /** The heap that an entry would add. */
  record Growth(long producerBytes, long idBytes, long transactionBytes) {}

  private static final Decision<Runnable> FREE = Decision.accept(() -> {});

  private final LocalPartitions shared;
  private final BrokerContext broker;
  private final long raftGroupId;
  private final StateAccount producers;
  private final StateAccount transactions;
  private final AtomicBoolean isProposing = new AtomicBoolean();

  // Of the timer thread.
  private long topicRevision = -1;
  private long lastEvictionNanos;

  // Both threads set it; a lost update only moves the next eviction.
  private volatile long pauseNanos;

  // The limit of transient producers while a refusal is near; otherwise 0. Both threads set it.
  private volatile int transientsKept;

  // The count of openings at the last mark, and at the one before, which is at least IDLE_MS old.
  private long markNanos;
  private long markedOpenings;
  private long oldOpenings;

  PartitionMemory(LocalPartitions shared, long raftGroupId) {
    this.shared = shared;
    this.broker = shared.broker;
    this.raftGroupId = raftGroupId;
    this.producers = new StateAccount(broker.memory(), Bound.PRODUCERS);
    this.transactions = new StateAccount(broker.memory(), Bound.TRANSACTIONS);
  }

  /** Begins to count a replica that does not run yet. Any thread. */
  void open(PartitionMachine machine) {
    markNanos = broker.nanoTime();
    lastEvictionNanos = markNanos;
    followTopic();
    machine.onMemoryChange(
        () -> {
          producers.count(machine.owners().getProducers(), machine.producerBytes());
          transactions.count(machine.owners().getTransactions(), machine.transactionBytes());
        });
  }

  /** Any thread. */
  void close() {
    producers.close();
    transactions.close();
  }

  /**
   * Admits an entry, and reserves its heap. The caller runs the result when it knows the entry's
   * fate.
   */
  Decision<Runnable> admit(String principal, Growth growth) {
    long producerBytes = growth.producerBytes() + growth.idBytes();
    if (producerBytes + growth.transactionBytes() == 0 || !isEnabled()) {
      return FREE;
    }
    // A broker writes for all teams.
    String writer = principal.equals(Caller.SYSTEM.principal()) ? Caller.NOBODY : principal;
    Decision<Ok> room =
        producers.check(
            writer,
            producerBytes,
            growth.idBytes() > 0
                ? ErrorReason.ERROR_REASON_RECORD_ID_LIMIT
                : ErrorReason.ERROR_REASON_PRODUCER_LIMIT);
    if (room.isRefused()) {
      return refuse(
          Bound.PRODUCERS,
          room.error()
              .withAdvice(
                  "idle transient and Kafka producers go after 15 minutes, named ones only with their topic"));
    }
    room =
        transactions.check(
            writer, growth.transactionBytes(), ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
    if (room.isRefused()) {
      return refuse(Bound.TRANSACTIONS, room.error());
    }
    if (growth.producerBytes() > 0) {
      pauseNanos = PAUSE_NANOS_MIN;
    }
    FairShares.Holding ofProducers = producers.reserve(writer, producerBytes);
    FairShares.Holding ofTransactions = transactions.reserve(writer, growth.transactionBytes());
    return Decision.accept(
        () -> {
          ofProducers.close();
          ofTransactions.close();
          recordOwners();
        });
  }

  /**
   * Checks the commit or abort of a transaction that has staged nothing here, and so has no heap
   * for its outcome. It may use half of what the largest owner leaves free, so that a client can
   * still abort after a refused write.
   */
  Decision<Ok> checkEnd(StagedTable staged, String id) {
    FairShares shares = broker.memory().of(Bound.TRANSACTIONS);
    return shares.used() < shares.limit() / 16 * 15
            || staged.outcomes().heapBytes() < FREE_OUTCOME_BYTES
            || staged.has(id)
            || !staged.outcomes().isOpen(TransactionId.of(id))
            || !isEnabled()
        ? Decision.ok()
        : transactions.refuse(ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
  }

  private Decision<Runnable> refuse(Bound bound, BrokerError error) {
    shared.pressure.refused(bound);
    pauseNanos = PAUSE_NANOS_MIN;
    return Decision.refuse(error.with("setting", bound.setting().key()));
  }

  private boolean isEnabled() {
    return Features.isUsed(Feature.OWNERS, broker.image());
  }

  /** Proposes what is due. The timer thread calls it for leaders and followers. */
  public void turn(GroupView view) {
    TopicImage topic = followTopic();
    if (transientsKept > 0 && !(view.leads() && isNearRefusal())) {
      transientsKept = 0;
    }
    if (!view.leads()) {
      producers.clearVotes();
      transactions.clearVotes();
    } else if (topic != null && isEnabled()) {
      recordOwners();
      if (broker.nanoTime() - lastEvictionNanos >= pauseNanos && needsEviction()) {
        lastEvictionNanos = broker.nanoTime();
        propose((place, machine) -> draftEviction(topic, place, machine));
      }
    }
  }

  /** A replica on disk opens before the metadata know its topic. */
  private @Nullable TopicImage followTopic() {
    MetadataImage.PartitionOfTopic known = broker.image().partitionOf(raftGroupId);
    TopicImage topic = known == null ? null : known.topic();
    if (topic != null && topic.revision() != topicRevision) {
      topicRevision = topic.revision();
      pauseNanos = 0; // The window of record ids may be shorter now.
      producers.nameTopic(topic.name());
      transactions.nameTopic(topic.name());
    }
    return topic;
  }

  private boolean needsEviction() {
    return isShortOfTransactions()
        || (producers.bytes() > 0
            && (shared.pressure.isShort(Bound.PRODUCERS) || producers.lacksRoomFor(IDLE_PERCENT)));
  }

  /** Among many equal owners, each has room for its own percents until the bound is almost full. */
  private boolean isNearRefusal() {
    FairShares shares = broker.memory().of(Bound.PRODUCERS);
    return producers.lacksRoomFor(RESENDS_PERCENT)
        || (shares.used() > shares.limit() / 8 * 7
            && shared.pressure.isAmongLargest(Bound.PRODUCERS, producers.owner()));
  }

  /** Whether the partition should give up what it keeps of ended transactions. Any thread. */
  boolean isShortOfTransactions() {
    return transactions.bytes() > 0
        && (transactions.lacksRoomFor(RESENDS_PERCENT)
            || shared.pressure.isAmongLargest(Bound.TRANSACTIONS, transactions.owner()));
  }

  private void recordOwners() {
    if (producers.needsOwnerEntry() || transactions.needsOwnerEntry()) {
      propose(
          (place, machine) ->
              PartitionControl.newBuilder()
                  .setOwners(
                      StateOwners.newBuilder()
                          .setProducers(producers.elected())
                          .setTransactions(transactions.elected())));
    }
  }

  private PartitionControl.Builder draftEviction(
      TopicImage topic, Proposal.Place place, PartitionMachine machine) {
    long windowMs = topic.config().getDedupWindowMs();
    var limits =
        new PartitionRecordIds.Limits(
            new DedupSetting(topic.revision(), windowMs),
            place.nowMs(),
            shared.recordIdAgingMillis(windowMs),
            shared.limits.recordIdsMax());
    machine.recordIds().enterTerm(place.term());
    StateEviction.Builder eviction =
        StateEviction.newBuilder().setIdsExpiredMs(machine.recordIds().evictableMs(limits));
    if (broker.nanoTime() - markNanos >= TimeUnit.MILLISECONDS.toNanos(IDLE_MS)) {
      markNanos = broker.nanoTime();
      oldOpenings = markedOpenings;
      markedOpenings = machine.producers().openings();
    }
    if (producers.lacksRoomFor(IDLE_PERCENT)
        || shared.pressure.isAmongLargest(Bound.PRODUCERS, producers.owner())) {
      eviction.addAllProducerIds(
          machine.producers().idle(broker.agingMillis(IDLE_MS) - IDLE_MS, oldOpenings));
    }
    if (isNearRefusal()) {
      eviction
          .addAllProducerIds(displaced(machine.producers()))
          .setRunsKept(machine.producers().hasSpareRuns() ? PartitionProducers.RUNS_RESERVED : 0);
    }
    if (isShortOfTransactions()) {
      Outcomes outcomes = machine.staged().outcomes();
      long nowMs = outcomes.leaderTimeMs(place.nowMs(), broker.nanoTime());
      eviction
          .setOutcomesTimeMs(outcomes.hasDeadlineUpTo(nowMs) ? nowMs : 0)
          .setMarkers(machine.kafka().markers().heapBytes() > 0);
    }
    boolean isEmpty = eviction.build().getSerializedSize() == 0;
    pauseNanos = Math.min(PAUSE_NANOS_MAX, PAUSE_NANOS_MIN + (isEmpty ? 2 * pauseNanos : 0));
    return isEmpty
        ? PartitionControl.newBuilder()
        : PartitionControl.newBuilder().setEviction(eviction);
  }

  /**
   * Each short-lived client leaves a transient producer in all partitions. Near a refusal, new ones
   * displace the oldest, as in a full table. An eighth goes at once, which makes room until the
   * next turn.
   */
  private List<String> displaced(PartitionProducers known) {
    int kept = transientsKept;
    if (kept == 0) {
      kept = Math.max(TRANSIENTS_KEPT_MIN, known.transientCount() / 8 * 7);
      transientsKept = kept;
    }
    return known.displaced(kept, broker.agingMillis(SILENT_MS) - SILENT_MS);
  }

  /** Proposes one entry at a time, unless it is empty. A later turn repeats one that fails. */
  private void propose(
      BiFunction<Proposal.Place, PartitionMachine, PartitionControl.Builder> drafter) {
    if (!isProposing.compareAndSet(false, true)) {
      return;
    }
    TransactionProposal.Step<Ok> step =
        (proposal, place, machine) -> {
          PartitionControl.Builder control = drafter.apply(place, machine);
          if (control.hasOwners() || control.hasEviction()) {
            proposal.control(place, control);
          }
          return () -> Ok.OK;
        };
    Async.whenDone(
        new TransactionProposal<>(shared, raftGroupId, List.of(), ENTRY_BYTES, step).start(),
        ok -> isProposing.set(false),
        error -> isProposing.set(false));
  }
}
