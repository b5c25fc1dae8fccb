// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.v1.Latest;
import dev.almadia.v1.Position;
import io.grpc.Context;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Caches the end offsets that leaders have confirmed, so that followers can bound their staleness.
 * Any thread.
 *
 * <p>A follower cannot tell by itself how stale it is. The leader's messages may have waited in a
 * buffer while this process was paused, and the leader may have been replaced without knowing. So
 * the follower asks for the end offset, which the leader returns only after a majority has
 * confirmed its leadership ({@link ResolveOffsetsHandler}). Every record acknowledged before the
 * request is below that offset, and only this broker's monotonic clock is involved. Only reads
 * cause requests, so idle partitions cost nothing. All readers of a partition share the result.
 */
public final class LeaderEndOffsets {
  /** Most cached partitions; the least recently read is evicted. */
  private static final int PARTITIONS_MAX = 16_384;

  private static final float LOAD = 0.75f;

  /** Timeout for the leader's response; after it, readers fall back to reading at the leader. */
  private static final long ANSWER_MS_MAX = 2_000;

  /**
   * An answer of a leader.
   *
   * @param askedNanos when it was asked, by the monotonic clock
   * @param endOffset everything that was acknowledged before that is below this offset
   */
  public record End(long askedNanos, long endOffset) {}

  private record Query(long askedNanos, CompletableFuture<End> answer) {}

  private final BrokerContext broker;
  private final ResolveOffsetsHandler resolver;
  private final Map<Long, Query> queries =
      new LinkedHashMap<>(16, LOAD, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, Query> eldest) {
          return size() > PARTITIONS_MAX;
        }
      };

  public LeaderEndOffsets(BrokerContext broker, ResolveOffsetsHandler resolver) {
    this.broker = broker;
    this.resolver = resolver;
  }

  /**
   * The partition's end offset, at most this old. Asks the leader unless it is cached.
   *
   * @return completes on any thread; fails with a {@link BrokerException} if no leader answers
   */
  public CompletableFuture<End> endOf(Source partition, long ageNanosMax) {
    Query query;
    synchronized (this) {
      Query last = queries.get(partition.raftGroupId());
      long now = broker.nanoTime();
      if (last != null
          && now - last.askedNanos() < ageNanosMax
          && !last.answer().isCompletedExceptionally()) {
        return last.answer();
      }
      query = new Query(now, new CompletableFuture<>());
      queries.put(partition.raftGroupId(), query);
    }
    ask(partition, query);
    return query.answer();
  }

  /** A partition and its Raft group. */
  public record Source(String topic, long topicId, int number, long raftGroupId) {}

  /** Uses its own context, because other readers may wait for the same response. */
  private void ask(Source partition, Query query) {
    Context.CancellableContext context =
        Context.ROOT.withDeadline(broker.deadlineAfter(ANSWER_MS_MAX), broker.timers());
    Position latest = Position.newBuilder().setLatest(Latest.getDefaultInstance()).build();
    CallContext call = CallContext.detached(Caller.SYSTEM, context).about(partition.topicId());
    Async.whenDone(
        resolver.resolveAll(partition.topic(), List.of(partition.number()), latest, call),
        ends -> {
          context.close();
          query
              .answer()
              .complete(
                  new End(
                      query.askedNanos(),
                      Math.max(ends.get(0).getOffset(), ends.get(0).getLogEndOffset())));
        },
        error -> {
          context.close();
          query.answer().completeExceptionally(new BrokerException(error));
        });
  }
}
