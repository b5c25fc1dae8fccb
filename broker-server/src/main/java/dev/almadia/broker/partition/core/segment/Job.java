// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import java.util.List;

/** What a leader does next for the segments of a partition. {@link SegmentPlanner} chooses it. */
public sealed interface Job {
  /** The jobs that pause together after a failure. */
  enum Kind {
    /** Jobs that all others depend on. While these pause, all jobs do. */
    BASIC,
    SHORTENING,
    ROLL,
    KEY_INDEX,
    PASS,
    MERGE
  }

  default Kind kind() {
    return switch (this) {
      case Shorten _ -> Kind.SHORTENING;
      case Roll _ -> Kind.ROLL;
      case IndexKeys _ -> Kind.KEY_INDEX;
      case StartPass _, ContinuePass _ -> Kind.PASS;
      default -> this instanceof Merge ? Kind.MERGE : Kind.BASIC;
    };
  }

  /** Lists the next segments of the partition that this one is restored from. */
  record Adopt() implements Job {}

  /** Commits an empty change, which makes the file of a failed job garbage on all replicas. */
  record GiveUpFile() implements Job {}

  /** Notes in the list that the object store has the segments before an offset. */
  record MarkUploads(long uploadedBefore) implements Job {}

  /** Replaces the first segment by its part that is not trimmed. */
  record Shorten(FirstSegment first) implements Job {}

  /**
   * Makes a segment of the oldest records in the log. It ends at the last stable offset, or earlier
   * if the segment is full.
   *
   * @param oldMs it also ends where its records become younger than this, so that the old ones can
   *     be compacted
   * @param mayWait whether it is left out if the journal has become busy by its turn
   */
  record Roll(long oldMs, boolean indexesKeys, QueueEntries queueEntries, boolean mayWait)
      implements Job {
    /**
     * The change that lists the rolled segment. The queue entries count as passed only if the
     * segment reaches their end, and else cause another roll.
     *
     * @param endBytes the bytes of all batches before the segment's end
     */
    public SegmentChange.Builder change(Segment segment, long endBytes) {
      return SegmentChange.newBuilder()
          .setSegment(segment)
          .setEndBytes(endBytes)
          .setQueueBytes(
              segment.getEndOffset() >= queueEntries.endOffset() ? queueEntries.bytes() : 0);
    }
  }

  /** Queue entries of this size lie anywhere in the log before the record at an offset. */
  record QueueEntries(long endOffset, long bytes) {}

  /** Adds a key index to a segment that was rolled without compaction. It removes no record. */
  record IndexKeys(Segment segment) implements Job {}

  /** Runs the first step of a pass. */
  record StartPass(PassPlan plan) implements Job {}

  /** Runs the next step of the pass that has started. */
  record ContinuePass() implements Job {}

  /** Makes one segment of small uploaded neighbours. It removes no record. */
  record Merge(List<Segment> segments, boolean indexesKeys) implements Job {}

  /** Answers a request for compaction at once, because no segment may be compacted yet. */
  record AnswerRequest() implements Job {}

  /** Refuses the requests for compaction, because the topic is not compacted. */
  record RefuseRequest() implements Job {}

  /** No job is due, or a pass or a merge waits for its turn. */
  record Nothing() implements Job {}
}
