// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.produce;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.WorkloadTopic;
import dev.almadia.v1.OpenProducerRequest;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProduceStreamBatch;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordBatch;
import dev.almadia.v1.RecordSet;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches to the growing topic, each through random brokers until it is acknowledged. It
 * often resends an acknowledged batch, as if the answer had been lost.
 */
final class GrowthWriter {
  /** How resends are recognized. */
  enum Kind {
    RECORD_IDS,
    UNOPENED,
    OPENED,
    TRANSIENT
  }

  private static final int RECORDS = 4;
  private static final int IN_FLIGHT_MAX = 4;
  private static final long DEADLINE_MILLIS = 2_000;
  private static final long PAUSE_MILLIS_MAX = 200;

  private final WorkloadTopic topic;
  private final Caller caller;
  private final Kind kind;
  private final String name;

  /** Null if each record is new, and only the writer without sequences has ids. */
  private final @Nullable RepeatedIds repeats;

  /** The keys of each batch that was sent. */
  private final List<List<String>> batches = new ArrayList<>();

  private long epoch;

  private int acknowledged;

  GrowthWriter(WorkloadTopic topic, Kind kind, @Nullable RepeatedIds repeats) {
    this.topic = topic;
    this.repeats = repeats;
    this.caller = topic.newCaller();
    this.kind = kind;
    this.name = (kind == Kind.TRANSIENT ? "~" : "") + topic.prefix() + kind;
  }

  /** The keys of all records that were sent. */
  Stream<String> keys() {
    return batches.stream().flatMap(List::stream);
  }

  boolean isDone() {
    return caller.world().isStopping() && acknowledged == batches.size();
  }

  void next() {
    caller
        .process()
        .afterMillis(caller.random().between(1, topic.pauseMillis(PAUSE_MILLIS_MAX)), this::step);
  }

  private void step() {
    if (isDone()) {
      return;
    }
    int batch = acknowledged > 0 && caller.random().chance(0.4) ? acknowledged - 1 : acknowledged;
    boolean opens = kind == Kind.OPENED || kind == Kind.TRANSIENT;
    if (opens && (epoch == 0 || caller.random().chance(0.05))) {
      open();
    } else if (kind != Kind.UNOPENED && caller.random().chance(0.25)) {
      new Pipeline(batch).sendOn();
    } else {
      produce(batch);
    }
  }

  /** A restart. The new instance resends what the old one left unacknowledged. */
  private void open() {
    epoch = 0;
    caller.call(
        ProducerServiceGrpc.getOpenProducerMethod(),
        OpenProducerRequest.newBuilder().setTopic(topic.name()).setProducerId(name).build(),
        ask("OpenProducer"),
        opened -> {
          epoch = opened.getProducerEpoch();
          next();
        },
        this::failed);
  }

  private void produce(int batch) {
    ProduceRequest.Builder request = ProduceRequest.newBuilder().setRequireAllParts(false);
    if (namesPartition()) {
      request.setPartition(0);
    }
    caller.call(
        ProducerServiceGrpc.getProduceMethod(),
        request
            .setTopic(topic.name())
            .setProducerId(producerId())
            .setProducerEpoch(epoch)
            .setFirstSequence(sequenceOf(batch))
            .setBatch(send(batch))
            .build(),
        ask("Produce"),
        answer -> {
          check(batch, answer.getResultsList());
          if (answer.getResultsList().stream().noneMatch(PartitionResult::hasFailure)) {
            acknowledge(batch);
          }
          next();
        },
        this::failed);
  }

  private boolean namesPartition() {
    return repeats != null && repeats.namesPartition();
  }

  private void check(int batch, List<PartitionResult> results) {
    if (repeats != null) {
      repeats.answered(batches.get(batch), results);
    }
  }

  private void acknowledge(int batch) {
    acknowledged = Math.max(acknowledged, batch + 1);
    caller.world().counts().add("growing-produce", "applied");
  }

  /** A late opening of its own may fence the writer. */
  private void failed(CallError problem) {
    if (problem.is("PRODUCER_FENCED")) {
      epoch = 0;
    } else if (problem.reason().startsWith("SEQUENCE_")) {
      caller
          .world()
          .responseChecks()
          .wrong("a resend fits its original after a growth", problem.toString());
    }
    next();
  }

  private Caller.Ask ask(String method) {
    return new Caller.Ask(method, caller.anyBroker(), DEADLINE_MILLIS, false);
  }

  private String producerId() {
    return kind == Kind.RECORD_IDS ? "" : name;
  }

  private long sequenceOf(int batch) {
    return kind == Kind.RECORD_IDS ? 0 : 1 + (long) batch * RECORDS;
  }

  private String keyOf(int record) {
    return name + "-" + record;
  }

  private RecordBatch send(int batch) {
    if (batch == batches.size()) {
      List<String> fresh =
          IntStream.range(batch * RECORDS, (batch + 1) * RECORDS).mapToObj(this::keyOf).toList();
      batches.add(repeats == null ? fresh : repeats.mix(fresh));
    }
    RecordSet.Builder records = RecordSet.newBuilder();
    for (String text : batches.get(batch)) {
      ByteString key = ByteString.copyFromUtf8(text);
      records.addRecords(
          Record.newBuilder()
              .setKey(key)
              .setRecordId(kind == Kind.RECORD_IDS || repeats != null ? key : ByteString.EMPTY));
    }
    return RecordBatch.newBuilder().setRecords(records).build();
  }

  /** A stream with several batches in flight. It lasts until its deadline. */
  private final class Pipeline implements StreamObserver<ProduceStreamResponse> {
    private final StreamObserver<ProduceStreamRequest> requests;
    private int batch;
    private boolean ended;

    Pipeline(int first) {
      batch = first;
      requests =
          ProducerServiceGrpc.newStub(caller.channel(caller.anyBroker()))
              .withDeadline(caller.deadlineAfter(DEADLINE_MILLIS))
              .produceStream(this);
      requests.onNext(
          ProduceStreamRequest.newBuilder()
              .setOpen(
                  ProduceStreamOpen.newBuilder()
                      .setTopic(topic.name())
                      .setProducerId(producerId())
                      .setProducerEpoch(epoch))
              .build());
    }

    void sendOn() {
      if (ended || (caller.world().isStopping() && batch >= batches.size())) {
        return;
      }
      if (batch < acknowledged + IN_FLIGHT_MAX) {
        ProduceStreamBatch.Builder next = ProduceStreamBatch.newBuilder();
        if (namesPartition()) {
          next.setPartition(0);
        }
        requests.onNext(
            ProduceStreamRequest.newBuilder()
                .setBatch(
                    next.setBatchId(batch)
                        .setFirstSequence(sequenceOf(batch))
                        .setBatch(send(batch)))
                .build());
        batch++;
      }
      caller
          .process()
          .afterMillis(
              caller.random().between(1, topic.pauseMillis(PAUSE_MILLIS_MAX)), this::sendOn);
    }

    @Override
    public void onNext(ProduceStreamResponse message) {
      if (message.hasAck()) {
        check((int) message.getAck().getBatchId(), message.getAck().getResultsList());
        acknowledge((int) message.getAck().getBatchId());
      }
    }

    @Override
    public void onError(Throwable error) {
      ended = true;
      failed(CallError.ofCall(error, true));
    }

    @Override
    public void onCompleted() {
      ended = true;
      next();
    }
  }
}
