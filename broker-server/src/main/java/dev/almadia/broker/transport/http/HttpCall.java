// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.transport.grpc.CallContext;
import dev.almadia.broker.transport.grpc.MemoryGate;
import dev.almadia.broker.transport.grpc.MessageBytes;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Presents an HTTP request to a service as a gRPC call with one request message.
 *
 * <p>The service may call from any thread. Its listener and the {@link Receiver} run as steps of
 * the exchange, one after the other, as gRPC promises. The call ends once: it completes when the
 * service closes it, and is cancelled by its deadline or by the end of the exchange.
 */
final class HttpCall<Q, R> extends ServerCall<Q, R> {
  /** The call is ready while fewer bytes wait for the client; gRPC has the same threshold. */
  private static final int READY_BYTES = 32 << 10;

  /** Streams read in pieces of this size, because each stuck reader keeps two on the heap. */
  private static final int STREAM_READ_BYTES = 256 << 10;

  /** Longer than the longest wait of a Fetch, 30 s. */
  private static final long UNARY_MS = 35_000;

  private static final long UNARY_MS_MAX = 600_000;
  private static final String TIMEOUT = "connect-timeout-ms";

  /** Receives the response. */
  interface Receiver {
    /** Takes a serialized message, and runs {@code sent} once the client has it. */
    void onMessage(ByteString message, Runnable sent);

    /** The call has ended; the failure is null if it succeeded. */
    void onEnd(@Nullable HttpFailure failure);
  }

  private final Exchange exchange;
  private final ServerMethodDefinition<Q, R> definition;
  private final Receiver receiver;
  private final Context.CancellableContext context;
  private final AtomicLong unsentBytes;

  /** Only a unary read may lose its response to a full buffer: a write has already happened. */
  private final boolean mayThrottle;

  private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
  private @Nullable ByteString undelivered;
  private boolean isEnded;

  /** Waits for the call's status. Only the service uses it, from one thread at a time. */
  private @Nullable ByteString unaryResponse;

  // The service reads it from its own threads.
  private volatile boolean isCancelled;

  private HttpCall(
      Exchange exchange, Rpc rpc, ServerMethodDefinition<Q, R> definition, Receiver receiver) {
    this.exchange = exchange;
    this.definition = definition;
    this.receiver = receiver;
    boolean isStream = rpc.schema().isServerStreaming();
    unsentBytes = isStream ? exchange.unsentBytes() : new AtomicLong();
    mayThrottle = rpc.isReadOnly() && !isStream;
    long timeoutMs = timeoutMs(exchange.request(), isStream);
    context =
        timeoutMs == 0
            ? exchange.context().withCancellation()
            : exchange
                .context()
                .withDeadlineAfter(
                    timeoutMs, TimeUnit.MILLISECONDS, exchange.connection().timers());
  }

  /** 0 means none. */
  static long timeoutMs(Request request, boolean isStream) {
    String asked = request.header(TIMEOUT);
    if (asked.isEmpty()) {
      return isStream ? 0 : UNARY_MS;
    }
    long millis = Request.number(TIMEOUT, asked, 1, Long.MAX_VALUE);
    return isStream ? millis : Math.min(millis, UNARY_MS_MAX);
  }

  /** Starts a call, from a step of the exchange. */
  static void start(Exchange exchange, Rpc rpc, ByteString request, Receiver receiver) {
    if (!exchange.context().isCancelled()) {
      new HttpCall<>(exchange, rpc, rpc.definition(), receiver).begin(request);
    }
  }

  /** Starts a unary call. One of the two callbacks runs, unless the exchange has ended. */
  static void unary(
      Exchange exchange,
      Rpc rpc,
      ByteString request,
      Consumer<ByteString> onResponse,
      Consumer<HttpFailure> onFailure) {
    start(
        exchange,
        rpc,
        request,
        new Receiver() {
          private boolean isAnswered;

          @Override
          public void onMessage(ByteString message, Runnable sent) {
            isAnswered = true;
            onResponse.accept(message);
          }

          @Override
          public void onEnd(@Nullable HttpFailure failure) {
            if (!isAnswered) {
              onFailure.accept(
                  Objects.requireNonNull(failure, "a unary call ended without a response"));
            }
          }
        });
  }

