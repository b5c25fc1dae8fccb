// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.scrub.ObjectTimetable;
import dev.almadia.broker.partition.core.scrub.ScrubPace;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.Segment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the objects of the led partitions unasked, to find damage. It reads each at the times of
 * its {@link ObjectTimetable}, and one at a time. Thread of the segments only.
 */
final class ObjectScrub {
  private final SegmentWork work;
  private final ScrubPace pace;
  private final Turns turns;

  ObjectScrub(SegmentWork work, ScrubPace pace) {
    this.work = work;
    this.pace = pace;
    this.turns = work.newTurns(1);
  }

  /** The reads of one partition in one term. */
  final class Rotation {
    private final Partition partition;
    private final BooleanSupplier leads;
    private final Consumer<Segment> onRead;
    private final long beganMs = work.broker.wallMillis();
    private final long beganNanos = work.broker.nanoTime();
    private final ObjectTimetable timetable = new ObjectTimetable(pace, beganMs);

    Rotation(Partition partition, BooleanSupplier leads, Consumer<Segment> onRead) {
      this.partition = partition;
      this.leads = leads;
      this.onRead = onRead;
    }

    boolean isDue() {
      return due() != null;
    }

    boolean hasUnfinished() {
      return timetable.hasUnfinished();
    }

    /** Reads the objects that are due. If the store fails, the rest stays due. */
    CompletableFuture<Ok> run() {
      return work.repeat(() -> turns.run(this::readNext));
    }

    private @Nullable Segment due() {
      // The time is monotonic within a term, so that a clock that jumps causes no reads.
      long nowMs = beganMs + TimeUnit.NANOSECONDS.toMillis(work.broker.nanoTime() - beganNanos);
      return timetable.due(nowMs, () -> partition.segments().list().uploadedPart().segments());
    }

    /** Returns false if nothing is left to read. */
    private CompletableFuture<Boolean> readNext() {
      Segment segment = leads.getAsBoolean() ? due() : null;
      if (segment == null) {
        return CompletableFuture.completedFuture(false);
      }
      timetable.start();
      return read(segment.getName(), segment.getFirstOffset())
          .thenApply(ok -> {
            timetable.finish(segment);
            onRead.accept(segment);
            return true;
          });
    }

    /** Skips a segment that has left the list since it was planned. */
    private CompletableFuture<Ok> read(String name, long firstOffset) {
      SegmentList list = partition.segments().list();
      int number = list.numberOf(firstOffset);
      if (number >= list.uploadedCount() || !list.segments().get(number).getName().equals(name)) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      Segment segment = list.segments().get(number);
      return work.objects
          .scrub(partition, segment)
          .thenCompose(isIntact -> work.pause(pace.downloadPauseNanos(segment.getFileBytes())));
    }
  }
}
