// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.KeyCounts;
import dev.almadia.internal.v1.Segment;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The rows of one segment's key index that newer segments supersede: one bit each. One thread. */
public final class Superseded {
  /** A segment is rewritten if one record in so many is superseded. */
  private static final int WORTH_ONE_IN = 5;

  private final Segment segment;
  private final BitSet rows;

  /** Whether a newer segment has deleted one of its keys. */
  private boolean hasDeletedKey;

  /**
   * The records with a key that a rewrite keeps.
   *
   * @param offsets ascending
   * @param deletesRemovedBefore the offset after the last expired tombstone; 0 if there is none
   */
  @SuppressWarnings("ArrayRecordComponent") // equality is never asked for
  public record Survivors(long[] offsets, long deletesRemovedBefore) {
    public boolean contains(long offset) {
      return Arrays.binarySearch(offsets, offset) >= 0;
    }
  }

  public Superseded(Segment segment) {
    this.segment = segment;
    this.rows = new BitSet(segment.getKeys().getKeys());
  }

  public Segment segment() {
    return segment;
  }

  void add(int row, boolean isDeleted) {
    rows.set(row);
    hasDeletedKey |= isDeleted;
  }

  /** The number of superseded records, including those that the segment itself supersedes. */
  public long records() {
    return (long) rows.cardinality() + segment.getKeys().getSuperseded();
  }

  /** Whether the segment must be rewritten in this pass. */
  public boolean needsRewrite(PassPlan pass) {
    KeyCounts keys = segment.getKeys();
    // With a tombstone, any record that the segment itself supersedes may be a deleted value: the
    // index does not say which keys those records have.
    boolean holdsDeletedValue =
        hasDeletedKey || (keys.hasFirstTombstoneOffset() && keys.getSuperseded() > 0);
    // Aborted records must be gone before their marker expires.
    return holdsDeletedValue
        || keys.getHasAborted()
        || PassPlan.hasTombstoneBefore(segment, pass.tombstonesBefore())
        || (records() > 0
            && (pass.isThorough() || records() * WORTH_ONE_IN >= segment.getRecords()));
  }

  /** Selects what stays of adjacent segments, by reading their key indexes. */
  public static final class Selection {
    private final Deque<Superseded> left;
    private final Function<Segment, KeyRows> indexOf;
    private final long expiredBefore;
    private final LongStream.Builder kept = LongStream.builder();
    private @Nullable KeyRows index;
    private long removedBefore;

    public Selection(
        List<Superseded> inputs, Function<Segment, KeyRows> indexOf, long expiredBefore) {
      this.left = new ArrayDeque<>(inputs);
      this.indexOf = indexOf;
      this.expiredBefore = expiredBefore;
    }

    /**
     * Reads the next index, and returns a positive size; 0 when all are read. If the read of a page
     * throws, the same call goes on from there.
     */
    public long step() {
      Superseded input = left.peek();
      if (input == null) {
        return 0;
      }
      index = index == null ? indexOf.apply(input.segment) : index;
      while (index.next()) {
        long offset = KeyTable.offsetOf(index.place);
        if (input.rows.get(index.number)) {
          continue;
        }
        if (KeyTable.isTombstone(index.place) && offset < expiredBefore) {
          removedBefore = Math.max(removedBefore, offset + 1);
        } else {
          kept.add(offset);
        }
      }
      left.remove();
      index = null;
      return 1 + (long) input.segment.getKeys().getKeys() * SegmentIndex.ROW_BYTES;
    }

    /** The result, after the last step. */
    public Survivors survivors() {
      return new Survivors(kept.build().sorted().toArray(), removedBefore);
    }
  }
}
