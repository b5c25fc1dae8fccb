// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.retention;

import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.routing.Async;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The offset from which the built-in retention spares one led partition. It spares all records
 * unless {@link QueueHolds} has recently confirmed which of them the queues need. Any thread may
 * read it, and one thread asks for confirmations.
 */
final class SparedOffset {
  /** A confirmation serves for this long, which is several turns. */
  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** The least time between two requests. It is longer, so that a held partition can rest. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** While the same letter holds the partition, the pause grows up to this. */
  private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);

  /** The pause is this part of the time for which the answer has been the same. */
  private static final int PAUSE_DIVISOR = 4;

  private record Confirmation(long firstPending, long sameSinceNanos, long untilNanos) {}

  private final QueueHolds queues;
  private final LongSupplier nanoTime;
  private long lastRequestNanos;

  // Both are written by the thread that completes a request.
  private volatile @Nullable Confirmation confirmation;
  private volatile boolean isAsking;

  SparedOffset(QueueHolds queues, LongSupplier nanoTime) {
    this.queues = queues;
    this.nanoTime = nanoTime;
    this.lastRequestNanos = nanoTime.getAsLong() - PAUSE_NANOS;
  }

  long get(PartitionOfTopic partition) {
    Confirmation valid = valid();
    return valid == null ? 0 : Math.min(valid.firstPending, queues.firstUnfinished(partition));
  }

  /** Asks for a confirmation, unless it has just done that. A failure leaves all records spared. */
  void confirm(PartitionOfTopic partition) {
    if (isAsking || nanoTime.getAsLong() - lastRequestNanos < pauseNanos()) {
      return;
    }
    isAsking = true;
    lastRequestNanos = nanoTime.getAsLong();
    Async.whenDone(
        Async.decided(queues.confirmFirstPending(partition)),
        (offset, thrown) -> {
          if (thrown == null && !offset.isRefused()) {
            accept(offset.value());
          }
          isAsking = false;
        });
  }

  private void accept(long firstPending) {
    long now = nanoTime.getAsLong();
    Confirmation last = confirmation;
    long since = last != null && last.firstPending == firstPending ? last.sameSinceNanos : now;
    confirmation = new Confirmation(firstPending, since, now + VALID_NANOS);
  }

  /** Each trim needs a confirmation, so a partition without letters never waits longer. */
  private long pauseNanos() {
    Confirmation last = confirmation;
    return last == null || last.firstPending == QueueHolds.NOTHING
        ? PAUSE_NANOS
        : Math.clamp(
            (last.untilNanos - last.sameSinceNanos) / PAUSE_DIVISOR, PAUSE_NANOS, PAUSE_NANOS_MAX);
  }

  /** Whether a confirmation is on its way or valid, so that the next turns may trim. */
  boolean isInUse() {
    return isAsking || valid() != null;
  }

  private @Nullable Confirmation valid() {
    Confirmation last = confirmation;
    return last != null && last.untilNanos - nanoTime.getAsLong() > 0 ? last : null;
  }
}
