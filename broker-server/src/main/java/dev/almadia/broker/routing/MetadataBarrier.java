// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.CreateCoordinatorsRequest;
import dev.almadia.internal.v1.GetReplicasRequest;
import dev.almadia.internal.v1.GetReplicasResponse;
import dev.almadia.internal.v1.ReplicaReport;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.v1.ReplicaRole;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A linearizable read barrier for the local metadata: Raft's read index, on any broker. Any thread;
 * nothing blocks.
 *
 * <p>A round has three steps. The metadata leader confirms with a majority that it still leads. It
 * then names an index that covers all committed entries. This broker waits until it has applied
 * that index. A follower takes the first two steps with two calls that every released version
 * serves.
 */
public final class MetadataBarrier {
  /** Outlasts an election, as the retries of other calls do. */
  private static final long ROUND_MS = 5_000;

  /** Each waiting call holds its request in memory. */
  private static final int WAITERS_MAX = 10_000;

  /** Subtracted from the call's deadline, so that the refusal still arrives in time. */
  private static final long MARGIN_MS = 100;

  private static final long GROUP = MetadataImage.METADATA_GROUP;

  /** The leader answers this after a linearizable read, and changes nothing. */
  private static final CreateCoordinatorsRequest CONFIRM =
      CreateCoordinatorsRequest.newBuilder().setOnlyAsk(true).build();

  private static final GetReplicasRequest REPORT =
      GetReplicasRequest.newBuilder().addGroupIds(GROUP).build();

  enum Outcome {
    PASSED,
    FAILED,
    /** Too many callers wait for the next round. */
    FULL
  }

  private final BrokerContext broker;
  private final Router router;
  private final Forwarder forwarder;
  private final SharedBarrier<Outcome> rounds =
      new SharedBarrier<>(this::startRound, WAITERS_MAX, Outcome.FULL, Outcome.FAILED);

  public MetadataBarrier(BrokerContext broker, Router router, Forwarder forwarder) {
    this.broker = broker;
    this.router = router;
    this.forwarder = forwarder;
  }

  /** As {@link BrokerContext#metadataBarrier}. */
  public CompletableFuture<Ok> await(@Nullable Deadline deadline) {
    CompletableFuture<Outcome> outcome = rounds.await();
    if (deadline != null) {
      long leftMs = deadline.timeRemaining(TimeUnit.MILLISECONDS);
      outcome =
          Async.within(broker, outcome, Math.max(leftMs - MARGIN_MS, leftMs / 2), Outcome.FAILED);
    }
    return outcome.thenCompose(known ->
        switch (known) {
          case PASSED -> CompletableFuture.completedFuture(Ok.OK);
          case FAILED -> Async.refused(Retryable.metadataBehind());
          case FULL -> Async.refused(Errors.throttled("queue of unknown names", WAITERS_MAX));
        });
  }

  /** The round belongs to no call, so the end of the first caller does not cancel it. */
  private CompletableFuture<Outcome> startRound() {
    Deadline until = broker.deadlineAfter(ROUND_MS);
    RetryBudget budget = RetryBudget.of(broker, until, ROUND_MS);
    CompletableFuture<Outcome> outcome =
        Async.decided(
                LeaderCall.start(broker, Hop.PROXY, Context.ROOT, budget, new ReadIndex(until)))
            .thenCompose(index ->
                index.isRefused()
                    ? CompletableFuture.completedFuture(false)
                    : awaitApplied(index.value(), until))
            // The callers must not go on in the shard's thread.
            .thenApplyAsync(
                isApplied -> isApplied ? Outcome.PASSED : Outcome.FAILED, Async.timer(broker));
    return Async.waitAtMost(broker, outcome, ROUND_MS, Outcome.FAILED);
  }

  private CompletableFuture<Boolean> awaitApplied(long index, Deadline until) {
    CompletableFuture<Boolean> applied = new CompletableFuture<>();
    LongPoll.await(
        broker,
        GROUP,
        view -> view.appliedIndex() >= index,
        until,
        Context.ROOT,
        () -> {
          GroupView view = broker.raft().view(GROUP);
          applied.complete(view != null && view.appliedIndex() >= index);
        });
    return applied;
  }

  /** Finds an index that covers all entries that were committed before the first step. */
  private final class ReadIndex implements LeaderCall.Steps<Long> {
    private final Deadline until;

    ReadIndex(Deadline until) {
      this.until = until;
    }

    @Override
    public Route route() {
      return router.routeMetadata(Hop.PROXY);
    }

    @Override
    public long raftGroupId() {
      return GROUP;
    }

    @Override
    public CompletableFuture<Long> runLocally(Route.Local leader) {
      return LeaderReads.read(broker, GROUP, GroupView::appliedIndex);
    }

    @Override
    public CompletableFuture<Long> forward(int brokerId) {
      return ask(brokerId, BrokerServiceGrpc.getCreateCoordinatorsMethod(), CONFIRM)
          .thenCompose(confirmed -> ask(brokerId, BrokerServiceGrpc.getGetReplicasMethod(), REPORT))
          .thenCompose(this::indexOf);
    }

    private <Q, R> CompletableFuture<R> ask(
        int brokerId, MethodDescriptor<Q, R> method, Q request) {
      return broker.isReachable(brokerId)
          ? forwarder.unary(
              Forwarder.Destination.of(brokerId), method, request, Forwarder.Effect.READ, until)
          : Async.refused(LeaderReads.noLeader(broker, GROUP));
    }

    /**
     * The broker may have restarted since it confirmed, and only a leader's log has all committed
     * entries. The report may be one turn old, so its commit index could be too low.
     */
    private CompletableFuture<Long> indexOf(GetReplicasResponse reports) {
      for (ReplicaReport report : reports.getReplicasList()) {
        if (report.getRole() == ReplicaRole.REPLICA_ROLE_LEADER) {
          return CompletableFuture.completedFuture(report.getLastIndex());
        }
      }
      return Async.refused(LeaderReads.noLeader(broker, GROUP));
    }
  }
}
