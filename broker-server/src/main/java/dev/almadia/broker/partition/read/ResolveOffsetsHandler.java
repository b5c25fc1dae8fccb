// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.metadata.core.topics.TopicNames;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Later;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.shard.ProposalFailure;
import dev.almadia.raft.shard.ReadCallback;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.ResolveOffsetsResponse;
import dev.almadia.v1.ResolvedOffset;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * ResolveOffsets: a linearizable read at the leader of each partition, one forwarded call per
 * broker that leads some. Partitions without a leader are tried again, alone, until the call's the
 * budget ends. Any thread may call; nothing blocks.
 */
public final class ResolveOffsetsHandler {
  private final Leaders leaders;
  private final BrokerContext broker;
  private final TopicLookup topics;
  private final LogReader reader;

  public ResolveOffsetsHandler(Leaders leaders, TopicLookup topics, LogReader reader) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.topics = topics;
    this.reader = reader;
  }

  /** Resolves. */
  public CompletableFuture<ResolveOffsetsResponse> resolve(
      ResolveOffsetsRequest request, CallContext call) {
    BrokerError error = Positions.refusalOf("position", request.getPosition());
    return error != null
        ? Later.refused(error)
        : topics.find(request.getTopic(), call).thenCompose(topic -> resolve(topic, request, call));
  }

  private CompletableFuture<ResolveOffsetsResponse> resolve(
      TopicImage topic, ResolveOffsetsRequest request, CallContext call) {
    List<Integer> partitions = partitions(topic, request.getPartitionsList());
    BrokerError twice = refusalOf(partitions);
    if (twice != null) {
      return Later.refused(twice);
    }
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(
                broker, call.hop(), call.context(), leaders.budget(call.deadline())),
            partitions.size(),
            new Question(topic, partitions, request.getPosition(), call.hop()))
        .thenCompose(offsets -> answer(topic, partitions, offsets));
  }

  private CompletableFuture<ResolveOffsetsResponse> answer(
      TopicImage topic, List<Integer> partitions, List<Decision<ResolvedOffset>> offsets) {
    TopicImage now = broker.image().topic(topic.name());
    if (now != null && now.topicId() != topic.topicId()) {
      return Later.refused(TopicNames.notFound(broker.image(), topic.name()));
    }
    ResolveOffsetsResponse.Builder response = ResolveOffsetsResponse.newBuilder();
    for (int place = 0; place < offsets.size(); place++) {
      response.addOffsets(
          offsets.get(place) instanceof Decision.Accepted<ResolvedOffset> found
              ? found.value()
              : ResolvedOffset.newBuilder()
                  .setPartition(partitions.get(place))
                  .setFailure(
                      Statuses.toFailure(
                          ((Decision.Refused<ResolvedOffset>) offsets.get(place)).error()))
                  .build());
    }
    return CompletableFuture.completedFuture(response.build());
  }

  /** The partitions named, or all. */
  public static List<Integer> partitions(TopicImage topic, List<Integer> named) {
    return named.isEmpty() ? IntStream.range(0, topic.partitions().size()).boxed().toList() : named;
  }

  /** A partition twice is a mistake; and so the list is bounded by what exists, or nearly. */
  public static @Nullable BrokerError refusalOf(List<Integer> partitions) {
    return new HashSet<>(partitions).size() == partitions.size()
        ? null
        : Errors.invalid("partitions", partitions.size() + " partitions", "must differ");
  }

  /** What the leaders are asked. */
  private final class Question implements LeaderFanOut.Steps<ResolvedOffset> {
    private final TopicImage topic;
    private final List<Integer> partitions;
    private final Position position;
    private final Hop hop;

    private Question(TopicImage topic, List<Integer> partitions, Position position, Hop hop) {
      this.topic = topic;
      this.partitions = partitions;
      this.position = position;
      this.hop = hop;
    }

    @Override
    public Route route(int place) {
      return leaders.route(topic, partitions.get(place), hop);
    }

    @Override
    public BrokerError noAnswer(int place) {
      return Errors.noLeader(topic.name(), partitions.get(place));
    }

    @Override
    public CompletableFuture<List<Decision<ResolvedOffset>>> here(List<Integer> places) {
      return Later.all(places.stream().map(this::readHere).toList());
    }

    private CompletableFuture<Decision<ResolvedOffset>> readHere(int place) {
      CompletableFuture<Decision<ResolvedOffset>> read = new CompletableFuture<>();
      int partition = partitions.get(place);
      broker
          .groups()
          .read(
              topic.partitions().get(partition).groupId(),
              new ReadCallback() {
                @Override
                public void onReady(GroupView view) {
                  if (Positions.needsStore(position)) {
                    ReadPoolWork.run(
                        broker,
                        topic.name(),
                        partition,
                        () -> read.complete(resolved(partition, view)),
                        error -> read.complete(Decision.refuse(error)));
                  } else {
                    read.complete(resolved(partition, view));
                  }
                }

                @Override
                public void onFailed(ProposalFailure failure) {
                  read.complete(Decision.refuse(noAnswer(place)));
                }
              });
      return read;
    }

    private Decision<ResolvedOffset> resolved(int partition, GroupView view) {
      long offset = Positions.resolve(position, view, reader);
      BrokerError outside = Positions.outOfRange(topic.name(), partition, offset, view);
      return outside != null
          ? Decision.refuse(outside)
          : Decision.accept(
              ResolvedOffset.newBuilder()
                  .setPartition(partition)
                  .setOffset(offset)
                  .setLogStartOffset(view.logStartOffset())
                  .setHighWatermark(view.highWatermark())
                  .build());
    }

    /**
     * A broker that says nothing for half of the budget is given up: it may be cut off, and another
     * one lead by now. The call itself may have no deadline at all, as a member's stream.
     */
    @Override
    public CompletableFuture<List<Decision<ResolvedOffset>>> there(
        int brokerId, List<Integer> places) {
      ResolveOffsetsRequest request =
          ResolveOffsetsRequest.newBuilder()
              .setTopic(topic.name())
              .addAllPartitions(places.stream().map(partitions::get).toList())
              .setPosition(position)
              .build();
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              DataMethods.RESOLVE,
              request,
              Forwarder.Effect.READ,
              broker.deadlineAfter(leaders.retryMs() / 2))
          .thenApply(
              answer ->
                  answer.getOffsetsList().stream()
                      .map(
                          offset ->
                              offset.hasFailure()
                                  ? Decision.<ResolvedOffset>refuse(
                                      Statuses.errorOf(offset.getFailure()))
                                  : Decision.accept(offset))
                      .toList());
    }
  }
}
