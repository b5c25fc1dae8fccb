// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.codec.CodecException;
import dev.almadia.codec.kafka.KafkaBatch;
import dev.almadia.codec.kafka.KafkaRecords;
import dev.almadia.history.Admin;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Read;
import dev.almadia.history.Recorder;
import dev.almadia.history.Seen;
import dev.almadia.history.Value;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.FetchKafkaResponse;
import dev.almadia.internal.v1.KafkaDataServiceGrpc;
import dev.almadia.internal.v1.KafkaOffsetQuery;
import dev.almadia.internal.v1.KafkaReadResult;
import dev.almadia.internal.v1.ResolveKafkaRequest;
import dev.almadia.internal.v1.ResolveKafkaResponse;
import dev.almadia.simulation.cluster.SimCluster;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.Pace;
import dev.almadia.simulation.workload.ResponseChecks;
import dev.almadia.simulation.workload.WorkloadClient;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A Kafka consumer without a group. One fetch covers all partitions of a topic, whoever wrote their
 * records.
 */
public final class KafkaFetchClient implements WorkloadClient {
  private static final long PAUSE_MILLIS = 400;
  private static final List<Integer> WAITS_MILLIS = List.of(0, 50, 700);
  private static final List<Integer> BYTES = List.of(1, 300, 4_096, 1 << 20);

  private final Caller caller;
  private final SimCluster cluster;
  private final SortedMap<PartitionId, Long> positions = new TreeMap<>();
  private final boolean deletes;
  private boolean busy;

  private record Part(PartitionId id, long offset, Recorder.Begun<Read> begun) {}

  /**
   * If it {@code deletes}, it also trims logs at any offset that it has read, as Kafka Streams
   * does.
   */
  public KafkaFetchClient(Caller caller, SimCluster cluster, boolean deletes) {
    this.deletes = deletes;
    this.caller = caller;
    this.cluster = cluster;
  }

  @Override
  public void start() {
    new Pace(caller, PAUSE_MILLIS, this::fetch).start();
  }

  @Override
  public void stop() {
    // Each call has a deadline.
  }

  @Override
  public boolean isIdle() {
    return !busy;
  }

  private void fetch() {
    SimRandom random = caller.random();
    KnownTopic topic = caller.world().topics().pick(random);
    TopicImage image = topic == null ? null : cluster.image().topic(topic.name());
    if (busy || topic == null || image == null || image.topicId() != topic.topicId()) {
      return;
    }
    if (deletes && random.chance(0.05)) {
      deleteRecords(topic.partition(0), image.partitions().get(0).raftGroupId());
      return;
    }
    FetchKafkaRequest.Builder request =
        FetchKafkaRequest.newBuilder()
            .setMinBytes(random.chance(0.7) ? 1 : 500)
            .setMaxBytes(random.pick(BYTES))
            .setMaxWaitMs(random.pick(WAITS_MILLIS));
    List<Part> parts = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      PartitionId id = topic.partition(partition);
      long offset =
          random.chance(0.7)
              ? positions.getOrDefault(id, 0L)
              : Math.max(0, caller.world().acknowledgedEnd(id) - random.below(3));
      request
          .addReadsBuilder()
          .setGroupId(image.partitions().get(partition).raftGroupId())
          .setOffset(offset)
          .setMaxBytes(random.pick(BYTES));
      parts.add(
          new Part(
              id,
              offset,
              caller
                  .world()
                  .recorder()
                  .begin(
                      caller.client(),
                      caller.world().newSession(),
                      call -> Read.begun(call, id, Read.Kind.FETCH, offset))));
    }
    busy = true;
    caller.<KafkaDataServiceGrpc.KafkaDataServiceStub, FetchKafkaResponse>call(
        new Caller.Ask("Kafka Fetch", caller.broker(), 3_000, random.chance(0.2)),
        KafkaDataServiceGrpc::newStub,
        (stub, out) -> stub.fetchKafka(request.build(), out),
        response -> {
          parts.forEach(part -> answered(topic, part, response.getResults(part.id().partition())));
          ended(
              "kafka fetch",
              !response.getResultsList().stream().allMatch(KafkaReadResult::hasFailure));
        },
        problem -> {
          parts.forEach(part -> part.begun().complete(read -> read));
          ended("kafka fetch", false);
        });
  }

  /** The trim stays open in the history: from now on the records may be gone. */
  private void deleteRecords(PartitionId id, long groupId) {
    long before = Math.max(0, positions.getOrDefault(id, 0L) - caller.random().below(3));
    var _ =
        caller
            .world()
            .recorder()
            .begin(
                caller.client(), caller.world().newSession(), call -> Admin.trim(call, id, before));
    var request =
        ResolveKafkaRequest.newBuilder()
            .addQueries(KafkaOffsetQuery.newBuilder().setGroupId(groupId).setTrimBefore(before))
            .build();
    busy = true;
    caller.<KafkaDataServiceGrpc.KafkaDataServiceStub, ResolveKafkaResponse>call(
        new Caller.Ask("Kafka DeleteRecords", caller.broker(), 3_000, false),
        KafkaDataServiceGrpc::newStub,
        (stub, out) -> stub.resolveKafka(request, out),
        response -> ended("kafka delete", !response.getResults(0).hasFailure()),
        problem -> ended("kafka delete", false));
  }

  private void ended(String kind, boolean succeeded) {
    busy = false;
    caller.world().counts().addRead(kind, succeeded);
  }

  private void answered(KnownTopic topic, Part part, KafkaReadResult result) {
    if (result.hasFailure()) {
      failed(topic, part, CallError.ofPart(result.getFailure()));
      return;
    }
    List<Seen> records = recordsOf(part, result);
    long next = part.offset() + records.size();
    positions.put(part.id(), next);
    part.begun()
        .complete(read ->
            read.answered(
                new Read.Answer(
                    records, next, result.getHighWatermark(), result.getLogStartOffset(), 0)));
  }

  /** Every position was read or acknowledged, so it is never above the end. */
  private void failed(KnownTopic topic, Part part, CallError problem) {
    part.begun().complete(read -> read);
    ResponseChecks checks = caller.world().responseChecks();
    checks.check("Kafka Fetch of " + part.id(), problem, false);
    if (problem.is("OFFSET_OUT_OF_RANGE")) {
      long start = problem.number("log_start_offset");
      positions.put(part.id(), start);
      if (part.offset() >= start && topic.isSynced() && topic.isOpen()) {
        checks.broken("G5", "what was acknowledged is in range", part.id() + ": " + problem);
      }
    }
  }

  private List<Seen> recordsOf(Part part, KafkaReadResult result) {
    List<Seen> seen = new ArrayList<>();
    try {
      for (KafkaBatch batch :
          KafkaBatches.split(ByteSlices.of(ByteString.copyFrom(result.getPiecesList())))) {
        if (!batch.hasValidCrc()) {
          throw new CodecException("the CRC does not match");
        }
        for (KafkaRecords records = KafkaRecords.of(batch); records.next(); ) {
          if (records.offset() >= part.offset()) {
            seen.add(
                new Seen(
                    records.offset(), Value.decode(records.toRecord().getValue().toByteArray())));
          }
        }
      }
    } catch (CodecException e) {
      caller
          .world()
          .responseChecks()
          .wrong("Kafka batches can be read", part.id() + ": " + e.problem());
    }
    return seen;
  }
}
