// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.partition.log.PooledBuffers;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.partition.read.PartitionReads;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.ChildContexts;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.ReadPool;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.DataMethods;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.FetchKafkaRequest;
import dev.almadia.internal.v1.FetchKafkaResponse;
import dev.almadia.internal.v1.KafkaFileRange;
import dev.almadia.internal.v1.KafkaReadResult;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Reads partitions as Kafka batches. Any thread; nothing blocks.
 *
 * <p>A proxy splits a fetch by leader. It first asks all leaders without waiting. If that gives too
 * little, all leaders wait, and the first answer ends the others.
 */
public final class KafkaFetches {
  /** Leaves room in a message between brokers for an oversized first batch and the other fields. */
  private static final int FORWARDED_BYTES_MAX = 8 << 20;

  private static final long FORWARD_MARGIN_MS = 5_000;

  private final PartitionReads reads;
  private final Leaders leaders;
  private final BrokerContext broker;
  private final ReadCursor cursors = new ReadCursor.Shared();
  private final CheckedPieces checked;

  public KafkaFetches(PartitionReads reads) {
    this.reads = reads;
    this.leaders = reads.leaders();
    this.broker = leaders.broker();
    this.checked =
        new CheckedPieces(broker::nanoTime, CheckedPieces.memoryBytes(), PageCache::holds);
  }

  /**
   * Returns one result per partition, in order.
   *
   * @param executor reads from the tail cache after a wait; the thread that sends the response
   *     saves a hop
   */
  public CompletableFuture<List<KafkaReadResult>> fetch(
      FetchKafkaRequest request, FetchMemory memory, CallContext call, Executor executor) {
    ReadPool pool = broker.readPool().of(call.caller());
    if (!request.getRack().isEmpty()) {
      return new RackReads(reads)
          .plan(request)
          .thenCompose(plan ->
              new LocalKafkaFetch(
                      new LocalKafkaFetch.Parts(reads, cursors, checked, executor, pool, plan),
                      request,
                      memory,
                      call.context())
                  .startOnExecutor());
    }
    var parts =
        new LocalKafkaFetch.Parts(reads, cursors, checked, executor, pool, RackReads.Plan.NONE);
    return call.hop() == Hop.PROXY && request.getReadsCount() > 0
        ? new ProxiedFetch(request, memory, parts).start(call.context())
        : new LocalKafkaFetch(parts, request, memory, call.context()).start();
  }

  /** Serves a proxy's fetch. Every transport has copied a message when its onNext returns. */
  public void fetchHere(FetchKafkaRequest request, StreamObserver<FetchKafkaResponse> out) {
    ForwardedMemory memory = new ForwardedMemory();
    Answers.sendWhenDone(
        out,
        fetch(request, memory, CallContext.current(), broker.readPool().executor()),
        results -> FetchKafkaResponse.newBuilder().addAllResults(results).build(),
        sent -> memory.buffers().forEach(PooledBuffers::release));
  }

  /** The size of the records in these results. */
  public static long bytesOf(List<KafkaReadResult> results) {
    long bytes = 0;
    for (KafkaReadResult result : results) {
      for (ByteString piece : result.getPiecesList()) {
        bytes += piece.size();
      }
      for (KafkaFileRange range : result.getRangesList()) {
        bytes += range.getBytes();
      }
    }
    return bytes;
  }

  static KafkaReadResult failure(BrokerError error) {
    return KafkaReadResult.newBuilder().setFailure(Failures.of(error)).build();
  }

  /** One leader's results, their positions in the request, and the memory that they lie in. */
  private record Answer(
      List<Integer> items, List<KafkaReadResult> results, List<PooledBuffers> buffers) {}

  /** One fetch of a proxy. One step at a time. */
  private final class ProxiedFetch {
    private final FetchKafkaRequest request;
    private final FetchMemory memory;
    private final LocalKafkaFetch.Parts parts;

    /** Positions in the request by leader. Partitions without a leader wait on this broker. */
    private final Map<Integer, List<Integer>> byLeader = new TreeMap<>();

    private final List<KafkaReadResult> results;
    private final List<PooledBuffers> buffers = new ArrayList<>();

