// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.v1.ErrorReason;
import java.util.concurrent.CompletableFuture;

/**
 * A read needs bytes that are on their way from the object store. Whoever can wait repeats it
 * afterwards; others treat it like any retryable error.
 */
public final class NotLoaded extends BrokerException {
  private static final long serialVersionUID = 1L;

  private final transient CompletableFuture<?> loaded;

  NotLoaded(CompletableFuture<?> loaded) {
    super(
        BrokerError.of(
            ErrorReason.ERROR_REASON_SEGMENT_PENDING,
            "The records are still being read from the object store"));
    this.loaded = loaded;
  }

  /**
   * Completes when the read is worth repeating, at the latest when the store has fallen silent. It
   * never fails.
   */
  public CompletableFuture<?> loaded() {
    return loaded;
  }
}
