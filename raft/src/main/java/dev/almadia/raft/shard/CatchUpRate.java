// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes per second that a broker reads from its store for lagging followers, so that
 * they cannot starve writes of disk and network. All shards share it, lock-free. It uses the
 * shards' clock, so it is exact under virtual time.
 *
 * <p>The state is the time up to which the rate is spent. A load may start unless that time is far
 * ahead, and advances it in proportion to its size. Unused rate does not accumulate.
 */
final class CatchUpRate {
  static final long UNLIMITED = Long.MAX_VALUE;

  /** Answer of {@link #take}: not now. */
  static final long REFUSED = -1;

  /** Longer than a tick, or a shard that looks once a tick could not use the rate up. */
  private static final long AHEAD_NANOS_MAX = 50_000_000;

  private static final double NANOS_PER_SECOND = 1e9;

  private final AtomicLong usedUntilNanos = new AtomicLong();
  private final AtomicLong sentBytes = new AtomicLong();
  private final AtomicLong delayedLoads = new AtomicLong();
  private volatile long bytesPerSecond = UNLIMITED;

  /**
   * Another rate from now on.
   *
   * @param bytesPerSecond at least 1
   */
  void set(long bytesPerSecond, long nowNanos) {
    if (bytesPerSecond < 1) {
      throw new IllegalArgumentException("catch-up rate " + bytesPerSecond);
    }
    usedUntilNanos.set(nowNanos);
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * Takes room for a load.
   *
   * @param bytes as many as it may bring
   * @return the time that it takes up, for {@link #giveBack}; {@link #REFUSED} if it has to wait
   */
  long take(long nowNanos, long bytes) {
    long rate = bytesPerSecond;
    if (rate == UNLIMITED) {
      return 0;
    }
    long takenNanos = (long) (bytes * NANOS_PER_SECOND / rate);
    while (true) {
      long until = usedUntilNanos.get();
      long aheadNanos = Math.max(0, until - nowNanos);
      if (aheadNanos > AHEAD_NANOS_MAX) {
        return REFUSED;
      }
      if (usedUntilNanos.compareAndSet(until, nowNanos + aheadNanos + takenNanos)) {
        return takenNanos;
      }
    }
  }

  /**
   * The load brought less than it might have.
   *
   * @param takenNanos what {@link #take} said
   * @param shareUsed from 0 to 1
   */
  void giveBack(long takenNanos, double shareUsed) {
    usedUntilNanos.addAndGet(-(long) (takenNanos * (1 - Math.min(1, shareUsed))));
  }

  void sent(long bytes) {
    sentBytes.addAndGet(bytes);
  }

  void delayed() {
    delayedLoads.incrementAndGet();
  }

  /** Bytes read from the store for followers since the start. */
  long sentBytes() {
    return sentBytes.get();
  }

  /** Loads that had to wait for the rate. */
  long delayedLoads() {
    return delayedLoads.get();
  }
}
