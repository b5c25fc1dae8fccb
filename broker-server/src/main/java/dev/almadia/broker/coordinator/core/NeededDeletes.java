// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Feature;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.internal.v1.MemberPartition;
import dev.almadia.internal.v1.OffsetToCommit;
import dev.almadia.internal.v1.OpaqueFetchResponse;

/**
 * Tells whether compaction has removed a tombstone that a group needed in one partition. One thread
 * at a time.
 *
 * <p>A group needs a tombstone only if it may have read a value that the tombstone deletes. When it
 * begins to read, those values are gone for all tombstones before {@code compacted_before}. That
 * offset is committed with the group's own until the group has passed it, so the next owner judges
 * alike.
 *
 * <pre>
 *   began when compacted before 80, stands at 30    removed before 80: fine    before 81: missed
 *   began when compacted before 80, stands at 90    removed before 90: fine    before 91: missed
 * </pre>
 */
public final class NeededDeletes {
  private long fromOffset;

  /** Creates the state of a group that needs no tombstone before this offset. */
  public NeededDeletes(long fromOffset) {
    this.fromOffset = fromOffset;
  }

  /** Until the cluster stores the offset, each assignment counts as the beginning of a read. */
  public static NeededDeletes of(MemberPartition given, MetadataImage image) {
    return new NeededDeletes(isStored(image) ? given.getNeedsDeletesFrom() : Long.MAX_VALUE);
  }

  private static boolean isStored(MetadataImage image) {
    return Features.isUsed(Feature.MISSED_DELETES, image);
  }

  /** The group has dealt with, or does without, the tombstones before this offset. */
  public void waiveBefore(long offset) {
    fromOffset = Math.max(fromOffset, offset);
  }

  /**
   * Takes the response to a read at this offset, and returns whether a needed tombstone is gone.
   */
  public boolean isMissed(long offset, OpaqueFetchResponse response) {
    long removedBefore = response.getDeletesRemovedBefore();
    long cleanBefore = Math.max(response.getCompactedBefore(), removedBefore);
    // The response may have values that any later tombstone deletes.
    fromOffset = offset == 0 ? cleanBefore : Math.min(fromOffset, cleanBefore);
    return removedBefore > Math.max(fromOffset, offset);
  }

  /** Adds what the group's next owner must know to a commit. */
  public OffsetToCommit.Builder addTo(OffsetToCommit.Builder commit, MetadataImage image) {
    return fromOffset > commit.getOffset() && isStored(image)
        ? commit.setNeedsDeletesFrom(fromOffset)
        : commit;
  }
}
