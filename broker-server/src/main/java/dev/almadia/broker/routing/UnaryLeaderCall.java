// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.TopicImage;
import dev.almadia.broker.routing.core.Route;
import dev.almadia.broker.transport.core.Hop;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.Forwarder;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LeaderCall} that forwards one request as it is, and returns the leader's response. One
 * thread sets it up, and starts it once.
 *
 * <p>Unless it {@link #serving serves} a call, it is this broker's own: it names no caller, and
 * nobody cancels it.
 *
 * @param <Q> the request
 * @param <R> the response
 */
public final class UnaryLeaderCall<Q, R> {
  private final BrokerContext broker;
  private final Forwarder forwarder;
  private final MethodDescriptor<Q, R> method;
  private final Q request;
  private final Forwarder.Effect effect;
  private Hop hop = Hop.PROXY;
  private Context context = Context.ROOT;
  private @Nullable Caller caller;
  private @Nullable Deadline deadline;
  private long forwardMs;
  private long topicId;
  private long raftGroupId = -1;
  private @Nullable Predicate<BrokerError> retryRule;

  public UnaryLeaderCall(
      BrokerContext broker,
      Forwarder forwarder,
      MethodDescriptor<Q, R> method,
      Q request,
      Forwarder.Effect effect) {
    this.broker = broker;
    this.forwarder = forwarder;
    this.method = method;
    this.request = request;
    this.effect = effect;
  }

  /** Takes the hop, the caller, the deadline and the cancellation of a client's call. */
  public UnaryLeaderCall<Q, R> serving(CallContext call) {
    context = call.context();
    caller = call.caller();
    deadline = call.deadline();
    return withHop(call.hop());
  }

  /** Each try needs the rights of this call, which cannot cancel it. */
  public UnaryLeaderCall<Q, R> withRightsOf(Context call) {
    context = call.fork();
    return this;
  }

  public UnaryLeaderCall<Q, R> withHop(Hop hop) {
    this.hop = hop;
    return this;
  }

  /** Gives each forwarded try this long, unless a client has set a deadline. */
  public UnaryLeaderCall<Q, R> forwardingFor(long forwardMs) {
    this.forwardMs = forwardMs;
    return this;
  }

  /** Has the leader refuse the call if a later topic has taken this one's name. */
  public UnaryLeaderCall<Q, R> about(TopicImage topic) {
    topicId = topic.topicId();
    return this;
  }

  /** Retries as soon as the local replica of this Raft group sees a new leader. */
  public UnaryLeaderCall<Q, R> watching(long raftGroupId) {
    this.raftGroupId = raftGroupId;
    return this;
  }

  /** Replaces {@link LeaderCall.Steps#isRetryable}, for local and forwarded tries alike. */
  public UnaryLeaderCall<Q, R> retryingIf(Predicate<BrokerError> retryRule) {
    this.retryRule = retryRule;
    return this;
  }

  /**
   * As {@link LeaderCall#start}.
   *
   * @param route is asked before each try
   * @param here runs the call if this broker leads
   */
  public CompletableFuture<R> start(
      RetryBudget budget, Supplier<Route> route, Function<Route.Local, CompletableFuture<R>> here) {
    return LeaderCall.start(
        broker,
        hop,
        context,
        budget,
        new LeaderCall.Steps<R>() {
          @Override
          public Route route() {
            return route.get();
          }

          @Override
          public CompletableFuture<R> runLocally(Route.Local leader) {
            return here.apply(leader);
          }

          @Override
          public CompletableFuture<R> forward(int brokerId) {
            return forwarder.unary(
                new Forwarder.Destination(brokerId, topicId, caller),
                method,
                request,
                effect,
                deadline == null && forwardMs > 0 ? broker.deadlineAfter(forwardMs) : deadline);
          }

          @Override
          public boolean isRetryable(BrokerError error, boolean wasForwarded) {
            return retryRule == null
                ? LeaderCall.Steps.super.isRetryable(error, wasForwarded)
                : retryRule.test(error);
          }

          @Override
          public long raftGroupId() {
            return raftGroupId;
          }
        });
  }
}
