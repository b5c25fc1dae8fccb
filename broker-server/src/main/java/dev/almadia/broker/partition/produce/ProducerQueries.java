// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.producer.ProducerClaim;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.log.ProducerStateQuery;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.KnownProducer;
import dev.almadia.internal.v1.KnownProducers;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.ReadProducersRequest;
import dev.almadia.internal.v1.ReadProducersResponse;
import dev.almadia.v1.GetProducerRequest;
import dev.almadia.v1.GetProducerResponse;
import dev.almadia.v1.ListProducersRequest;
import dev.almadia.v1.ListProducersResponse;
import dev.almadia.v1.ProducerInfo;
import dev.almadia.v1.ProducerPosition;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Handles GetProducer and ListProducers by asking the partitions' leaders. Answers include every
 * write acknowledged before the call. Any thread; nothing blocks.
 */
public final class ProducerQueries {
  private static final int PAGE_MAX = 1_000;

  /**
   * Most producers that all leaders together return for a page; they are buffered until all
   * respond.
   */
  private static final int HELD_MAX = 50_000;

  private final Leaders leaders;
  private final LocalPartitions replicas;
  private final TopicLookup topics;

  public ProducerQueries(Leaders leaders, LocalPartitions replicas, TopicLookup topics) {
    this.leaders = leaders;
    this.replicas = replicas;
    this.topics = topics;
  }

  /** Where one producer stands. */
  public CompletableFuture<GetProducerResponse> get(GetProducerRequest request, CallContext call) {
    Decision<Ok> validId = ProducerClaim.checkId(request.getProducerId());
    if (validId.isRefused()) {
      return Async.refused(validId.error());
    }
    ProducerStateQuery.Question question =
        new ProducerStateQuery.Question(request.getProducerId(), "", 1);
    return topics
        .find(request.getTopic(), call)
        .thenCompose(topic -> ask(topic, question, call).thenApply(all -> positions(topic, all)));
  }

  private static GetProducerResponse positions(TopicImage topic, List<KnownProducers> all) {
    GetProducerResponse.Builder response =
        GetProducerResponse.newBuilder().setTopicId(topic.topicId());
    for (KnownProducers one : all) {
      one.getProducersList().forEach(known -> response.addPositions(known.getPosition()));
    }
    return response.build();
  }

  /** Where a producer stands in these partitions, in their order. An unknown one stands at 0. */
  CompletableFuture<List<ProducerPosition>> positions(
      TopicImage topic, String producerId, List<Integer> partitions, CallContext call) {
    return ask(topic, partitions, new ProducerStateQuery.Question(producerId, "", 1), call)
        .thenApply(all ->
            all.stream()
                .map(one ->
                    one.getProducersCount() == 0
                        ? ProducerPosition.getDefaultInstance()
                        : one.getProducers(0).getPosition())
                .toList());
  }

  /** Lists one page of producers. A short page need not be the last. */
  public CompletableFuture<ListProducersResponse> list(
      ListProducersRequest request, CallContext call) {
    int asked = request.getPageSize();
    return asked < 0
        ? Async.refused(Errors.invalid("page_size", String.valueOf(asked), "must not be negative"))
        : topics
            .find(request.getTopic(), call)
            .thenCompose(topic -> {
              int limit = limit(asked, topic.partitions().size());
              ProducerStateQuery.Question question =
                  new ProducerStateQuery.Question("", request.getPageToken(), limit);
              return ask(topic, question, call).thenApply(all -> page(all, limit));
            });
  }

  private static int limit(int asked, int partitions) {
    int wanted = asked == 0 ? PAGE_MAX : Math.min(asked, PAGE_MAX);
    return Math.max(1, Math.min(wanted, HELD_MAX / partitions));
  }

  /**
   * Takes the lowest producer ids. Their data is complete, because each partition was asked for a
   * full page.
   */
  private static ListProducersResponse page(List<KnownProducers> all, int limit) {
    NavigableMap<String, ProducerInfo.Builder> byName = new TreeMap<>();
    boolean mayBeMore = false;
    for (KnownProducers one : all) {
      mayBeMore |= one.getProducersCount() >= limit;
      for (KnownProducer known : one.getProducersList()) {
        add(
            byName.computeIfAbsent(
                known.getProducerId(), id -> ProducerInfo.newBuilder().setProducerId(id)),
            known.getPosition());
      }
    }
    ListProducersResponse.Builder response = ListProducersResponse.newBuilder();
    Collection<ProducerInfo.Builder> found = byName.values();
    found.stream().limit(limit).forEach(response::addProducers);
    if (mayBeMore || found.size() > limit) {
      int last = response.getProducersCount() - 1;
      response.setNextPageToken(response.getProducers(last).getProducerId());
    }
    return response.build();
  }

