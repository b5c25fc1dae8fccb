// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Failures;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.security.CallRights;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * A unary call whose right can end while its handler runs. Any thread.
 *
 * <p>{@link CallRights} stops the call's effects. This class withholds what a refused call has
 * read, and ends the call, which cancels its context. A change may have been applied before the
 * revocation, so its handler first gets time to tell the outcome.
 */
final class RevocableCall<Q, R> extends SimpleForwardingServerCall<Q, R> implements CallRights {
  private final BrokerContext broker;
  private final AccessRule rule;

  // Set before the handler runs, and read by its steps on any thread.
  private volatile CallRights rights = Decision::ok;

  // Guarded by this.
  private @Nullable Deadline drainUntil;
  private boolean isClosed;

  RevocableCall(ServerCall<Q, R> call, BrokerContext broker, AccessRule rule) {
    super(call);
    this.broker = broker;
    this.rule = rule;
  }

  Listener<Q> start(Context context, Metadata headers, ServerCallHandler<Q, R> next) {
    return Contexts.interceptCall(context.withValue(KEY, this), this, headers, next);
  }

  /** Checks the request now, and again whenever the result may have changed. */
  Decision<Ok> admit(Caller caller, CallRights check) {
    rights = broker.access().follow(caller, check);
    return check.check();
  }

  @Override
  public Decision<Ok> check() {
    Decision<Ok> verdict = rights.check();
    return verdict.isRefused() ? Decision.refuse(midway(verdict.error())) : verdict;
  }

  private BrokerError midway(BrokerError refusal) {
    if (rule.isManagement()) {
      // Such a call can have several steps, and the earlier ones stay applied.
      return refusal.with(Failures.OUTCOME, "UNKNOWN");
    }
    // The client may have newer credentials by now. If not, its next call gets a final refusal.
    return rule.isRepeatable() && Failures.codeOf(refusal) == Status.Code.UNAUTHENTICATED.value()
        ? refusal.with(Failures.RETRY_CLASS, "BACKOFF")
        : refusal;
  }

  /** Ends the call if it is refused, and its handler has had its time. */
  synchronized void tick() {
    Decision<Ok> verdict = isClosed ? Decision.ok() : check();
    if (verdict.isRefused() && isDrained()) {
      BrokerError error = verdict.error();
      Permit.refuse(this, rule.isReadOnly() ? error : error.with(Failures.OUTCOME, "UNKNOWN"));
    }
  }

  private boolean isDrained() {
    if (drainUntil == null) {
      drainUntil = broker.deadlineAfter(GuardedStream.DRAIN_MS);
    }
    return rule.isReadOnly() || rule.isLongPoll() || drainUntil.isExpired();
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!isClosed) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(R response) {
    if (rule.isReadOnly()) {
      tick();
    }
    if (!isClosed) {
      super.sendMessage(response);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!isClosed) {
      isClosed = true;
      super.close(status, trailers);
    }
  }
}
