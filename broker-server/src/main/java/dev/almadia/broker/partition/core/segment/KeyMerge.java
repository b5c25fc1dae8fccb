// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges the sorted key indexes of segments to find superseded rows. It reads no records, and holds
 * a few pages of each index, however many keys there are. One thread.
 */
public final class KeyMerge {
  /** A segment's index, and where its superseded rows are noted; null if it only supersedes. */
  public record Input(KeyRows rows, @Nullable Superseded superseded) {}

  /** By digest, and the newest segment first. */
  private final PriorityQueue<Input> heads =
      new PriorityQueue<>((one, other) -> {
        int order = KeyDigest.compare(one.rows.high, one.rows.low, other.rows.high, other.rows.low);
        return order != 0 ? order : Long.compare(other.rows.endOffset, one.rows.endOffset);
      });

  private final Iterator<Input> unopened;

  private final boolean keepsTombstones;

  // The key of the last row, its newest record, and whether any of its rows so far is a tombstone.
  private long high;
  private long low;
  private long newestPlace = KeyTable.ABSENT;
  private boolean isDeleted;

  /**
   * The input whose next row is due. It stays if the read of its pages throws, so a step can be
   * repeated.
   */
  private @Nullable Input advancing;

  /**
   * Reads nothing before its first step.
   *
   * @param keepsTombstones whether superseded tombstones stay, because a segment that is no input
   *     may have their values
   */
  public KeyMerge(List<Input> inputs, boolean keepsTombstones) {
    this.keepsTombstones = keepsTombstones;
    this.unopened = inputs.iterator();
  }

  /** Merges about so many bytes of rows, and returns how many it did; 0 when all are done. */
  // hot path
  public int step(int bytesMax) {
    if (advancing != null || unopened.hasNext()) {
      advance(advancing == null ? unopened.next() : advancing);
      return SegmentIndex.ROW_BYTES;
    }
    int bytes = 0;
    for (; bytes < bytesMax && !heads.isEmpty(); bytes += SegmentIndex.ROW_BYTES) {
      Input head = heads.remove();
      KeyRows row = head.rows;
      boolean isTombstone = KeyTable.isTombstone(row.place);
      if (newestPlace == KeyTable.ABSENT || row.high != high || row.low != low) {
        high = row.high;
        low = row.low;
        newestPlace = row.place;
        isDeleted = false;
      } else if (head.superseded != null && !(isTombstone && keepsTombstones)) {
        head.superseded.add(row.number, isDeleted);
      }
      isDeleted |= isTombstone;
      advance(head);
    }
    return bytes;
  }

  private void advance(Input input) {
    advancing = input;
    if (input.rows.next()) {
      heads.add(input);
    }
    advancing = null;
  }
}
