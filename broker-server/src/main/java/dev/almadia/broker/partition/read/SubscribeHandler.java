// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.read;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.v1.Position;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.SubscribeRequest;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Subscribe: checks a request, resolves start and stop once, and runs the session. Any thread may
 * call; nothing blocks.
 */
public final class SubscribeHandler {

  private final PartitionReads reads;
  private final ResolveOffsetsHandler resolver;

  /** Sessions tick in their order of arrival, so that a simulation replays. */
  private final Queue<SubscribeSession> sessions = new ConcurrentLinkedQueue<>();

  public SubscribeHandler(PartitionReads reads) {
    this.reads = reads;
    this.resolver = reads.offsets();
  }

  /** Called a few times a second. */
  public void tick() {
    sessions.forEach(SubscribeSession::tick);
    sessions.removeIf(SubscribeSession::ended);
  }

  public int sessionCount() {
    return sessions.size();
  }

  /** Starts a subscription. Must be called in the gRPC handler. */
  public void subscribe(
      SubscribeRequest request,
      CallContext call,
      ServerCallStreamObserver<OpaqueSubscribeResponse> out) {
    SessionHolder holder = new SessionHolder();
    out.setOnCancelHandler(holder::cancelled);
    out.setOnReadyHandler(holder::ready);
    Decision<Ok> valid =
        ReadChecks.check(request).then(ok -> ReadChecks.check(SubscribeSession.specOf(request)));
    if (valid.isRefused()) {
      fail(out, valid.error());
      return;
    }
    Async.whenDone(
        reads
            .topics()
            .find(request.getTopic(), request.getPartitionsList(), call)
            .thenCompose(topic -> plan(request, topic, call.about(topic.topicId()))),
        plan -> {
          var session = new SubscribeSession(reads, request, plan, out);

          sessions.add(session);
          holder.session = session;
          if (holder.gone) {
            session.cancelled();
          } else {
            session.start();
          }
        },
        error -> fail(out, error));
  }

  private CompletableFuture<SubscribeSession.Plan> plan(
      SubscribeRequest request, TopicImage topic, CallContext call) {
    List<Integer> partitions = ResolveOffsetsHandler.partitions(topic, request.getPartitionsList());
    checkPartitions(request, topic, partitions).require();
    StreamMemory memory = new StreamMemory(reads.leaders().broker().memory(), call);
    memory.countPartitions(partitions.size()).require();
    return starts(request, partitions, call)
        .thenCompose(starts ->
            stops(request, partitions, call)
                .thenApply(stops -> new SubscribeSession.Plan(call, starts, stops, memory)));
  }

  private static Decision<Ok> checkPartitions(
      SubscribeRequest request, TopicImage topic, List<Integer> partitions) {
    int count = topic.partitions().size();
    for (int partition : partitions) {
      if (partition < 0 || partition >= count) {
        return Decision.refuse(Errors.partitionNotFound(topic.name(), partition, count));
      }
    }
    Position start = request.getStart();
    return start.hasOffset() && partitions.size() != 1
        ? ReadChecks.invalid(
            "start.offset", start.getOffset(), "is allowed only with a single partition")
        : ResolveOffsetsHandler.checkDistinct(partitions);
  }

  private CompletableFuture<List<ResolvedOffset>> starts(
      SubscribeRequest request, List<Integer> partitions, CallContext call) {
    Position start = request.getStart();
    List<Long> offsets =
        start.hasOffset() ? List.of(start.getOffset()) : request.getStartOffsetsList();
    if (offsets.isEmpty()) {
      return resolver.resolveAll(request.getTopic(), partitions, start, call);
    }
    // The first read checks the range of an explicit offset and learns the high watermark.
    List<ResolvedOffset> starts = new ArrayList<>();
    for (int i = 0; i < offsets.size(); i++) {
      starts.add(
          ResolvedOffset.newBuilder()
              .setPartition(partitions.get(i))
              .setOffset(offsets.get(i))
              .setHighWatermark(-1)
              .build());
    }
    return CompletableFuture.completedFuture(starts);
  }

  private CompletableFuture<List<Long>> stops(
      SubscribeRequest request, List<Integer> partitions, CallContext call) {
    if (request.getStopOffsetsCount() > 0) {
      return CompletableFuture.completedFuture(
          request.getStopOffsetsList().stream()
              .map(stop -> stop < 0 ? Long.MAX_VALUE : stop)
              .toList());
    }
    if (request.hasStop() && !request.getStop().hasOffset()) {
      return resolver
          .resolveAll(request.getTopic(), partitions, request.getStop(), call)
          .thenApply(stops -> stops.stream().map(ResolvedOffset::getOffset).toList());
    }
    long stop = request.hasStop() ? request.getStop().getOffset() : Long.MAX_VALUE;
    return CompletableFuture.completedFuture(Collections.nCopies(partitions.size(), stop));
  }

  private static void fail(
      ServerCallStreamObserver<OpaqueSubscribeResponse> out, BrokerError error) {
    Answers.quietly(() -> out.onError(Statuses.toException(error)));
  }

  /** Receives the transport's callbacks, which may come before the session exists. */
  private static final class SessionHolder {
    // Set once by the thread that ends the opening; read by the event loop.
    private volatile @Nullable SubscribeSession session;
    private volatile boolean gone;

    private void cancelled() {
      gone = true;
      SubscribeSession running = session;
      if (running != null) {
        running.cancelled();
      }
    }

    private void ready() {
      SubscribeSession running = session;
      if (running != null) {
        running.ready();
      }
    }
  }
}
