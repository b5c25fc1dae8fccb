// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;

/**
 * Counts what one round of a mirror has read from its source in {@link Bound#REQUESTS}. Any thread.
 */
public final class RoundMemory implements AutoCloseable {
  private static final String PRINCIPAL = "system:mirrors";

  private final MemoryBounds memory;
  private final FairShares.Holding holding;
  private long heldBytes;

  public RoundMemory(MemoryBounds memory) {
    this.memory = memory;
    this.holding = memory.of(Bound.REQUESTS).open(PRINCIPAL);
  }

  /** Refuses beyond the share of all mirrors. A negative amount is released. */
  public synchronized Decision<Ok> grow(long bytes) {
    if (!memory.of(Bound.REQUESTS).admits(PRINCIPAL, bytes)) {
      return Decision.refuse(memory.throttled(Bound.REQUESTS, PRINCIPAL));
    }
    heldBytes += bytes;
    holding.set(heldBytes);
    return Decision.ok();
  }

  @Override
  public void close() {
    holding.close();
  }
}
