// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.CompactionMark;
import dev.almadia.internal.v1.CompactionState;
import dev.almadia.internal.v1.Segment;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * What one pass of compaction covers.
 *
 * @param segments the oldest ones of the list
 * @param isThorough whether one superseded record is reason enough for a rewrite
 * @param expiredBefore tombstones and transaction markers before this offset have expired
 * @param keepsTombstones whether expired tombstones stay
 * @param supersededSinceMs no record that the pass leaves was superseded before this time
 * @param isMarked false if it leaves out a lost segment, which may hold deleted values
 */
public record PassPlan(
    List<Segment> segments,
    boolean isThorough,
    long expiredBefore,
    boolean keepsTombstones,
    long supersededSinceMs,
    boolean isMarked) {
  private static final int MARKS_MAX = 32;

  static boolean hasTombstoneBefore(Segment segment, long offset) {
    return segment.getKeys().hasFirstTombstoneOffset()
        && segment.getKeys().getFirstTombstoneOffset() < Math.min(offset, segment.getEndOffset());
  }

  /**
   * How many of these segments a pass takes at once. It remembers a bit for each of their keys, and
   * a merged segment may have more keys than a full one.
   */
  public static int windowSize(List<Segment> segments, SegmentLimits limits) {
    long keys = segments.stream().mapToLong(one -> one.getKeys().getKeys()).max().orElse(0);
    return (int) Math.max(1, limits.mergedMax() / Math.max(1, keys / limits.records()));
  }

  /** Tombstones before this offset are removed. */
  public long tombstonesBefore() {
    return keepsTombstones ? 0 : expiredBefore;
  }

  public long endOffset() {
    return segments.get(segments.size() - 1).getEndOffset();
  }

  /**
   * The state after the pass, with its mark.
   *
   * @param hasLeftSome whether it has left superseded records
   */
  public CompactionState ended(SegmentList list, boolean hasLeftSome, long nowMs) {
    if (!isMarked) {
      return list.compaction();
    }
    long endOffset = endOffset();
    List<CompactionMark> marks = new ArrayList<>(list.compaction().getMarksList());
    // Of the expired marks, only the last one still matters.
    while (marks.size() > 1 && marks.get(1).getOffset() <= expiredBefore) {
      marks.remove(0);
    }
    if (endOffset > list.compactedBefore()) {
      marks.add(CompactionMark.newBuilder().setOffset(endOffset).setTimeMs(nowMs).build());
    }
    if (marks.size() > MARKS_MAX) {
      marks.remove(leastNeeded(marks));
    }
    boolean isClean = !hasLeftSome && endOffset >= list.compactedBefore();
    long unfinishedEnd = list.compaction().getUnfinishedPassEnd();
    return list.compaction().toBuilder()
        .setUnfinishedPassEnd(unfinishedEnd > endOffset ? unfinishedEnd : 0)
        .clearMarks()
        .addAllMarks(marks)
        .setSupersededSinceMs(isClean ? 0 : supersededSinceMs)
        .build();
  }

  /**
   * The mark to drop: the one whose neighbours are closest in time. Its tombstones then expire with
   * the next mark, so this choice delays them least.
   */
  private static int leastNeeded(List<CompactionMark> marks) {
    return IntStream.range(1, marks.size() - 1)
        .boxed()
        .min(
            Comparator.comparingLong(
                i -> marks.get(i + 1).getTimeMs() - marks.get(i - 1).getTimeMs()))
        .orElseThrow();
  }
}
