// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server.gate;

import com.google.protobuf.Message;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import io.grpc.Context;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a client's unary call when its handler is about to run. A client cannot keep a revoked
 * right by delaying the end of its request.
 */
final class GuardedUnaryCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
  private final Permit permit;

  private final RevocableCall<Q, R> revocable;

  /** The calls that the gate checks periodically. */
  private final Set<RevocableCall<?, ?>> running;

  /** Set before the handler runs. */
  private @Nullable Message request;

  GuardedUnaryCall(ServerCall<Q, R> call, Permit permit, Set<RevocableCall<?, ?>> running) {
    super(call);
    this.permit = permit;
    this.running = running;
    revocable = new RevocableCall<>(this, permit.broker(), permit.rule());
  }

  Listener<Q> start(Context context, Metadata headers, ServerCallHandler<Q, R> next) {
    Listener<Q> handler = revocable.start(context, headers, next);
    return new SimpleForwardingServerCallListener<>(handler) {
      private @Nullable Message received;

      @Override
      public void onMessage(Q message) {
        // gRPC refuses a call with a second message.
        received = received == null ? (Message) message : received;
        super.onMessage(message);
      }

      @Override
      public void onHalfClose() {
        run(received, handler, context);
      }
    };
  }

  private void run(@Nullable Message received, Listener<Q> handler, Context context) {
    // A change that began with valid credentials is finished, because its client may not repeat it.
    Permit later = permit.rule().isRepeatable() ? permit : permit.withoutExpiry();
    Decision<Ok> verdict =
        revocable.admit(later.caller(), () -> (request == null ? permit : later).check(received));
    if (verdict.isRefused()) {
      Permit.refuse(revocable, verdict.error());
      return;
    }
    request = received;
    if (!permit.access().isOff()) {
      running.add(revocable);
      // The context ends with the call, however it ends.
      context.addListener(ended -> running.remove(revocable), Runnable::run);
    }
    try {
      handler.onHalfClose();
    } catch (BrokerException e) {
      revocable.close(Status.UNKNOWN.withCause(e), new Metadata());
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (request != null) {
      permit.auditIfChange(request, status, trailers, revocable);
    }
    permit.close(delegate(), status, trailers);
  }
}
