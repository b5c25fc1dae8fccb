// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import com.google.common.collect.Iterables;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.core.segment.SegmentList;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Turns;
import dev.almadia.internal.v1.Segment;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Reads the objects of the led partitions unasked, to find damage. The partitions take turns, and
 * each turn reads the next segment's worth of bytes. Thread of the segments only.
 */
final class ObjectScrub {
  /** The broker pauses after a turn, so that it reads no more than this on average. */
  private static final long BYTES_PER_SECOND = 1 << 20;

  private final SegmentWork work;
  private final Turns turns;

  ObjectScrub(SegmentWork work) {
    this.work = work;
    this.turns = work.newTurns(1);
  }

  /** The turns of one partition in one term. */
  final class Rotation {
    private final Partition partition;
    private final BooleanSupplier leads;

    /** Where the next turn reads on; -1 before the first. */
    private long offset = -1;

    private long readBytes;

    Rotation(Partition partition, BooleanSupplier leads) {
      this.partition = partition;
      this.leads = leads;
    }

    /** Waits for the partition's turn, and takes it. */
    CompletableFuture<Ok> run() {
      return turns.run(
          () ->
              read()
                  .thenCompose(
                      ok -> work.pause(TimeUnit.SECONDS.toNanos(readBytes) / BYTES_PER_SECOND)));
    }

    /** Reads one turn's objects. A new leader starts at random, so short terms still cover all. */
    private CompletableFuture<Ok> read() {
      readBytes = 0;
      SegmentList list = partition.segments().list().uploadedPart();
      int count = list.segments().size();
      if (count == 0 || !leads.getAsBoolean()) {
        return CompletableFuture.completedFuture(Ok.OK);
      }
      int first = offset < 0 ? work.broker.random(count) : list.numberOf(offset) % count;
      Iterator<Segment> left =
          Iterables.concat(list.segments().subList(first, count), list.segments().subList(0, first))
              .iterator();
      return work.repeat(
          () -> {
            if (!left.hasNext() || readBytes >= work.limits.bytes()) {
              return CompletableFuture.completedFuture(false);
            }
            Segment segment = left.next();
            offset = segment.getEndOffset();
            // A small object counts as a whole step, because its requests cost as much.
            readBytes += Math.max(segment.getFileBytes(), work.limits.stepBytes());
            return work.objects.check(partition, segment).thenApply(isIntact -> true);
          });
    }
  }
}
