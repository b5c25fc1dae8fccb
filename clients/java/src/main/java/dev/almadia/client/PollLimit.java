// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Limits the records of a poll, so that the application finishes them within the revoke timeout. A
 * longer poll would lose its partition when a member joins, and its work would be repeated. The
 * polling thread only.
 *
 * <p>A poll that took four fifths of the timeout shrinks the next ones to half of the timeout. If
 * that saves little, the application has a fixed cost for each poll, as with a bulk load. The limit
 * then stays at its maximum.
 */
final class PollLimit {
  private final int recordsMax;
  private final long timeoutNanos;
  private int records;

  /** How long the poll took that has just lowered the limit; 0 if there is none. */
  private long slowNanos;

  private boolean hasFixedCost;

  PollLimit(int recordsMax, long timeoutNanos) {
    this.recordsMax = recordsMax;
    this.timeoutNanos = timeoutNanos;
    this.records = recordsMax;
  }

  /** The most records of the next poll. */
  int records() {
    return records;
  }

  /** Notes how long the application took for the records of a poll. */
  void processed(int count, long nanos) {
    hasFixedCost |= slowNanos > 0 && nanos > slowNanos / 4 * 3;
    slowNanos = 0;
    if (hasFixedCost) {
      records = recordsMax;
    } else if (count > 1 && nanos > timeoutNanos / 5 * 4) {
      slowNanos = nanos;
      records = (int) Math.max(1, (double) count * timeoutNanos / 2 / nanos);
    } else if (count == records && nanos < timeoutNanos / 4) {
      records = Math.min(recordsMax, 2 * records);
    }
  }
}
