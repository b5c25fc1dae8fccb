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
import dev.almadia.broker.metadata.core.topics.TopicDedup;
import dev.almadia.broker.partition.core.producer.EvictionPlan;
import dev.almadia.broker.partition.core.producer.PartitionMachine;
import dev.almadia.broker.partition.core.producer.PartitionProducers;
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
 */
public final class PartitionMemory {
  /**
   * The pause between evictions doubles while they find nothing, so that the partition can sleep.
   */
  private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);

  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

  /** An owner gives up expired record ids and spare runs if it cannot grow by so much. */
  private static final int IDLE_PERCENT = 33;

  /** It gives up what helps late resends only just before it is refused. */
  private static final int RESENDS_PERCENT = 15;

  /** A partition with fewer outcomes refuses no commit and no abort. */
  private static final int FREE_OUTCOME_BYTES = 32 * Outcomes.OUTCOME_BYTES;

  private static final int ENTRY_BYTES = 1024;

  /** A Kafka producer expires after so long without a write: Kafka's producer.id.expiration.ms. */
  private static final long KAFKA_IDLE_MS = TimeUnit.DAYS.toMillis(1);

  /** The first expired producer stays so much longer, so that one entry removes many. */
  private static final long EXPIRY_DELAY_MS = TimeUnit.MINUTES.toMillis(10);

  /**
   * The heap that an entry would add.
   *
   * @param producerId empty if the entry has no producer
   */
  record Growth(String producerId, long producerBytes, long idBytes, long transactionBytes) {}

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

  // The shard thread writes them; any thread reads them.
  private volatile long evictableBytes;
  private volatile long oldestUseMs = Long.MAX_VALUE;
  private volatile int namedCount;
  private volatile boolean nearsKafkaLimit;
  private volatile long oldestExpirableUseMs = Long.MAX_VALUE;
  private volatile int idCount;
  private volatile long newestIdMs;

  PartitionMemory(LocalPartitions shared, long raftGroupId) {
    this.shared = shared;
    this.broker = shared.broker;
    this.raftGroupId = raftGroupId;
    this.producers = new StateAccount(broker.memory(), Bound.PRODUCERS);
    this.transactions = new StateAccount(broker.memory(), Bound.TRANSACTIONS);
  }

  /** Begins to count a replica that does not run yet. Any thread. */
  void open(PartitionMachine machine) {
    lastEvictionNanos = broker.nanoTime();
    machine.producers().dateOpeningsBy(broker::wallMillis);
    followTopic();
    machine.onMemoryChange(() -> {
      evictableBytes = machine.producers().evictableBytes();
      oldestUseMs = machine.producers().oldestUseMs();
      namedCount = machine.producers().namedCount();
      nearsKafkaLimit = machine.producers().nearsKafkaLimit();
      oldestExpirableUseMs = machine.producers().oldestExpirableUseMs();
      idCount = machine.recordIds().size();
      newestIdMs = machine.recordIds().newestMs();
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
   * fate. A new Kafka or transient producer always passes, and idle ones make room for it.
   */
  Decision<Runnable> admit(String principal, Growth growth) {
    boolean isEvictable = PartitionProducers.isEvictable(growth.producerId());
    if (!growth.producerId().isEmpty() && !isEvictable && hasOutgrownPool()) {
      return refuse(
          Bound.PRODUCERS, producers.refuse(ErrorReason.ERROR_REASON_PRODUCER_LIMIT).error());
    }
    long producerBytes = growth.producerBytes() + growth.idBytes();
    if (producerBytes + growth.transactionBytes() == 0) {
      return FREE;
    }
    // A broker writes for all teams.
    String writer = principal.equals(Caller.SYSTEM.principal()) ? Caller.NOBODY : principal;
    Decision<Ok> room =
        producers.check(
            writer,
            isEvictable ? growth.idBytes() : producerBytes,
            growth.idBytes() > 0
                ? ErrorReason.ERROR_REASON_RECORD_ID_LIMIT
                : ErrorReason.ERROR_REASON_PRODUCER_LIMIT);
    if (room.isRefused()) {
      return refuse(Bound.PRODUCERS, room.error());
    }
    room =
        transactions.check(
            writer, growth.transactionBytes(), ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
    if (room.isRefused()) {
      return refuse(Bound.TRANSACTIONS, room.error());
    }
    FairShares.Holding ofProducers = producers.reserve(writer, producerBytes);
    FairShares.Holding ofTransactions = transactions.reserve(writer, growth.transactionBytes());
    return Decision.accept(() -> {
      ofProducers.close();
      ofTransactions.close();
      liftKafkaLimit();
      recordOwners();
      if (isEvictable && growth.producerBytes() > 0) {
        shared.eviction.turn();
      }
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
        ? Decision.ok()
        : transactions.refuse(ErrorReason.ERROR_REASON_TRANSACTION_LIMIT);
  }

  /**
   * A name's state grows with its writes, and these need no room. No admission gives one owner so
   * much, so only an owner that has inflated millions of names is stopped here.
   */
  private boolean hasOutgrownPool() {
    FairShares shares = broker.memory().of(Bound.PRODUCERS);
    long bytesMax = broker.memory().of(Bound.STATE).limit() / 8 * 7;
    return shares.used() > bytesMax && shares.heldBy(producers.owner()) > bytesMax;
  }

  private Decision<Runnable> refuse(Bound bound, BrokerError error) {
    broker.memory().refusals().note(error);
    pauseNanos = PAUSE_NANOS_MIN;
    return Decision.refuse(error.with("setting", bound.setting().key()));
  }

  /**
   * Lets the log and health warn if an error comes from a partition's count of names or record ids.
   */
  void noteLimit(BrokerError error) {
    if (error.reason() == ErrorReason.ERROR_REASON_PRODUCER_LIMIT) {
      broker.memory().refusals().note(LocalPartitions.NAMES, error.message());
    } else if (error.reason() == ErrorReason.ERROR_REASON_RECORD_ID_LIMIT) {
      broker.memory().refusals().note(LocalPartitions.RECORD_IDS, error.message());
    }
  }

  /** Proposes what is due. The timer thread calls it for leaders and followers. */
  public void turn(GroupView view) {
    TopicImage topic = followTopic();
    shared.eviction.turn();
    if (!view.leads()) {
      producers.clearVotes();
      transactions.clearVotes();
    } else if (topic != null) {
      liftKafkaLimit();
      recordOwners();
      expireKafkaProducers();
      if (broker.nanoTime() - lastEvictionNanos >= pauseNanos
          && (needsEviction() || exceedsShareOfIds(topic))) {
        lastEvictionNanos = broker.nanoTime();
        proposeAlone((place, machine) -> draftEviction(topic, place, machine));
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

  /** A share shrinks when further partitions get ids, also while this one gets no write. */
  private boolean exceedsShareOfIds(TopicImage topic) {
    return idCount > 0
        && TopicDedup.hasDefault(topic, broker.image())
        && idCount > shared.idWindows.of(topic).idsMax();
  }

  /** Whether it remembers a record id from after this time. Any thread. */
  boolean hasIdsSince(long timeMs) {
    return newestIdMs > Math.max(0, timeMs);
  }

  /** Any thread. */
  EvictionPlan.Evictable evictable() {
    return new EvictionPlan.Evictable(producers.owner(), evictableBytes, oldestUseMs);
  }

  /** The number of named producers. Any thread. */
  FairShares.Share names() {
    return shareOf(namedCount);
  }

  /** A count of this partition, as health shows it. Any thread. */
  FairShares.Share shareOf(int count) {
    return new FairShares.Share(producers.topic(), count);
  }

  /** Any thread. */
  boolean leads() {
    GroupView view = shared.get(raftGroupId).view();
    return view != null && view.leads();
  }

  /** Evicts the producers that have been idle since this time, and then calls back. Any thread. */
  void evictProducers(long untilMs, Runnable ended) {
    propose(
        (place, machine) ->
            controlOf(
                StateEviction.newBuilder().addAllProducerIds(machine.producers().idle(untilMs))),
        ended);
  }

  /** Whether the partition should give up what it keeps of ended transactions. Any thread. */
  boolean isShortOfTransactions() {
    return transactions.bytes() > 0
        && (transactions.lacksRoomFor(RESENDS_PERCENT)
            || shared.pressure.isAmongLargest(transactions.owner()));
  }

  /** A replica keeps only the newest Kafka producers until an entry lifts that limit. */
  private void liftKafkaLimit() {
    if (nearsKafkaLimit && Features.isUsed(Feature.KAFKA_PRODUCER_EXPIRY, broker.image())) {
      proposeAlone((_, machine) ->
          controlOf(
              StateEviction.newBuilder()
                  .setLiftsKafkaLimit(machine.producers().nearsKafkaLimit())));
    }
  }

  private void expireKafkaProducers() {
    long untilMs = broker.wallMillis() - KAFKA_IDLE_MS;
    if (oldestExpirableUseMs <= untilMs - EXPIRY_DELAY_MS) {
      proposeAlone((_, machine) ->
          controlOf(
              StateEviction.newBuilder().addAllProducerIds(machine.producers().expired(untilMs))));
    }
  }

  private void recordOwners() {
    if (producers.needsOwnerEntry() || transactions.needsOwnerEntry()) {
      proposeAlone((place, machine) ->
          PartitionControl.newBuilder()
              .setOwners(
                  StateOwners.newBuilder()
                      .setProducers(producers.elected())
                      .setTransactions(transactions.elected())));
    }
  }

  private PartitionControl.Builder draftEviction(
      TopicImage topic, Proposal.Place place, PartitionMachine machine) {
    PartitionRecordIds.Limits limits = shared.idWindows.of(topic).at(place.nowMs());
    machine.recordIds().enterTerm(place.term());
    StateEviction.Builder eviction =
        StateEviction.newBuilder().setIdsExpiredMs(machine.recordIds().evictableMs(limits));
    if (machine.producers().hasSpareRuns() && broker.memory().isShort(Bound.PRODUCERS)) {
      eviction.setRunsKept(PartitionProducers.RUNS_KEPT);
    }
    if (isShortOfTransactions()) {
      Outcomes outcomes = machine.staged().outcomes();
      long nowMs = outcomes.leaderTimeMs(place.nowMs(), broker.nanoTime());
      eviction
          .setOutcomesTimeMs(outcomes.hasDeadlineUpTo(nowMs) ? nowMs : 0)
          .setMarkers(machine.kafka().markers().heapBytes() > 0);
    }
    PartitionControl.Builder control = controlOf(eviction);
    pauseNanos =
        Math.min(PAUSE_NANOS_MAX, PAUSE_NANOS_MIN + (control.hasEviction() ? 0 : 2 * pauseNanos));
    return control;
  }

  private static PartitionControl.Builder controlOf(StateEviction.Builder eviction) {
    return eviction.build().getSerializedSize() == 0
        ? PartitionControl.newBuilder()
        : PartitionControl.newBuilder().setEviction(eviction);
  }

  /** Proposes one entry at a time. A later turn repeats one that fails. */
  private void proposeAlone(
      BiFunction<Proposal.Place, PartitionMachine, PartitionControl.Builder> drafter) {
    if (isProposing.compareAndSet(false, true)) {
      propose(drafter, () -> isProposing.set(false));
    }
  }

  /** Proposes an entry, unless it is empty. */
  private void propose(
      BiFunction<Proposal.Place, PartitionMachine, PartitionControl.Builder> drafter,
      Runnable ended) {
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
        ok -> ended.run(),
        error -> ended.run());
  }
}
