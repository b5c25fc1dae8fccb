// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.internal.v1.Segment;
import io.grpc.Deadline;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Looks for lost objects unasked. A broker visits one led partition at a time, and each at most
 * once in {@code object-keep-ms}. A visit inspects the partition's folder, and reads the next
 * segment's worth of its objects. Thread of the segments only.
 */
final class ObjectScrub {
  /** The broker pauses after a visit, so that it reads no more than this on average. */
  private static final long BYTES_PER_SECOND = 1 << 20;

  /** A visit costs as much as reading this part of a second's bytes. */
  private static final int VISITS_PER_SECOND = 4;

  private final SegmentWork work;
  private boolean isBusy;
  private Deadline pause;

  ObjectScrub(SegmentWork work) {
    this.work = work;
    this.pause = work.broker.deadlineAfter(0);
  }

  /** The visits of one partition in one term. */
  final class Rotation {
    private final Partition partition;
    private Deadline due = work.broker.deadlineAfter(work.bucket.config().keepMs());

    /** Where the next visit reads on; -1 before the first. */
    private long offset = -1;

    private long readBytes;

    Rotation(Partition partition) {
      this.partition = partition;
    }

    boolean isDue() {
      return due.isExpired() && !isBusy && pause.isExpired();
    }

    CompletableFuture<Ok> run(Supplier<CompletableFuture<Ok>> inspect) {
      isBusy = true;
      readBytes = 0;
      return work.onThread(work.start(inspect).thenCompose(ok -> read()))
          .whenComplete(
              (ok, thrown) -> {
                isBusy = false;
                pause =
                    work.broker.deadlineAfter(
                        1000 * readBytes / BYTES_PER_SECOND + 1000 / VISITS_PER_SECOND);
                // A failure is reported until the next visit, so that follows soon.
                due = work.broker.deadlineAfter(thrown == null ? work.bucket.config().keepMs() : 0);
              });
    }

    /** Each leader begins elsewhere, so that short terms still reach all objects. */
    private CompletableFuture<Ok> read() {
      SegmentList list = partition.segments().list().uploadedPart();
      int count = list.segments().size();
      if (count == 0) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      int first = offset < 0 ? work.broker.random(count) : list.numberOf(offset) % count;
      Iterator<Segment> left = list.segments().subList(first, count).iterator();
      return work.repeat(
          () -> {
            if (!left.hasNext() || readBytes >= work.limits.bytes()) {
              return CompletableFuture.completedFuture(false);
            }
            Segment segment = left.next();
            offset = segment.getEndOffset();
            readBytes += Math.max(segment.getFileBytes(), work.limits.stepBytes());
            return work.objects.check(partition, segment).thenApply(isIntact -> true);
          });
    }
  }
}
