// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

/**
 * Tells whether compaction has removed a tombstone that a reader of one partition needed. The
 * reader needs none that was removed, with the values before it, by the time it began at the log
 * start. Not thread-safe.
 */
final class TombstoneWatch {
  static final String REMEDY =
      "A table built from its records may have deleted keys; build it again from the start, or raise compaction.deletes";

  /** A reader that begins further on may hold any earlier value, so this is 0 for it. */
  private long compactedBefore;

  /** Takes the fields of the response to a read from an offset. True if a tombstone may be lost. */
  boolean hasMissed(
      long fromOffset, long logStartOffset, long nowCompactedBefore, long deletesRemovedBefore) {
    compactedBefore =
        fromOffset <= logStartOffset
            ? nowCompactedBefore
            : Math.min(compactedBefore, nowCompactedBefore);
    return deletesRemovedBefore > Math.max(compactedBefore, fromOffset);
  }
}
