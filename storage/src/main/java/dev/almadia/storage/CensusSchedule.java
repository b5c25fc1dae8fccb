// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

/**
 * Decides when the next {@link PayloadCensus} starts. Times are System.nanoTime. Log writer thread
 * only.
 */
final class CensusSchedule {
  private static final int PAUSE_FACTOR = 20;

  private static final long AFTER_WRITE_NANOS = 500_000_000L;

  /** The pause of an idle store. It takes a census too, since free space changes without writes. */
  private static final long IDLE_NANOS = 60_000_000_000L;

  /** Caps the pause after a census that was slow only because the process or the disk stalled. */
  private static final long PAUSE_NANOS_MAX = 10_000_000_000L;

  private long startNanos;
  private long pauseNanos;

  /** The first census is due at once. */
  CensusSchedule(long nowNanos) {
    startNanos = nowNanos;
  }

  /** Shortens the pause after a write. After a trim there is none, since a busy log grows fast. */
  void onRound(boolean hasTrimmed) {
    pauseNanos = Math.min(pauseNanos, hasTrimmed ? 0 : AFTER_WRITE_NANOS);
  }

  /** Shortens the pause, because the last run has left too much waste to wait for a write. */
  void onUnfinished() {
    pauseNanos = Math.min(pauseNanos, AFTER_WRITE_NANOS);
  }

  void onStart(long nowNanos) {
    startNanos = nowNanos;
    pauseNanos = IDLE_NANOS;
  }

  boolean isDue(long nowNanos, long pauseNanosMin) {
    return nowNanos - startNanos >= Math.max(pauseNanos, pauseNanosMin);
  }

  /**
   * The shortest time between two starts. Processor time counts in full, because it grows with the
   * disk and not with a stall.
   */
  static long pauseAfter(long durationNanos, long cpuNanos) {
    return Math.max(
        Math.min(PAUSE_FACTOR * durationNanos, PAUSE_NANOS_MAX), PAUSE_FACTOR * cpuNanos);
  }
}