  private void begin(ByteString request) {
    undelivered = request;
    Metadata headers = exchange.request().metadata(exchange.authorization());
    if (!getMethodDescriptor().getType().serverSendsOneMessage()) {
      headers.put(CallContext.MESSAGE_BYTES_MAX, String.valueOf(STREAM_READ_BYTES));
    }
    context.addListener(cancelled -> cancel(HttpFailure.of(cancellation(), null)), exchange);
    context.run(() -> listener = definition.getServerCallHandler().startCall(this, headers));
  }

  private Status cancellation() {
    return context.cancellationCause() instanceof TimeoutException
        ? Status.DEADLINE_EXCEEDED.withDescription(
            "The call did not finish in time; the outcome of a write is unknown")
        : Status.CANCELLED;
  }

  @Override
  public void request(int messages) {
    exchange.execute(() -> {
      ByteString request = undelivered;
      undelivered = null;
      if (request != null && !isEnded) {
        context.run(() -> {
          listener.onMessage(getMethodDescriptor().parseRequest(request.newInput()));
          listener.onHalfClose();
          listener.onReady();
        });
      }
    });
  }

  /** The public services send no metadata besides error details. */
  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R response) {
    ByteString message = serialize(response);
    if (getMethodDescriptor().getType().serverSendsOneMessage()) {
      unaryResponse = message;
      return;
    }
    int bytes = message.size();
    unsentBytes.addAndGet(bytes);
    exchange.execute(() -> {
      if (!isEnded) {
        receiver.onMessage(message, () -> sent(bytes));
      }
    });
  }

  private ByteString serialize(R response) {
    try (InputStream in = getMethodDescriptor().streamResponse(response)) {
      return UnsafeByteOperations.unsafeWrap(MessageBytes.read(in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void sent(int bytes) {
    long left = unsentBytes.addAndGet(-bytes);
    if (left < READY_BYTES && left + bytes >= READY_BYTES && !isEnded) {
      context.run(listener::onReady);
    }
  }

  @Override
  public boolean isReady() {
    return !context.isCancelled() && unsentBytes.get() < READY_BYTES;
  }

  @Override
  public void close(Status status, Metadata trailers) {
    ByteString response = status.isOk() ? unaryResponse : null;
    unaryResponse = null;
    int bytes = mayThrottle && response != null ? response.size() : 0;
    int reserved = bytes > MemoryGate.FREE_BYTES ? bytes : 0;
    HeapUse heap = exchange.responseHeap();
    try {
      heap.keep(reserved);
    } catch (HttpFailure full) {
      exchange.execute(() -> cancel(full));
      return;
    }
    exchange.execute(() -> {
      boolean isBinary = exchange.request().contentType().endsWith("proto");
      try {
        heap.expectPeak((long) reserved * (isBinary ? 1 : HeapUse.JSON_COPIES));
      } catch (HttpFailure full) {
        cancel(full);
      }
      heap.release(reserved);
      if (response != null && !isEnded) {
        receiver.onMessage(response, () -> {});
      }
      end(listener::onComplete, status.isOk() ? null : HttpFailure.of(status, trailers));
    });
  }

  private void cancel(HttpFailure failure) {
    end(
        () -> {
          isCancelled = true;
          listener.onCancel();
        },
        failure);
  }

  private void end(Runnable notifyService, @Nullable HttpFailure failure) {
    if (!isEnded) {
      isEnded = true;
      context.run(notifyService);
      context.cancel(null);
      receiver.onEnd(failure);
    }
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return definition.getMethodDescriptor();
  }

  @Override
  public Attributes getAttributes() {
    return exchange.attributes();
  }

  @Override
  public String getAuthority() {
    return exchange.request().header("host");
  }
}
