// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.history.Call;
import dev.almadia.history.Operation;
import dev.almadia.history.PartitionId;
import dev.almadia.history.Produce;
import dev.almadia.history.Recorder;
import dev.almadia.history.Resolve;
import dev.almadia.history.Transaction;
import dev.almadia.history.Transaction.Content;
import dev.almadia.history.Transaction.Identity;
import dev.almadia.history.Transaction.Step;
import dev.almadia.history.Value;
import dev.almadia.simulation.kernel.SimRandom;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.simulation.workload.ClientWorld;
import dev.almadia.simulation.workload.KnownTopic;
import dev.almadia.simulation.workload.produce.RecordMaker;
import dev.almadia.v1.BeginTransactionRequest;
import dev.almadia.v1.BeginTransactionResponse;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.ConsumerServiceGrpc;
import dev.almadia.v1.GetCommittedOffsetsRequest;
import dev.almadia.v1.GroupServiceGrpc;
import dev.almadia.v1.Latest;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Position;
import dev.almadia.v1.ProduceRequest;
import dev.almadia.v1.ProducerServiceGrpc;
import dev.almadia.v1.ResolveOffsetsRequest;
import dev.almadia.v1.TopicPartition;
import dev.almadia.v1.TransactionServiceGrpc;
import dev.almadia.v1.TransactionServiceGrpc.TransactionServiceStub;
import dev.almadia.v1.WriteOutcome;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Makes the calls of one client of the transactions scenario, and counts those in flight. */
final class TransactionCaller {
  private static final List<Long> DEADLINES_MILLIS =
      List.of(100L, 700L, 2_000L, 2_000L, 2_000L, 7_000L);

  private final Caller caller;
  private final TransactionWorld shared;
  private final RecordMaker maker;
  private final long session;

  TransactionCaller(Caller caller, TransactionWorld shared) {
    this.caller = caller;
    this.shared = shared;
    this.maker = new RecordMaker(caller.process(), caller.client());
    this.session = caller.world().newSession();
  }

  Caller caller() {
    return caller;
  }

  TransactionWorld shared() {
    return shared;
  }

  ClientWorld world() {
    return caller.world();
  }

  SimRandom random() {
    return caller.random();
  }

  RecordMaker maker() {
    return maker;
  }

  <T extends Operation> Recorder.Begun<T> record(Function<Call, T> operation) {
    return world().recorder().begin(caller.client(), session, operation);
  }

  Recorder.Begun<Transaction> record(Transaction.Kind kind, Identity identity, Content content) {
    return record(call -> Transaction.begun(call, kind, identity, content));
  }

  /** Records the start of a read of an owner's positions. */
  Recorder.Begun<Transaction> resume(String owner) {
    return record(Transaction.Kind.RESUME, Identity.ofOwner(owner, 0), Content.NONE);
  }

  void broken(String rule, String text) {
    world().responseChecks().broken("G9", rule, "client " + caller.client() + ": " + text);
  }

  /** Runs a step later. The workload is not idle until then. */
  void later(long millis, Runnable step) {
    shared.underWay++;
    caller
        .process()
        .afterMillis(
            millis,
            () -> {
              shared.underWay--;
              step.run();
            });
  }

  /** As {@link #later}, for the pause between two transactions. See {@link Caller#afterPause}. */
  void afterPause(long millis, Runnable operation) {
    shared.underWay++;
    caller.afterPause(
        millis,
        () -> {
          shared.underWay--;
          operation.run();
        });
  }

