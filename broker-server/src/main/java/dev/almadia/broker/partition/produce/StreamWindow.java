// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.security.quota.Quotas;
import dev.almadia.v1.ProduceWindow;
import org.jspecify.annotations.Nullable;

/**
 * The window that a produce stream announces. One thread at a time.
 *
 * <p>Under a rate quota it holds a quarter of a second. With the full window, batches would wait on
 * the connection until the client gives the stream up. Only the number of batches shrinks, because
 * a client never sends a batch that exceeds the window's bytes.
 */
final class StreamWindow {
  private static final int WINDOWS_PER_SECOND = 4;

  private final DataLimits limits;
  private final Quotas.@Nullable Usage usage;

  /** The largest recent batch; at first the clients' default size. */
  private long peakBytes = 128 << 10;

  private int batches;

  StreamWindow(DataLimits limits, Quotas.@Nullable Usage usage) {
    this.limits = limits;
    this.usage = usage;
    batches = fittingBatches();
  }

  ProduceWindow current() {
    return ProduceWindow.newBuilder()
        .setMaxUnackedBytes(limits.streamBytesMax())
        .setMaxUnackedBatches(batches)
        .build();
  }

  /** Notes a received batch, and returns whether the window has changed. */
  boolean maybeResize(long batchBytes) {
    peakBytes = Math.max(batchBytes, peakBytes - peakBytes / 8);
    int before = batches;
    batches = fittingBatches();
    return batches != before;
  }

  /** Powers of two keep changes rare. */
  private int fittingBatches() {
    long allowed =
        usage == null ? Long.MAX_VALUE : usage.writesPerSecond(peakBytes) / WINDOWS_PER_SECOND;
    return (int) Math.min(limits.streamBatchesMax(), Long.highestOneBit(Math.max(1, allowed)));
  }
}
