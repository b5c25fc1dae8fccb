// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends records without a key to one partition until its batch is sealed, then picks a partition at
 * random. Under the producer's lock; times are System.nanoTime.
 *
 * <p>Partial batches are sent one at a time, even to different leaders. A partial batch costs the
 * brokers almost as much as a full one. Sending them in parallel would double their number and
 * halve their size, without lowering latency.
 */
final class StickyPartitioner {
  private @Nullable Integer chosen;

  /** The last sealed batch, until it is acknowledged or fails. */
  private @Nullable PendingBatch before;

  private long beforeNanos;

  /** The partition of the next record. */
  int among(int partitions) {
    Integer now = chosen;
    if (now == null) {
      now = ThreadLocalRandom.current().nextInt(partitions);
      chosen = now;
    }
    return now;
  }

  /** The topic has another number of partitions. */
  void forget() {
    chosen = null;
  }

  /** The batch of a partition is complete. */
  void completed(int partition, PendingBatch batch, long nowNanos) {
    if (isChosen(partition)) {
      chosen = null;
      before = batch;
      beforeNanos = nowNanos;
    }
  }

  /** A batch was acknowledged or given up. */
  void ended(PendingBatch batch) {
    if (batch == before) {
      before = null;
    }
  }

  /**
   * Whether the partition's open batch must wait for the previous batch's response. It waits at
   * most {@link InFlightBatches#ROUND_WAIT_MS}.
   */
  boolean isHeld(int partition, long nowNanos) {
    return isChosen(partition)
        && before != null
        && nowNanos - beforeNanos < TimeUnit.MILLISECONDS.toNanos(InFlightBatches.ROUND_WAIT_MS);
  }

  private boolean isChosen(int partition) {
    return chosen != null && chosen == partition;
  }
}