    private ProxiedFetch(
        FetchKafkaRequest request, FetchMemory memory, LocalKafkaFetch.Parts parts) {
      this.request = request;
      this.memory = memory;
      this.parts = parts;
      this.results =
          new ArrayList<>(
              Collections.nCopies(request.getReadsCount(), KafkaReadResult.getDefaultInstance()));
      for (int item = 0; item < request.getReadsCount(); item++) {
        Route route = leaders.route(request.getReads(item).getGroupId(), Hop.PROXY);
        int leader =
            route instanceof Route.Forward forward ? forward.brokerId() : broker.brokerId();
        byLeader.computeIfAbsent(leader, id -> new ArrayList<>()).add(item);
      }
    }

    private CompletableFuture<List<KafkaReadResult>> start(Context context) {
      if (byLeader.keySet().equals(Set.of(broker.brokerId()))) {
        return new LocalKafkaFetch(parts, request, memory, context).start();
      }
      return askAllNow(context)
          .thenCompose(all -> {
            long bytes = bytesOf(all);
            if (bytes >= request.getMinBytes()
                || request.getMaxWaitMs() <= 0
                || all.stream().anyMatch(KafkaReadResult::hasFailure)) {
              return CompletableFuture.completedFuture(all);
            }
            // A waiting fetch holds no records, so those that were too few are read again.
            results.replaceAll(result -> result.toBuilder().clearPieces().clearAborted().build());
            buffers.forEach(PooledBuffers::release);
            buffers.clear();
            return bytes == 0
                ? awaitFirst(context)
                : awaitFirst(context).thenCompose(_ -> askAllNow(context));
          })
          .thenApply(all -> {
            memory.own(buffers);
            return all;
          });
    }

    private CompletableFuture<List<KafkaReadResult>> askAllNow(Context context) {
      return Async.all(askAll(0, memory.reserve(request.getMaxBytes()), context))
          .thenApply(this::merge);
    }

    private CompletableFuture<List<KafkaReadResult>> awaitFirst(Context context) {
      Context.CancellableContext waits = ChildContexts.of(context, broker.timers());
      CompletableFuture<Answer> first = new CompletableFuture<>();
      int _ = memory.reserve(0);
      askAll(request.getMaxWaitMs(), Math.min(request.getMaxBytes(), memory.floorBytes()), waits)
          .forEach(one -> Async.whenDone(one, (answer, thrown) -> first.complete(answer)));
      return first.thenApply(answer -> {
        waits.close();
        return merge(List.of(answer));
      });
    }

    private List<KafkaReadResult> merge(List<Answer> answers) {
      for (Answer answer : answers) {
        buffers.addAll(answer.buffers());
        for (int i = 0; i < answer.items().size(); i++) {
          results.set(answer.items().get(i), answer.results().get(i));
        }
      }
      return results;
    }

    /** Each leader gets an equal share of the bytes. The futures never fail. */
    private List<CompletableFuture<Answer>> askAll(int waitMs, int bytesMax, Context context) {
      List<CompletableFuture<Answer>> answers = new ArrayList<>();
      byLeader.forEach((leader, items) -> {
        FetchKafkaRequest part =
            FetchKafkaRequest.newBuilder()
                .addAllReads(items.stream().map(request::getReads).toList())
                .setMinBytes(-Math.floorDiv(-request.getMinBytes(), byLeader.size()))
                .setMaxBytes(Math.min(FORWARDED_BYTES_MAX, bytesMax / byLeader.size()))
                .setMaxWaitMs(waitMs)
                .setReadCommitted(request.getReadCommitted())
                .build();
        answers.add(
            ask(leader, items, part, context)
                .exceptionally(thrown ->
                    new Answer(
                        items,
                        Collections.nCopies(items.size(), failure(Async.errorOf(thrown))),
                        List.of())));
      });
      return answers;
    }

    private CompletableFuture<Answer> ask(
        int leader, List<Integer> items, FetchKafkaRequest part, Context context) {
      if (leader == broker.brokerId()) {
        ForwardedMemory local = new ForwardedMemory();
        return new LocalKafkaFetch(parts, part, local, context)
            .start()
            .thenApply(told -> new Answer(items, told, local.buffers()));
      }
      PooledBuffers buffers = reads.partitions().newBuffers();
      Context before = context.attach();
      try {
        return leaders
            .forwarder()
            .unary(
                Forwarder.Destination.of(leader),
                DataMethods.readingInto(DataMethods.FETCH_KAFKA, buffers::take),
                part,
                Forwarder.Effect.READ,
                broker.deadlineAfter(part.getMaxWaitMs() + FORWARD_MARGIN_MS))
            .thenApply(told -> new Answer(items, told.getResultsList(), List.of(buffers)));
      } finally {
        context.detach(before);
      }
    }
  }
}
