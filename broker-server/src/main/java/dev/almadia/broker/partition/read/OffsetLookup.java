// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.raft.shard.GroupView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Asks the leaders of many partitions for offsets, with one call to each broker. Each leader first
 * confirms that it leads. Any thread; nothing blocks.
 *
 * <p>Three RPCs use it, each with its own messages: ResolveOffsets, FindPlaces and ResolveKafka.
 */
public record OffsetLookup(BrokerContext broker, LocalPartitions partitions) {
  /** A call may name more partitions than the read pool can queue, so each lane takes this many. */
  private static final int LANE_QUERIES = 50;

  /**
   * How one RPC asks.
   *
   * @param <Q> the query for one partition
   * @param <R> its answer
   */
  public interface Protocol<Q, R> {
    long raftGroupId(Q query);

    Route route(Q query, Hop hop);

    /** Answers at the leader. It runs on the shard's thread. */
    CompletableFuture<R> answer(Q query, Leader leader);

    /** Asks another broker. The answers are in the order of the queries. */
    CompletableFuture<List<Decision<R>>> forward(int brokerId, List<Q> queries);
  }

  /** A local partition whose leadership was just confirmed. */
  public record Leader(Partition partition, GroupView view, ReadPool pool) {
    /** Computes an answer at once, or on the read pool if that needs the store. */
    public <T> CompletableFuture<T> compute(boolean needsStore, Supplier<T> work) {
      return needsStore
          ? partition.read(pool, work)
          : CompletableFuture.completedFuture(work.get());
    }
  }

  /** Returns one answer for each query, in order. It retries partitions without a leader. */
  public <Q, R> CompletableFuture<List<Decision<R>>> find(
      LeaderFanOut.Asker asker, List<Q> queries, Protocol<Q, R> protocol) {
    return LeaderFanOut.start(
        asker,
        queries.size(),
        new LeaderFanOut.Steps<R>() {
          @Override
          public Route route(int item) {
            return protocol.route(queries.get(item), asker.hop());
          }

          @Override
          public CompletableFuture<List<Decision<R>>> runLocally(List<Integer> items) {
            return findLocally(
                items.stream().map(queries::get).toList(), protocol::raftGroupId, protocol::answer);
          }

          @Override
          public CompletableFuture<List<Decision<R>>> forward(int brokerId, List<Integer> items) {
            return protocol.forward(brokerId, items.stream().map(queries::get).toList());
          }

          @Override
          public BrokerError noAnswer(int item) {
            return LeaderReads.noLeader(broker, protocol.raftGroupId(queries.get(item)));
          }
        });
  }

  /** Answers queries for partitions that this broker should lead. The future never fails. */
  <Q, R> CompletableFuture<List<Decision<R>>> findLocally(
      List<Q> queries,
      ToLongFunction<Q> raftGroupId,
      BiFunction<Q, Leader, CompletableFuture<R>> answer) {
    List<CompletableFuture<Decision<R>>> answers = new ArrayList<>();
    for (List<Q> some : Lists.partition(queries, LANE_QUERIES)) {
      ReadPool lane = broker.readPool().newLane();
      for (Q query : some) {
        Partition partition = partitions.get(raftGroupId.applyAsLong(query));
        answers.add(
            Async.decided(
                partition
                    .confirmLeader()
                    .thenCompose(view -> answer.apply(query, new Leader(partition, view, lane)))));
      }
    }
    return Async.all(answers);
  }
}
