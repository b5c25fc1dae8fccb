// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import dev.almadia.v1.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the record that fails a transaction, and holds it back, so that all others go on. The
 * handler's thread only.
 *
 * <p>A broker refuses output long after its send, so each record of a failed transaction is a
 * suspect. The suspects of a partition run in transactions of their own, which halve with each
 * failure. A record that fails alone waits for its backoff.
 *
 * <p>A failure reopens the stream, which replaces each {@link OwnedPartition}. So this state is
 * kept here.
 */
final class TransactionRetries {
  /** The records of a partition below {@code endOffset}, of which so many may run together. */
  private record Suspects(long endOffset, int together) {}

  private record Retry(Backoff backoff, long offset, long dueNanos, Throwable failure) {}

  private final GroupMembership membership;
  private final ConsumerListener listener;
  private final Map<TopicPartition, Suspects> suspects = new HashMap<>();
  private final Map<TopicPartition, Retry> retries = new HashMap<>();

  /** Suspects that wait for the next transaction; null if there are none. */
  private @Nullable Chunk deferred;

  /** Whether the present transaction has suspects, and so takes nothing else. */
  private boolean isAlone;

  TransactionRetries(GroupMembership membership, ConsumerListener listener) {
    this.membership = membership;
    this.listener = listener;
  }

  /** A transaction with these records has failed, and any of them may be the cause. */
  void failed(List<ConsumedRecord> records, Throwable failure) {
    if (records.size() == 1) {
      failedAt(records.get(0), failure);
      return;
    }
    var partitions = records.stream().collect(Collectors.groupingBy(ConsumedRecord::source));
    partitions.forEach((source, own) ->
        suspects.put(
            source,
            new Suspects(
                own.get(own.size() - 1).offset() + 1,
                partitions.size() == 1 ? own.size() / 2 : own.size())));
    membership.log().turnFailed(failure);
  }

  /** Begins or continues the backoff of a record. */
  void failedAt(ConsumedRecord record, Throwable failure) {
    Retry last = retries.get(record.source());
    Backoff backoff = last == null ? new Backoff() : last.backoff();
    backoff.failedAt(record.offset());
    long dueNanos = System.nanoTime() + backoff.pauseNanos();
    retries.put(record.source(), new Retry(backoff, record.offset(), dueNanos, failure));
    membership.log().retried(record, backoff.tries(), failure);
    CallbackQueue.guarded(() -> listener.retried(record, backoff.tries(), failure));
  }

  /** Begins a transaction, and returns the chunk that has waited for it; null if none has. */
  @Nullable Chunk begin() {
    Chunk chunk = deferred;
    deferred = null;
    if (chunk != null && !chunk.partition().isWanted()) {
      membership.locked(held -> held.finish(chunk.partition(), chunk.offsetAfter(0)));
    }
    isAlone = chunk != null && chunk.partition().isWanted();
    return isAlone ? chunk : null;
  }

  boolean isAlone() {
    return isAlone;
  }

  /**
   * Returns a chunk that has no suspects. Otherwise it returns null, and either keeps a part of the
   * chunk for the next transaction, or suspends the partition for the rest of its backoff.
   */
  @Nullable Chunk admit(Chunk chunk) {
    OwnedPartition partition = chunk.partition();
    long firstOffset = chunk.offsetAfter(0);
    Suspects suspect =
        suspects.computeIfPresent(
            partition.source, (source, known) -> firstOffset < known.endOffset() ? known : null);
    Retry retry =
        retries.computeIfPresent(
            partition.source, (source, known) -> firstOffset <= known.offset() ? known : null);
    if (retry != null && firstOffset == retry.offset()) {
      retry(chunk, retry);
    } else if (retry != null || suspect != null) {
      long endOffset = retry == null ? Long.MAX_VALUE : retry.offset();
      defer(chunk, suspect == null ? Integer.MAX_VALUE : suspect.together(), endOffset);
    } else {
      return chunk;
    }
    return null;
  }

  private void retry(Chunk chunk, Retry retry) {
    long leftNanos = retry.dueNanos() - System.nanoTime();
    if (leftNanos <= 0) {
      defer(chunk, 1, Long.MAX_VALUE);
      return;
    }
    membership.locked(held -> {
      held.failures().backOff(chunk.partition(), leftNanos, retry.offset(), retry.failure());
      held.finish(chunk.partition(), retry.offset());
    });
  }

  private void defer(Chunk chunk, int recordsMax, long endOffset) {
    List<ConsumedRecord> first =
        chunk.records().stream()
            .limit(recordsMax)
            .takeWhile(record -> record.offset() < endOffset)
            .toList();
    deferred = new Chunk(chunk.partition(), first, chunk.offsetAfter(first.size()));
  }
}