  <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> got, Consumer<CallError> failed) {
    int broker = shared.healthy.isEmpty() ? caller.broker() : random().pick(shared.healthy);
    shared.underWay++;
    // Any stub serves: it only carries the channel and the deadline.
    caller.<TransactionServiceStub, R>call(
        new Caller.Ask(method.getFullMethodName(), broker, random().pick(DEADLINES_MILLIS), false),
        TransactionServiceGrpc::newStub,
        (stub, out) ->
            ClientCalls.asyncUnaryCall(
                stub.getChannel().newCall(method, stub.getCallOptions()), request, out),
        answer -> {
          shared.underWay--;
          got.accept(answer);
        },
        problem -> {
          shared.underWay--;
          shared.lastProblem = problem;
          failed.accept(problem);
        });
  }

  void begin(
      BeginTransactionRequest.Builder request,
      Consumer<BeginTransactionResponse> got,
      Runnable failed) {
    call(
        TransactionServiceGrpc.getBeginTransactionMethod(),
        request.build(),
        answer -> {
          world().counts().addRead("begin", true);
          got.accept(answer);
        },
        problem -> {
          world().counts().addRead("begin", false);
          failed.run();
        });
  }

  /** Asks for a partition's end; gives -1 after a failure. */
  void latest(PartitionId partition, LongConsumer got) {
    Recorder.Begun<Resolve> begun =
        record(call -> Resolve.begun(call, partition, Resolve.Question.LATEST));
    LongConsumer ended =
        offset -> {
          begun.complete(asked -> asked.answered(offset));
          got.accept(offset);
        };
    call(
        ConsumerServiceGrpc.getResolveOffsetsMethod(),
        ResolveOffsetsRequest.newBuilder()
            .setTopic(partition.topic())
            .addPartitions(partition.partition())
            .setPosition(Position.newBuilder().setLatest(Latest.getDefaultInstance()))
            .build(),
        answer ->
            ended.accept(
                answer.getOffsets(0).hasFailure()
                    ? Resolve.FAILED
                    : answer.getOffsets(0).getOffset()),
        problem -> ended.accept(Resolve.FAILED));
  }

  /** Reads a group's committed offset; gives -1 if it has none. */
  void committedOffset(
      String group, KnownTopic topic, int partition, LongConsumer got, Runnable failed) {
    PartitionId source = topic.partition(partition);
    Recorder.Begun<Transaction> begun = resume(group);
    LongConsumer found =
        offset -> {
          // The offsets of a deleted topic are deleted too.
          begun.complete(read ->
              topic.isOpen() ? read.resumed(0, List.of(new Step(source, offset, offset))) : read);
          got.accept(offset);
        };
    call(
        GroupServiceGrpc.getGetCommittedOffsetsMethod(),
        GetCommittedOffsetsRequest.newBuilder().setGroup(group).addSources(nameOf(source)).build(),
        answer -> {
          CommittedOffset known = answer.getOffsets(0);
          if (known.hasFailure()) {
            failed.run();
          } else {
            found.accept(known.hasOffset() ? known.getOffset() : -1);
          }
        },
        problem -> {
          if (problem.is("GROUP_NOT_FOUND")) {
            found.accept(-1);
          } else {
            failed.run();
          }
        });
  }

  /** Writes one record outside of any transaction. */
  void writePlain(
      KnownTopic topic,
      int partition,
      ByteString recordId,
      Consumer<PartitionResult> got,
      Runnable failed) {
    Value value = maker.next(topic);
    Recorder.Begun<Produce> begun =
        record(call ->
            Produce.begun(call, topic.partition(partition), List.of(value), Produce.Sending.ONCE));
    ProduceRequest.Builder request =
        ProduceRequest.newBuilder().setTopic(topic.name()).setPartition(partition);
    request
        .getBatchBuilder()
        .getRecordsBuilder()
        .addRecords(maker.record(value, topic).setRecordId(recordId));
    call(
        ProducerServiceGrpc.getProduceMethod(),
        request.build(),
        answer -> {
          PartitionResult result = answer.getResults(0);
          begun.complete(sent ->
              result.getOutcome() == WriteOutcome.WRITE_OUTCOME_APPLIED
                  ? sent.applied(result.getFirstOffset())
                  : sent);
          got.accept(result);
        },
        problem -> failed.run());
  }

  static TopicPartition nameOf(PartitionId partition) {
    return TopicPartition.newBuilder()
        .setTopic(partition.topic())
        .setPartition(partition.partition())
        .build();
  }
}
