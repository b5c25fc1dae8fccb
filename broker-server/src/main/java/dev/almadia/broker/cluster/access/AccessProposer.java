// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.access;

import dev.almadia.broker.cluster.ControlContext;
import dev.almadia.broker.cluster.ControlParts;
import dev.almadia.broker.cluster.core.access.Administrators;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.LeaderReads;
import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.Turns;
import dev.almadia.broker.routing.UnaryLeaderCall;
import dev.almadia.broker.transport.grpc.Answers;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import dev.almadia.internal.v1.ChangeAccess;
import dev.almadia.internal.v1.MetadataCommand;
import dev.almadia.v1.ErrorReason;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Makes changes of access on the metadata leader, which may be another broker. Any thread; nothing
 * blocks.
 *
 * <p>The leader plans and commits one change at a time. Each command names the revision that it was
 * planned on, so the limits and the lockout check hold exactly. A request that changes nothing
 * writes no entry: deployment tools repeat their grants, and the metadata log is never trimmed.
 * Either way the response waits for the other brokers, so a retry after an unknown outcome gives
 * the same guarantee as a first call.
 */
final class AccessProposer {
  private static final long RETRY_MS = 5_000;
  private static final int WAITING_MAX = 256;

  private final ControlParts parts;
  private final ControlContext context;
  private final Administrators admins;
  private final BrokerAccessCalls brokers;
  private final Turns turns;

  /** Validates a request against the leader's image, and creates its command. */
  @FunctionalInterface
  interface Plan {
    CompletableFuture<Decision<ChangeAccess>> on(MetadataImage image);

    /** A plan that needs only the access image. */
    static Plan of(Function<AccessImage, Decision<ChangeAccess>> plan) {
      return image -> CompletableFuture.completedFuture(plan.apply(image.access()));
    }
  }

  /**
   * The result of a change.
   *
   * @param unconfirmed the brokers that may still use the old rights
   */
  record Outcome(AccessImage before, AccessImage after, List<Integer> unconfirmed) {
    boolean isChanged() {
      return after.revision() != before.revision();
    }
  }

  AccessProposer(ControlParts parts, Administrators admins, BrokerAccessCalls brokers) {
    this.parts = parts;
    this.context = parts.context();
    this.admins = admins;
    this.brokers = brokers;
    this.turns = new Turns("queue of access changes", Async.timer(context), 1, WAITING_MAX);
  }

  /** Serves a call that changes access. Call it on the thread of the call's handler. */
  <Q, R> void serve(
      MethodDescriptor<Q, R> method,
      Q request,
      StreamObserver<R> out,
      Plan plan,
      Function<Outcome, R> answer) {
    CallContext call = CallContext.current();
    String name = method.getFullMethodName();
    Answers.sendWhenDone(
        out,
        new UnaryLeaderCall<>(context, parts.forwarder(), method, request, Forwarder.Effect.WRITE)
            .serving(call)
            .watching(MetadataImage.METADATA_GROUP)
            .retryingIf(AccessProposer::isRetryable)
            .start(
                RetryBudget.of(context, call.deadline(), RETRY_MS),
                () -> parts.router().routeMetadata(call.hop()),
                leader -> runHere(call.caller(), name, plan).thenApply(answer)));
  }

  private static boolean isRetryable(BrokerError error) {
    return error.reason() == ErrorReason.ERROR_REASON_ETAG_MISMATCH || Retryable.is(error);
  }

  private CompletableFuture<Outcome> runHere(Caller caller, String method, Plan plan) {
    return Async.ifAccepted(
            admins.checkCaller(context.image(), caller, method),
            ok ->
                turns.run(
                    () -> currentImage().thenCompose(image -> change(image, caller, method, plan))))
        .thenCompose(this::spread);
  }

  /**
   * Confirms the leadership, and leaves the shard thread. A deposed leader could otherwise report
   * that there is nothing to revoke.
   */
  private CompletableFuture<MetadataImage> currentImage() {
    return LeaderReads.read(context, MetadataImage.METADATA_GROUP, view -> view)
        .thenApplyAsync(view -> context.image(), Async.timer(context));
  }

  private CompletableFuture<Outcome> change(
      MetadataImage image, Caller caller, String method, Plan plan) {
    AccessImage before = image.access();
    return Async.ifAccepted(admins.checkCaller(image, caller, method), ok -> plan.on(image))
        .thenApply(planned -> admins.checkNoLockout(before, caller, planned.value()).value())
        .thenCompose(change -> commit(before, change))
        .thenApply(after -> new Outcome(before, after, List.of()));
  }

  private CompletableFuture<AccessImage> commit(AccessImage before, ChangeAccess change) {
    if (change.equals(ChangeAccess.getDefaultInstance())) {
      return CompletableFuture.completedFuture(before);
    }
    MetadataCommand command =
        MetadataCommand.newBuilder()
            .setTimeMs(context.wallMillis())
            .setChangeAccess(change.toBuilder().setExpectedRevision(before.revision()))
            .build();
    // The result's own image may include later commands.
    return context
        .proposeMetadata(command)
        .thenApply(
            result -> result.outcome().map(ok -> before.apply(result.index(), change)).value());
  }

  private CompletableFuture<Outcome> spread(Outcome committed) {
    return brokers
        .awaitEverywhere(committed.after().revision())
        .thenApply(unconfirmed -> new Outcome(committed.before(), committed.after(), unconfirmed));
  }
}
