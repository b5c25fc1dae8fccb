// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.TopicPartition;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the records that have failed a transaction, so that other partitions go on. A failed
 * transaction reopens the stream, which replaces each {@link OwnedPartition}; so the backoffs are
 * kept here. The handler's thread only.
 */
final class TransactionRetries {
  private record Retry(Backoff backoff, long offset, long dueNanos, Throwable failure) {}

  private final GroupMembership membership;
  private final ConsumerListener listener;
  private final Map<TopicPartition, Retry> retries = new HashMap<>();

  TransactionRetries(GroupMembership membership, ConsumerListener listener) {
    this.membership = membership;
    this.listener = listener;
  }

  /** Begins or continues the backoff of each record that may have caused the failure. */
  void failed(Collection<ConsumedRecord> suspects, Throwable failure) {
    for (ConsumedRecord record : suspects) {
      Retry last = retries.get(record.source());
      Backoff backoff = last == null ? new Backoff() : last.backoff();
      backoff.failedAt(record.offset());
      // Suspects that retry at different times do not all fail with one of them.
      long pauseNanos = backoff.pauseNanos();
      pauseNanos -= ThreadLocalRandom.current().nextLong(pauseNanos / 2);
      retries.put(
          record.source(),
          new Retry(backoff, record.offset(), System.nanoTime() + pauseNanos, failure));
      membership.log().transactionFailed(record, failure);
      CallbackQueue.guarded(() -> listener.retried(record, backoff.tries(), failure));
    }
  }

  /**
   * Returns the part of a chunk that may be processed now. If there is none, it suspends the
   * partition for the rest of its backoff, and returns null.
   */
  @Nullable Chunk admit(Chunk chunk) {
    OwnedPartition partition = chunk.partition();
    Retry retry = retries.get(partition.source);
    if (retry == null) {
      return chunk;
    }
    if (chunk.offsetAfter(0) > retry.offset()) {
      retries.remove(partition.source);
      return chunk;
    }
    long leftNanos = retry.dueNanos() - System.nanoTime();
    if (leftNanos <= 0) {
      return chunk;
    }
    List<ConsumedRecord> earlier =
        chunk.records().stream().takeWhile(record -> record.offset() < retry.offset()).toList();
    if (!earlier.isEmpty()) {
      return new Chunk(partition, earlier, chunk.offsetAfter(earlier.size()));
    }
    membership.locked(held -> {
      held.failures().backOff(partition, leftNanos, retry.offset(), retry.failure());
      held.finish(partition, chunk.offsetAfter(0));
    });
    return null;
  }
}
