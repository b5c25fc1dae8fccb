// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import com.google.protobuf.ByteString;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.Record;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Stages the records of one transaction through borrowed producers. One thread at a time. */
final class StagingWriter implements TransactionWriter {
  private final ProducerPool pool;
  private final TransactionOptions options;
  private final Receipts receipts;
  private final SafeTracer.Trace trace;
  private final Map<String, Producer> producers = new HashMap<>();
  private long recordCount;
  private boolean isSealed;

  StagingWriter(ProducerPool pool, TransactionCalls.Handle handle, SafeTracer.Trace trace) {
    this.pool = pool;
    this.options = handle.options();
    this.receipts = new Receipts(handle.bytes());
    this.trace = trace;
  }

  @Override
  public void send(String topic, Record record, @Nullable Integer partition) {
    BeginTransactionRequest begin = options.begin();
    Integer chosen =
        partition == null && begin.hasOnly()
            ? Integer.valueOf(begin.getOnly().getPartition())
            : partition;
    stage(topic, chosen, 1, producer -> producer.send(trace.send(topic, record), chosen));
  }

  @Override
  public void sendBatch(String topic, PreparedBatch batch, int partition) {
    stage(topic, partition, batch.records(), producer -> producer.sendBatch(batch, partition));
  }

  private void stage(
      String topic,
      @Nullable Integer partition,
      int records,
      Function<Producer, CompletableFuture<?>> send) {
    checkOpen();
    if (partition != null && partition < 0) {
      throw new IllegalArgumentException("partition " + partition + " is negative");
    }
    receipts.check();
    try {
      CompletableFuture<?> sent = send.apply(producers.computeIfAbsent(topic, this::borrow));
      if (sent.isCompletedExceptionally()) {
        // An oversized record joins no batch, so only its future reports it.
        var unused = TransactionErrors.await(sent);
      }
      recordCount += records;
    } catch (AlmadiaException e) {
      receipts.fail(e);
      throw e.withOutcome(Outcome.NOT_APPLIED);
    }
  }

  private Producer borrow(String topic) {
    Producer producer = pool.borrow(new ProducerPool.Key(topic, options.producer()));
    producer.core().stageFor(receipts);
    return producer;
  }

  SafeTracer.Trace trace() {
    return trace;
  }

  boolean isSealed() {
    return isSealed;
  }

  void checkOpen() {
    if (isSealed) {
      throw new IllegalStateException("the transaction has ended; begin another one");
    }
  }

  /** Sends the open batches, and returns the producers. No record may follow. */
  void seal() {
    isSealed = true;
    producers.forEach((topic, producer) -> {
      producer.core().stageFor(null);
      pool.giveBack(new ProducerPool.Key(topic, options.producer()), producer);
    });
    producers.clear();
  }

  /** Seals the writer, and drops the batches that are not sent yet. */
  void discard() {
    trace.ended(Outcome.NOT_APPLIED, receipts.failure());
    receipts.fail(TransactionErrors.aborted());
    seal();
  }

  long recordCount() {
    return recordCount;
  }

  /** After {@link #seal}: waits until all records are staged. */
  List<ByteString> awaitReceipts() {
    return receipts.await(recordCount);
  }
}
