// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the check of a batch on a suitable thread. Fast checks run on the calling thread. Large
 * compressed batches go to the read pool, whose size bounds the memory used for inflating.
 */
final class BatchChecker {
  private static final Logger LOG = LoggerFactory.getLogger(BatchChecker.class);

  /** Pause before the next try when the pool is full, in milliseconds. */
  private static final long POOL_PAUSE_MS = 10;

  private final BrokerContext broker;
  private final TopicImage topic;
  private final @Nullable Integer partition;
  private final int keyless;
  private final OpaqueRecordBatch batch;
  private RecordSetScanner.Scan.@Nullable Sound forwardedScan;

  /**
   * A check.
   *
   * @param topic the topic with its present limits
   * @param partition as the caller named it, null if it did not
   * @param keyless partition for records without a key, where the caller named none
   */
  BatchChecker(
      BrokerContext broker,
      TopicImage topic,
      @Nullable Integer partition,
      int keyless,
      OpaqueRecordBatch batch) {
    this.broker = broker;
    this.topic = topic;
    this.partition = partition;
    this.keyless = keyless;
    this.batch = batch;
  }

  /** Uses the forwarding broker's scan, if there is one, instead of inflating the batch. */
  BatchChecker trusting(RecordSetScanner.Scan.@Nullable Sound scan) {
    forwardedScan = scan;
    return this;
  }

  /**
   * Runs the check, and retries while the pool is full.
   *
   * @param next receives the result once, on any thread
   */
  void run(RetryBudget budget, Consumer<Decision<List<BatchParts.Part>>> next) {
    if (forwardedScan != null || !BatchParts.isSlow(batch)) {
      next.accept(parts());
      return;
    }
    try {
      broker.readPool().execute(() -> next.accept(guarded()));
    } catch (RejectedExecutionException e) {
      if (budget.nextPauseMs() < 0) {
        next.accept(Decision.refuse(Errors.throttled("read pool", 0)));
      } else {
        Later.run(broker, () -> run(budget, next), POOL_PAUSE_MS);
      }
    }
  }

  private Decision<List<BatchParts.Part>> parts() {
    return BatchParts.of(topic, partition, batch, keyless, forwardedScan);
  }

  private Decision<List<BatchParts.Part>> guarded() {
    try {
      return parts();
    } catch (RuntimeException e) {
      LOG.error("the check of a batch for topic {} failed", topic.name(), e);
      return Decision.refuse(Errors.internal(broker.brokerId()));
    }
  }
}
