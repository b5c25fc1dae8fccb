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

  private record Confirmation(long firstPending, long untilNanos) {}

  private final QueueHolds queues;
  private final LongSupplier nanoTime;
  private long nextRequestNanos;

  // Both are written by the thread that completes a request.
  private volatile @Nullable Confirmation confirmation;
  private volatile boolean isAsking;

  SparedOffset(QueueHolds queues, LongSupplier nanoTime) {
    this.queues = queues;
    this.nanoTime = nanoTime;
    this.nextRequestNanos = nanoTime.getAsLong();
  }

  long get(PartitionOfTopic partition) {
    Confirmation valid = valid();
    return valid == null ? 0 : Math.min(valid.firstPending, queues.firstUnfinished(partition));
  }

  /** Asks for a confirmation, unless it has just done that. A failure leaves all records spared. */
  void confirm(PartitionOfTopic partition) {
    if (isAsking || nextRequestNanos - nanoTime.getAsLong() > 0) {
      return;
    }
    isAsking = true;
    nextRequestNanos = nanoTime.getAsLong() + PAUSE_NANOS;
    Async.whenDone(
        Async.decided(queues.confirmFirstPending(partition)),
        (offset, thrown) -> {
          if (thrown == null && !offset.isRefused()) {
            confirmation = new Confirmation(offset.value(), nanoTime.getAsLong() + VALID_NANOS);
          }
          isAsking = false;
        });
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
