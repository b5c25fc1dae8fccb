// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition;

import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.kafka.KafkaAppends;
import dev.almadia.broker.partition.kafka.KafkaData;
import dev.almadia.broker.partition.kafka.KafkaFetches;
import dev.almadia.broker.partition.kafka.KafkaOffsets;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.LocalPartitions;
import dev.almadia.broker.partition.produce.BatchRouter;
import dev.almadia.broker.partition.produce.ByteBudget;
import dev.almadia.broker.partition.produce.CheckedTopics;
import dev.almadia.broker.partition.produce.DataLimits;
import dev.almadia.broker.partition.produce.DeleteProducersHandler;
import dev.almadia.broker.partition.produce.GrownTopics;
import dev.almadia.broker.partition.produce.HandleChecks;
import dev.almadia.broker.partition.produce.KafkaConfirmations;
import dev.almadia.broker.partition.produce.OpenProducerHandler;
import dev.almadia.broker.partition.produce.PartitionAppender;
import dev.almadia.broker.partition.produce.ProduceHandler;
import dev.almadia.broker.partition.produce.ProduceStreamContext;
import dev.almadia.broker.partition.produce.ProduceStreamOpener;
import dev.almadia.broker.partition.produce.ProduceStreamSession;
import dev.almadia.broker.partition.produce.ProducerQueries;
import dev.almadia.broker.partition.produce.RecordRules;
import dev.almadia.broker.partition.produce.SchemaChecks;
import dev.almadia.broker.partition.produce.SealCalls;
import dev.almadia.broker.partition.read.FetchHandler;
import dev.almadia.broker.partition.read.FetchPartitionsHandler;
import dev.almadia.broker.partition.read.LeaderEndOffsets;
import dev.almadia.broker.partition.read.OffsetLookup;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.partition.read.PositionLookup;
import dev.almadia.broker.partition.read.ResolveOffsetsHandler;
import dev.almadia.broker.partition.read.SearchDecoders;
import dev.almadia.broker.partition.read.SharedPollHandler;
import dev.almadia.broker.partition.read.SharedPolls;
import dev.almadia.broker.partition.read.SubscribeHandler;
import dev.almadia.broker.partition.segment.CompactionCalls;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.Loop;
import dev.almadia.broker.routing.TopicLookup;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.internal.v1.OpaqueConsumeResponse;
import dev.almadia.internal.v1.OpaqueProduceStreamRequest;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.internal.v1.OpeningServiceGrpc;
import dev.almadia.internal.v1.PlaceServiceGrpc;
import dev.almadia.v1.ProduceStreamResponse;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Wires ProducerService and ConsumerService, which a broker serves on its public and internal
 * ports. A broker has one instance and closes it after its ports.
 */
public final class DataServices implements AutoCloseable {
  private static final long TICK_MS = 100;

  /** What other services check before a write is appended. */
  public record Checks(
      HandleChecks handles, KafkaConfirmations confirmations, SchemaChecks schemas) {}

  private final BrokerContext broker;
  private final DataLimits limits;
  private final ProduceHandler producing;
  private final OpenProducerHandler openings;
  private final ProducerQueries queries;
  private final DeleteProducersHandler deletions;
  private final SealCalls seals;
  private final ProduceStreamContext streaming;
  private final FetchHandler fetches;
  private final PartitionReads reads;
  private final SubscribeHandler subscriptions;
  private final PositionLookup offsetLookup;
  private final KafkaData kafka;
  private final Queue<ProduceStreamSession> streams = new ConcurrentLinkedQueue<>();
  private final Loop ticker;

  public DataServices(
      Leaders leaders,
      LocalPartitions partitions,
      DataLimits limits,
      SharedPolls.Limits pollLimits,
      Checks checks,
      SearchDecoders decoders) {
    this.broker = leaders.broker();
    this.limits = limits;
    TopicLookup topics = new TopicLookup(broker);
    OffsetLookup lookup = new OffsetLookup(broker, partitions);
    ByteBudget budget = new ByteBudget(limits.produceBytesMax());
    var writer =
        new PartitionAppender(leaders, partitions, checks.handles(), checks.confirmations());
    seals = new SealCalls(leaders, partitions, topics);
    openings = new OpenProducerHandler(leaders, partitions, topics, seals);
    queries = new ProducerQueries(leaders, partitions, topics);
    deletions = new DeleteProducersHandler(leaders, partitions, topics);
    var checked = new CheckedTopics(broker, queries, checks.schemas());
    var router = new BatchRouter(leaders, new GrownTopics(seals, openings), checked);
    producing = new ProduceHandler(broker, topics, writer, budget, router);
    streaming =
        new ProduceStreamContext(
            new ProduceStreamOpener(topics, openings, leaders.router()),
            writer,
            budget,
            router,
            topics);
    var resolver = new ResolveOffsetsHandler(leaders, topics, lookup);
    reads =
        new PartitionReads(
            leaders,
            topics,
            partitions,
            new Conversions(broker.meters()),
            lookup,
            resolver,
            new LeaderEndOffsets(broker, resolver),
            pollLimits,
            decoders);
    fetches = new FetchHandler(reads);
    subscriptions = new SubscribeHandler(reads);
    offsetLookup = new PositionLookup(leaders, topics, lookup);
    kafka =
        new KafkaData(
            broker,
            new KafkaAppends(broker, writer, budget, checked),
            new KafkaFetches(reads),
            new KafkaOffsets(reads));
    ticker = Loop.every("the tick of fetches and streams", broker.timers(), TICK_MS, this::tick);
    ticker.start();
    Metric.PRODUCE_HELD_BYTES.read(broker.meters(), budget, ByteBudget::taken);
    Metric.SUBSCRIPTIONS.read(broker.meters(), subscriptions, SubscribeHandler::sessionCount);
  }

