// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamAck;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries a producer's queued records to their acknowledgement or failure. It passes them from the
 * accumulator to the lanes, and handles the events of the lanes and the opener. Under its {@link
 * #lock}. It never waits; {@link ProducerCore} does that for the program's threads.
 */
final class ProducerPipeline implements ProducerLane.Owner, ProducerOpener.Owner {
  private final ProducerLock lock = new ProducerLock(this::advance);
  private final String topic;
  private final ProducerOptions options;
  private final SafeListener listener;
  private final RecordRules rules;
  private final TimeoutClock clock;
  private final ProducerRoutes routes;
  private final RecordAccumulator accumulator;
  private final @Nullable ProducerSession session;
  private final @Nullable ProducerOpener opening;
  private final EarlyRecords early = new EarlyRecords();

  /** Bytes of all records that are neither acknowledged nor failed. */
  private long bufferedBytes;

  /** Checks of record ids that are under way; a flush waits for their warnings. */
  private int idChecks;

  private final BatchLimits limits;

  /** Whether a flush or a commit waits for the early records, so that they must not linger. */
  private boolean isEarlyAwaited;

  /** Whether a thread is waiting for the positions. */
  private boolean positionsWanted;

  /** Why the producer could not be opened the last time. */
  private @Nullable AlmadiaException openingRefusal;

  /** Why the last stream ended; null if something was acknowledged since. */
  private @Nullable AlmadiaException streamFailure;

  /** Since when records wait behind a failure; null if none do. */
  private @Nullable Long troubleSinceNanos;

  private boolean hasLoggedWait;
  private boolean closed;

  ProducerPipeline(ProducerContext context, SafeListener listener, RecordRules rules) {
    this.topic = context.topic();
    this.options = context.options();
    this.listener = listener;
    this.rules = rules;
    this.clock = context.brokers().clock();
    this.limits = new BatchLimits(topic, options.batchBytes(), clock);
    this.session = context.session();
    this.opening = session == null ? null : new ProducerOpener(context, session, this);
    BrokerConnections brokers = context.brokers();
    this.routes =
        new ProducerRoutes(
            clock,
            new ProducerLane(context, this, null),
            endpoint -> {
              BrokerConnections.Target target = brokers.at(endpoint);
              return target == null ? null : new ProducerLane(context, this, target);
            });
    this.accumulator = new RecordAccumulator(context, limits, routes, this::locked);
  }

  ProducerLock lock() {
    return lock;
  }

  RecordAccumulator accumulator() {
    return accumulator;
  }

  /** Null if the producer is not idempotent. */
  @Nullable ProducerSession session() {
    return session;
  }

  long bufferedBytes() {
    return bufferedBytes;
  }

  boolean isClosed() {
    return closed;
  }

  boolean isCheckingIds() {
    return idChecks != 0;
  }

  /** Whether a record that was sent by this time has neither been acknowledged nor failed. */
  boolean hasSentBy(long nanos) {
    return early.hasSentBy(nanos) || accumulator.hasSentBy(nanos);
  }

  // What the program does.

  /** Returns whether the lock may be released quietly. */
  boolean append(EarlyRecords.Early given) {
    if (session != null && !accumulator.knowsPartitions()) {
      early.add(given);
      return false;
    }
    return accumulator.append(given);
  }

  /** Counts these bytes as buffered until their records are acknowledged or have failed. */
  void queued(long bytes) {
    bufferedBytes += bytes;
  }

  void sealAll() {
    isEarlyAwaited = !early.isEmpty();
    accumulator.sealAll();
  }

  void endLinger() {
    isEarlyAwaited = !early.isEmpty();
    accumulator.endLinger();
  }

  void checkNotEnded() {
    AlmadiaException end = session == null ? null : session.end();
    if (end != null) {
      throw end.withOutcome(Outcome.NOT_APPLIED);
    }
  }

  /** While the positions are wanted, the producer is opened even without records. */
  void wantPositions(boolean areWanted) {
    positionsWanted = areWanted;
  }

  @Nullable AlmadiaException openingRefusal() {
    return openingRefusal;
  }

  void forgetOpeningRefusal() {
    openingRefusal = null;
  }

  /** Nothing is sent from now on. {@link #failAll} follows. */
  void beginClose() {
    accumulator.sealAll();
    closed = true;
  }

  /** Fails the records that the close leaves behind, and ends the streams. */
  void failAll() {
    AlmadiaException over =
        ProducerErrors.notSent(Status.Code.CANCELLED, "the producer was closed");
    early.takeAll().forEach(given -> fail(given, over));
    routes.close(over);
  }

  // What the lanes and the opener report.

  @Override
  public void locked(Runnable step) {
    lock.locked(step);
  }

  @Override
  public void opened() {
    routes.forEachReady(this::renumber);
    if (session != null) {
      if (session.isRecreated() && session.partitions() != accumulator.partitions()) {
        accumulator.reroute(session.topicId(), session.partitions());
      }
      accumulator.setPartitions(session.topicId(), session.partitions());
      early.takeAll().forEach(accumulator::append);
      if (isEarlyAwaited) {
        isEarlyAwaited = false;
        accumulator.endLinger();
      }
    }
    lock.signalAll();
  }

  @Override
  public void opened(ProducerLane lane, ProduceConnection stream) {
    limits.opened(stream.batchBytesMax());
    counted(stream);
    if (options.direct()) {
      routes.learn(stream.leaders());
    }
    routes.opened(lane);
  }

  @Override
  public void counted(ProduceConnection stream) {
    if (session == null) {
      accumulator.setPartitions(stream.topicId(), stream.partitions());
      return;
    }
    session.attached(stream.topicId());
    if (session.isOpen()) {
      session.grow(stream.partitions());
      accumulator.setPartitions(session.topicId(), session.partitions());
    }
  }

  @Override
  public int partitions() {
    return accumulator.partitions();
  }

  @Override
  public BatchLimits limits() {
    return limits;
  }

  @Override
  public void divided(PendingBatch batch, List<PendingBatch> parts) {
    routes.divided(batch, parts.size());
    accumulator.divided(batch, parts);
    bufferedBytes -= batch.bytes();
    parts.forEach(part -> bufferedBytes += part.bytes());
  }

  @Override
  public void acknowledged(PendingBatch batch, ProduceStreamAck ack, String where) {
    release(batch);
    if (batch.transaction != null) {
      batch.transaction.add(batch.count(), ack);
    }
    if (session != null) {
      session.acknowledged();
    }
    limits.acknowledged(batch);
    streamFailure = null;
    troubleSinceNanos = null;
    if (hasLoggedWait) {
      hasLoggedWait = false;
      lock.defer(listener::goesOn);
    }
    if (batch.hasIds()) {
      lock.defer(this::checkIds);
    }
    lock.defer(() -> {
      listener.acknowledged(batch, ack);
      batch.acknowledge(ack, where);
    });
    if (options.direct()) {
      for (PartitionResult result : ack.getResultsList()) {
        routes.hint(result.getPartition(), result.getHint().getEndpoint());
      }
    }
  }

  @Override
  public void finish(PendingBatch batch, AlmadiaException failure, Outcome outcome) {
    release(batch);
    AlmadiaException error = batch.error(failure, outcome);
    if (session != null && !closed) {
      session.gaveUp(batch.firstSequence > 0, error);
    }
    lock.defer(() -> {
      listener.failed(batch, error);
      batch.fail(error);
    });
  }

  private void release(PendingBatch batch) {
    bufferedBytes -= batch.bytes();
    routes.ended(batch);
    accumulator.ended(batch);
    lock.signalAll();
  }

  @Override
  public void streamFailed(AlmadiaException failure) {
    streamFailure = failure;
    if (session != null) {
      session.streamFailed(failure);
    }
    lock.defer(() -> listener.streamFailed(failure));
  }

  @Override
  public void refused(AlmadiaException failure) {
    openingRefusal = failure;
    failWaiting(failure);
    lock.signalAll();
  }

  @Override
  public void leaving(ProducerLane lane) {
    routes.leaving(lane);
  }

  @Override
  public void lost(ProducerLane lane, AlmadiaException failure, List<PendingBatch> left) {
    routes.lost(lane, !failure.isTransient(), left);
  }

  // What happens by itself.

  /** Logs a long wait, and fails what has expired. */
  void tick() {
    AlmadiaException last = session == null ? null : session.lastFailure();
    logLongWait(last == null ? streamFailure : last);
    early
        .takeExpired(clock, options.deliveryTimeout().toNanos())
        .forEach(given -> fail(given, ProducerErrors.expired(options.deliveryTimeout(), last)));
    routes.tick();
  }

  /** Lets the lanes send, and takes the batches that are to be serialized. */
  private List<PendingBatch> advance() {
    if (!closed) {
      steer();
      routes.pump();
      accumulator.sealLingered();
      steer();
    }
    return accumulator.takeSealed();
  }

  /** Outside the lock. A flush waits for the check, as for a callback. */
  private void checkIds() {
    CompletableFuture<?> check = rules.checkIds(topic);
    if (check != null) {
      locked(() -> idChecks++);
      var unused =
          check.thenRun(() ->
              locked(() -> {
                idChecks--;
                lock.signalAll();
              }));
    }
  }

  private void logLongWait(@Nullable AlmadiaException why) {
    if (why == null || bufferedBytes == 0) {
      troubleSinceNanos = null;
    } else if (troubleSinceNanos == null) {
      troubleSinceNanos = System.nanoTime();
    } else if (clock.nanosSince(troubleSinceNanos) > SafeListener.WAIT_LOGGED.toNanos()) {
      hasLoggedWait = true;
      lock.defer(() -> listener.waits(why));
    }
  }

  private void renumber(PendingBatch batch) {
    if (session != null) {
      session.renumber(batch);
    }
  }

  /** Fails all waiting records, except those on direct lanes. */
  private void failWaiting(AlmadiaException failure) {
    early.takeAll().forEach(given -> fail(given, failure.withOutcome(Outcome.NOT_APPLIED)));
    accumulator.sealAll();
    routes.failWaiting(failure);
  }

  /** Fails a record that is in no batch. */
  void fail(EarlyRecords.Early given, AlmadiaException failure) {
    bufferedBytes -= given.bytes();
    lock.signalAll();
    if (session != null && !closed) {
      session.gaveUp(false, failure);
    }
    lock.defer(() -> {
      listener.failed(given, failure);
      given.future().fail(failure);
      OutputLedger.settle(List.of(given.future()));
    });
  }

  /** Does what the session asks for: ends streams, opens the producer, fails what waits. */
  private void steer() {
    if (session == null || opening == null || (session.awaitsAnswers() && routes.hasInFlight())) {
      return;
    }
    if (session.takeInterrupt()) {
      routes.interrupt();
    }
    AlmadiaException end = session.end();
    if (end != null && bufferedBytes > 0) {
      failWaiting(end);
    } else if (bufferedBytes > 0 || (positionsWanted && session.positions().isEmpty())) {
      opening.pump();
    }
  }
}
