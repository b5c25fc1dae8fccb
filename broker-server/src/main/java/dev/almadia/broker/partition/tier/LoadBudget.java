// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import java.util.concurrent.TimeUnit;

/**
 * How many chunks all readers together should load at once, so that the link to the store delivers
 * them well before a read times out. It starts small, and doubles with each round of fast loads.
 * Its owner guards it.
 */
final class LoadBudget {
  /** How long a load should take. Two in a row, of an index and of blocks, must fit into a read. */
  private static final long AIM_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final long FIRST_CHUNKS = 8;

  private final long chunksMax;
  private long chunks;

  LoadBudget(long chunksMax) {
    this.chunksMax = chunksMax;
    this.chunks = Math.min(FIRST_CHUNKS, chunksMax);
  }

  long chunks() {
    return chunks;
  }

  /**
   * Notes how long a load has taken.
   *
   * @param sharingChunks of all loads that used the link with it, and its own
   */
  void note(long loadedChunks, long sharingChunks, long nanos) {
    long carriedChunks = Math.max(1, sharingChunks * AIM_NANOS / Math.max(1, nanos));
    chunks =
        nanos > AIM_NANOS
            ? Math.min(chunks, carriedChunks)
            : Math.max(chunks, Math.min(chunksMax, Math.min(chunks + loadedChunks, carriedChunks)));
  }
}
