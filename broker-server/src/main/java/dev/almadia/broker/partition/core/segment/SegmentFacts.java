// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.internal.v1.Segment;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a leader knows about a partition when it asks {@link SegmentPlanner} for a job. A fact comes
 * as a supplier if it is costly or can fail, and the planner gets it only when it needs it.
 *
 * @param hasUnlistedFile whether the disk has a segment that this leader made for the next change
 * @param first null unless a trim has cut the first segment, and the leader's file is intact
 * @param log throws if the leader's term has ended
 */
public record SegmentFacts(
    TopicImage topic,
    SegmentList list,
    BooleanSupplier hasUnlistedFile,
    Store store,
    Broker broker,
    Supplier<@Nullable FirstSegment> first,
    Supplier<Log> log) {
  /**
   * The partition in the object store.
   *
   * @param isRestoring whether the list still lacks segments of its backup
   * @param unmarkedEnd the end of the uploads that the list does not show yet; 0 for none
   * @param isBehind whether an upload waits, or a request for this partition has failed and not
   *     succeeded since
   * @param ageMs for how long a batch of the log has waited for the backup
   * @param isLost whether a segment's object, or its file on all replicas, is missing or damaged
   */
  public record Store(
      boolean isRestoring,
      long unmarkedEnd,
      boolean isBehind,
      ToLongFunction<LoggedBatch> ageMs,
      Predicate<Segment> isLost) {}

  /**
   * The leader's broker.
   *
   * @param wallMs the cluster's time
   * @param agingMs for an age, a time that has certainly been reached
   * @param nowNanos the monotonic clock
   * @param roomBytes the free bytes of the disk beyond its reserve; negative if it is low
   * @param journalLoad see {@link JournalLoad#multiple}
   */
  public record Broker(
      long wallMs, LongUnaryOperator agingMs, long nowNanos, long roomBytes, double journalLoad) {}

  /**
   * The partition's Raft log.
   *
   * @param unrolledOffset the first offset that is kept and in no segment
   * @param stableEnd the last stable offset
   * @param loggedBytes the bytes of all batches since the partition's beginning
   * @param queueBytes the size of the queue entries that no roll has passed
   * @param hold the records that a consumer group has yet to commit; only for a compacted topic
   * @param hasTooManyKeys whether its keys do not fit into the memory for look-ups
   * @param needsCut whether it has many aborted transactions or queue entries, which only a roll
   *     removes. The answer is more exact after the first batch was read.
   * @param isOpenSegmentDue whether the leader has an open segment that is full or old
   * @param packedBytes those that lie in journal files with little waste
   * @param firstUnrolled reads the batch at the unrolled offset; null if it is not on the disk yet
   */
  public record Log(
      long unrolledOffset,
      long stableEnd,
      long highWatermark,
      long lastIndex,
      long loggedBytes,
      long queueBytes,
      RetentionHold hold,
      boolean hasTooManyKeys,
      BooleanSupplier needsCut,
      boolean isOpenSegmentDue,
      LongSupplier packedBytes,
      Supplier<@Nullable LoggedBatch> firstUnrolled) {
    /** The batch with which a roll would begin; null if there is none before the stable end. */
    @Nullable LoggedBatch firstRollable() {
      return unrolledOffset < stableEnd ? firstUnrolled.get() : null;
    }
  }
}
