// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.codec.text.RecordWriter;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/** The ways to frame the messages of a response stream. */
enum StreamFormat {
  /** One JSON message per line. */
  LINES("application/x-ndjson"),
  /** Messages are sent as server-sent events. */
  EVENTS("text/event-stream"),
  /** Connect's frames with JSON messages. */
  CONNECT_JSON("application/connect+json"),
  /** Connect's frames with binary messages. */
  CONNECT_PROTO("application/connect+proto");

  /** The id of the last event. A browser that reconnects with it is told to stop. */
  static final String END_ID = "end";

  /** A frame begins with one byte of flags and four of length. */
  static final int FRAME_HEADER_BYTES = 5;

  private static final int END_FLAG = 2;

  private final String contentType;

  StreamFormat(String contentType) {
    this.contentType = contentType;
  }

  /** The format that a request asks for. */
  static StreamFormat of(Request request) {
    if (request.is("POST") && request.path().startsWith(ConnectRoute.PREFIX)) {
      for (StreamFormat format : values()) {
        if (format.isFramed() && format.contentType.equals(request.contentType())) {
          return format;
        }
      }
    }
    return request.token("accept").contains(EVENTS.contentType) ? EVENTS : LINES;
  }

  String contentType() {
    return contentType;
  }

  boolean isFramed() {
    return this == CONNECT_JSON || this == CONNECT_PROTO;
  }

  /**
   * Frames a JSON message.
   *
   * @param id gives the id of an event; empty for none
   */
  ByteString message(String json, Supplier<String> id) {
    return text(0, this == EVENTS ? idLine(id.get()) : "", json);
  }

  /** Ends the line that the writer has begun, and frames it as {@link #message} does. */
  ByteString record(RecordWriter line, Supplier<String> id) {
    return this == LINES
        ? UnsafeByteOperations.unsafeWrap(line.end("\n"))
        : message(line.endAsText(), id);
  }

  /** Moves a browser's resume position without an event. */
  static ByteString position(String id) {
    return ByteString.copyFromUtf8(idLine(id) + "\n");
  }

  ByteString end(JsonObject summary) {
    return text(
        END_FLAG, "event: end\n" + idLine(END_ID), isFramed() ? "{}" : "{\"end\":" + summary + "}");
  }

  ByteString failure(HttpFailure failure) {
    return text(END_FLAG, "event: error\n", "{\"error\":" + failure.toJson() + "}");
  }

  /** Bytes that readers ignore; Connect has none. */
  ByteString keepalive() {
    return isFramed() ? ByteString.EMPTY : ByteString.copyFromUtf8(this == EVENTS ? ":\n\n" : "\n");
  }

  static ByteString frame(int flags, ByteString message) {
    return ByteString.copyFrom(
            ByteBuffer.allocate(FRAME_HEADER_BYTES).put((byte) flags).putInt(message.size()).flip())
        .concat(message);
  }

  private ByteString text(int frameFlags, String eventFields, String json) {
    return switch (this) {
      case LINES -> ByteString.copyFromUtf8(json + "\n");
      case EVENTS -> ByteString.copyFromUtf8(eventFields + "data: " + json + "\n\n");
      case CONNECT_JSON, CONNECT_PROTO -> frame(frameFlags, ByteString.copyFromUtf8(json));
    };
  }

  private static String idLine(String id) {
    return id.isEmpty() ? "" : "id: " + id + "\n";
  }
}
