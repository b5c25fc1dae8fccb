// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.mirror;

import dev.almadia.broker.core.MirrorCode;
import dev.almadia.broker.core.MirrorErrors;
import dev.almadia.broker.mirror.core.SourcePartition;
import dev.almadia.broker.partition.core.mirror.Fetched;
import dev.almadia.broker.partition.core.mirror.RecordPrint;
import dev.almadia.broker.partition.core.mirror.SourceBatches;
import dev.almadia.broker.partition.core.mirror.SourceRange;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.codec.CodecException;
import dev.almadia.raft.shard.GroupView;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Checks that a source continues a partition that this broker leads. Only an equal last record
 * proves it. Otherwise a binary search finds the offsets that only this cluster may have. Any
 * thread.
 */
record AdoptionCheck(
    BrokerContext broker, Partition partition, MirrorSource source, SourcePartition counterpart) {
  /** Completes with the obstacle, or with an empty text. */
  CompletableFuture<String> run() {
    return partition
        .confirmLeader()
        .thenCompose(view -> {
          long end = view.highWatermark();
          if (partition.hasOpenTransactions()) {
            return CompletableFuture.completedFuture(
                "a transaction is open here; see 'almadia transactions list'");
          }
          return source
              .ranges(List.of(counterpart))
              .thenCompose(ranges -> {
                SourceRange range = ranges.get(counterpart);
                if (range == null) {
                  return CompletableFuture.completedFuture(
                      "its leader on the source does not answer");
                }
                if (end == view.logStartOffset()) {
                  return CompletableFuture.completedFuture(
                      end <= range.end()
                          ? ""
                          : "it ends at offset " + end + ", and the source at " + range.end());
                }
                return isEqualAt(view, end - 1)
                    .thenCompose(isEqual ->
                        isEqual ? CompletableFuture.completedFuture("") : explain(view, range));
              });
        });
  }

  private CompletableFuture<String> explain(GroupView view, SourceRange range) {
    long last = view.highWatermark() - 1;
    long first = Math.min(last, Math.max(view.logStartOffset(), range.start()));
    return firstDifferent(view, first, last)
        .thenApply(offset ->
            "the source may lack the records "
                + (offset == first ? view.logStartOffset() : offset)
                + ":"
                + view.highWatermark());
  }

  /** Two histories are equal up to some offset, and differ from there on. */
  private CompletableFuture<Long> firstDifferent(GroupView view, long low, long high) {
    long middle = low + (high - low) / 2;
    return low == high
        ? CompletableFuture.completedFuture(low)
        : isEqualAt(view, middle)
            .thenCompose(isEqual ->
                isEqual
                    ? firstDifferent(view, middle + 1, high)
                    : firstDifferent(view, low, middle));
  }

  /** Whether the source has this cluster's first record from an offset on. */
  private CompletableFuture<Boolean> isEqualAt(GroupView view, long offset) {
    return partition
        .read(
            broker.readPool(),
            () -> Optional.ofNullable(LocalBatches.printFrom(partition, view, offset)))
        .thenCompose(own ->
            own.isEmpty()
                ? CompletableFuture.completedFuture(false)
                : source
                    .fetch(List.of(new MirrorSource.Read(counterpart, own.get().offset())), 1, 0)
                    .thenCompose(
                        answers -> broker.readPool().supply(() -> has(answers.get(0), own.get()))));
  }

  private static boolean has(Fetched answer, RecordPrint own) {
    if (answer instanceof Fetched.Failed failed) {
      throw MirrorErrors.ofSource(failed.note());
    }
    try {
      return answer instanceof Fetched.Records records
          && own.equals(new SourceBatches(records).find(own.offset()));
    } catch (CodecException e) {
      throw MirrorErrors.ofSource(
          MirrorCode.BAD_BATCH.note(
              "the source's batch at offset " + own.offset() + " cannot be read: " + e.problem()));
    }
  }
}
