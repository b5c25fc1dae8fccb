// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.core.Lineage;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.internal.v1.CompactionState;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import dev.almadia.internal.v1.SegmentListState;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.Invariant;
import java.util.ArrayList;
import java.util.List;

/** The segments of a partition, by offset, with adjacent ranges. Immutable. */
public final class SegmentList {
  public static final SegmentList EMPTY = new SegmentList(SegmentListState.getDefaultInstance());

  /** Keeps the checkpoint at about 10 MB. A partition with so many segments rolls no more. */
  public static final int SEGMENTS_MAX = 100_000;

  /** A repair that rebuilds the state skips this many versions, since they may have been used. */
  public static final long REMADE_VERSIONS = 1L << 32;

  private final SegmentListState state;

  /** The size of the segments before each one, and of all at the end. */
  private final long[] bytesBefore;

  private final long endOffset;
  private final int uploadedCount;
  private final List<LostRange> losses;

  public SegmentList(SegmentListState state) {
    this.state = state;
    this.bytesBefore = new long[state.getSegmentsCount() + 1];
    long end = 0;
    int uploaded = 0;
    List<LostRange> lost = new ArrayList<>();
    for (int number = 0; number < state.getSegmentsCount(); number++) {
      Segment segment = state.getSegments(number);
      Invariant.check(
          number == 0 || segment.getFirstOffset() == end, "no segment at offset {}", end);
      Invariant.check(
          !segment.getUploaded() || uploaded++ == number,
          "an upload has overtaken the segment before offset {}",
          end);
      end = segment.getEndOffset();
      lost.addAll(LostRanges.from(segment, state.getStartOffset()));
      bytesBefore[number + 1] = bytesBefore[number] + segment.getBytes();
    }
    this.endOffset = end;
    this.uploadedCount = uploaded;
    this.losses = List.copyOf(lost);
  }

  /**
   * Whether a broker can have made this state. One from outside the cluster must pass before it
   * becomes a list, because a broken invariant halts the broker.
   */
  public static boolean isWellFormed(SegmentListState state) {
    Segment before = null;
    for (Segment segment : state.getSegmentsList()) {
      if (!isWellFormed(segment) || (before != null && !mayFollow(before, segment))) {
        return false;
      }
      before = segment;
    }
    return state.getStartOffset() >= 0
        && state.getStartOffset() <= TieringRules.restoredEnd(new SegmentList(state));
  }

  private static boolean isWellFormed(Segment segment) {
    return segment.getFirstOffset() >= 0
        && segment.getFirstOffset() < segment.getEndOffset()
        && segment.getIndexBytes() >= 0
        && segment.getIndexBytes()
            <= Math.min(segment.getFileBytes(), SegmentSummary.INDEX_BYTES_MAX);
  }

  private static boolean mayFollow(Segment before, Segment segment) {
    return segment.getFirstOffset() == before.getEndOffset()
        && (before.getUploaded() || !segment.getUploaded());
  }

  public SegmentListState state() {
    return state;
  }

  /** The number of changes so far. A trim is no change. */
  public long version() {
    return state.getVersion();
  }

  public List<Segment> segments() {
    return state.getSegmentsList();
  }

  /** The offsets that were given up, ascending. */
  public List<LostRange> losses() {
    return losses;
  }

  public boolean isEmpty() {
    return state.getSegmentsCount() == 0;
  }

  /** Whether a repair has ever made the partition's state anew. */
  public boolean isRemade() {
    return version() >= REMADE_VERSIONS;
  }

  public boolean isFull() {
    return state.getSegmentsCount() >= SEGMENTS_MAX;
  }

  /** The end of the last segment; 0 if there is none. */
  public long endOffset() {
    return endOffset;
  }

  /**
   * The high watermark to report to a reader. This list may be newer than the reader's view, and
   * lack records that later ones have superseded. So the result is at least the list's end, or the
   * reader would believe that it has seen all keys.
   */
  public long highWatermark(long ofView) {
    return Math.max(ofView, endOffset);
  }

  /** The size of all segments, as retention counts it. */
  public long bytes() {
    return bytesBefore[state.getSegmentsCount()];
  }

  /**
   * The position of a segment among the bytes that the partition has logged. Removed records count
   * as if they had been the oldest, so the distance to the log's end is what remains.
   */
  public long startBytes(int number) {
    return state.getEndBytes() - bytes() + bytesBefore[number];
  }

  public CompactionState compaction() {
    return state.getCompaction();
  }

  /** The end of the last pass; 0 if there was none. */
  public long compactedBefore() {
    int marks = compaction().getMarksCount();
    return marks == 0 ? 0 : compaction().getMarks(marks - 1).getOffset();
  }

  /**
   * Whether compaction has used records that are not uploaded, so that the uploaded part may lack
   * keys.
   */
  public boolean mayRestoreWithoutKeys() {
    return thinnedBefore() > TieringRules.restoredEnd(this);
  }

  /** Compaction has removed no record from this offset on. */
  public long thinnedBefore() {
    return Math.max(compactedBefore(), compaction().getUnfinishedPassEnd());
  }

  /**
   * The number of the segment that holds an offset: the count of those that end at or before it.
   */
  public int numberOf(long offset) {
    return Searches.first(
        state.getSegmentsCount(), number -> state.getSegments(number).getEndOffset() > offset);
  }

