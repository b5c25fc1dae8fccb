// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.PartitionPoll;
import dev.almadia.internal.v1.PollPartitionsRequest;
import dev.almadia.internal.v1.PollPartitionsResponse;
import dev.almadia.internal.v1.SharedPollServiceGrpc;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Serves the calls of {@link SharedPolls} on the leader. Any thread; nothing blocks. */
public final class SharedPollHandler {
  private final BrokerContext broker;
  private final PollWaits waits;
  private final FetchHandler fetches;
  private final int responseBytes;

  public SharedPollHandler(PartitionReads reads, FetchHandler fetches) {
    this.broker = reads.leaders().broker();
    this.waits = new PollWaits(reads);
    this.fetches = fetches;
    this.responseBytes = reads.sharedPollLimits().responseBytes();
  }

  public ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(SharedPollServiceGrpc.getServiceDescriptor())
        .addMethod(
            SharedPollServiceGrpc.getPollPartitionsMethod(),
            ServerCalls.asyncUnaryCall(this::serve))
        .build();
  }

  private void serve(PollPartitionsRequest request, StreamObserver<PollPartitionsResponse> out) {
    CallContext call = CallContext.current().countedFor(request.getPrincipal());
    List<PollWaits.Tail> tails =
        request.getPollsList().stream().map(SharedPollHandler::tailOf).toList();
    Answers.sendWhenDone(
        out,
        waits.readWhenDue(tails, SharedPolls.WAIT_MS, call, () -> readDue(request, call)),
        reads -> reads.response.build(),
        sent -> sent.buffers.forEach(PooledBuffers::release));
  }

  private static PollWaits.Tail tailOf(PartitionPoll poll) {
    return new PollWaits.Tail(poll.getRaftGroupId(), poll.getFetch().getPosition().getOffset());
  }

  private CompletableFuture<Reads> readDue(PollPartitionsRequest request, CallContext call) {
    List<PartitionPoll> polls = request.getPollsList();
    CompletableFuture<Reads> last =
        CompletableFuture.completedFuture(new Reads(request.getAccessRevision()));
    for (int next = 0; next < polls.size(); next++) {
      int index = next;
      last = last.thenCompose(reads -> reads.maybeAdd(index, polls.get(index), call));
    }
    return last;
  }

  /** The reads of one call. One step at a time. */
  private final class Reads {
    private final PollPartitionsResponse.Builder response = PollPartitionsResponse.newBuilder();
    private final List<PooledBuffers> buffers = new ArrayList<>();
    private final long accessRevision;
    private long bytes;

    Reads(long accessRevision) {
      this.accessRevision = accessRevision;
    }

    CompletableFuture<Reads> maybeAdd(int index, PartitionPoll poll, CallContext call) {
      if (bytes >= responseBytes || call.context().isCancelled() || !waits.isDue(tailOf(poll))) {
        return CompletableFuture.completedFuture(this);
      }
      return Async.orElse(
              fetches.fetch(poll.getFetch(), call.about(poll.getTopicId())),
              PartitionReader.Fetched.NONE)
          .thenApply(fetched -> {
            boolean mayBeRevoked = broker.access().revision() > accessRevision;
            response.putReads(
                index, (mayBeRevoked ? PartitionReader.Fetched.NONE : fetched).response());
            buffers.add(fetched.buffers());
            bytes += fetched.heapBytes();
            return this;
          });
    }
  }
}
