// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.ProduceStreamAck;
import dev.almadia.v1.ProducerPosition;
import dev.almadia.v1.Record;
import java.lang.ref.Reference;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends records to one topic over {@code ProduceStream}s. Thread-safe.
 *
 * <p>Records accumulate in one batch per partition, plus one for records that the server routes. A
 * batch is sealed when it is full, or when its linger has expired and its stream is ready for more
 * ({@link RecordAccumulator}). The sealing thread serializes and compresses it outside the lock.
 * Batches are sent and acknowledged in order, within the server's window. They go to the current
 * broker or, with {@code direct}, to their partition's leader ({@link ProducerRoutes}).
 *
 * <p>When a stream fails, unsent batches wait for the next stream. The batch that the error names
 * gets the error's outcome. Every other unacknowledged batch is {@link Outcome#UNKNOWN}. With
 * idempotence or {@code resend} it is resent ahead of newer batches, which preserves order;
 * otherwise it fails. An error that is not retryable, such as an unknown topic, fails all waiting
 * records.
 *
 * <p>Every wait is bounded. A record completes within the delivery timeout from the call of {@code
 * send}, including its wait for room. A silent stream is abandoned after the ack timeout. Futures
 * complete on a gRPC, timer or sending thread, outside all locks. Their callbacks must not block.
 *
 * <p>If the program drops a producer without closing it, the producer still delivers its records.
 * It closes itself after that, once the garbage collector has found it.
 */
public final class Producer implements AutoCloseable {
  static final int SET_FRAME_BYTES = 6;

  /**
   * Closes itself when this object is unreachable and no record is left. So a method that gives it
   * work must keep this object reachable until it returns.
   */
  private final ProducerCore core;

  /** The program's handle, or for the listener of a dropped producer, a substitute. */
  Producer(ProducerCore core) {
    this.core = core;
  }

  private Producer(
      ProducerContext context,
      SafeTracer tracer,
      RecordRules rules,
      OpenProducers others,
      @Nullable OutputLedger output) {
    this.core = new ProducerCore(this, context, tracer, rules, others, output);
  }

  /** Creates a producer and notifies its listener. That of a transaction has no ledger. */
  static Producer open(
      ProducerContext context,
      SafeTracer tracer,
      RecordRules rules,
      OpenProducers others,
      @Nullable OutputLedger output) {
    Producer producer = new Producer(context, tracer, rules, others, output);
    producer.core.announce(producer);
    return producer;
  }

  ProducerCore core() {
    return core;
  }

  /** The topic. */
  public String topic() {
    return core.topic();
  }

  /**
   * Sends text, as UTF-8, to the partition that the key belongs to.
   *
   * @param key null for none
   * @param value null for none
   * @see #send(Record, Integer)
   */
  public CompletableFuture<Acknowledged> send(@Nullable String key, @Nullable String value) {
    return send(KeyValues.record(key, value));
  }

  /**
   * Sends bytes to the partition that the key belongs to.
   *
   * @param key null for none
   * @param value null for none
   * @see #send(Record, Integer)
   */
  public CompletableFuture<Acknowledged> send(byte @Nullable [] key, byte @Nullable [] value) {
    return send(KeyValues.record(key, value));
  }

  /**
   * Sends a record to the partition that its key belongs to.
   *
   * @see #send(Record, Integer)
   */
  public CompletableFuture<Acknowledged> send(Record record) {
    return send(record, null);
  }

  /**
   * Sends a record. Blocks while the buffer is full.
   *
   * @param partition the partition, from 0; null to choose it by the key
   * @return a future that completes with the record's partition and offset, or fails with an {@link
   *     AlmadiaException} that has the outcome
   * @throws AlmadiaException NOT_APPLIED, if the buffer stayed full for the delivery timeout, the
   *     producer is closed, or the thread was interrupted
   */
  public CompletableFuture<Acknowledged> send(Record record, @Nullable Integer partition) {
    try {
      return core.send(record, partition);
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /**
   * Sends a job that queue groups deliver after a delay. See {@link #sendAt}.
   *
   * @throws IllegalArgumentException if the delay is negative
   */
  public CompletableFuture<Acknowledged> sendAfter(Record record, Duration delay) {
    return sendAt(record, RecordRules.after(delay));
  }

  /**
   * Sends a job that queue groups with the setting {@code scheduled} deliver at this time. Once a
   * minute it blocks to ask a broker about the topic. See {@link #send(Record, Integer)}.
   *
   * @return a future that also fails, with INVALID_ARGUMENT and NOT_APPLIED, if the topic has no
   *     such group or its retention ends before that time
   */
  public CompletableFuture<Acknowledged> sendAt(Record record, Instant time) {
    try {
      return core.sendAt(record, time);
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /**
   * Sends a prepared batch as it is. Meant for callers that do their own batching, such as load
   * generators. Blocks while the buffer is full.
   *
   * @param partition the partition, from 0; required for an idempotent producer. With null the
   *     server routes by key, and the batch is ordered only relative to other such batches
   * @return a future that completes with the server's acknowledgement, or fails with an {@link
   *     AlmadiaException}
   * @throws AlmadiaException as for {@link #send(Record, Integer)}
   */
  public CompletableFuture<ProduceStreamAck> sendBatch(
      PreparedBatch batch, @Nullable Integer partition) {
    try {
      return core.sendBatch(batch, partition);
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /**
   * Waits until this idempotent producer is open, and returns its position in each partition at
   * that time, sorted by partition. Records that earlier instances sent after a position's last
   * sequence are not in the log.
   *
   * @throws AlmadiaException if it could not be opened within the delivery timeout
   * @throws IllegalStateException if the producer is not idempotent
   */
  public List<ProducerPosition> positions() {
    try {
      return core.positions();
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /**
   * Sends all buffered records. Waits until each is acknowledged or has failed, and its future's
   * callbacks have run. It does not wait for records that are sent after this call began.
   *
   * @return false on timeout, or if the thread was interrupted
   * @throws AlmadiaException once, if a record has failed unseen: the program has neither waited
   *     for its future, nor given that future a callback for failures
   */
  public boolean flush(Duration timeout) {
    boolean isDone = core.flush(timeout);
    core.raiseUnseen();
    return isDone;
  }

  /** The bytes of records that are neither acknowledged nor failed yet. */
  public long bufferedBytes() {
    return core.bufferedBytes();
  }

  /**
   * Flushes for at most the delivery timeout, then fails the remaining records.
   *
   * @throws AlmadiaException as {@link #flush} does; the producer is closed even so
   */
  @Override
  public void close() {
    core.close();
    core.raiseUnseen();
  }
}