  /** The number of segments in the object store. They are always the first ones. */
  public int uploadedCount() {
    return uploadedCount;
  }

  /** The list up to the last uploaded segment. */
  public SegmentList uploadedPart() {
    return uploadedCount == state.getSegmentsCount()
        ? this
        : new SegmentList(
            state.toBuilder()
                .clearSegments()
                .addAllSegments(segments().subList(0, uploadedCount))
                .setEndBytes(startBytes(uploadedCount))
                .build());
  }

  /** The size of the uploaded segments, as retention counts it. */
  public long uploadedBytes() {
    return bytesBefore[uploadedCount];
  }

  /** Whether the segment that holds an offset is uploaded. */
  public boolean isUploaded(long offset) {
    return numberOf(offset) < uploadedCount;
  }

  /**
   * The segment as this list has it, which may have been uploaded since; unchanged if it is not
   * listed.
   */
  public Segment current(Segment segment) {
    return contains(segment) ? state.getSegments(numberOf(segment.getFirstOffset())) : segment;
  }

  public boolean contains(Segment segment) {
    int number = numberOf(segment.getFirstOffset());
    return number < state.getSegmentsCount()
        && state.getSegments(number).getName().equals(segment.getName());
  }

  /** Whether a new segment is the rest of the first one, without its trimmed records. */
  public boolean isShortenedBy(Segment segment) {
    return !isEmpty()
        && segment.getFirstOffset() > state.getSegments(0).getFirstOffset()
        && segment.getEndOffset() == state.getSegments(0).getEndOffset();
  }

  /** The name of a new segment. It has the {@link Stamp} of this version. */
  public String newName(long term, int random, int epoch) {
    return stamp(term) + Integer.toHexString(random) + (epoch == Lineage.NONE ? "" : "-" + epoch);
  }

  public Lineage lineage() {
    return new Lineage(state.getLineage());
  }

  /** The prefix of all segment names for the next change in this term. */
  public String stamp(long term) {
    return term + "-" + version() + "-";
  }

  /** Applies a change that was made for this version. */
  SegmentList with(SegmentChange change, EntryId entry) {
    SegmentListState.Builder next =
        state.toBuilder().setVersion(version() + 1).setTerm(entry.term()).setIndex(entry.index());
    if (change.getEpoch() != Lineage.NONE) {
      next.setLineage(lineage().with(change.getEpoch(), version() + 1).state());
    }
    if (change.hasSegment()) {
      Segment added = change.getSegment();
      next.clearSegments()
          .addAllSegments(segments().subList(0, numberOf(added.getFirstOffset())))
          .addSegments(added)
          .addAllSegments(segments().subList(numberOf(added.getEndOffset()), segments().size()));
      if (added.getEndOffset() <= state.getStartOffset()) {
        // A trim has removed the segment's whole range meanwhile, so it is not added.
        next.clearSegments().addAllSegments(segments());
      }
    }
    int uploaded = numberOf(change.getUploadedBefore());
    for (int number = 0; number < uploaded; number++) {
      if (number >= uploadedCount || !state.getSegments(number).getSource().isEmpty()) {
        next.setSegments(
            number, state.getSegments(number).toBuilder().setUploaded(true).clearSource());
      }
    }
    if (change.hasAdoption()) {
      next.addAllSegments(change.getAdoption().getSegmentsList())
          .setRestore(change.getAdoption().toBuilder().clearSegments());
    }
    if (change.getEndBytes() > 0) {
      next.setEndBytes(change.getEndBytes());
    }
    if (change.hasCompaction()) {
      next.setCompaction(change.getCompaction());
    }
    return new SegmentList(next.build())
        .from(Math.max(change.getStartOffset(), change.getAdoption().getStartOffset()));
  }

  /** Trims the records before an offset, and drops the segments that hold no others. */
  SegmentList from(long offset) {
    if (version() == 0 || offset <= state.getStartOffset()) {
      return this;
    }
    List<Segment> kept = segments().subList(numberOf(offset), segments().size());
    return new SegmentList(
        state.toBuilder().setStartOffset(offset).clearSegments().addAllSegments(kept).build());
  }

  /** Ends the list where the log ends after an unsafe recovery. The last file may hold more. */
  SegmentList until(long offset, long index) {
    SegmentListState.Builder next =
        state.toBuilder()
            .clearSegments()
            .setStartOffset(Math.min(offset, state.getStartOffset()))
            .setIndex(Math.min(index, state.getIndex()));
    for (Segment segment : segments()) {
      if (segment.getFirstOffset() < offset && state.getStartOffset() < offset) {
        next.addSegments(
            segment.toBuilder().setEndOffset(Math.min(offset, segment.getEndOffset())));
      }
    }
    CompactionState.Builder compaction = next.getCompactionBuilder().clearUnfinishedPassEnd();
    compaction.setDeletesRemovedBefore(Math.min(offset, compaction.getDeletesRemovedBefore()));
    compaction
        .getMarksBuilderList()
        .forEach(mark -> mark.setOffset(Math.min(offset, mark.getOffset())));
    return new SegmentList(next.build());
  }
}
