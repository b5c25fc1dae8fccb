// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import dev.almadia.client.OwnedPartition.Chunk;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes records to a {@link RecordHandler}. Each turn takes a partition, and processes its records
 * for a short time. The handler's threads call it at once.
 */
final class RecordTurns implements HandlerThreads.Turn {
  private static final Duration TAKE = Duration.ofSeconds(1);

  /** A turn begins no further record after this time. */
  static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Each mark costs the ledger an object, so quick records share one. */
  private static final long MARK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final GroupMembership membership;
  private final CommitCalls commits;
  private final ConsumerOptions options;
  private final HandlerThreads threads;
  private final RecordHandler handler;

  RecordTurns(ConsumerLifecycle lifecycle, HandlerThreads threads, RecordHandler handler) {
    this.membership = lifecycle.membership;
    this.commits = lifecycle.commits;
    this.options = lifecycle.options;
    this.threads = threads;
    this.handler = lifecycle.tracer.around(membership.group(), handler);
  }

  @Override
  public void run() throws InterruptedException {
    Chunk chunk = membership.take(Integer.MAX_VALUE, TAKE);
    if (chunk != null) {
      work(chunk);
    }
  }

  private void work(Chunk chunk) {
    OwnedPartition partition = chunk.partition();
    List<ConsumedRecord> records = chunk.records();
    long beganNanos = System.nanoTime();
    long markedNanos = beganNanos - MARK_NANOS;
    int done = 0;
    Throwable failure = null;
    partition.workedOffset = chunk.offsetAfter(0);
    commits.beginTurn(partition);
    while (done < records.size() && partition.isWanted() && !threads.isClosing()) {
      ConsumedRecord record = records.get(done);
      partition.handedOffset = Math.max(partition.handedOffset, record.offset() + 1);
      failure = handle(record);
      if (failure != null || threads.isCancelled()) {
        break;
      }
      long nextOffset = chunk.offsetAfter(++done);
      long nowNanos = System.nanoTime();
      if (nowNanos - markedNanos >= MARK_NANOS || done == records.size()) {
        markedNanos = nowNanos;
        membership.markOutput(partition, nextOffset);
      }
      partition.workedOffset = nextOffset;
      if (nowNanos - beganNanos >= TURN_NANOS || membership.isCallDue()) {
        break;
      }
    }
    commits.endTurn();
    endTurn(chunk, done, failure, beganNanos);
  }

  private void endTurn(Chunk chunk, int done, @Nullable Throwable failure, long beganNanos) {
    OwnedPartition partition = chunk.partition();
    membership.locked(held -> {
      if (failure != null && !threads.isClosing()) {
        held.failures().handlerFailed(partition, chunk.records().get(done), failure);
      }
      partition.putBack(chunk, done);
      held.finish(partition, chunk.offsetAfter(done));
    });
    long nanos = System.nanoTime() - beganNanos;
    CallbackQueue.guarded(() -> options.listener().processed(partition.source, done, nanos));
  }

  /**
   * Returns the handler's exception, or null. Catches Errors too, or the thread would die
   * unnoticed.
   */
  private @Nullable Throwable handle(ConsumedRecord record) {
    try {
      handler.handle(record);
      return null;
    } catch (Throwable e) {
      return e;
    }
  }
}
