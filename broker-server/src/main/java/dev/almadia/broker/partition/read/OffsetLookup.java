// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage.PartitionOfTopic;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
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
import dev.almadia.v1.Position;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Resolves positions in partitions of any topics, with one call to each broker that leads some of
 * them. Partitions without a leader are retried until the budget ends. Any thread; nothing blocks.
 */
public final class OffsetLookup {
  private final Leaders leaders;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final LocalOffsetLookup here;

  public OffsetLookup(Leaders leaders, TopicLookup topics, LocalOffsetLookup here) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.topics = topics;
    this.here = here;
  }

  /**
   * A position to resolve.
   *
   * @param position an offset is returned unchanged, even if it is out of range
   * @param measured whether to measure the {@link Backlog} after it too
   */
  public record Wanted(PartitionOfTopic partition, Position position, boolean measured) {}

  /**
   * Resolves positions.
   *
   * @param call cancels the look-up when it ends
   * @param budgetMs limit for retries without a leader, and for the wait for one broker
   * @return one result or failure per position, in order; the future never fails
   */
  public CompletableFuture<List<FoundPlace>> find(
      List<Wanted> wanted, Context call, long budgetMs) {
    RetryBudget budget = RetryBudget.of(broker, call.getDeadline(), budgetMs);
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(broker, Hop.PROXY, call, budget),
            wanted.size(),
            new Search(wanted, call, budgetMs))
        .thenApply(found -> found.stream().map(OffsetLookup::messageOf).toList());
  }

  private static FoundPlace messageOf(Decision<FoundPlace> found) {
    return found.isRefused()
        ? FoundPlace.newBuilder().setFailure(Statuses.toFailure(found.error())).build()
        : found.value();
  }

  private static List<Decision<FoundPlace>> decisionsOf(List<FoundPlace> places) {
    return places.stream()
        .map(
            place ->
                place.hasFailure()
                    ? Decision.<FoundPlace>refuse(Statuses.errorOf(place.getFailure()))
                    : Decision.accept(place))
        .toList();
  }

  /** Finds a topic, waiting briefly for one just created elsewhere. The future never fails. */
  public CompletableFuture<Decision<TopicImage>> topic(String name) {
    return topic(name, 0);
  }

  /** The same, waiting briefly for a partition that may just have been added. */
  public CompletableFuture<Decision<TopicImage>> topic(String name, int partition) {
    return topics
        .find(name, partition, CallContext.current())
        .handle(
            (topic, thrown) ->
                topic == null ? Decision.refuse(Later.errorOf(thrown)) : Decision.accept(topic));
  }

  /** Serves another broker's look-up for partitions that this broker leads. */
  public CompletableFuture<FindPlacesResponse> findHere(FindPlacesRequest request) {
    return here.find(request.getPlacesList())
        .thenApply(found -> FindPlacesResponse.newBuilder().addAllPlaces(found).build());
  }

  /** The steps of one look-up. */
  private final class Search implements LeaderFanOut.Steps<FoundPlace> {
    private final List<Wanted> wanted;
    private final Context call;
    private final long budgetMs;

    private Search(List<Wanted> wanted, Context call, long budgetMs) {
      this.wanted = wanted;
      this.call = call;
      this.budgetMs = budgetMs;
    }

    @Override
    public Route route(int place) {
      PartitionOfTopic partition = wanted.get(place).partition();
      return leaders.route(partition.topic(), partition.partition().partition(), Hop.PROXY);
    }

    @Override
    public BrokerError noAnswer(int place) {
      PartitionOfTopic partition = wanted.get(place).partition();
      return Errors.noLeader(partition.topic().name(), partition.partition().partition());
    }

    @Override
    public CompletableFuture<List<Decision<FoundPlace>>> here(List<Integer> places) {
      return here.find(messagesOf(places)).thenApply(OffsetLookup::decisionsOf);
    }

    @Override
    public CompletableFuture<List<Decision<FoundPlace>>> there(int brokerId, List<Integer> places) {
      return leaders
          .forwarder()
          .unary(
              Forwarder.Destination.of(brokerId),
              PlaceServiceGrpc.getFindPlacesMethod(),
              FindPlacesRequest.newBuilder().addAllPlaces(messagesOf(places)).build(),
              Forwarder.Effect.READ,
              broker.deadlineAfter(callMs()))
          .thenApply(answer -> decisionsOf(answer.getPlacesList()));
    }

    /** The timeout of a forwarded call. */
    private long callMs() {
      Deadline deadline = call.getDeadline();
      return deadline == null
          ? budgetMs
          : Math.min(budgetMs, deadline.timeRemaining(TimeUnit.MILLISECONDS));
    }

    private List<WantedPlace> messagesOf(List<Integer> places) {
      return places.stream()
          .map(wanted::get)
          .map(
              one ->
                  WantedPlace.newBuilder()
                      .setGroupId(one.partition().partition().groupId())
                      .setPosition(one.position())
                      .setMeasured(one.measured())
                      .build())
          .toList();
    }
  }
}
