// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.internal.v1.OpaqueFetchResponse;
import dev.almadia.v1.FetchRequest;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Handles Fetch with a {@link PartitionReader} that reads once. Any thread; nothing blocks. */
public final class FetchHandler {
  private final PartitionReads reads;
  private final BrokerContext broker;
  private final ReadCursor cursors = new ReadCursor.Shared();

  /** The contexts of long polls in progress, in arrival order. */
  private final Map<Long, Context.CancellableContext> waits = new ConcurrentSkipListMap<>();

  private final AtomicLong lastWait = new AtomicLong();

  public FetchHandler(PartitionReads reads) {
    this.reads = reads;
    this.broker = reads.leaders().broker();
  }

  /** Serves a fetch. Every transport has copied a message when its onNext returns. */
  public void serve(FetchRequest request, StreamObserver<OpaqueFetchResponse> out) {
    CompletableFuture<PartitionReader.Fetched> read = fetch(request, CallContext.current());
    Answers.sendWhenDone(
        out, read, PartitionReader.Fetched::response, sent -> sent.buffers().release());
  }

  /** During shutdown a long poll returns at once, as if its wait had expired. */
  public CompletableFuture<PartitionReader.Fetched> fetch(FetchRequest request, CallContext call) {
    Decision<Ok> valid = ReadChecks.check(request);
    if (valid.isRefused()) {
      return Async.refused(valid.error());
    }
    // A wait for min_offset is not cut short, because that would wrongly refuse the fetch.
    if (request.getMaxWaitMs() <= 0 || request.hasMinOffset()) {
      return read(request, call);
    }
    return untilShutdown(
        call,
        wait ->
            Async.watched(read(request, wait))
                .exceptionallyCompose(thrown ->
                    wait.context().isCancelled() && !call.context().isCancelled()
                        ? read(request.toBuilder().clearMaxWaitMs().build(), call)
                        : CompletableFuture.failedFuture(thrown)));
  }

  /** Runs a long poll in a context of its own, which the broker's shutdown cancels. */
  <T> CompletableFuture<T> untilShutdown(
      CallContext call, Function<CallContext, CompletableFuture<T>> poll) {
    Context.CancellableContext wait = call.context().withCancellation();
    long number = lastWait.incrementAndGet();
    waits.put(number, wait);
    return poll.apply(call.in(wait))
        .whenComplete((answer, thrown) -> {
          waits.remove(number);
          wait.cancel(null);
        });
  }

  /** Called a few times a second. */
  public void tick() {
    if (broker.isShuttingDown()) {
      waits.values().forEach(wait -> wait.cancel(null));
    }
  }

  private CompletableFuture<PartitionReader.Fetched> read(FetchRequest request, CallContext call) {
    var limits =
        new PartitionReader.Limits(
            request.getMaxRecords(), request.getMaxBytes(), request.getMaxWaitMs());
    return new PartitionReader(reads, request, cursors).read(limits, call);
  }
}
