// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.Record;
import io.grpc.Status;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Does the work of a {@link Producer}, whose methods describe the ones here. Thread-safe.
 *
 * <p>The timer, the streams and the client hold only this object, and it holds the program's handle
 * weakly. So it learns when the program has dropped the producer without closing it.
 */
final class ProducerCore {
  private static final long TICK_MS = 50;

  private final WeakReference<Producer> handle;
  private final String topic;
  private final ProducerOptions options;
  private final SafeListener listener;
  private final SafeTracer tracer;
  private final RecordRules rules;
  private final OpenProducers others;
  private final ScheduledExecutorService timer;

  /** Null for the producer of a transaction, whose commit reports its failures. */
  private final OutputLedger.@Nullable Account account;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // All below: under the lock.
  private final ProducerRoutes routes;
  private final RecordAccumulator accumulator;
  private final @Nullable ProducerSession session;
  private final @Nullable ProducerOpener opening;
  private final EarlyRecords early = new EarlyRecords();

  /** Listener calls and future completions to run after the lock is released. */
  private final List<Runnable> completions = new ArrayList<>();

  /** Bytes of all records that are neither acknowledged nor failed. */
  private long bufferedBytes;

  /** Numbers of the lists of completions that are running outside the lock. */
  private final NavigableSet<Long> completing = new TreeSet<>();

  /** Number of the last list of completions that has begun. */
  private long lastCompleting;

  /** Checks of record ids that are under way; {@link #flush} waits for their warnings. */
  private int idChecks;

  private final BatchLimits limits;

  /** Whether a flush or a commit waits for the early records, so that they must not linger. */
  private boolean isEarlyAwaited;

  /** Whether a thread is waiting in {@link #positions}. */
  private boolean positionsWanted;

  /** Why the producer could not be opened the last time. */
  private @Nullable AlmadiaException openingRefusal;

  /** Why the last stream ended; null if something was acknowledged since. */
  private @Nullable AlmadiaException streamFailure;

  /** Since when records wait behind a failure; null if none do. */
  private @Nullable Long troubleSinceNanos;

  private boolean hasLoggedWait;
  private boolean closed;
  private final TimeoutClock clock;
  private final Future<?> ticker;

  ProducerCore(
      Producer handle,
      ProducerContext context,
      SafeTracer tracer,
      RecordRules rules,
      OpenProducers others,
      @Nullable OutputLedger output) {
    this.handle = new WeakReference<>(handle);
    this.rules = rules;
    this.others = others;
    this.tracer = tracer;
    this.topic = context.topic();
    this.timer = context.timer();
    this.account = output == null ? null : output.account(topic, this::endLingerSoon);
    this.options = context.options();
    this.clock = context.brokers().clock();
    this.listener = new SafeListener(topic, options.listener(), clock, others::isExiting);
    this.limits = new BatchLimits(topic, options.batchBytes(), clock);
    this.session = context.session();
    Lanes lanes = new Lanes();
    this.opening = session == null ? null : new ProducerOpener(context, session, lanes);
    BrokerConnections brokers = context.brokers();
    this.routes =
        new ProducerRoutes(
            clock,
            new ProducerLane(context, lanes, null),
            endpoint -> {
              BrokerConnections.Target target = brokers.at(endpoint);
              return target == null ? null : new ProducerLane(context, lanes, target);
            });
    this.accumulator = new RecordAccumulator(context, limits, routes, this::locked);
    this.ticker = Timers.repeat(context.timer(), this::tick, TICK_MS);
  }

  void announce(Producer producer) {
    listener.opened(producer);
  }

  /** Sets the partition count before the first record, so that the server routes none. */
  void setPartitions(int count) {
    locked(() -> accumulator.setPartitions(0, count));
  }

  /** Sends the open batches. Later records report to this transaction instead of their futures. */
  void stageFor(@Nullable Receipts transaction) {
    locked(() -> accumulator.stageFor(transaction));
  }

