// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.workload.transaction;

import com.google.protobuf.ByteString;
import dev.almadia.simulation.workload.CallError;
import dev.almadia.simulation.workload.Caller;
import dev.almadia.v1.ProduceStreamOpen;
import dev.almadia.v1.ProduceStreamRequest;
import dev.almadia.v1.ProduceStreamResponse;
import dev.almadia.v1.ProducerServiceGrpc;
import io.grpc.Deadline;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A ProduceStream that sends its batches in one burst, so that the broker merges them. Some batches
 * are sent twice, and some also under another transaction, which is never committed with them.
 */
final class StagingStream implements StreamObserver<ProduceStreamResponse> {
  private static final long DEADLINE_MILLIS = 2_000;

  private final TransactionCaller caller;
  private final Runnable done;
  private final Map<Long, StagedWrite> sent = new TreeMap<>();
  private long batchId;

  StagingStream(TransactionCaller caller, Runnable done) {
    this.caller = caller;
    this.done = done;
  }

  /** Sends writes of one topic, and closes the stream. */
  void send(ByteString handle, List<StagedWrite> writes) {
    Caller plain = caller.caller();
    caller.shared().underWay++;
    Deadline deadline =
        Deadline.after(
            DEADLINE_MILLIS,
            TimeUnit.MILLISECONDS,
            caller.world().environment().ticker(plain.process()));
    StreamObserver<ProduceStreamRequest> out =
        ProducerServiceGrpc.newStub(plain.channel(plain.broker()))
            .withDeadline(deadline)
            .produceStream(this);
    out.onNext(
        ProduceStreamRequest.newBuilder()
            .setOpen(ProduceStreamOpen.newBuilder().setTopic(writes.get(0).topic.name()))
            .build());
    ByteString other = caller.shared().lastCommitted;
    for (StagedWrite write : writes) {
      for (int copies = caller.random().chance(0.2) ? 2 : 1; copies > 0; copies--) {
        out.onNext(next(write, handle));
        sent.put(batchId, write);
      }
      if (!other.isEmpty() && caller.random().chance(0.1)) {
        out.onNext(next(write, other));
      }
    }
    out.onCompleted();
  }

  private ProduceStreamRequest next(StagedWrite write, ByteString handle) {
    return ProduceStreamRequest.newBuilder()
        .setBatch(write.streamed(handle).setBatchId(++batchId))
        .build();
  }

  @Override
  public void onNext(ProduceStreamResponse message) {
    StagedWrite write = sent.get(message.getAck().getBatchId());
    if (write != null) {
      write.answered(message.getAck().getResultsList());
      caller.world().counts().addRead("stage in stream", !write.receipts().isEmpty());
    }
  }

  @Override
  public void onError(Throwable error) {
    caller
        .world()
        .responseChecks()
        .check("a staging ProduceStream", CallError.ofCall(error, true), true);
    onCompleted();
  }

  @Override
  public void onCompleted() {
    caller.shared().underWay--;
    done.run();
  }
}
