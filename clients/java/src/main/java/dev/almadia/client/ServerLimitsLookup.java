// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.GetServerInfoResponse;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a broker's size limits before a lane sends a large batch. An oversized message would end
 * the stream without a reason, and so with an unknown outcome. Under the producer's lock.
 */
final class ServerLimitsLookup {
  /** Batches up to this size are sent without a lookup. */
  private static final long UNCHECKED_BYTES_MAX = 1 << 20;

  private final BatchLimits limits;
  private final Consumer<Runnable> underLock;

  /** The last stream whose broker was asked. Each stream asks at most once. */
  private @Nullable ProduceConnection asked;

  private boolean asking;

  /**
   * Creates the lookup for one lane.
   *
   * @param limits receives the broker's limits
   * @param underLock runs a step under the producer's lock, then lets the lanes send
   */
  ServerLimitsLookup(BatchLimits limits, Consumer<Runnable> underLock) {
    this.limits = limits;
    this.underLock = underLock;
  }

  /** Whether the batch must wait for the broker's limits. Starts the lookup if needed. */
  boolean mustWait(PendingBatch batch, ProduceConnection open) {
    return batch.bytes() > UNCHECKED_BYTES_MAX && !isLimitKnown(open);
  }

  private boolean isLimitKnown(ProduceConnection open) {
    GetServerInfoResponse info = open.target().info();
    if (info != null) {
      limits.learn(info.getLimits());
      return true;
    }
    if (asked != open) {
      asked = open;
      asking = true;
      var unused =
          LeaderLocator.fetchServerInfo(open.target())
              .whenComplete((told, failure) -> underLock.accept(() -> asking = false));
    }
    // If the lookup has failed, the batch is sent anyway.
    return !asking;
  }
}