  String topic() {
    return topic;
  }

  CompletableFuture<Acknowledged> send(Record record, @Nullable Integer partition) {
    return send(record, partition, System.nanoTime(), null);
  }

  CompletableFuture<Acknowledged> sendAt(Record record, Instant time) {
    long sinceNanos = System.nanoTime();
    Record timed = RecordRules.withTime(record, time);
    AlmadiaException refusal = null;
    try {
      rules.checkTime(topic, time, options.deliveryTimeout());
    } catch (AlmadiaException e) {
      refusal = e;
    }
    return send(timed, null, sinceNanos, refusal);
  }

  private CompletableFuture<Acknowledged> send(
      Record record,
      @Nullable Integer partition,
      long sinceNanos,
      @Nullable AlmadiaException known) {
    rules.checkHeaders(topic, record);
    return tracer.isOn()
        ? tracer.send(topic, record, traced -> append(traced, partition, sinceNanos, known))
        : append(record, partition, sinceNanos, known);
  }

  private SendFuture<Acknowledged> append(
      Record record,
      @Nullable Integer partition,
      long sinceNanos,
      @Nullable AlmadiaException known) {
    long recordBytes = (long) record.getSerializedSize() + Producer.SET_FRAME_BYTES;
    SendFuture<Acknowledged> future = new SendFuture<>();
    boolean isQuiet = false;
    lock.lock();
    try {
      AlmadiaException refusal = known == null ? limits.refusalOf(record) : known;
      awaitRoom(refusal == null ? recordBytes : 0, sinceNanos);
      EarlyRecords.Early given =
          new EarlyRecords.Early(record, partition, recordBytes, sinceNanos, future);
      if (refusal != null) {
        queued(future, recordBytes);
        fail(given, refusal);
        return future;
      }
      if (session != null && !accumulator.knowsPartitions()) {
        early.add(given);
      } else {
        isQuiet = accumulator.append(given);
      }
      queued(future, recordBytes);
      return future;
    } finally {
      if (isQuiet) {
        lock.unlock();
      } else {
        unlock();
      }
    }
  }

  CompletableFuture<ProduceStreamAck> sendBatch(PreparedBatch batch, @Nullable Integer partition) {
    if (session != null && partition == null) {
      throw new IllegalArgumentException(
          "an idempotent producer's batches must name their partition");
    }
    SendFuture<ProduceStreamAck> future = new SendFuture<>();
    long sinceNanos = System.nanoTime();
    lock.lock();
    try {
      awaitRoom(batch.bytes(), sinceNanos);
      queued(future, batch.bytes());
      accumulator.appendPrepared(PendingBatch.ofReady(partition, batch, sinceNanos, future));
      return future;
    } finally {
      unlock();
    }
  }

  private void queued(SendFuture<?> future, long bytes) {
    bufferedBytes += bytes;
    if (account != null) {
      account.add(future);
    }
  }

  /** Uses the timer, because the caller may hold a lock under which no callback must run. */
  private void endLingerSoon() {
    try {
      timer.execute(() -> locked(this::endLinger));
    } catch (RejectedExecutionException e) {
      // The client is closed, and has settled all records.
    }
  }

  private void endLinger() {
    isEarlyAwaited = !early.isEmpty();
    accumulator.endLinger();
  }

  private void awaitRoom(long recordBytes, long sinceNanos) {
    // A record above the whole buffer may pass alone, so that the server can say what is wrong.
    while (!closed && bufferedBytes > 0 && bufferedBytes + recordBytes > options.bufferBytes()) {
      long leftNanos = options.deliveryTimeout().toNanos() - (System.nanoTime() - sinceNanos);
      if (leftNanos <= 0) {
        throw ProducerErrors.notSent(
            Status.Code.RESOURCE_EXHAUSTED,
            "the buffer of " + options.bufferBytes() + " bytes stayed full");
      }
      checkNotEnded();
      if (accumulator.holdsHalfOf(bufferedBytes)) {
        sendAll();
        continue;
      }
      try {
        long unused = changed.awaitNanos(leftNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ProducerErrors.notSent(
            Status.Code.CANCELLED, "interrupted while the buffer was full");
      }
    }
    if (closed) {
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "the producer is closed");
    }
    checkNotEnded();
  }