  private static void add(ProducerInfo.Builder info, ProducerPosition position) {
    info.setProducerEpoch(Math.max(info.getProducerEpoch(), position.getProducerEpoch()))
        .setPartitionCount(info.getPartitionCount() + 1)
        .setLastAppendTimeMs(Math.max(info.getLastAppendTimeMs(), position.getLastAppendTimeMs()));
  }

  /** A call of a broker, for partitions that are led here. */
  public CompletableFuture<ReadProducersResponse> readHere(
      ReadProducersRequest request, CallContext call) {
    if (call.hop() != Hop.FORWARDED || request.getPartitionsCount() == 0) {
      return Async.refused(Errors.invalid("partitions", "", "must be named, by a broker"));
    }
    ProducerStateQuery.Question question =
        new ProducerStateQuery.Question(
            request.getProducerId(), request.getAfter(), request.getLimit());
    return Async.all(
            request.getPartitionsList().stream()
                .map(partition -> readIn(request.getTopic(), partition, question))
                .toList())
        .thenApply(results -> ReadProducersResponse.newBuilder().addAllResults(results).build());
  }

  /** The answer is empty if the partition is not led here. */
  private CompletableFuture<KnownProducers> readIn(
      String topic, int partition, ProducerStateQuery.Question question) {
    return leaders.router().route(topic, partition, Hop.FORWARDED) instanceof Route.Local local
        ? replicas.get(local.raftGroupId()).producers(partition, question)
        : CompletableFuture.completedFuture(KnownProducers.getDefaultInstance());
  }

  /** Asks each partition of the topic, and fails if one does not answer. */
  private CompletableFuture<List<KnownProducers>> ask(
      TopicImage topic, ProducerStateQuery.Question question, CallContext call) {
    return ask(
        topic, IntStream.range(0, topic.partitions().size()).boxed().toList(), question, call);
  }

  private CompletableFuture<List<KnownProducers>> ask(
      TopicImage topic,
      List<Integer> partitions,
      ProducerStateQuery.Question question,
      CallContext call) {
    return LeaderFanOut.start(
            new LeaderFanOut.Asker(
                leaders.broker(), Hop.PROXY, call.context(), leaders.budget(call.deadline())),
            partitions.size(),
            new InPartitions(topic, partitions, question, call))
        .thenApply(answers -> answers.stream().map(Decision::value).toList());
  }

  /** One question to some partitions. */
  private final class InPartitions implements LeaderFanOut.Steps<KnownProducers> {
    private final TopicImage topic;
    private final List<Integer> numbers;
    private final ProducerStateQuery.Question question;
    private final CallContext call;

    private InPartitions(
        TopicImage topic,
        List<Integer> numbers,
        ProducerStateQuery.Question question,
        CallContext call) {
      this.topic = topic;
      this.numbers = numbers;
      this.question = question;
      this.call = call;
    }

    @Override
    public Route route(int item) {
      return leaders.route(topic, numbers.get(item), Hop.PROXY);
    }

    @Override
    public CompletableFuture<List<Decision<KnownProducers>>> runLocally(List<Integer> items) {
      return Async.all(
          items.stream()
              .map(item ->
                  readIn(topic.name(), numbers.get(item), question)
                      .thenApply(read -> decisionOf(item, read)))
              .toList());
    }

    @Override
    public CompletableFuture<List<Decision<KnownProducers>>> forward(
        int brokerId, List<Integer> items) {
      return leaders
          .forwarder()
          .unary(
              Leaders.at(brokerId, topic),
              OpeningServiceGrpc.getReadProducersMethod(),
              ReadProducersRequest.newBuilder()
                  .setTopic(topic.name())
                  .addAllPartitions(items.stream().map(numbers::get).toList())
                  .setProducerId(question.producerId())
                  .setAfter(question.after())
                  .setLimit(question.limit())
                  .build(),
              Forwarder.Effect.READ,
              call.deadline())
          .thenApply(answer ->
              IntStream.range(0, Math.min(items.size(), answer.getResultsCount()))
                  .mapToObj(i -> decisionOf(items.get(i), answer.getResults(i)))
                  .toList());
    }

    private Decision<KnownProducers> decisionOf(int item, KnownProducers read) {
      return read.getRead() ? Decision.accept(read) : Decision.refuse(noAnswer(item));
    }

    @Override
    public BrokerError noAnswer(int item) {
      return Errors.noLeader(topic.name(), numbers.get(item));
    }
  }
}
