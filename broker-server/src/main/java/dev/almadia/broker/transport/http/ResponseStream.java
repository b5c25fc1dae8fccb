// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the messages of a streaming call. Steps of the exchange only.
 *
 * <p>One write is in progress at a time, and messages are encoded only when it is their turn. A
 * client that stops reading therefore stops the service, as with gRPC's flow control.
 */
final class ResponseStream implements HttpCall.Receiver {
  /** A write takes no further output once it has this size. */
  private static final int WRITE_BYTES = 64 << 10;

  /** The headers wait this long for a first message, so that an early failure gets its status. */
  private static final int HEADERS_MS = 1_000;

  /** Turns the messages of one stream into output. */
  interface Encoder {

    Pieces encode(ByteString message);

    /** Whether the client has all that it asked for, although the call goes on. */
    default boolean isComplete() {
      return false;
    }

    /** The content of the last line. */
    default JsonObject summary() {
      return new JsonObject();
    }
  }

  /** The output for one message. */
  interface Pieces {
    /** Null after the last one. */
    @Nullable ByteString next();

    /** Whether {@link #next} may be called. If not, one of the callbacks runs in a later step. */
    default boolean prepare(Runnable onReady, Consumer<HttpFailure> onFailure) {
      return true;
    }

    static Pieces of(ByteString only) {
      Queue<ByteString> left = new ArrayDeque<>(List.of(only));
      return left::poll;
    }
  }

  private record Queued(ByteString message, Runnable sent) {}

  private final Exchange exchange;
  private final StreamFormat format;
  private final Encoder encoder;
  private final Queue<Queued> queue = new ArrayDeque<>();

  /** The remaining output of the queue's first message; null if it was not begun. */
  private @Nullable Pieces pieces;

  private @Nullable HttpFailure failure;
  private boolean isCallEnded;

  /** Whether messages were sent since the last turn of the keepalive timer. */
  private boolean hasWritten;

  /** Stays true after the last write. */
  private boolean isWriting;

  private ResponseStream(Exchange exchange, Encoder encoder) {
    this.exchange = exchange;
    this.encoder = encoder;
    this.format = StreamFormat.of(exchange.request());
  }

  /**
   * Takes one of the port's streams, in the first step of an exchange.
   *
   * @return false if the request is already answered: a browser has reconnected after the end
   */
  static boolean reserve(Exchange exchange) {
    if (exchange.request().header(Cursor.LAST_EVENT_ID).equals(StreamFormat.END_ID)) {
      exchange.respond(HttpResponseStatus.NO_CONTENT);
      return false;
    }
    exchange.hold(exchange.capacity().streams, "pool of HTTP streams");
    return true;
  }

  /** Calls a streaming method and sends its messages. */
  static void start(Exchange exchange, Rpc rpc, ByteString request, Encoder encoder) {
    ResponseStream stream = new ResponseStream(exchange, encoder);
    exchange.onFailure(stream::abort);
    int keepaliveMs = exchange.capacity().limits.times().keepaliveMs();
    Future<?> timer =
        exchange
            .connection()
            .timers()
            .scheduleWithFixedDelay(
                () -> exchange.execute(stream::keepAlive),
                Math.min(HEADERS_MS, keepaliveMs),
                keepaliveMs,
                TimeUnit.MILLISECONDS);
    exchange.context().addListener(ended -> timer.cancel(false), Runnable::run);
    HttpCall.start(exchange, rpc, request, stream);
  }

  @Override
  public void onMessage(ByteString message, Runnable sent) {
    if (!isCallEnded) {
      queue.add(new Queued(message, sent));
      pump();
    }
  }

  @Override
  public void onEnd(@Nullable HttpFailure cause) {
    if (!isCallEnded) {
      isCallEnded = true;
      failure = cause;
      pump();
    }
  }

  private void abort(HttpFailure cause) {
    queue.clear();
    isCallEnded = true;
    failure = cause;
    pump();
  }

  private void keepAlive() {
    if (!isWriting && !hasWritten) {
      write(format.keepalive(), List.of());
    }
    hasWritten = false;
  }

  private void pump() {
    if (isWriting || exchange.context().isCancelled()) {
      return;
    }
    List<Runnable> sent = new ArrayList<>();
    ByteString output = ByteString.EMPTY;
    while (!queue.isEmpty() && output.size() < WRITE_BYTES && !encoder.isComplete()) {
      if (pieces == null) {
        pieces = encoder.encode(queue.element().message());
      }
      if (!pieces.prepare(this::pump, this::abort)) {
        break;
      }
      ByteString piece = pieces.next();
      if (piece == null) {
        pieces = null;
        sent.add(queue.remove().sent());
      } else {
        output = output.concat(piece);
      }
    }
    if (!output.isEmpty()) {
      hasWritten = true;
      write(output, sent);
    } else if ((isCallEnded && queue.isEmpty()) || encoder.isComplete()) {
      finish();
    } else {
      sent.forEach(Runnable::run);
    }
  }

  private void write(ByteString output, List<Runnable> sent) {
    isWriting = true;
    exchange.stream(
        output.toByteArray(),
        () -> {
          isWriting = false;
          sent.forEach(Runnable::run);
          pump();
        });
  }

  private void finish() {
    isWriting = true;
    if (failure == null) {
      exchange.endStream(format.end(encoder.summary()).toByteArray());
    } else if (exchange.isAnswered()) {
      exchange.endStream(format.failure(failure).toByteArray());
    } else {
      exchange.respondWithFailure(failure);
    }
  }
}
