// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import com.google.common.collect.Lists;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.routing.LeaderFanOut;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.Leaders;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.CallLaneRequest;
import dev.almadia.internal.v1.CallLaneResponse;
import dev.almadia.internal.v1.LaneName;
import dev.almadia.internal.v1.QueueLaneServiceGrpc;
import dev.almadia.internal.v1.ReportLanesRequest;
import dev.almadia.internal.v1.ReportLanesResponse;
import io.grpc.Context;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Calls the lanes of queues, here or on another broker. Any thread; nothing blocks. */
final class LaneCalls {
  /** A lane may wait 10 s for the object store. */
  private static final long FORWARD_MS = 15_000;

  /** The least time that a broker gets for a report. */
  private static final long REPORT_MS = 3_000;

  /** Each lane repeats its group's name, and all must fit into one message. */
  private static final int REPORT_LANES_MAX = 5_000;

  private final Leaders leaders;
  private final BrokerContext broker;
  private final LocalLanes local;

  LaneCalls(Leaders leaders, LocalLanes local) {
    this.leaders = leaders;
    this.broker = leaders.broker();
    this.local = local;
  }

  /**
   * Calls one lane. The client's cancellation does not end the call, so that granted leases can be
   * returned.
   *
   * @param isRetryable gets the error of each try that reached or may have reached a lane
   */
  CompletableFuture<CallLaneResponse> call(
      CallLaneRequest request, RetryBudget budget, Predicate<BrokerError> isRetryable) {
    return call(request, budget, isRetryable, Context.ROOT);
  }

  /** The same for a change, of which each try needs the rights of the client's call. */
  CompletableFuture<CallLaneResponse> call(
      CallLaneRequest request,
      RetryBudget budget,
      Predicate<BrokerError> isRetryable,
      Context client) {
    long raftGroupId = request.getLane().getRaftGroupId();
    Forwarder.Effect effect = request.hasWatchMs() ? Forwarder.Effect.READ : Forwarder.Effect.WRITE;
    return leaders
        .unary(QueueLaneServiceGrpc.getCallLaneMethod(), request, effect)
        .forwardingFor(FORWARD_MS)
        .watching(raftGroupId)
        .retryingIf(isRetryable)
        .withRightsOf(client)
        .start(budget, () -> leaders.route(raftGroupId, Hop.PROXY), leader -> local.call(request));
  }

  /** Asks many lanes, with one call to each broker. The future never fails. */
  CompletableFuture<List<Decision<CallLaneResponse>>> report(
      List<LaneName> lanes, boolean withStats, CallContext call, long budgetMs) {
    var asker =
        new LeaderFanOut.Asker(
            broker, Hop.PROXY, call.context(), RetryBudget.of(broker, call.deadline(), budgetMs));
    return LeaderFanOut.start(
        asker,
        lanes.size(),
        new LeaderFanOut.Steps<>() {
          @Override
          public Route route(int item) {
            return leaders.route(lanes.get(item).getRaftGroupId(), Hop.PROXY);
          }

          @Override
          public CompletableFuture<List<Decision<CallLaneResponse>>> runLocally(
              List<Integer> items) {
            return local.report(requestOf(items)).thenApply(LaneCalls::decisionsOf);
          }

          @Override
          public CompletableFuture<List<Decision<CallLaneResponse>>> forward(
              int brokerId, List<Integer> items) {
            return Async.all(
                    Lists.partition(items, REPORT_LANES_MAX).stream()
                        .map(some -> forwardSome(brokerId, some))
                        .toList())
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
          }

          private CompletableFuture<List<Decision<CallLaneResponse>>> forwardSome(
              int brokerId, List<Integer> items) {
            return leaders
                .forwarder()
                .unary(
                    Forwarder.Destination.of(brokerId),
                    QueueLaneServiceGrpc.getReportLanesMethod(),
                    requestOf(items),
                    Forwarder.Effect.READ,
                    broker.deadlineAfter(REPORT_MS + items.size()))
                .thenApply(LaneCalls::decisionsOf);
          }

          private ReportLanesRequest requestOf(List<Integer> items) {
            return ReportLanesRequest.newBuilder()
                .addAllLanes(Lists.transform(items, lanes::get))
                .setWithStats(withStats)
                .build();
          }

          @Override
          public boolean isRetryable(BrokerError error, boolean wasForwarded) {
            return Retryable.isForRepeatable(error);
          }

          @Override
          public BrokerError noAnswer(int item) {
            return LeaderReads.noLeader(broker, lanes.get(item).getRaftGroupId());
          }
        });
  }

  private static List<Decision<CallLaneResponse>> decisionsOf(ReportLanesResponse answer) {
    return answer.getLanesList().stream()
        .map(lane ->
            lane.getReport().hasFailure()
                ? Decision.<CallLaneResponse>refuse(Failures.errorOf(lane.getReport().getFailure()))
                : Decision.accept(lane))
        .toList();
  }
}
