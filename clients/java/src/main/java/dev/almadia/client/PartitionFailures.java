// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.v1.Position;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Handles the failures of a consumer's partitions: it backs them off, stops them or rewinds them,
 * and keeps the failures that later calls throw. Under the membership's lock.
 */
final class PartitionFailures {
  /** Steers the partitions of the member. */
  interface Member {
    /** Whether this assignment of the partition still holds. */
    boolean owns(OwnedPartition partition);

    /** Stops the deliveries of a partition, and pauses it at the broker. */
    void suspend(OwnedPartition partition);

    /** Moves a partition to a position. */
    void move(OwnedPartition partition, Position position);

    /** Ends a partition's back-off and runs the step. Resumes it unless it is still held. */
    void goOn(OwnedPartition partition, Runnable step);
  }

  /** Maximum number of failures queued for later polls. */
  private static final int FAILURES_MAX = 100;

  private final Member member;
  private final ConsumerOptions options;
  private final boolean isPolled;
  private final ConsumerListener listener;
  private final CallbackQueue callbacks;
  private final ConsumerLog log;

  /** When each back-off ends; System.nanoTime. */
  private final Map<OwnedPartition, Long> retryNanos = new HashMap<>();

  /** Failures that the next polls throw. */
  private final Deque<AlmadiaException> failures = new ArrayDeque<>();

  /** A failed output that the next poll, commit or close throws; null if none. */
  private @Nullable AlmadiaException outputFailure;

  /** The partitions that this failure has sent back, until the poll after the one that throws. */
  private final Set<OwnedPartition> rewound = new LinkedHashSet<>();

  /** Whether the member closes, and so retries nothing. */
  private boolean isClosing;

  PartitionFailures(
      Member member,
      ConsumerOptions options,
      boolean isPolled,
      CallbackQueue callbacks,
      ConsumerLog log) {
    this.member = member;
    this.options = options;
    this.isPolled = isPolled;
    this.listener = options.listener();
    this.callbacks = callbacks;
    this.log = log;
  }

  /** The handler has thrown. {@link AssignedPartitions#finish} follows. */
  void handlerFailed(OwnedPartition partition, ConsumedRecord record, Throwable failure) {
    partition.handlerFailures.failedAt(record.offset());
    backOff(partition, partition.handlerFailures.pauseNanos(), record.offset(), failure);
    if (options.retry()) {
      int tries = partition.handlerFailures.tries();
      callbacks.add(() -> log.retried(record, tries, failure));
      callbacks.add(() -> listener.retried(record, tries, failure));
    }
  }

  /** Suspends a partition for the pause of its back-off. Without retries, it stops instead. */
  void backOff(OwnedPartition partition, long pauseNanos, long offset, Throwable failure) {
    if (!options.retry()) {
      stop(partition, offset, failure);
    } else if (member.owns(partition)) {
      member.suspend(partition);
      partition.hasFailed = true;
      retryNanos.merge(partition, System.nanoTime() + pauseNanos, Math::max);
    }
  }

  /** Stops a partition until the application resumes it or seeks. */
  void stop(OwnedPartition partition, long offset, Throwable failure) {
    member.suspend(partition);
    retryNanos.remove(partition);
    tellStopped(partition, offset, failure);
  }

  /** Reports a partition that a failure has stopped. */
  void tellStopped(OwnedPartition partition, long offset, Throwable failure) {
    partition.hasFailed = true;
    if (isPolled && failure instanceof AlmadiaException known && failures.size() < FAILURES_MAX) {
      failures.add(known);
    }
    callbacks.add(() -> log.stopped(partition.source, offset, failure));
    callbacks.add(() -> listener.stopped(partition.source, offset, failure));
  }

  /** Retries the partitions whose back-off is over. */
  void endBackOffs(long now) {
    for (OwnedPartition partition : List.copyOf(retryNanos.keySet())) {
      if (now - retryNanos.getOrDefault(partition, now) >= 0) {
        member.goOn(partition, partition::retry);
      }
    }
  }

  void cancelBackOff(OwnedPartition partition) {
    retryNanos.remove(partition);
  }

  /** The member closes, so its close throws a failed output. */
  void closing() {
    isClosing = true;
  }

  /** Reports a failed output. {@link #rewind} follows for each partition with unsafe work. */
  void outputFailed(AlmadiaException failure) {
    if (isPolled || isClosing) {
      outputFailure = failure;
    }
    callbacks.add(() -> log.outputFailed(failure));
  }

  /** A partition whose own output is fine repeats its work without a back-off. */
  void rewind(OwnedPartition partition, AlmadiaException failure, boolean isSuspect) {
    Position safe = partition.rewind();
    partition.isRewinding = isPolled || partition.isBusy();
    if (isPolled) {
      rewound.add(partition);
      member.goOn(partition, () -> member.move(partition, safe));
    } else if (!isSuspect) {
      boolean wasStopped = partition.hasFailed;
      member.move(partition, safe);
      if (wasStopped) {
        member.suspend(partition);
        partition.hasFailed = true;
      }
    } else {
      member.move(partition, safe);
      partition.outputFailures.failedAt(safe.getOffset());
      // Partitions that retry at different times do not all fail with the output of one.
      long pauseNanos = partition.outputFailures.pauseNanos();
      pauseNanos -= ThreadLocalRandom.current().nextLong(pauseNanos / 2);
      backOff(partition, pauseNanos, safe.getOffset(), failure);
    }
  }

  /** Throws the next failure that the application has not been told of, if there is one. */
  void raiseFailure() {
    raiseOutputFailure();
    // The caller of poll has had its chance to react to that failure.
    rewound.forEach(partition -> partition.isRewinding = false);
    rewound.clear();
    raise(failures.poll());
  }

  void raiseOutputFailure() {
    AlmadiaException failure = outputFailure;
    outputFailure = null;
    raise(failure);
  }

  private static void raise(@Nullable AlmadiaException failure) {
    if (failure != null) {
      // The copy has the caller's own stack trace.
      throw failure.withOutcome(failure.outcome());
    }
  }
}
