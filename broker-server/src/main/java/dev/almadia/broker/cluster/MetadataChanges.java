// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.ImageWaits;
import dev.almadia.broker.routing.LeaderCall;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.routing.core.Router;
import dev.almadia.broker.security.CallRights;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.AwaitAccessRequest;
import dev.almadia.internal.v1.BrokerAccessServiceGrpc;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ErrorReason;
import io.grpc.Context;
import io.grpc.Deadline;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs calls that change metadata on the metadata leader, which may be another broker. While there
 * is no leader and nothing was applied, it retries within the call. A client therefore sees an
 * election as a pause, not as an error. Any thread; nothing blocks.
 */
public final class MetadataChanges {
  private static final long BUDGET_MS = 5000;
  private static final long PROPAGATION_MS = 1_000;

  /**
   * About a second of retries. An outdated plan of moves fails like a race, and must not wait long.
   */
  private static final int REMAKES_MAX = 12;

  private static final Set<ErrorReason> NOT_FOUND =
      Set.of(
          ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND,
          ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND,
          ErrorReason.ERROR_REASON_QUEUE_NOT_FOUND,
          ErrorReason.ERROR_REASON_BROKER_NOT_FOUND,
          ErrorReason.ERROR_REASON_OPERATION_NOT_FOUND);

  private final ControlContext context;
  private final Router router;
  private final Forwarder forwarder;
  private final ImageWaits imageWaits;

  public MetadataChanges(ControlParts parts) {
    this.context = parts.context();
    this.router = parts.router();
    this.forwarder = parts.forwarder();
    this.imageWaits = parts.imageWaits();
  }

  /** Starts the change. Call it on the thread of the call's handler. */
  public <Q, R> CompletableFuture<R> start(MetadataChange<Q, R> change) {
    CallContext call = CallContext.current();
    return LeaderCall.start(
        context,
        call.hop(),
        // Later tries are made for the same caller, whether it still waits or not.
        Context.current().fork(),
        RetryBudget.of(context, Context.current().getDeadline(), BUDGET_MS),
        new Steps<>(change, call));
  }

  /**
   * Completes when the other brokers have this broker's metadata, or after a second. Never fails.
   */
  public CompletableFuture<?> awaitPropagation() {
    MetadataImage image = context.image();
    AwaitAccessRequest request =
        AwaitAccessRequest.newBuilder().setRevision(image.revision()).build();
    return Async.all(
        image.brokers().keySet().stream()
            .filter(id -> id != context.brokerId() && context.isReachable(id))
            .map(id ->
                Async.watched(
                        forwarder.unary(
                            Forwarder.Destination.of(id),
                            BrokerAccessServiceGrpc.getAwaitAccessMethod(),
                            request,
                            Forwarder.Effect.READ,
                            context.deadlineAfter(PROPAGATION_MS)))
                    .handle((answer, thrown) -> id))
            .toList());
  }

  /**
   * Holds back the response to a change until the client's broker shows it. The change is made, so
   * a wait that fails is no error.
   */
  public <R> CompletableFuture<R> whenCaughtUp(R answer, CallContext call) {
    return call.hop() == Hop.FORWARDED
        ? CompletableFuture.completedFuture(answer)
        : Async.decided(context.metadataBarrier(call.deadline())).thenApply(passed -> answer);
  }

  private final class Steps<Q, R> implements LeaderCall.Steps<R> {
    private final MetadataChange<Q, R> change;
    private final Hop hop;
    private final Caller caller;
    private final Context call;
    private final @Nullable Deadline deadline;
    private int remakes;

    Steps(MetadataChange<Q, R> change, CallContext call) {
      this.change = change;
      this.hop = call.hop();
      this.caller = call.caller();
      this.call = call.context();
      this.deadline = call.deadline();
    }

    @Override
    public Route route() {
      return router.routeMetadata(hop);
    }

    @Override
    public long raftGroupId() {
      return MetadataImage.METADATA_GROUP;
    }

    @Override
    public CompletableFuture<R> runLocally(Route.Local leader) {
      if (change.validateOnly()) {
        // A leader that has unknowingly lost its majority would see stale metadata.
        return LeaderReads.read(context, MetadataImage.METADATA_GROUP, view -> view)
            .thenApplyAsync(_ -> validated(), Async.timer(context));
      }
      MetadataCommand command;
      try {
        command = plan();
      } catch (BrokerException e) {
        if (!NOT_FOUND.contains(e.error().reason())) {
          throw e;
        }
        // A successor may have created it, while this broker still believes that it leads.
        return context.metadataBarrier(deadline).thenCompose(passed -> propose(plan()));
      }
      return propose(command);
    }

    private MetadataCommand plan() {
      return change.command().apply(context.image()).value();
    }

    private CompletableFuture<R> propose(MetadataCommand command) {
      CallRights.check(call).require();
      return context
          .metadataShares()
          .propose(context.image(), command, mayFill())
          .thenApply(result -> {
            result.outcome().require();
            return change.answer().of(result.image(), command, result.index());
          });
    }

    private R validated() {
      MetadataImage image = context.image();
      MetadataCommand command = change.command().apply(image).value();
      context.metadataShares().validate(image, command, mayFill()).require();
      return change.answer().of(image, command, 0);
    }

    private boolean mayFill() {
      return context.access().isOff()
          || caller.principal().isEmpty()
          || context.access().isAdmin(caller);
    }

    @Override
    public CompletableFuture<R> forward(int brokerId) {
      return forwarder
          .unary(
              Forwarder.Destination.of(brokerId).onBehalfOf(caller),
              change.method(),
              change.request(),
              change.validateOnly() ? Forwarder.Effect.READ : Forwarder.Effect.WRITE,
              deadline)
          .thenCompose(this::whenVisible);
    }

    /**
     * Waits for the local image, so that a client can use a new topic through this broker at once.
     * The change is made, so a wait that fails is no error.
     */
    private CompletableFuture<R> whenVisible(R answer) {
      return change.validateOnly()
          ? CompletableFuture.completedFuture(answer)
          : Async.watched(imageWaits.until(image -> change.isVisible().test(image, answer)))
              .handle((_, thrown) -> answer);
    }

    /**
     * All brokers share the metadata, so a missing topic is not retried: no other leader would find
     * it.
     */
    @Override
    public boolean isRetryable(BrokerError error, boolean wasForwarded) {
      return error.reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH
          ? change.remakeOnRace() && remakes++ < REMAKES_MAX
          : Retryable.is(error);
    }
  }
}
