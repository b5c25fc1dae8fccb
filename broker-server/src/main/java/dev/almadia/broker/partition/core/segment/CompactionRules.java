// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import com.google.common.primitives.Doubles;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicCompaction;
import dev.almadia.broker.partition.core.record.KafkaChecks;
import dev.almadia.broker.partition.core.retention.LoggedBatch;
import dev.almadia.broker.partition.core.retention.RetentionHold;
import dev.almadia.broker.partition.core.retention.RetentionLimits;
import dev.almadia.internal.v1.CompactionMark;
import dev.almadia.internal.v1.Segment;
import dev.almadia.v1.TopicConfig;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a compacted partition rolls, and when a pass is due: by the share of new bytes, by
 * the maximum age, or on request. A pass may write the whole table again, so nothing else starts
 * one.
 *
 * @param minAgeMs younger records all stay
 * @param maxAgeMs superseded records go by then
 * @param deletesMs how long a tombstone outlives the values that it deleted
 * @param keepsTombstones whether tombstones stay however old they are
 * @param intervalMs new records of this age count even if they are few: Kafka's segment.ms
 * @param dirtyRatio the share of new bytes that is worth a pass: Kafka's min.cleanable.dirty.ratio
 */
public record CompactionRules(
    long minAgeMs,
    long maxAgeMs,
    long deletesMs,
    boolean keepsTombstones,
    long intervalMs,
    double dirtyRatio,
    SegmentLimits limits) {
  static final double DIRTY_RATIO_DEFAULT = 1.0 / 3;

  /** Rolls by the interval leave at most this many segments that are too young for a pass. */
  private static final int YOUNG_SEGMENTS_MAX = 8;

  /** The interval rolls no more once this many segments wait, and are worth a pass. */
  private static final int WAITING_SEGMENTS_MAX = 2 * YOUNG_SEGMENTS_MAX;

  /**
   * The circumstances of a decision.
   *
   * @param nowMs the cluster's time
   * @param agingMs for an age, a time that has certainly been reached
   * @param hold records that a consumer group has yet to commit
   * @param isDiskLow a pass is then due for fewer new bytes
   */
  public record Moment(
      long nowMs,
      LongUnaryOperator agingMs,
      RetentionHold hold,
      RetentionLimits.LogEnd end,
      boolean isDiskLow) {}

  public static CompactionRules of(TopicImage topic, SegmentLimits limits) {
    TopicConfig config = topic.config();
    Double ratio =
        Doubles.tryParse(topic.labels().getOrDefault("kafka.min.cleanable.dirty.ratio", ""));
    return new CompactionRules(
        Math.min(config.getCompactionMinAgeMs(), config.getCompactionMaxAgeMs()),
        config.getCompactionMaxAgeMs(),
        config.getCompactionDeletesMs(),
        TopicCompaction.keepsTombstones(topic),
        KafkaChecks.limit(topic, "kafka.segment.ms"),
        ratio != null && ratio >= 0 && ratio <= 1 ? ratio : DIRTY_RATIO_DEFAULT,
        limits);
  }

  /**
   * Whether the records in the log should become a segment. A small one is rolled only for a pass
   * that will then be due, so a trickle of writes leaves no pile of files.
   *
   * @param first the first batch that is in no segment
   */
  public boolean isRollDue(SegmentList list, LoggedBatch first, Moment now) {
    long bytes = now.end().bytes() - first.startBytes();
    long ageMs = now.nowMs() - first.appendTimeMs();
    int clean = list.numberOf(list.compactedBefore());
    long cleanBytes = list.startBytes(clean) - list.startBytes(0);
    long waitingBytes = list.bytes() - cleanBytes;
    boolean isForAPass =
        ageMs >= minAgeMs / YOUNG_SEGMENTS_MAX
            && isWorthAPass(waitingBytes + bytes, ageMs, cleanBytes, now);
    // Only segments count for a pass, so it never starts without the roll that completes its share.
    boolean isNeeded = !isWorthAPass(waitingBytes, ageMs, cleanBytes, now);
    boolean isIntervalOver =
        ageMs >= intervalMs && list.segments().size() - clean < WAITING_SEGMENTS_MAX;
    return limits.isFull(bytes, now.end().offset() - first.firstOffset())
        || ageMs >= spanMs()
        || isWorthAPass(bytes, 0, list.bytes(), now)
        || (isForAPass && (isNeeded || isIntervalOver));
  }

  /**
   * The append time at which a roll ends, so that its old records can be compacted at once. It does
   * not end near the last segment's end: records of a steady stream become old all the time, and
   * each roll would take only a few of them.
   */
  long rollEndMs(SegmentList list, Moment now) {
    long oldMs = oldMs(now);
    boolean isNear =
        !list.isEmpty()
            && oldMs - list.segments().get(list.segments().size() - 1).getLastAppendMs()
                < minAgeMs / YOUNG_SEGMENTS_MAX;
    return isNear ? Long.MAX_VALUE : oldMs;
  }

  /**
   * The longest time that the appends of a new segment may span. A pass covers it only when its
   * last record is old enough, and must do so before its first has the maximum age.
   */
  long spanMs() {
    return Math.max(maxAgeMs - minAgeMs, maxAgeMs / 2);
  }

  private boolean isWorthAPass(long newBytes, long newAgeMs, long oldBytes, Moment now) {
    boolean hasShare = newBytes >= dirtyRatio * (double) (newBytes + oldBytes);
    return newBytes >= limits.passBytesMin()
        ? hasShare || now.isDiskLow()
        : hasShare && newBytes > 0 && newAgeMs >= intervalMs;
  }

  /**
   * The pass that is due; null if none is.
   *
   * @param isAsked whether someone has asked for a thorough pass
   */
  public @Nullable PassPlan pass(SegmentList list, Moment now, boolean isAsked) {
    List<Segment> covered = list.segments().subList(0, covered(list, now));
    if (covered.isEmpty()) {
      return null;
    }
    int clean = Math.min(covered.size(), list.numberOf(list.compactedBefore()));
    List<Segment> fresh = covered.subList(clean, covered.size());
    long freshBytes = fresh.stream().mapToLong(Segment::getBytes).sum();
    long freshSinceMs =
        fresh.stream().mapToLong(Segment::getFirstAppendMs).reduce(now.nowMs(), Math::min);
    long leftSinceMs = list.compaction().getSupersededSinceMs();
    long sinceMs = leftSinceMs == 0 ? freshSinceMs : Math.min(leftSinceMs, freshSinceMs);
    // A pass that ends before the last mark is not thorough by age, because it cannot remove all
    // the superseded records that earlier passes have left.
    boolean isWhole = covered.get(covered.size() - 1).getEndOffset() >= list.compactedBefore();
    boolean isThorough = isAsked || (isWhole && now.nowMs() - sinceMs >= maxAgeMs);
    long expiredMs = now.agingMs().applyAsLong(deletesMs) - deletesMs;
    // An expired tombstone waits for the next pass, but no longer than the maximum age.
    long overdueBefore = keepsTombstones ? 0 : markedBefore(list, expiredMs - maxAgeMs);
    long cleanBytes = list.startBytes(clean) - list.startBytes(0);
    boolean isDue =
        isThorough
            || isWorthAPass(freshBytes, now.nowMs() - freshSinceMs, cleanBytes, now)
            || covered.stream()
                .anyMatch(segment -> PassPlan.hasTombstoneBefore(segment, overdueBefore));
    long expiredBefore = markedBefore(list, expiredMs);
    return isDue
        ? new PassPlan(covered, isThorough, expiredBefore, keepsTombstones, sinceMs, true)
        : null;
  }

  /**
   * The pass that is due among the segments that are not lost; null if none is. A lost segment may
   * come back with values whose keys were deleted later. So such a pass adds no mark, and removes
   * no tombstone that follows the lost segment.
   *
   * @param passedEnd the end of the last such pass, which stands in for its mark
   */
  public @Nullable PassPlan passWithout(
      Predicate<Segment> isLost, SegmentList list, Moment now, long passedEnd) {
    PassPlan whole = pass(list, now, false);
    Segment lost =
        whole == null ? null : whole.segments().stream().filter(isLost).findFirst().orElse(null);
    if (whole == null || lost == null) {
      return whole;
    }
    List<Segment> rest = whole.segments().stream().filter(isLost.negate()).toList();
    long cleanEnd = Math.max(passedEnd, list.compactedBefore());
    List<Segment> fresh = rest.stream().filter(one -> one.getEndOffset() > cleanEnd).toList();
    if (fresh.isEmpty()) {
      return null;
    }
    long freshBytes = fresh.stream().mapToLong(Segment::getBytes).sum();
    long restBytes = rest.stream().mapToLong(Segment::getBytes).sum();
    long ageMs = now.nowMs() - fresh.get(0).getFirstAppendMs();
    boolean isDue =
        isWorthAPass(freshBytes, ageMs, restBytes - freshBytes, now) || ageMs >= maxAgeMs;
    long expiredBefore = Math.min(whole.expiredBefore(), lost.getFirstOffset());
    return isDue
        ? new PassPlan(
            rest,
            whole.isThorough(),
            expiredBefore,
            keepsTombstones,
            whole.supersededSinceMs(),
            false)
        : null;
  }

  /** The latest append time of a record that may be removed. */
  private long oldMs(Moment now) {
    return minAgeMs == 0 ? Long.MAX_VALUE : now.agingMs().applyAsLong(minAgeMs) - minAgeMs;
  }

  /**
   * How many of the oldest segments a pass may cover. It searches from the newest one, because a
   * wrong clock may have given an older segment a time in the future.
   */
  private int covered(SegmentList list, Moment now) {
    long oldMs = oldMs(now);
    int count = list.segments().size();
    for (; count > 0; count--) {
      LoggedBatch last =
          SegmentReader.asOneBatch(list.segments().get(count - 1), list.startBytes(count - 1));
      if (last.appendTimeMs() <= oldMs && !now.hold().keeps(last, now.end())) {
        break;
      }
    }
    return count;
  }

  /**
   * The offset before which passes had removed the deleted values by some time. It never passes the
   * list's last record, so that Kafka's consumers reach the end without an empty batch.
   */
  private static long markedBefore(SegmentList list, long oldMs) {
    long offset = 0;
    for (CompactionMark mark : list.compaction().getMarksList()) {
      offset = mark.getTimeMs() <= oldMs ? mark.getOffset() : offset;
    }
    return Math.min(offset, list.endOffset() - 1);
  }
}
