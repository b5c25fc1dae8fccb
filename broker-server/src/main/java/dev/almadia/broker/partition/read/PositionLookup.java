// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.log.Backlog;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.FindPlacesRequest;
import dev.almadia.internal.v1.FindPlacesResponse;
import dev.almadia.internal.v1.FoundPlace;
import dev.almadia.internal.v1.PlaceServiceGrpc;
import dev.almadia.internal.v1.WantedPlace;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.Position;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Resolves positions in partitions of any topics, with one call to each broker that leads some of
 * them. Partitions without a leader are retried until the budget ends. Any thread; nothing blocks.
 */
public final class PositionLookup {
  private final Leaders leaders;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final OffsetLookup lookup;

  public PositionLookup(Leaders leaders, TopicLookup topics, OffsetLookup lookup) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.topics = topics;
    this.lookup = lookup;
  }

  /**
   * A position to resolve.
   *
   * @param position an offset is returned unchanged, even if it is out of range
   * @param measured whether to measure the {@link Backlog} after it too
   */
  public record Query(PartitionOfTopic partition, Position position, boolean measured) {
    private WantedPlace message() {
      return WantedPlace.newBuilder()
          .setGroupId(partition.partition().raftGroupId())
          .setPosition(position)
          .setMeasured(measured)
          .build();
    }
  }

  /**
   * Resolves positions.
   *
   * @param call cancels the look-up when it ends
   * @param budgetMs limit for retries without a leader, and for the wait for one broker
   * @return one result or failure per position, in order; the future never fails
   */
  public CompletableFuture<List<FoundPlace>> find(
      List<Query> queries, Context call, long budgetMs) {
    RetryBudget budget = RetryBudget.of(broker, call.getDeadline(), budgetMs);
    return lookup
        .find(
            new LeaderFanOut.Asker(broker, Hop.PROXY, call, budget),
            queries,
            new FindPlaces(call, budgetMs))
        .thenApply(found -> found.stream().map(PositionLookup::messageOf).toList());
  }

  private static FoundPlace messageOf(Decision<FoundPlace> found) {
    return found.isRefused()
        ? FoundPlace.newBuilder().setFailure(Statuses.toFailure(found.error())).build()
        : found.value();
  }

  private static List<Decision<FoundPlace>> decisionsOf(List<FoundPlace> results) {
    return results.stream()
        .map(result ->
            result.hasFailure()
                ? Decision.<FoundPlace>refuse(Statuses.errorOf(result.getFailure()))
                : Decision.accept(result))
        .toList();
  }

  /** The highest offset that a group may commit. */
  public static long logEndOf(FoundPlace found) {
    return Math.max(found.getHighWatermark(), found.getLogEndOffset());
  }

  /** Finds a topic, also one just created elsewhere. The future never fails. */
  public CompletableFuture<Decision<TopicImage>> topic(String name) {
    return topic(name, 0);
  }

  /** Finds a topic. If the result lacks the partition, the partition does not exist. */
  public CompletableFuture<Decision<TopicImage>> topic(String name, int partition) {
    return Async.decided(topics.find(name, partition, CallContext.current()));
  }

  /** Serves another broker's look-up for partitions that this broker leads. */
  public CompletableFuture<FindPlacesResponse> findHere(FindPlacesRequest request) {
    return lookup
        .findLocally(request.getPlacesList(), WantedPlace::getGroupId, this::resolve)
        .thenApply(found ->
            FindPlacesResponse.newBuilder()
                .addAllPlaces(found.stream().map(PositionLookup::messageOf).toList())
                .build());
  }

  private CompletableFuture<FoundPlace> resolve(WantedPlace query, OffsetLookup.Leader leader) {
    Position position = query.getPosition();
    GroupView view = leader.view();
    Partition partition = leader.partition();
    return leader
        .compute(
            Positions.needsStore(position)
                || hasBacklog(query, Positions.resolve(position, view, partition), view),
            () -> {
              long offset = Positions.resolve(position, view, partition);
              long end = partition.stableEnd(view);
              long from = Math.max(offset, view.logStartOffset());
              long visible =
                  hasBacklog(query, offset, view) ? partition.firstVisible(view, from) : from;
              FoundPlace found =
                  FoundPlace.newBuilder()
                      .setOffset(offset)
                      .setLogStartOffset(view.logStartOffset())
                      .setHighWatermark(end)
                      .setLogEndOffset(end < view.highWatermark() ? view.highWatermark() : 0)
                      .setHiddenOffsets(visible - from)
                      .build();
              return query.getMeasured() && visible < end
                  ? measured(found, partition.estimatedBacklog(view, visible))
                  : found;
            })
        .thenCompose(found -> {
          long visible =
              Math.max(found.getOffset(), view.logStartOffset()) + found.getHiddenOffsets();
          return query.getMeasured() && partition.segments().isOnlyUploaded(visible)
              ? partition.refine(
                  leader.pool(), found, () -> measured(found, partition.backlog(view, visible)))
              : CompletableFuture.completedFuture(found);
        });
  }

  private FoundPlace measured(FoundPlace found, Backlog backlog) {
    return found.toBuilder()
        .setBytes(backlog.bytes())
        .setAgeMs(Math.max(0, broker.wallMillis() - backlog.appendTimeMs()))
        .build();
  }

  private static boolean hasBacklog(WantedPlace query, long offset, GroupView view) {
    return query.getMeasured() && Math.max(offset, view.logStartOffset()) < view.highWatermark();
  }

  private final class FindPlaces implements OffsetLookup.Protocol<Query, FoundPlace> {
    private final Context call;
    private final long budgetMs;

    private FindPlaces(Context call, long budgetMs) {
      this.call = call;
      this.budgetMs = budgetMs;
    }

    @Override
    public long raftGroupId(Query query) {
      return query.partition().partition().raftGroupId();
    }

    @Override
    public Route route(Query query, Hop hop) {
      return leaders.route(
          query.partition().topic(), query.partition().partition().partition(), hop);
    }

    @Override
    public CompletableFuture<FoundPlace> answer(Query query, OffsetLookup.Leader leader) {
      return resolve(query.message(), leader);
    }

    @Override
    public CompletableFuture<List<Decision<FoundPlace>>> forward(
        int brokerId, List<Query> queries) {
      Deadline until = broker.deadlineAfter(budgetMs);
      Deadline callers = call.getDeadline();
      return leaders
          .forwarder()
          .unary(
              Forwarder.Destination.of(brokerId),
              PlaceServiceGrpc.getFindPlacesMethod(),
              FindPlacesRequest.newBuilder()
                  .addAllPlaces(queries.stream().map(Query::message).toList())
                  .build(),
              Forwarder.Effect.READ,
              callers == null ? until : until.minimum(callers))
          .thenApply(answer -> decisionsOf(answer.getPlacesList()));
    }
  }
}
