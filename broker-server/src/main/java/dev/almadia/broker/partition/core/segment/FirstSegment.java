// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.Segment;

/**
 * A partition's first segment, part of which is trimmed. A trim drops only whole segments, so the
 * rest of this one must be written again to free the trimmed part.
 *
 * <p>That is due when the trimmed part is as large as all that the segments keep. So they take at
 * most twice that size, and steady retention over several segments writes nothing. A low disk is
 * worth more work: there, a quarter of the segment's rest is enough.
 *
 * @param trimmedBytes the size of its trimmed batches, as retention counts it
 * @param keptBytes the size of all records that this and the later segments keep
 * @param isDiskLow whether some replica's disk takes no records
 */
public record FirstSegment(Segment segment, long trimmedBytes, long keptBytes, boolean isDiskLow) {
  /** A smaller part of a full segment is not worth a change of the list; 1 MiB by default. */
  private static final int WORTHWHILE_PART = 128;

  /** On a low disk, up to this many bytes are written to free one. */
  private static final int LOW_DISK_TIMES = 4;

  /**
   * Whether a list starts inside a segment that may be shortened. An uploaded one may not: its
   * object would have to be replaced too, and a low disk evicts its file anyway.
   */
  public static boolean isCut(SegmentList list) {
    return !list.isEmpty()
        && list.uploadedCount() == 0
        && list.segments().getFirst().getFirstOffset() < list.state().getStartOffset();
  }

  /**
   * Whether the segment should be replaced by its rest.
   *
   * @param isTiered whether the segment waits for its upload, which only a low disk cannot await
   */
  public boolean isWorthShortening(boolean isTiered, SegmentLimits limits) {
    if (segment.getUploaded()) {
      return false;
    }
    if (isDiskLow) {
      return trimmedBytes >= Math.min(limits.blockBytes(), limits.bytes() / WORTHWHILE_PART)
          && trimmedBytes * LOW_DISK_TIMES >= segment.getBytes() - trimmedBytes;
    }
    return !isTiered && trimmedBytes >= Math.max(keptBytes, limits.bytes() / WORTHWHILE_PART);
  }

  /** About the size of the file that holds only the rest. */
  public long restFileBytes() {
    double rest = 1 - (double) trimmedBytes / Math.max(1, segment.getBytes());
    return (long) (rest * segment.getFileBytes());
  }
}
