// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.partition.core.producer.ProducerErrors;
import dev.almadia.v1.ErrorReason;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of a ProduceStream that is not acknowledged, and the error with which it ends the stream
 * if it fails. Runs in the stream's synchronization context.
 */
final class StreamBatch {
  /** Most batch ids in an error. gRPC limits its trailers to 8 KiB. */
  private static final int DOUBTFUL_BATCHES_MAX = 200;

  /** Number of the batch on the stream. */
  final long order;

  final long batchId;
  final long bytes;

  /** The results of each part; empty for a part that has none yet. */
  final List<List<PartitionResult>> results;

  /** Number of parts that are queued or in flight. */
  int partsPending;

  /** Whether its bytes must still be returned to the budget. */
  boolean holdsBudget = true;

  StreamAcks.Arrival arrival = StreamAcks.Arrival.ALONE;

  /** Monotonic time at which it got its bytes. */
  long takenNanos;

  private @Nullable BrokerError error;

  StreamBatch(long order, long batchId, long bytes, int parts) {
    this.order = order;
    this.batchId = batchId;
    this.bytes = bytes;
    this.results = new ArrayList<>(Collections.nCopies(parts, List.of()));
    this.partsPending = parts;
  }

  /** Notes a failure. The first one stays, unless a later one leaves the outcome unknown. */
  void fail(BrokerError more) {
    if (error == null || AppendResult.outcomeOf(more) == WriteOutcome.WRITE_OUTCOME_UNKNOWN) {
      error = more;
    }
  }

  /** Whether it failed because a partition has forgotten its producer. */
  boolean isEvicted() {
    return error != null && ProducerErrors.isEviction(error);
  }

  private boolean mayBeApplied() {
    return results.stream().anyMatch(ofPart -> !ofPart.isEmpty())
        || (error != null
            && AppendResult.outcomeOf(error) != WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
  }

  /**
   * The error that ends the stream; null if the batch has not failed.
   *
   * @param later the stream's other pending batches
   * @param isNamed whether the producer has an id
   */
  @Nullable BrokerError streamError(Collection<StreamBatch> later, boolean isNamed) {
    if (error == null) {
      return null;
    }
    return withId(isEvicted() ? withDoubts(error, later) : error, isNamed);
  }

  /**
   * Adds the batch id to the error. The outcome holds for that batch only; later ones may have been
   * written. A partly applied batch must not be reported as not applied. A named producer still
   * needs the real reason, because it may have to stop. Its error then has no batch id, and it
   * learns the outcomes by resending.
   */
  private BrokerError withId(BrokerError failure, boolean isNamed) {
    boolean someApplied = false;
    for (List<PartitionResult> ofPart : results) {
      // Staged parts do not count: their receipts are never sent.
      someApplied |= !ofPart.isEmpty() && ofPart.get(0).getReceipt().isEmpty();
    }
    if (someApplied && AppendResult.outcomeOf(failure) == WriteOutcome.WRITE_OUTCOME_NOT_APPLIED) {
      if (isNamed) {
        return failure.with("applied_in_part", batchId);
      }
      return BrokerError.of(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
          "Batch " + batchId + " was applied in part; the rest failed: " + failure.message(),
          "batch_id",
          batchId);
    }
    return failure.with("batch_id", batchId);
  }

  /**
   * Adds the later batches that may be stored. The producer can send all others again after it has
   * opened, although its partitions remember nothing.
   */
  private static BrokerError withDoubts(BrokerError eviction, Collection<StreamBatch> later) {
    List<String> doubtful =
        later.stream()
            .filter(StreamBatch::mayBeApplied)
            .map(one -> String.valueOf(one.batchId))
            .toList();
    return doubtful.size() > DOUBTFUL_BATCHES_MAX
        ? eviction
        : eviction.with("later_batches_in_doubt", String.join(",", doubtful));
  }
}
