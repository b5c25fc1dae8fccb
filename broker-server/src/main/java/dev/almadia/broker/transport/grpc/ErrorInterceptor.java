// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metrics.Defects;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.function.Function;

/**
 * Converts failures of parsers, interceptors and handlers into statuses, and refuses public calls
 * while the broker may not serve them. An invalid request is reported only to its sender. An
 * unexpected exception becomes INTERNAL with an incident id. Its stack trace goes to the log,
 * rate-limited, and never to a client.
 */
final class ErrorInterceptor implements ServerInterceptor {
  static final String PUBLIC_API = "almadia.v1.";

  private final Function<String, Decision<Ok>> admission;

  /**
   * Creates the interceptor.
   *
   * @param admission checks whether a method of the public API may be called now
   */
  ErrorInterceptor(Function<String, Decision<Ok>> admission) {
    this.admission = admission;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    MappingCall<Q, R> mapping = new MappingCall<>(call);
    ServerCall.Listener<Q> listener;
    try {
      String method = call.getMethodDescriptor().getFullMethodName();
      if (method.startsWith(PUBLIC_API)) {
        admission.apply(method).require();
      }
      listener = next.startCall(mapping, headers);
    } catch (Throwable e) {
      mapping.fail(e);
      return new ServerCall.Listener<>() {};
    }
    return new GuardedListener<>(listener, mapping);
  }

  private static final class MappingCall<Q, R> extends SimpleForwardingServerCall<Q, R> {

    private boolean closed;

    /** Whether the handler or an interceptor threw; it then gets no more events. */
    private boolean broken;

    MappingCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      closed = true;
      Throwable cause = status.getCause();
      if (cause == null || status.getCode() != Status.Code.UNKNOWN) {
        super.close(status, trailers);
        return;
      }
      StatusRuntimeException mapped = mapped(cause);
      Metadata details = mapped.getTrailers();
      super.close(mapped.getStatus(), details == null ? new Metadata() : details);
    }

    /** Ends the call because its handler threw. */
    void fail(Throwable thrown) {
      broken = true;
      if (closed) {
        Defects.current().report(name(), thrown);
        return;
      }
      close(Status.UNKNOWN.withCause(thrown), new Metadata());
    }

    private StatusRuntimeException mapped(Throwable cause) {
      BrokerError error = Statuses.errorOf(cause);
      if (error != null) {
        return Statuses.toException(error);
      }
      Throwable unwrapped = Statuses.unwrap(cause);
      if (broken && unwrapped.getCause() instanceof InvalidProtocolBufferException unreadable) {
        return Statuses.toException(notReadable(unreadable));
      }
      if (unwrapped instanceof StatusRuntimeException status) {
        return status;
      }
      return Statuses.toException(Defects.current().internalError(name(), unwrapped));
    }

    private BrokerError notReadable(InvalidProtocolBufferException why) {
      // The parser does not say which field it is.
      boolean isText = String.valueOf(why.getMessage()).contains("UTF-8");
      return Errors.invalid(
          "request",
          name(),
          isText
              ? "a name or another text in it is not valid UTF-8"
              : "it is not a valid request for this method: " + why.getMessage());
    }

    private String name() {
      return getMethodDescriptor().getFullMethodName();
    }
  }

  private static final class GuardedListener<Q, R> extends SimpleForwardingServerCallListener<Q> {
    private final MappingCall<Q, R> call;

    GuardedListener(ServerCall.Listener<Q> listener, MappingCall<Q, R> call) {
      super(listener);
      this.call = call;
    }

    @Override
    public void onMessage(Q message) {
      guarded(() -> super.onMessage(message));
    }

    @Override
    public void onHalfClose() {
      guarded(super::onHalfClose);
    }

    @Override
    public void onReady() {
      guarded(super::onReady);
    }

    @Override
    public void onCancel() {
      guarded(super::onCancel);
    }

    @Override
    public void onComplete() {
      Defects.guarded(call.name(), super::onComplete).run();
    }

    private void guarded(Runnable step) {
      if (call.broken) {
        return;
      }
      try {
        step.run();
      } catch (Throwable e) {
        call.fail(e);
      }
    }
  }
}
