// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.retention;

/**
 * What a log has gained since its promotion. A limit applies only once these writes alone fill it.
 *
 * <p>A limit can mean less for a copy than for its source: copied batches may be larger, and
 * skipped offsets hold no records. Writes that fill the limit would have pushed all earlier records
 * out of the source too. So a log holds at most its copy and one limit.
 *
 * @param heldUntilMs when the source was last known to keep expired records; 0 if it kept none
 */
public record OwnWrites(long offsets, long bytes, long heldUntilMs) {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  /** The log has no copied record. */
  public static final OwnWrites ALL = new OwnWrites(NO_LIMIT, NO_LIMIT, 0);

  /** The log still follows its source, or the end of its copy has not been read yet. */
  public static final OwnWrites NONE = new OwnWrites(0, 0, NO_LIMIT);

  /** A source without a hold removes an expired record within this time. */
  private static final long LATE_TRIM_MS_MAX = 120_000;

  /** With a short retention, it does so within this part of the retention time. */
  private static final int LATE_TRIM_PARTS = 16;

  /**
   * The batches that a mirror has left in a log.
   *
   * @param seenMs when the source last answered
   */
  public record Copy(LoggedBatch first, LoggedBatch last, long seenMs) {}

  /**
   * An expired record in the copy shows a hold on the source, which this cluster may lack. The copy
   * then gets the retention time once more.
   */
  public static OwnWrites after(Copy copy, RetentionLimits.LogEnd end, long retentionMs) {
    long ageMs = Math.max(0, copy.seenMs() - copy.first().appendTimeMs());
    boolean wasHeld =
        ageMs - retentionMs > Math.min(retentionMs / LATE_TRIM_PARTS, LATE_TRIM_MS_MAX);
    return new OwnWrites(
        end.offset() - copy.last().nextOffset(),
        end.bytes() - copy.last().endBytes(),
        wasHeld ? Math.max(copy.seenMs(), copy.last().appendTimeMs()) : 0);
  }

  /** The limits that apply already. */
  public RetentionLimits filled(RetentionLimits limits, long nowMs) {
    return new RetentionLimits(
        heldUntilMs == 0 ? limits.timeMs() : ifFilled(limits.timeMs(), nowMs - heldUntilMs),
        ifFilled(limits.bytes(), bytes),
        ifFilled(limits.records(), offsets),
        limits.sparedOffset());
  }

  /** The hold, with its limit only if that applies already. */
  public RetentionHold filled(RetentionHold hold) {
    return new RetentionHold(hold.offset(), ifFilled(hold.bytesMax(), bytes));
  }

  private static long ifFilled(long limit, long used) {
    return used >= limit ? limit : NO_LIMIT;
  }
}
