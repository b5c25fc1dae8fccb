// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import dev.almadia.broker.metadata.core.PartitionImage;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaBatchWriter;
import dev.almadia.codec.kafka.KafkaCompression;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.history.PartitionId;
import dev.almadia.internal.v1.AppendKafkaRequest;
import dev.almadia.internal.v1.AppendKafkaResponse;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.WorkloadClient;
import dev.almadia.simulation.workload.produce.InFlightBatch;
import dev.almadia.simulation.workload.produce.RecordMaker;
import dev.almadia.v1.PartitionResult;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An idempotent Kafka producer. It sends up to five batches to one partition at once, and resends
 * each on its own until it is acknowledged, so they overtake each other. Each record must be stored
 * once, in sequence order.
 *
 * <p>Half of these producers have an id that is older than all topics. Brokers let such a producer
 * start at the batch that it retries first, so it retries in sequence order, as Kafka's clients do.
 */
public final class KafkaProducerClient implements WorkloadClient {
  private static final int IN_FLIGHT_MAX = 5;
  private static final long PAUSE_MILLIS = 400;
  private static final long REDIRECT_MILLIS = 50;
  private static final long RETRY_MILLIS_MAX = 300;
  private static final List<Long> DEADLINES_MILLIS = List.of(50L, 2_000L, 10_000L);

  private final Caller caller;
  private final SimCluster cluster;
  private final RecordMaker maker;
  private final boolean direct;
  private final boolean isOlderThanTopics;
  private final SortedMap<PartitionId, Integer> nextSequences = new TreeMap<>();

  /** Unacknowledged batches, in sequence order. */
  private final List<Batch> window = new ArrayList<>();

  private int epoch;
  private long session;
  private int broker;
  private boolean needsEpoch = true;

  public KafkaProducerClient(Caller caller, SimCluster cluster) {
    this.caller = caller;
    this.cluster = cluster;
    this.maker = new RecordMaker(caller.process(), caller.client());
    this.direct = caller.random().chance(0.7);
    this.isOlderThanTopics = caller.random().chance(0.5);
  }

  @Override
  public void start() {
    new Pace(caller, PAUSE_MILLIS, this::produce).start();
  }

  @Override
  public void stop() {
    // Each call has a deadline.
  }

  @Override
  public boolean isIdle() {
    return window.isEmpty();
  }

  private void produce() {
    SimRandom random = caller.random();
    KnownTopic topic = caller.world().topics().pick(random);
    TopicImage image = topic == null ? null : cluster.image().topic(topic.name());
    if (!isIdle() || topic == null || image == null || image.topicId() != topic.topicId()) {
      return;
    }
    if (needsEpoch || random.chance(0.03)) {
      needsEpoch = false;
      epoch++;
      nextSequences.clear();
      session = caller.world().newSession();
    }
    PartitionImage partition = image.partitions().get(random.below(topic.partitions()));
    broker = caller.broker();
    for (int left = random.between(1, IN_FLIGHT_MAX); left > 0; left--) {
      window.add(new Batch(topic, partition));
    }
    List.copyOf(window).forEach(Batch::send);
  }

  /** One batch with one call at a time. */
  private final class Batch {
    private final InFlightBatch history;
    private final AppendKafkaRequest request;

    private Batch(KnownTopic topic, PartitionImage partition) {
      PartitionId id = topic.partition(partition.partition());
      int sequence = nextSequences.getOrDefault(id, 0);
      history =
          InFlightBatch.begin(
              caller,
              maker,
              topic,
              new InFlightBatch.Plan(
                  "kafka produce",
                  InFlightBatch.Choice.NAMED,
                  id.partition(),
                  session,
                  true,
                  new InFlightBatch.Numbers("kafka", sequence)));
      KafkaBatchWriter writer = new KafkaBatchWriter(KafkaRecords.NO_TIMESTAMP, Long.MAX_VALUE);
      history.batch().getRecords().getRecordsList().forEach(writer::maybeAdd);
      KafkaBatch batch =
          writer.finish(
              caller.random().chance(0.05) ? KafkaCompression.LZ4 : KafkaCompression.NONE,
              isOlderThanTopics ? caller.client() : Long.MAX_VALUE - caller.client(),
              epoch,
              sequence);
      nextSequences.put(id, sequence + batch.count());
      request =
          AppendKafkaRequest.newBuilder()
              .setGroupId(partition.raftGroupId())
              .setBatches(ByteSlices.share(KafkaBatches.bytesOf(batch)))
              .build();
    }

    private void send() {
      boolean isNext = window.indexOf(this) == 0 && !needsEpoch;
      Caller.Ask ask =
          new Caller.Ask("Kafka Produce", broker, caller.random().pick(DEADLINES_MILLIS), direct);
      String where = caller.where(ask.method(), broker);
      caller.<KafkaDataServiceGrpc.KafkaDataServiceStub, AppendKafkaResponse>call(
          ask,
          KafkaDataServiceGrpc::newStub,
          (stub, out) -> stub.appendKafka(request, out),
          response -> acknowledged(response.getResults(0), where),
          problem -> failed(problem, isNext, where));
    }

    private void acknowledged(PartitionResult result, String where) {
      var _ =
          history.answered(
              List.of(result.toBuilder().setLastSequence(history.lastSequence()).build()), where);
      if (!caller.world().isStopping() && caller.random().chance(0.1)) {
        send();
      } else {
        close();
      }
    }

    private void failed(CallError problem, boolean wasNext, String where) {
      history.failed(problem);
      boolean isOutOfOrder =
          problem.is("SEQUENCE_REGRESSED") || (wasNext && problem.is("SEQUENCE_GAP"));
      if (isOutOfOrder || problem.is("PRODUCER_FENCED")) {
        caller
            .world()
            .responseChecks()
            .broken("G6", "a Kafka producer's next batch is accepted", where + ": " + problem);
      }
      int leader = (int) problem.number("leader_broker_id");
      boolean isRedirected = cluster.deployed().contains(leader);
      if (caller.world().isStopping()
          || !history.topic().isOpen()
          || needsEpoch
          || problem.is("BATCH_TOO_LARGE")) {
        needsEpoch = true;
        close();
      } else {
        broker = isRedirected ? leader : wasNext ? caller.broker() : broker;
        caller
            .process()
            .afterMillis(
                isRedirected ? REDIRECT_MILLIS : caller.random().between(1, RETRY_MILLIS_MAX),
                this::retry);
      }
    }

    private void retry() {
      if (isOlderThanTopics && window.indexOf(this) > 0) {
        caller.process().afterMillis(REDIRECT_MILLIS, this::retry);
      } else {
        send();
      }
    }

    private void close() {
      history.close();
      window.remove(this);
    }
  }
}
