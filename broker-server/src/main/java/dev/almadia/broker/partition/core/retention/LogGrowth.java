// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

import dev.almadia.broker.partition.core.record.StoredBatches;
import java.util.function.BooleanSupplier;

/**
 * The time and size of a partition's log: the last append time, and the bytes of all batches ever
 * appended. Every replica derives both from the log. A leader continues from them, so neither
 * decreases if its clock is slightly behind. Shard thread only.
 *
 * <p>The log's time decreases only if it is far ahead of clocks that have been steady for long. A
 * leader then used a wrong clock, as leaders of the first version could. Without the correction
 * nothing would expire until the real time caught up.
 *
 * <p>A leader also counts its pending entries. It drafts nothing before it has applied all earlier
 * terms, so each term starts from the applied values.
 */
public final class LogGrowth {
  /** Tolerated clock skew between leaders. Within it, the log's time waits for a slower clock. */
  private static final long AHEAD_MS_MAX = 60_000;

  private final BooleanSupplier steadyTime;

  /** Append time of the last applied batch, milliseconds since 1970. */
  private long appliedTimeMs;

  /** Bytes of all applied batches, with overhead; a trim does not lower it. */
  private long appliedBytes;

  /** Leader term for which timeMs and bytes are valid; 0 for none. */
  private long term;

  /** This is the log's time including the leader's pending batches. */
  private long timeMs;

  /** This is the log's size including the leader's pending batches. */
  private long bytes;

  /**
   * Creates the state of an empty log.
   *
   * @param steadyTime whether the clock has been steady long enough to be trusted over the log's
   *     time
   */
  public LogGrowth(BooleanSupplier steadyTime) {
    this.steadyTime = steadyTime;
  }

  /**
   * The log's time after an append, which is that of the last batch, too.
   *
   * @param logTimeMs before it
   * @param appendTimeMs of the batch: what its leader took the time for
   */
  public static long timeAfter(long logTimeMs, long appendTimeMs) {
    return isWrong(logTimeMs, appendTimeMs) ? appendTimeMs : Math.max(logTimeMs, appendTimeMs);
  }

  private static boolean isWrong(long logTimeMs, long nowMs) {
    return logTimeMs - nowMs > AHEAD_MS_MAX;
  }

  /** The append time for a batch, given the clock's time. */
  public long timeOf(long leaderTerm, long nowMs) {
    begin(leaderTerm);
    return isWrong(timeMs, nowMs) && steadyTime.getAsBoolean() ? nowMs : Math.max(nowMs, timeMs);
  }

  /** Bytes of all batches before one that is appended now. */
  public long bytes(long leaderTerm) {
    begin(leaderTerm);
    return bytes;
  }

  private void begin(long leaderTerm) {
    if (term != leaderTerm) {
      term = leaderTerm;
      timeMs = appliedTimeMs;
      bytes = appliedBytes;
    }
  }

  /** Counts a batch that the leader has appended. */
  public void appended(long leaderTerm, long appendTimeMs, long payloadBytes) {
    begin(leaderTerm);
    timeMs = appendTimeMs;
    bytes += payloadBytes + LoggedBatch.OVERHEAD_BYTES;
  }

  public void applied(StoredBatches.Marks marks, int payloadBytes) {
    appliedTimeMs = marks.appendTimeMs();
    appliedBytes = marks.logBytes() + payloadBytes + LoggedBatch.OVERHEAD_BYTES;
  }

  /** Sets the applied time and size from a checkpoint. */
  public void restore(long restoredTimeMs, long restoredBytes) {
    appliedTimeMs = restoredTimeMs;
    appliedBytes = restoredBytes;
    term = 0;
  }

  /** Append time of the last applied batch, milliseconds since 1970; 0 if there never was one. */
  public long appliedTimeMs() {
    return appliedTimeMs;
  }

  /** Bytes of all applied batches since the partition's beginning. */
  public long appliedBytes() {
    return appliedBytes;
  }

  /**
   * Counts the staged entries of the release that was just applied. Its leader has counted them.
   */
  public void released(long stagedBytes) {
    appliedBytes += stagedBytes;
  }

  /** Counts dropped entries: they stay on disk, so a limit in bytes has to see them. */
  public void dropped(long stagedBytes) {
    appliedBytes += stagedBytes;
    bytes += stagedBytes;
  }

  /** Uncounts a batch that the log rejected. Retention by size would otherwise count each retry. */
  public void rollBack(long leaderTerm, long payloadBytes) {
    if (term == leaderTerm) {
      bytes -= payloadBytes + LoggedBatch.OVERHEAD_BYTES;
    }
  }
}
