// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster;

import dev.almadia.broker.routing.RetryBudget;
import dev.almadia.broker.routing.Retryable;
import dev.almadia.broker.routing.UnaryLeaderCall;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * A call of many steps that runs on the metadata leader. Any thread; nothing blocks.
 *
 * @param limitMs how long another broker may take if the caller has set no deadline
 */
public record MetadataLeaderCall<Q, R>(
    ControlParts parts, MethodDescriptor<Q, R> method, long limitMs) {
  private static final long ROUTE_MS = 5_000;

  /** Runs the steps if this broker leads, and otherwise forwards the request. */
  public CompletableFuture<R> start(
      CallContext call, Q request, Forwarder.Effect effect, Supplier<CompletableFuture<R>> steps) {
    return new UnaryLeaderCall<>(parts.context(), parts.forwarder(), method, request, effect)
        .serving(call)
        .forwardingFor(limitMs)
        // The leader's "not found" is a fact, because no broker knows more than it does.
        .retryingIf(Retryable::is)
        .start(
            RetryBudget.of(parts.context(), call.deadline(), ROUTE_MS),
            () -> parts.router().routeMetadata(call.hop()),
            leader -> steps.get())
        .thenCompose(answer ->
            effect == Forwarder.Effect.READ
                ? CompletableFuture.completedFuture(answer)
                : new MetadataChanges(parts).whenCaughtUp(answer, call));
  }

  public Deadline deadlineOf(CallContext call) {
    return call.deadline() == null ? parts.context().deadlineAfter(limitMs) : call.deadline();
  }
}