  /**
   * The services, the same on both ports.
   *
   * @param consumes takes the streams of consumer groups
   */
  public List<ServerServiceDefinition> definitions(
      ConsumeHandler consumes, CompactionCalls compaction) {
    return List.of(producer(), consumer(consumes, compaction));
  }

  /** Reads for the sessions of other services. */
  public PartitionReads reads() {
    return reads;
  }

  /** Writes and reads for the Kafka port. */
  public KafkaData kafka() {
    return kafka;
  }

  /** The offset look-up across topics, for other services of this broker. */
  public PositionLookup offsetLookup() {
    return offsetLookup;
  }

  /** The services that only brokers may call, for the internal port. */
  public List<ServerServiceDefinition> forBrokers() {
    return List.of(
        opening(),
        kafka.forBrokers(),
        SharedPollHandler.definition(),
        ServerServiceDefinition.builder(PlaceServiceGrpc.getServiceDescriptor())
            .addMethod(
                PlaceServiceGrpc.getFindPlacesMethod(),
                Answers.unary((request, call) -> offsetLookup.findHere(request)))
            .build());
  }

  private ServerServiceDefinition opening() {
    return ServerServiceDefinition.builder(OpeningServiceGrpc.getServiceDescriptor())
        .addMethod(
            OpeningServiceGrpc.getOpenInPartitionsMethod(), Answers.unary(openings::openHere))
        .addMethod(OpeningServiceGrpc.getReadProducersMethod(), Answers.unary(queries::readHere))
        .addMethod(OpeningServiceGrpc.getSealPartitionsMethod(), Answers.unary(seals::sealHere))
        .addMethod(
            OpeningServiceGrpc.getDeleteInPartitionsMethod(), Answers.unary(deletions::deleteHere))
        .build();
  }

  @Override
  public void close() {
    ticker.close();
  }

  private void tick() {
    fetches.tick();
    subscriptions.tick();
    streams.forEach(ProduceStreamSession::tick);
    streams.removeIf(ProduceStreamSession::ended);
  }

  private ServerServiceDefinition producer() {
    return ServerServiceDefinition.builder(DataMethods.producerService())
        .addMethod(DataMethods.PRODUCE, Answers.unary(producing::produce))
        .addMethod(
            DataMethods.PRODUCE_STREAM, ServerCalls.asyncBidiStreamingCall(this::produceStream))
        .addMethod(DataMethods.OPEN_PRODUCER, Answers.unary(openings::open))
        .addMethod(DataMethods.FENCE_PRODUCER, Answers.unary(openings::fence))
        .addMethod(DataMethods.GET_PRODUCER, Answers.unary(queries::get))
        .addMethod(DataMethods.LIST_PRODUCERS, Answers.unary(queries::list))
        .addMethod(DataMethods.DELETE_PRODUCERS, Answers.unary(deletions::delete))
        .addMethod(DataMethods.GET_RECORD_RULES, Answers.unary(new RecordRules(broker)::get))
        .build();
  }

  /** Produce, for the service that stages and commits in one call. */
  public ProduceHandler produceHandler() {
    return producing;
  }

  private StreamObserver<OpaqueProduceStreamRequest> produceStream(
      StreamObserver<ProduceStreamResponse> out) {
    ProduceStreamSession session =
        new ProduceStreamSession(
            broker,
            streaming,
            limits,
            CallContext.current(),
            (ServerCallStreamObserver<ProduceStreamResponse>) out);
    session.begin();
    streams.add(session);
    return session;
  }

  private ServerServiceDefinition consumer(ConsumeHandler consumes, CompactionCalls compaction) {
    return ServerServiceDefinition.builder(DataMethods.consumerService())
        .addMethod(DataMethods.FETCH, ServerCalls.asyncUnaryCall(fetches::serve))
        .addMethod(
            DataMethods.FETCH_PARTITIONS,
            ServerCalls.asyncUnaryCall(new FetchPartitionsHandler(reads, fetches)::serve))
        .addMethod(
            DataMethods.SUBSCRIBE,
            ServerCalls.asyncServerStreamingCall((request, observer) ->
                subscriptions.subscribe(
                    request,
                    CallContext.current(),
                    (ServerCallStreamObserver<OpaqueSubscribeResponse>) observer)))
        .addMethod(
            DataMethods.CONSUME,
            ServerCalls.asyncBidiStreamingCall(out ->
                consumes.consume(
                    CallContext.current(), (ServerCallStreamObserver<OpaqueConsumeResponse>) out)))
        .addMethod(DataMethods.RESOLVE, Answers.unary(reads.offsets()::resolve))
        .addMethod(DataMethods.GET_LATEST, Answers.unary(compaction::latest))
        .build();
  }
}
