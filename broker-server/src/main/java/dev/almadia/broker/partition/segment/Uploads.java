// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.internal.v1.Segment;
import dev.almadia.internal.v1.SegmentChange;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Brings the segments of one partition into its folder of the store, in one term of its leader. It
 * uploads new segments, and copies those of a restore. Neither waits for the other, and a lost file
 * or object holds up no later one. Thread of the segments only.
 */
final class Uploads {
  private final SegmentWork work;
  private final Partition partition;
  private final PacedRequest uploading;
  private final PacedRequest copying;

  /** The segments that are in the partition's folder, and not marked yet. */
  private final Set<String> stored = new HashSet<>();

  /** The segments for which a copy has found neither the source nor an earlier copy. */
  private final Set<String> failed = new HashSet<>();

  /** No segment before this offset waits for a copy. */
  private long copiedBefore;

  Uploads(SegmentWork work, Partition partition, Runnable onEnded) {
    this.work = work;
    this.partition = partition;
    this.uploading = new PacedRequest(work, onEnded);
    this.copying = new PacedRequest(work, onEnded);
  }

  private SegmentList list() {
    return partition.segments().list();
  }

  /** Starts what is due. Copies go on even if tiering is off. */
  void advance(boolean isOn) {
    if (uploading.isFree()) {
      Segment next = isOn ? nextUpload() : null;
      if (next == null) {
        uploading.clearProblem();
      } else {
        uploading.start(
            work.objects.upload(partition, next).thenRun(() -> stored.add(next.getName())), 0);
      }
    }
    if (copying.isFree()) {
      Segment next = nextCopy();
      if (next == null) {
        copying.clearProblem();
      } else {
        copying.start(
            work.objects
                .copy(partition, next)
                .thenApply(isCopied -> (isCopied ? stored : failed).add(next.getName())),
            0);
      }
    }
  }

  private @Nullable Segment nextUpload() {
    return partition.segments().shelf().nextUpload(list(), stored);
  }

  private @Nullable Segment nextCopy() {
    SegmentList list = list();
    boolean hasPassed = false;
    for (int number = list.numberOf(copiedBefore); number < list.uploadedCount(); number++) {
      Segment segment = list.segments().get(number);
      if (segment.getSource().isEmpty()) {
        copiedBefore = hasPassed ? copiedBefore : segment.getEndOffset();
      } else if (stored.contains(segment.getName())
          || (failed.contains(segment.getName())
              && partition.segments().lostObjects().contains(segment))) {
        hasPassed = true;
      } else {
        return segment;
      }
    }
    return null;
  }

  /** The end of the next mark; 0 if the list shows all finished uploads and copies. */
  long unmarkedEnd() {
    if (stored.isEmpty()) {
      return 0;
    }
    SegmentList list = list();
    stored.retainAll(
        list.segments().stream()
            .filter(TieringRules::isUnmarked)
            .map(Segment::getName)
            .collect(Collectors.toSet()));
    return TieringRules.markedEnd(list, stored);
  }

  /** The change that marks the segments up to {@link #unmarkedEnd}. */
  SegmentChange.Builder mark(long endOffset) {
    return TieringRules.mark(list(), stored, endOffset);
  }

  boolean hasWork() {
    return uploading.isBusy() || copying.isBusy() || !stored.isEmpty();
  }

  String problem() {
    return uploading.problem().isEmpty() ? copying.problem() : uploading.problem();
  }
}
