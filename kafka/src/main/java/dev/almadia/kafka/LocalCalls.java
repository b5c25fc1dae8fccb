// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.routing.ChildContexts;
import dev.almadia.broker.transport.grpc.Statuses;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;

/**
 * Calls the broker's unary public methods in process, through the interceptors of the gRPC port.
 * Any thread.
 */
final class LocalCalls {
  private static final long DEADLINE_SECONDS = 25;

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

  /**
   * The connection for which a call is made.
   *
   * @param executor runs all events of the call
   */
  record Client(
      Attributes attributes,
      Metadata headers,
      Context context,
      ScheduledExecutorService executor) {}

  LocalCalls(List<ServerServiceDefinition> services) {
    services.forEach(service ->
        service
            .getMethods()
            .forEach(
                method -> methods.put(method.getMethodDescriptor().getFullMethodName(), method)));
  }

  <Q, R> CompletableFuture<R> call(Client client, MethodDescriptor<Q, R> method, Q request) {
    Call<?, ?> call =
        new Call<>(
            client,
            Objects.requireNonNull(methods.get(method.getFullMethodName())),
            bytesOf(method.streamRequest(request)));
    call.run(call::start);
    // The next steps must not run in the context of this call, which is about to be cancelled.
    return call.result.thenApplyAsync(
        response -> method.parseResponse(response.newInput()), client.executor);
  }

  private static ByteString bytesOf(InputStream message) {
    try (message) {
      return ByteString.readFrom(message);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Call<Q, R> extends ServerCall<Q, R> {
    private final Client client;
    private final ServerMethodDefinition<Q, R> definition;
    private final ByteString request;
    private final Context.CancellableContext context;
    private final CompletableFuture<ByteString> result = new CompletableFuture<>();
    private Listener<Q> listener = new Listener<>() {};
    private ByteString response = ByteString.EMPTY;
    private boolean isDelivered;

    Call(Client client, ServerMethodDefinition<Q, R> definition, ByteString request) {
      this.client = client;
      this.definition = definition;
      this.request = request;
      context =
          ChildContexts.until(
              client.context, Deadline.after(DEADLINE_SECONDS, TimeUnit.SECONDS), client.executor);
    }

    /** Runs an event unless the call has ended. */
    private void run(Runnable event) {
      try {
        client.executor.execute(() -> {
          try {
            if (!result.isDone()) {
              context.run(event);
            }
          } catch (RuntimeException e) {
            result.completeExceptionally(e);
          }
          if (result.isDone()) {
            context.close();
          }
        });
      } catch (RejectedExecutionException portClosed) {
        result.completeExceptionally(Errors.REQUEST_TIMED_OUT.exception());
      }
    }

    private void start() {
      context.addListener(
          cancelled -> {
            listener.onCancel();
            result.completeExceptionally(Errors.REQUEST_TIMED_OUT.exception());
          },
          this::run);
      listener = definition.getServerCallHandler().startCall(this, client.headers);
    }

    @Override
    public void request(int messages) {
      run(() -> {
        if (!isDelivered) {
          isDelivered = true;
          listener.onMessage(getMethodDescriptor().parseRequest(request.newInput()));
          listener.onHalfClose();
        }
      });
    }

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(R message) {
      ByteString bytes = bytesOf(getMethodDescriptor().streamResponse(message));
      run(() -> response = bytes);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      run(() -> {
        listener.onComplete();
        if (status.isOk()) {
          result.complete(response);
        } else {
          RuntimeException failure = status.asRuntimeException(trailers);
          BrokerError error = Statuses.errorOf(failure);
          result.completeExceptionally(error == null ? failure : new BrokerException(error));
        }
      });
    }

    @Override
    public boolean isCancelled() {
      return context.isCancelled();
    }

    @Override
    public MethodDescriptor<Q, R> getMethodDescriptor() {
      return definition.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
      return client.attributes;
    }
  }
}
