// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Record;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses each record's partition and collects records into batches. Under the producer's lock.
 *
 * <p>Each slot has at most one open batch. A slot is a partition, or {@link #NONE}. A batch is
 * sealed when it is full, or when its linger has expired and its lane accepts a round. Sealing
 * queues it in {@link ProducerRoutes}, which fixes its order. The producer serializes it later,
 * outside the lock.
 *
 * <p>The linger of all open batches ends with that of the oldest. They then share one timer, and
 * one write, sync and response of each broker.
 *
 * <p>A transaction's batches have no linger. Nobody reads them before the commit, which seals them,
 * and each batch takes one of the commit's limited receipts.
 */
final class RecordAccumulator {
  /** Slot of the records whose partition the server chooses. It has no route. */
  static final int NONE = -1;

  private final ScheduledExecutorService timer;
  private final ProducerOptions options;
  private final boolean choosesPartitions;
  private final BatchLimits limits;
  private final ProducerRoutes routes;
  private final Consumer<Runnable> underLock;
  private final StickyPartitioner keyless = new StickyPartitioner();

  /** The open batch of each slot, the oldest first. */
  private final Map<Integer, PendingBatch> building = new LinkedHashMap<>();

  /** Slots whose linger has expired; a subset of the keys of building. */
  private final Set<Integer> lingered = new LinkedHashSet<>();

  /** Sealed batches that still have to be serialized. */
  private final List<PendingBatch> sealed = new ArrayList<>();

  /** All batches that are neither acknowledged nor failed, including the open ones. */
  private final Set<PendingBatch> unfinished = new LinkedHashSet<>();

  /** Whether the last batch was one record whose linger expired, with no other record waiting. */
  private boolean wasAlone;

  /** Whether a timer is set for the oldest linger. */
  private boolean lingerAwaited;

  /** Whether a timer is set to offer the lingered slots to their lanes again. */
  private boolean roundAwaited;

  /** When a batch was last sealed; System.nanoTime. */
  private long sealedNanos = System.nanoTime();

  /** The topic's partition count; 0 until a broker reports it. */
  private int partitions;

  /** The topic that the count belongs to; 0 if unknown. */
  private long topicId;

  /** The transaction of all open batches; null if none. */
  private @Nullable Receipts transaction;

  /**
   * Creates an empty accumulator.
   *
   * @param underLock runs a timer's step under the producer's lock, then calls {@link
   *     #sealLingered}
   */
  RecordAccumulator(
      ProducerContext context,
      BatchLimits limits,
      ProducerRoutes routes,
      Consumer<Runnable> underLock) {
    this.timer = context.timer();
    this.options = context.options();
    this.choosesPartitions = context.session() != null || options.direct();
    this.limits = limits;
    this.routes = routes;
    this.underLock = underLock;
  }

  boolean knowsPartitions() {
    return partitions != 0;
  }

  int partitions() {
    return partitions;
  }

  /**
   * Sets the partition count. It falls only if the topic was recreated, not for a broker that lags.
   */
  void setPartitions(long id, int count) {
    boolean isStale = id != 0 && id == topicId && count < partitions;
    topicId = id;
    if (count != partitions && !isStale) {
      if (choosesPartitions) {
        // Later records of these keys go into other batches, which must not leave first.
        seal(NONE);
      }
      keyless.forget();
      partitions = count;
    }
  }

  /**
   * Adds a record to its partition's batch.
   *
   * @return true if no batch was sealed or became due, so the lanes have no new work
   */
  boolean append(EarlyRecords.Early given) {
    Integer partition = given.partition();
    int slot = partition == null ? choosePartition(given.record()) : partition;
    PendingBatch batch = building.get(slot);
    while (batch != null && batch.bytes() + given.bytes() > limits.batchBytes()) {
      seal(slot);
      // A keyless record moves to the next partition; here it would be alone in its batch.
      slot = partition == null ? choosePartition(given.record()) : slot;
      batch = building.get(slot);
    }
    if (batch == null) {
      batch =
          new PendingBatch(slot == NONE ? null : slot, given.sinceNanos(), options.compression());
      if (transaction == null) {
        lingerFor(slot);
      }
      building.put(slot, batch);
      unfinished.add(batch);
    }
    if (given.sinceNanos() - batch.createdNanos < 0) {
      // The record has waited for room, which counts toward its deadline.
      batch.createdNanos = given.sinceNanos();
    }
    if (partition == null && slot != NONE) {
      batch.routedAmong = partitions;
      batch.routedFor = topicId;
    } else {
      batch.hasPlacedRecords = true;
    }
    batch.add(given.record(), given.bytes(), given.future());
    if (batch.bytes() >= limits.batchBytes()) {
      seal(slot);
    }
    return sealed.isEmpty() && (batch.count() > 1 || !lingered.contains(slot));
  }

  /** Chooses a partition for a record; NONE leaves the choice to the server. */
  private int choosePartition(Record record) {
    if ((!choosesPartitions && transaction == null) || partitions == 0) {
      return NONE;
    }
    if (record.hasKey()) {
      return KeyHash.partition(record.getKey(), partitions);
    }
    if (!record.getRecordId().isEmpty()) {
      // Hash like the broker, so that a resend reaches the original's partition.
      return KeyHash.partition(record.getRecordId(), partitions);
    }
    return keyless.among(partitions);
  }

  /**
   * Whether open batches hold at least half of the buffered bytes, so that acknowledgements would
   * not free enough room. Only then does a full buffer seal them. Otherwise each batch sealed early
   * would free room only for one of its own size, and batches would keep shrinking.
   */
  boolean holdsHalfOf(long bufferedBytes) {
    long openBytes = 0;
    for (PendingBatch batch : building.values()) {
      openBytes += batch.bytes();
    }
    return openBytes > 0 && 2 * openBytes >= bufferedBytes;
  }

  /**
   * Uses the timer even with zero linger: records sent before it fires join the batch. While
   * records come alone, that hop to the timer's thread only costs time.
   */
  private void lingerFor(int slot) {
    if (timer.isShutdown()) {
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "the client is closed");
    }
    if (wasAlone && options.linger().isZero()) {
      lingered.add(slot);
    } else if (!lingerAwaited) {
      lingerAwaited = maybeSchedule(this::checkLinger, options.linger().toNanos());
    }
  }

  /** The batch that set the timer may have filled up since. The next oldest then decides. */
  private void checkLinger() {
    lingerAwaited = false;
    for (Map.Entry<Integer, PendingBatch> open : building.entrySet()) {
      if (transaction == null && !lingered.contains(open.getKey())) {
        long leftNanos =
            options.linger().toNanos() - (System.nanoTime() - open.getValue().openedNanos);
        if (leftNanos > 0) {
          lingerAwaited = maybeSchedule(this::checkLinger, leftNanos);
        } else {
          endLinger();
        }
        return;
      }
    }
  }

  /** Ends the linger of all open batches. They leave with the next round. */
  void endLinger() {
    lingered.addAll(building.keySet());
  }

  /** Returns false if the client is closed. Nothing is sent any more then. */
  private boolean maybeSchedule(Runnable step, long delayNanos) {
    try {
      var unused = timer.schedule(() -> underLock.accept(step), delayNanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (RejectedExecutionException e) {
      lingered.clear();
      return false;
    }
  }

  private void seal(int slot) {
    lingered.remove(slot);
    PendingBatch batch = building.remove(slot);
    if (batch != null && batch.count() > 0) {
      if (transaction != null) {
        batch.transaction = transaction;
        batch.createdNanos = System.nanoTime();
      }
      wasAlone = false;
      sealedNanos = System.nanoTime();
      keyless.completed(slot, batch, sealedNanos);
      sealed.add(batch);
      routes.add(batch);
    }
  }

  /**
   * Seals the lingered batches whose lanes accept a round. The others need a timer only shortly
   * after a seal. Later, only an event of a stream can free a lane.
   */
  void sealLingered() {
    if (lingered.isEmpty()) {
      return;
    }
    long nowNanos = System.nanoTime();
    List<Integer> round = routes.takeRound(lingered, slot -> keyless.isHeld(slot, nowNanos));
    if (!round.isEmpty()) {
      boolean isAlone = building.size() == 1 && building.values().iterator().next().count() == 1;
      round.forEach(this::seal);
      wasAlone = isAlone;
    }
    long waitNanos = TimeUnit.MILLISECONDS.toNanos(InFlightBatches.ROUND_WAIT_MS);
    if (!lingered.isEmpty() && !roundAwaited && nowNanos - sealedNanos < waitNanos) {
      roundAwaited = maybeSchedule(() -> roundAwaited = false, waitNanos);
    }
  }

  /** Seals the open batches. Later records belong to this transaction. */
  void stageFor(@Nullable Receipts next) {
    sealAll();
    transaction = next;
  }

  /** Queues a prepared batch. In a transaction it follows the partition's earlier records. */
  void appendPrepared(PendingBatch batch) {
    if (transaction != null && batch.partition != null) {
      seal(batch.partition);
    }
    batch.transaction = transaction;
    unfinished.add(batch);
    routes.add(batch);
  }

  /**
   * Routes the waiting records among the partitions of a recreated topic. Keys keep their order.
   * All lanes must have been interrupted.
   */
  void reroute(long id, int count) {
    sealAll();
    List<PendingBatch> waiting = routes.takeWaiting();
    setPartitions(id, count);
    for (PendingBatch batch : waiting) {
      if (batch.isReroutable()) {
        ended(batch);
        batch.unpack().forEach(this::append);
      } else {
        sealAll();
        routes.add(batch);
      }
    }
  }

  void sealAll() {
    List.copyOf(building.keySet()).forEach(this::seal);
  }

  /** Removes and returns the batches that need {@link PendingBatch#make}. */
  List<PendingBatch> takeSealed() {
    List<PendingBatch> taken = List.copyOf(sealed);
    sealed.clear();
    return taken;
  }

  /** Records that a batch was split. Its parts have to be serialized. */
  void divided(PendingBatch batch, List<PendingBatch> parts) {
    ended(batch);
    unfinished.addAll(parts);
    sealed.addAll(parts);
  }

  /** Records that a batch was acknowledged or has failed. */
  void ended(PendingBatch batch) {
    keyless.ended(batch);
    unfinished.remove(batch);
  }

  /** Whether an unfinished batch has a record that was sent by this System.nanoTime. */
  boolean hasSentBy(long nanos) {
    return unfinished.stream().anyMatch(batch -> batch.createdNanos - nanos <= 0);
  }
}
