// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.read;

/**
 * Tracks the end offset that one reader was told, and checks later out-of-range errors against it.
 *
 * <p>An offset above the end is refused only after a majority confirmed the end, so that end covers
 * everything reported earlier. An offset below the log start needs no confirmation, and the error
 * carries the leader's local end, as any Fetch does. A deposed leader may report a stale end, but
 * none below what it reported before.
 */
final class ReadableEnd {
  private long offset;
  private long ofThisBroker;

  /** The furthest end that any broker told. */
  long offset() {
    return offset;
  }

  /** From now on it is another broker that tells. */
  void askAnother() {
    ofThisBroker = 0;
  }

  /** The broker says that all before this offset can be read. */
  void told(long end) {
    ofThisBroker = Math.max(ofThisBroker, end);
    offset = Math.max(offset, end);
  }

  /**
   * Whether a refusal takes back what was readable.
   *
   * @param requested the offset that was refused
   * @param end of the partition, as the refusal names it
   */
  boolean isTakenBack(long requested, long end) {
    return end < (requested > end ? offset : ofThisBroker);
  }
}
