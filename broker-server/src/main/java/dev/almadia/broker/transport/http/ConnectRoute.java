// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import dev.almadia.internal.v1.OpaqueSubscribeResponse;
import dev.almadia.v1.SubscribeRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Base64;

/**
 * Serves /almadia.v1.SERVICE/METHOD by the Connect protocol. Beyond the protocol, a streaming
 * method also takes a plain JSON request, and answers it with JSON lines or events. Steps of the
 * exchange.
 */
final class ConnectRoute {
  static final String PREFIX = "/almadia.v1.";

  private static final String PROTO = "application/proto";

  private final Exchange exchange;
  private final Request request;
  private final Rpc rpc;
  private final StreamFormat format;
  private final String contentType;

  private ConnectRoute(Exchange exchange, Rpc rpc) {
    this.exchange = exchange;
    this.request = exchange.request();
    this.rpc = rpc;
    format = StreamFormat.of(request);
    contentType =
        request.is("GET")
            ? "application/" + request.text("encoding").orElse("json")
            : request.contentType();
  }

  static void serve(Exchange exchange, Rpcs rpcs) {
    Rpc rpc = rpcs.get(exchange.request().path().substring(1));
    if (rpc.isReadOnly()) {
      exchange.requireMethod("GET", "POST");
    } else {
      exchange.requireMethod("POST");
    }
    ConnectRoute route = new ConnectRoute(exchange, rpc);
    ByteString message = route.readMessage();
    if (!rpc.schema().isServerStreaming()) {
      QueueRoutes.endLongPollWithReader(exchange, rpc, message);
      HttpCall.unary(exchange, rpc, message, route::respond, exchange::fail);
    } else if (ResponseStream.reserve(exchange)) {
      route.stream(message, rpcs);
    }
  }

  private ByteString readMessage() {
    // A page of another site cannot send these types without a CORS preflight.
    boolean isStream = rpc.schema().isServerStreaming();
    if (!contentType.equals(Exchange.JSON)
        && !(isStream ? format.isFramed() : contentType.equals(PROTO))) {
      throw HttpFailure.invalid(
              "content-type",
              contentType,
              "must be application/json or "
                  + (isStream ? "application/connect+json or +proto" : PROTO))
          .withStatus(HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE);
    }
    String version = request.header("connect-protocol-version");
    if (!version.isEmpty() && !version.equals("1")) {
      throw HttpFailure.invalid("connect-protocol-version", version, "must be 1");
    }
    ByteString bytes =
        request.is("GET") ? fromQuery() : format.isFramed() ? fromFrame() : exchange.body();
    return isJson()
        ? JsonMessages.fromJson(rpc.schema().getInputType(), bytes, exchange.requestHeap())
        : bytes;
  }

  private boolean isJson() {
    return contentType.endsWith("json");
  }

  private ByteString fromQuery() {
    ByteString message = request.bytes("message").orElse(ByteString.EMPTY);
    if (request.text("base64").orElse("").equals("1")) {
      try {
        message = ByteString.copyFrom(Base64.getUrlDecoder().decode(message.toByteArray()));
      } catch (IllegalArgumentException e) {
        throw HttpFailure.invalid("message", message.toStringUtf8(), "must be URL-safe base64");
      }
    }
    return exchange.decompress(message, request.text("compression").orElse(""));
  }

  private ByteString fromFrame() {
    ByteString body = exchange.body();
    int length = body.size() - StreamFormat.FRAME_HEADER_BYTES;
    if (length < 0
        || (body.byteAt(0) & ~1) != 0
        || body.substring(1, StreamFormat.FRAME_HEADER_BYTES).asReadOnlyByteBuffer().getInt()
            != length) {
      throw HttpFailure.invalid(
          "body", body.size() + " bytes", "must be exactly one Connect frame");
    }
    ByteString message = body.substring(StreamFormat.FRAME_HEADER_BYTES);
    return body.byteAt(0) == 0
        ? message
        : exchange.decompress(message, request.token("connect-content-encoding"));
  }

  private void respond(ByteString response) {
    if (isJson()) {
      exchange.respond(
          HttpResponseStatus.OK,
          Exchange.JSON,
          JsonMessages.toLine(rpc.schema().getOutputType(), response));
    } else {
      exchange.respond(HttpResponseStatus.OK, PROTO, response.toByteArray());
    }
  }

  private String toJson(ByteString response) {
    return JsonMessages.toJson(rpc.schema().getOutputType(), response);
  }

  private void stream(ByteString message, Rpcs rpcs) {
    if (format == StreamFormat.EVENTS
        && rpc.schema().getInputType().equals(SubscribeRequest.getDescriptor())) {
      new ResumableSubscription(
              exchange, rpcs, JsonMessages.parse(SubscribeRequest.parser(), message))
          .start("", this::events);
    } else {
      ResponseStream.start(
          exchange,
          rpc,
          message,
          response ->
              ResponseStream.Pieces.of(
                  isJson()
                      ? format.message(toJson(response), () -> "")
                      : StreamFormat.frame(0, response)));
    }
  }

  private ResponseStream.Encoder events(Cursor cursor) {
    return response -> {
      cursor.moveAfter(JsonMessages.parse(OpaqueSubscribeResponse.parser(), response));
      return ResponseStream.Pieces.of(format.message(toJson(response), cursor::toString));
    };
  }
}
