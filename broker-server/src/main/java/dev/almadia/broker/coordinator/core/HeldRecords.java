// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Times the records of one partition that a member has received and not committed. All times are
 * monotonic. One thread at a time.
 *
 * <p>The partition is <i>overtaken</i> once the member has committed records of another partition
 * that were sent after this one's last progress. A partition that waits its turn behind a busy one
 * is not overtaken, because the member then works on older records.
 */
public final class HeldRecords {
  /** A member may take records that were sent within this time in any order. */
  private static final long SAME_TIME_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** One message whose commit is awaited. It stands for all, so that the memory is constant. */
  private OptionalLong sampleSentNanos = OptionalLong.empty();

  private long sampleOffset;
  private OptionalLong workedSentNanos = OptionalLong.empty();
  private OptionalLong overtakenNanos = OptionalLong.empty();
  private long endOffset;
  private long committedOffset;
  private long heldSinceNanos;
  private long progressNanos;

  /** Notes that the records of this range were sent. */
  public void sent(long fromOffset, long recordsEnd, long nowNanos) {
    if (isEmpty()) {
      heldSinceNanos = nowNanos;
      progressed(nowNanos);
    }
    endOffset = recordsEnd;
    if (sampleSentNanos.isEmpty()) {
      sampleOffset = fromOffset;
      sampleSentNanos = OptionalLong.of(nowNanos);
    }
  }

  /** Notes a commit, and returns whether it has advanced the partition. */
  public boolean committed(long offset, long nowNanos) {
    if (offset <= committedOffset) {
      return false;
    }
    committedOffset = offset;
    progressed(nowNanos);
    if (sampleSentNanos.isPresent() && offset > sampleOffset) {
      workedSentNanos = sampleSentNanos;
      sampleSentNanos = OptionalLong.empty();
    }
    return true;
  }

  /** Notes that the member has attended to the partition. */
  public void progressed(long nowNanos) {
    progressNanos = nowNanos;
    overtakenNanos = OptionalLong.empty();
  }

  /** The member has dropped its records, as it does for a seek. */
  public void dropped() {
    endOffset = 0;
    sampleSentNanos = OptionalLong.empty();
  }

  private boolean isEmpty() {
    return endOffset <= committedOffset;
  }

  /** When the newest records were sent that the member is known to have committed. */
  public OptionalLong workedSentNanos() {
    return workedSentNanos;
  }

  /** Notes that the member has committed records, of any partition, that were sent at this time. */
  public void memberWorked(long sentNanos, long nowNanos) {
    if (overtakenNanos.isEmpty() && sentNanos - progressNanos >= SAME_TIME_NANOS) {
      overtakenNanos = OptionalLong.of(nowNanos);
    }
  }

  /**
   * How long the records have waited while the member was silent or had overtaken them.
   *
   * @param activeNanos when the member last sent a message that counts as activity
   */
  public long stalledNanos(long activeNanos, long nowNanos) {
    if (isEmpty()) {
      return 0;
    }
    long silentNanos = Math.min(nowNanos - activeNanos, nowNanos - heldSinceNanos);
    return Math.max(silentNanos, nowNanos - overtakenNanos.orElse(nowNanos));
  }
}
