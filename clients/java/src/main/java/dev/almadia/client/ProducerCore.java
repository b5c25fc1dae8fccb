// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.Record;
import io.grpc.Status;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the calls of a {@link Producer}, whose methods describe the ones here. It queues records
 * in the {@link ProducerPipeline}, and makes the callers wait for room, a flush or a close.
 * Thread-safe.
 *
 * <p>The timer and the client hold only this object, and it holds the program's handle weakly. So
 * it learns when the program has dropped the producer without closing it.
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

  private final ProducerLock lock;
  private final ProducerPipeline pipeline;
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
    this.listener =
        new SafeListener(topic, options.listener(), context.brokers().clock(), others::isExiting);
    this.pipeline = new ProducerPipeline(context, listener, rules);
    this.lock = pipeline.lock();
    this.ticker = Timers.repeat(context.timer(), this::tick, TICK_MS);
  }

  void announce(Producer producer) {
    listener.opened(producer);
  }

  /** Sets the partition count before the first record, so that the server routes none. */
  void setPartitions(int count) {
    lock.locked(() -> pipeline.accumulator().setPartitions(0, count));
  }

  /** Sends the open batches. Later records report to this transaction instead of their futures. */
  void stageFor(@Nullable Receipts transaction) {
    lock.locked(() -> pipeline.accumulator().stageFor(transaction));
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
      AlmadiaException refusal = known == null ? pipeline.limits().refusalOf(record) : known;
      awaitRoom(refusal == null ? recordBytes : 0, sinceNanos);
      EarlyRecords.Early given =
          new EarlyRecords.Early(record, partition, recordBytes, sinceNanos, future);
      if (refusal != null) {
        queued(future, recordBytes);
        pipeline.fail(given, refusal);
        return future;
      }
      isQuiet = pipeline.append(given);
      queued(future, recordBytes);
      return future;
    } finally {
      if (isQuiet) {
        lock.unlockQuietly();
      } else {
        lock.unlock();
      }
    }
  }

  CompletableFuture<ProduceStreamAck> sendBatch(PreparedBatch batch, @Nullable Integer partition) {
    if (pipeline.session() != null && partition == null) {
      throw new IllegalArgumentException(
          "an idempotent producer's batches must name their partition");
    }
    SendFuture<ProduceStreamAck> future = new SendFuture<>();
    long sinceNanos = System.nanoTime();
    lock.lock();
    try {
      awaitRoom(batch.bytes(), sinceNanos);
      queued(future, batch.bytes());
      pipeline
          .accumulator()
          .appendPrepared(PendingBatch.ofReady(partition, batch, sinceNanos, future));
      return future;
    } finally {
      lock.unlock();
    }
  }

  private void queued(SendFuture<?> future, long bytes) {
    pipeline.queued(bytes);
    if (account != null) {
      account.add(future);
    }
  }

  /** Uses the timer, because the caller may hold a lock under which no callback must run. */
  private void endLingerSoon() {
    try {
      timer.execute(() -> lock.locked(pipeline::endLinger));
    } catch (RejectedExecutionException e) {
      // The client is closed, and has settled all records.
    }
  }

  private void awaitRoom(long recordBytes, long sinceNanos) {
    // A record above the whole buffer may pass alone, so that the server can say what is wrong.
    while (!pipeline.isClosed()
        && pipeline.bufferedBytes() > 0
        && pipeline.bufferedBytes() + recordBytes > options.bufferBytes()) {
      long leftNanos = options.deliveryTimeout().toNanos() - (System.nanoTime() - sinceNanos);
      if (leftNanos <= 0) {
        throw ProducerErrors.notSent(
            Status.Code.RESOURCE_EXHAUSTED,
            "the buffer of " + options.bufferBytes() + " bytes stayed full");
      }
      pipeline.checkNotEnded();
      if (pipeline.accumulator().holdsHalfOf(pipeline.bufferedBytes())) {
        sendAll();
        continue;
      }
      try {
        long unused = lock.awaitNanos(leftNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw ProducerErrors.notSent(
            Status.Code.CANCELLED, "interrupted while the buffer was full");
      }
    }
    if (pipeline.isClosed()) {
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "the producer is closed");
    }
    pipeline.checkNotEnded();
  }

  List<ProducerPosition> positions() {
    ProducerSession asked = pipeline.session();
    if (asked == null) {
      throw new IllegalStateException("the producer is not idempotent");
    }
    lock.lock();
    try {
      long leftNanos = options.deliveryTimeout().toNanos();
      pipeline.forgetOpeningRefusal();
      while (asked.positions().isEmpty()) {
        pipeline.checkNotEnded();
        if (pipeline.isClosed()) {
          throw ProducerErrors.notSent(Status.Code.CANCELLED, "the producer is closed");
        }
        AlmadiaException refusal = pipeline.openingRefusal();
        if (refusal != null) {
          throw refusal;
        }
        if (leftNanos <= 0) {
          AlmadiaException last = asked.lastFailure();
          throw last == null ? ProducerErrors.expired(options.deliveryTimeout(), null) : last;
        }
        pipeline.wantPositions(true);
        lock.unlock();
        lock.lock();
        leftNanos = lock.awaitNanos(leftNanos);
      }
      return asked.positions();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ProducerErrors.notSent(Status.Code.CANCELLED, "interrupted while opening the producer");
    } finally {
      pipeline.wantPositions(false);
      lock.unlock();
    }
  }

  /** Seals and sends all open batches. Releases the lock briefly. */
  private void sendAll() {
    pipeline.sealAll();
    lock.unlock();
    lock.lock();
  }

  boolean flush(Duration timeout) {
    long beganNanos = System.nanoTime();
    lock.lock();
    try {
      sendAll();
      long sealedNanos = System.nanoTime();
      if (!lock.await(() -> !pipeline.hasSentBy(sealedNanos), beganNanos, timeout)) {
        return false;
      }
      BooleanSupplier haveEnded = lock.begunCompletionsEnded();
      return lock.await(
          () -> haveEnded.getAsBoolean() && !pipeline.isCheckingIds(), beganNanos, timeout);
    } finally {
      lock.unlock();
    }
  }

  /** Like {@link #flush}, but also waits for later records, such as those that callbacks send. */
  void drain(Duration timeout) {
    long beganNanos = System.nanoTime();
    lock.lock();
    try {
      sendAll();
      boolean unused =
          lock.await(
              () ->
                  pipeline.bufferedBytes() == 0
                      && !lock.isCompleting()
                      && !pipeline.isCheckingIds(),
              beganNanos,
              timeout);
    } finally {
      lock.unlock();
    }
  }

  long bufferedBytes() {
    lock.lock();
    try {
      return pipeline.bufferedBytes();
    } finally {
      lock.unlockQuietly();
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
    lock.locked(() -> {
      if (pipeline.isClosed()) {
        return;
      }
      pipeline.beginClose();
      if (account != null) {
        account.close();
      }
      lock.defer(() ->
          listener.closed(Objects.requireNonNullElseGet(handle.get(), () -> new Producer(this))));
      ticker.cancel(false);
      pipeline.failAll();
      lock.defer(() -> others.remove(this));
    });
  }

  private void tick() {
    lock.locked(pipeline::tick);
    // Without the handle, no further record can come.
    if (handle.refersTo(null) && bufferedBytes() == 0) {
      closeNow();
    }
  }
}
