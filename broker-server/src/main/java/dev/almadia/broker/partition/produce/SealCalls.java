// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.GrowthRules;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.PartitionToSeal;
import dev.almadia.internal.v1.SealPartitionsRequest;
import dev.almadia.internal.v1.SealPartitionsResponse;
import dev.almadia.internal.v1.SealedPartition;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Seals partitions of a grown topic, with one call per leading broker. Any thread; nothing blocks.
 */
public final class SealCalls {
  private final Leaders leaders;
  private final LocalPartitions replicas;
  private final BrokerContext broker;
  private final TopicLookup topics;

  public SealCalls(Leaders leaders, LocalPartitions replicas, TopicLookup topics) {
    this.leaders = leaders;
    this.replicas = replicas;
    this.broker = leaders.broker();
    this.topics = topics;
  }

  /** Seals partitions, and asks each about a producer. */
  CompletableFuture<List<SealedPartition>> askProducer(
      TopicImage topic, String producerId, List<Integer> partitions, CallContext call) {
    return seal(
        topic,
        producerId,
        partitions.stream()
            .map(partition -> PartitionToSeal.newBuilder().setPartition(partition).build())
            .toList(),
        call);
  }

  /** One report for each partition, in order; fails if one does not answer. */
  CompletableFuture<List<SealedPartition>> seal(
      TopicImage topic, String producerId, List<PartitionToSeal> partitions, CallContext call) {
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(
                broker, Hop.PROXY, call.context(), leaders.budget(call.deadline())),
            partitions.size(),
            new InPartitions(topic, producerId, partitions))
        .thenApply(answers -> answers.stream().map(Decision::value).toList());
  }

  /** Handles another broker's call for partitions that this broker leads. */
  public CompletableFuture<SealPartitionsResponse> sealHere(
      SealPartitionsRequest request, CallContext call) {
    int growthCount = request.getGeneration();
    if (call.hop() != Hop.FORWARDED || growthCount < 1 || growthCount > GrowthRules.GROWTHS_MAX) {
      return Async.refused(
          Errors.invalid(
              "generation",
              String.valueOf(growthCount),
              "must be that of a grown topic, and come from a broker"));
    }
    return topics.find(request.getTopic(), call).thenCompose(topic -> sealAll(topic, request));
  }

  private CompletableFuture<SealPartitionsResponse> sealAll(
      TopicImage topic, SealPartitionsRequest request) {
    return Async.all(
            request.getPartitionsList().stream()
                .map(asked -> sealOne(topic, request, asked))
                .toList())
        .thenApply(reports -> SealPartitionsResponse.newBuilder().addAllResults(reports).build());
  }

  private CompletableFuture<SealedPartition> sealOne(
      TopicImage topic, SealPartitionsRequest request, PartitionToSeal asked) {
    if (!(leaders.route(topic, asked.getPartition(), Hop.FORWARDED) instanceof Route.Local local)) {
      return Async.refused(Errors.noLeader(topic.name(), asked.getPartition()));
    }
    return replicas.get(local.raftGroupId()).seal(topic, request, asked);
  }

  private final class InPartitions implements LeaderFanOut.Steps<SealedPartition> {
    private final TopicImage topic;
    private final String producerId;
    private final List<PartitionToSeal> partitions;

    private InPartitions(TopicImage topic, String producerId, List<PartitionToSeal> partitions) {
      this.topic = topic;
      this.producerId = producerId;
      this.partitions = partitions;
    }

    @Override
    public Route route(int item) {
      return leaders.route(topic, partitions.get(item).getPartition(), Hop.PROXY);
    }

    @Override
    public CompletableFuture<List<Decision<SealedPartition>>> runLocally(List<Integer> items) {
      return sealAll(topic, requestOf(items)).thenApply(InPartitions::accepted);
    }

    /** Counts as a read: a failure must not make the caller's unsent write look uncertain. */
    @Override
    public CompletableFuture<List<Decision<SealedPartition>>> forward(
        int brokerId, List<Integer> items) {
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              OpeningServiceGrpc.getSealPartitionsMethod(),
              requestOf(items),
              Forwarder.Effect.READ,
              broker.deadlineAfter(leaders.retryMs() / 2))
          .thenApply(InPartitions::accepted);
    }

    @Override
    public BrokerError noAnswer(int item) {
      return Errors.noLeader(topic.name(), partitions.get(item).getPartition());
    }

    private SealPartitionsRequest requestOf(List<Integer> items) {
      return SealPartitionsRequest.newBuilder()
          .setTopic(topic.name())
          .setGeneration(topic.growthCount())
          .setProducerId(producerId)
          .addAllPartitions(items.stream().map(partitions::get).toList())
          .build();
    }

    private static List<Decision<SealedPartition>> accepted(SealPartitionsResponse response) {
      return response.getResultsList().stream().map(Decision::accept).toList();
    }
  }
}