  private void checkNotEnded() {
    AlmadiaException end = session == null ? null : session.end();
    if (end != null) {
      throw end.withOutcome(Outcome.NOT_APPLIED);
    }
  }

  List<ProducerPosition> positions() {
    ProducerSession asked = session;
    if (asked == null) {
      throw new IllegalStateException("the producer is not idempotent");
    }
    lock.lock();
    try {
      long leftNanos = options.deliveryTimeout().toNanos();
      openingRefusal = null;
      while (asked.positions().isEmpty()) {
        checkNotEnded();
        if (closed) {
          throw ProducerErrors.notSent(Status.Code.CANCELLED, "the producer is closed");
        }
        if (openingRefusal != null) {
          throw openingRefusal;
        }
        if (leftNanos <= 0) {
          AlmadiaException last = asked.lastFailure();
          throw last == null ? ProducerErrors.expired(options.deliveryTimeout(), null) : last;
        }
        positionsWanted = true;
        unlock();
        lock.lock();
        leftNanos = changed.awaitNanos(leftNanos);
      }
      return asked.positions();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "interrupted while opening the producer");
    } finally {
      positionsWanted = false;
      unlock();
    }
  }

  /** Seals and sends all open batches. Releases the lock briefly. */
  private void sendAll() {
    isEarlyAwaited = !early.isEmpty();
    accumulator.sealAll();
    unlock();
    lock.lock();
  }

  boolean flush(Duration timeout) {
    long beganNanos = System.nanoTime();
    lock.lock();
    try {
      sendAll();
      long sealedNanos = System.nanoTime();
      if (!await(
          () -> !early.hasSentBy(sealedNanos) && !accumulator.hasSentBy(sealedNanos),
          beganNanos,
          timeout)) {
        return false;
      }
      long last = lastCompleting;
      return await(() -> completing.floor(last) == null && idChecks == 0, beganNanos, timeout);
    } finally {
      unlock();
    }
  }

  /** Like {@link #flush}, but also waits for later records, such as those that callbacks send. */
  void drain(Duration timeout) {
    long beganNanos = System.nanoTime();
    lock.lock();
    try {
      sendAll();
      boolean unused =
          await(
              () -> bufferedBytes == 0 && completing.isEmpty() && idChecks == 0,
              beganNanos,
              timeout);
    } finally {
      unlock();
    }
  }

  /** Waits under the lock. Returns false on timeout, or if the thread was interrupted. */
  private boolean await(BooleanSupplier isDone, long beganNanos, Duration timeout) {
    long leftNanos = timeout.toNanos() - (System.nanoTime() - beganNanos);
    try {
      while (!isDone.getAsBoolean()) {
        if (leftNanos <= 0) {
          return false;
        }
        leftNanos = changed.awaitNanos(leftNanos);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  long bufferedBytes() {
    lock.lock();
    try {
      return bufferedBytes;
    } finally {
      lock.unlock();
    }
  }

  void close() {
    drain(options.deliveryTimeout());
    closeNow();
  }

  /** Throws a failure that the program has not seen. */
  void raiseUnseen() {
    try {
      if (account != null) {
        account.raiseUnseen();
      }
    } finally {
      others.updateHook();
    }
  }

  /** Reports the records that the JVM's exit leaves behind. */
  void logUnacknowledged() {
    long bytes = bufferedBytes();
    if (bytes > 0) {
      listener.exits(bytes);
    }
  }

  /** Closes without waiting, and fails the remaining records. */
  void closeNow() {
    locked(() -> {
      if (closed) {
        return;
      }
      accumulator.sealAll();
      closed = true;
      if (account != null) {
        account.close();
      }
      completions.add(() ->
          listener.closed(Objects.requireNonNullElseGet(handle.get(), () -> new Producer(this))));
      ticker.cancel(false);
      AlmadiaException over =
          ProducerErrors.notSent(Status.Code.CANCELLED, "the producer was closed");
      early.takeAll().forEach(given -> fail(given, over));
      routes.close(over);
      completions.add(() -> others.remove(this));
    });
  }

  /** Handles events from the lanes and the opener, under the lock. */
  private final class Lanes implements ProducerLane.Owner, ProducerOpener.Owner {
    @Override
    public void locked(Runnable step) {
      ProducerCore.this.locked(step);
    }

    @Override
    public void opened() {
      routes.forEachReady(batch -> ProducerCore.this.renumber(batch));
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
      changed.signalAll();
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
        completions.add(listener::goesOn);
      }
      if (batch.hasIds()) {
        completions.add(ProducerCore.this::checkIds);
      }
      completions.add(() -> {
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
      completions.add(() -> {
        listener.failed(batch, error);
        batch.fail(error);
      });
    }

    private void release(PendingBatch batch) {
      bufferedBytes -= batch.bytes();
      routes.ended(batch);
      accumulator.ended(batch);
      changed.signalAll();
    }

    @Override
    public void streamFailed(AlmadiaException failure) {
      streamFailure = failure;
      if (session != null) {
        session.streamFailed(failure);
      }
      completions.add(() -> listener.streamFailed(failure));
    }

    @Override
    public void refused(AlmadiaException failure) {
      openingRefusal = failure;
      failWaiting(failure);
      changed.signalAll();
    }

    @Override
    public void leaving(ProducerLane lane) {
      routes.leaving(lane);
    }

    @Override
    public void lost(ProducerLane lane, AlmadiaException failure, List<PendingBatch> left) {
      routes.lost(lane, !failure.isTransient(), left);
    }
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
                changed.signalAll();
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
      completions.add(() -> listener.waits(why));
    }
  }

  private void tick() {
    locked(() -> {
      AlmadiaException last = session == null ? null : session.lastFailure();
      logLongWait(last == null ? streamFailure : last);
      early
          .takeExpired(clock, options.deliveryTimeout().toNanos())
          .forEach(given -> fail(given, ProducerErrors.expired(options.deliveryTimeout(), last)));
      routes.tick();
    });
    // Without the handle, no further record can come.
    if (handle.refersTo(null) && bufferedBytes() == 0) {
      closeNow();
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

  private void fail(EarlyRecords.Early given, AlmadiaException failure) {
    bufferedBytes -= given.bytes();
    changed.signalAll();
    if (session != null && !closed) {
      session.gaveUp(false, failure);
    }
    completions.add(() -> {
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

  void locked(Runnable step) {
    if (lock.isHeldByCurrentThread()) {
      // An answer came before its callback was attached, so the callback runs in the middle of the
      // step that made the call. That step must finish first: a lane may be about to send a batch.
      completions.add(() -> locked(step));
      return;
    }
    lock.lock();
    try {
      step.run();
    } finally {
      unlock();
    }
  }

  /**
   * Lets the lanes send, then releases the lock. Slow work and callers' code run after that: sealed
   * batches are serialized and futures complete.
   */
  private void unlock() {
    while (true) {
      if (!closed) {
        steer();
        routes.pump();
        accumulator.sealLingered();
        steer();
      }
      List<PendingBatch> make = accumulator.takeSealed();
      List<Runnable> run = List.copyOf(completions);
      completions.clear();
      if (make.isEmpty() && run.isEmpty()) {
        lock.unlock();
        return;
      }
      long number = ++lastCompleting;
      completing.add(number);
      lock.unlock();
      make.forEach(PendingBatch::make);
      run.forEach(Runnable::run);
      lock.lock();
      completing.remove(number);
      changed.signalAll();
    }
  }
}
