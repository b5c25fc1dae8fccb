// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.core.Lineage;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentListState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A partition's list, made from the objects in its folder because its manifest is lost.
 *
 * <p>Where ranges overlap, the later stamp wins, since a rewrite is later than what it replaces.
 * Any other overlap shows two histories. Then the lost manifest's epoch wins, or else the last
 * write, and what has followed a loser is left out too.
 *
 * @param holes the offsets that no object has; readers of the list pass over them
 * @param forkOffset where two histories part; -1 if the objects show only one
 */
public record RebuiltList(SegmentList list, List<Hole> holes, long forkOffset) {
  private static final Comparator<Found> BY_STAMP =
      Comparator.comparingLong((Found one) -> one.stamp().term())
          .thenComparingLong(one -> one.stamp().version())
          .thenComparing(one -> one.segment().getName());

  /** A range of offsets, without its end. */
  public record Hole(long fromOffset, long toOffset) {}

  /**
   * An object with records.
   *
   * @param isOfOther a manifest of another history knows it, so it is that one's or a common one
   */
  public record Found(SegmentSummary summary, Stamp stamp, long writtenMs, boolean isOfOther) {
    Segment segment() {
      return summary.segment();
    }

    long first() {
      return segment().getFirstOffset();
    }

    long end() {
      return segment().getEndOffset();
    }

    boolean canReplace(Found older) {
      return (stamp.version() > older.stamp.version() || stamp.term() > older.stamp.term())
          && (summary.hasKeys()
              || isRestOf(older)
              || (stamp.epoch() == Lineage.NONE
                  && first() <= older.first()
                  && end() >= older.end()));
    }

    /** A segment may be shortened after a trim, while its upload is under way. */
    private boolean isRestOf(Found older) {
      return stamp.epoch() == older.stamp.epoch()
          && first() >= older.first()
          && end() == older.end();
    }
  }

  private record Conflict(Found winner, Found loser) {
    boolean rulesOut(Found later) {
      return later.first() >= loser.end()
          && (loser.stamp.epoch() == Lineage.NONE
              ? later.writtenMs < winner.writtenMs && loser.writtenMs < winner.writtenMs
              : later.stamp.epoch() == loser.stamp.epoch()
                  && loser.stamp.epoch() != winner.stamp.epoch());
    }
  }

  /**
   * Rebuilds a list by appending the objects that follow an older manifest.
   *
   * @param base the newest readable manifest; empty if there is none
   * @param lostName the name of the newest manifest; empty if that is gone too
   */
  public static RebuiltList of(SegmentList base, String lostName, List<Found> objects) {
    // The second number in a manifest's name is the start offset of its list.
    long trimmedBefore = lostName.isEmpty() ? 0 : ObjectKeys.numbersOf(lostName)[1];
    int epoch = lostName.isEmpty() ? Lineage.NONE : DocumentName.of(lostName).epoch();
    long startOffset = Math.max(trimmedBefore, base.state().getStartOffset());
    List<Segment> known =
        base.uploadedPart().segments().stream()
            .filter(segment -> segment.getEndOffset() > startOffset)
            .toList();
    long knownEnd = known.isEmpty() ? 0 : known.get(known.size() - 1).getEndOffset();
    List<Found> later =
        objects.stream().filter(one -> one.end() > startOffset && one.first() >= knownEnd).toList();
    long ownFrom =
        later.stream().filter(one -> !one.isOfOther).mapToLong(Found::first).min().orElse(0);
    List<Found> wanted =
        later.stream().filter(one -> !one.isOfOther || one.end() <= ownFrom).toList();

    List<Conflict> conflicts = new ArrayList<>();
    NavigableMap<Long, Found> chosen = choose(wanted, BY_STAMP, conflicts);
    long forkOffset =
        conflicts.stream()
            .mapToLong(one -> Math.max(one.winner.first(), one.loser.first()))
            .min()
            .orElse(-1);
    if (forkOffset >= 0) {
      chosen = chooseOneHistory(wanted, epoch);
    }
    List<Segment> segments = new ArrayList<>(known);
    List<Hole> holes = new ArrayList<>();
    long end = Math.max(startOffset, knownEnd);
    for (Found next : chosen.values()) {
      if (next.first() > end) {
        holes.add(new Hole(end, next.first()));
      }
      // A segment grows backwards to cover a gap. Before the first segment it does so only if it is
      // compacted, because otherwise the gap is taken for a trim.
      boolean takesGap = !segments.isEmpty() || (next.summary.hasKeys() && next.first() > end);
      segments.add(
          takesGap ? next.segment().toBuilder().setFirstOffset(end).build() : next.segment());
      end = next.end();
    }
    return new RebuiltList(listOf(segments, startOffset, base), holes, forkOffset);
  }

