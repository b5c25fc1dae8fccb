// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

/**
 * Divides {@link Bound#CACHES}. A full cache drops entries, so it refuses nobody and has no shares.
 */
public enum CacheSize {
  PARSED_SCHEMAS(35),
  INDEXES_AND_KEYS(40),
  READ_ARRAYS(25);

  private final int percent;

  CacheSize(int percent) {
    this.percent = percent;
  }

  public long bytes(MemoryBounds memory) {
    return memory.of(Bound.CACHES).limit() / 100 * percent;
  }
}