  private static SegmentList listOf(List<Segment> segments, long startOffset, SegmentList base) {
    SegmentListState.Builder state =
        SegmentListState.newBuilder()
            .addAllSegments(segments)
            .setStartOffset(
                Math.max(startOffset, segments.isEmpty() ? 0 : segments.get(0).getFirstOffset()))
            .setEndBytes(segments.stream().mapToLong(Segment::getBytes).sum());
    return new SegmentList(
        (base.state().hasCompaction() ? state.setCompaction(base.compaction()) : state).build());
  }

  /** Takes the objects from the highest rank down, unless they overlap one that is taken. */
  private static NavigableMap<Long, Found> choose(
      List<Found> objects, Comparator<Found> rank, List<Conflict> conflicts) {
    NavigableMap<Long, Found> chosen = new TreeMap<>();
    for (Found next : objects.stream().sorted(rank.reversed()).toList()) {
      Map.Entry<Long, Found> before = chosen.floorEntry(next.first());
      Map.Entry<Long, Found> near =
          before != null && before.getValue().end() > next.first()
              ? before
              : chosen.ceilingEntry(next.first());
      Found rival = near == null || near.getKey() >= next.end() ? null : near.getValue();
      if (rival == null) {
        chosen.put(next.first(), next);
      } else if (!rival.canReplace(next) && !next.canReplace(rival)) {
        conflicts.add(new Conflict(rival, next));
      }
    }
    return chosen;
  }

  private static NavigableMap<Long, Found> chooseOneHistory(List<Found> objects, int epoch) {
    List<Conflict> conflicts = new ArrayList<>();
    NavigableMap<Long, Found> chosen =
        choose(
            objects,
            Comparator.comparing((Found one) -> epoch != Lineage.NONE && one.stamp.epoch() == epoch)
                .thenComparingLong(Found::writtenMs)
                .thenComparing(BY_STAMP),
            conflicts);
    for (Conflict conflict : conflicts) {
      chosen.tailMap(conflict.loser.end(), true).values().removeIf(conflict::rulesOut);
    }
    for (Conflict conflict : conflicts) {
      // The loser keeps its records before the winner's first offset: after an unsafe recovery, two
      // histories can diverge inside a segment.
      Found loser = conflict.loser;
      Map.Entry<Long, Found> before = chosen.lowerEntry(conflict.winner.first());
      if (loser.first() < conflict.winner.first()
          && (before == null || before.getValue().end() <= loser.first())) {
        chosen.put(loser.first(), cut(loser, conflict.winner.first()));
      }
    }
    return chosen;
  }

  private static Found cut(Found whole, long endOffset) {
    Segment segment =
        whole.segment().toBuilder()
            .setEndOffset(endOffset)
            .setRecords((int) Math.min(whole.segment().getRecords(), endOffset - whole.first()))
            .build();
    return new Found(
        new SegmentSummary(segment, whole.summary.hasKeys(), whole.summary.isIndexChecked()),
        whole.stamp,
        whole.writtenMs,
        whole.isOfOther);
  }
}
