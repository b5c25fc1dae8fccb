// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import dev.almadia.codec.text.RecordJson;
import io.grpc.Metadata;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The method, target and headers of a request. Invalid parts throw {@link HttpFailure}. */
final class Request {
  private static final Pattern AUTHORITY = Pattern.compile("^https?://[^/?]*");
  private static final Pattern METADATA_NAME = Pattern.compile("[a-z0-9_.-]+(?<!-bin)");

  private static final Set<String> NOT_METADATA = Set.of("connection", "cookie", "authorization");

  private final HttpRequest head;
  private final QueryStringDecoder target;

  Request(HttpRequest head) {
    this.head = head;
    // Latin-1 keeps every byte, so a parameter may be UTF-8 or binary, escaped or not.
    this.target =
        new QueryStringDecoder(
            AUTHORITY.matcher(head.uri()).replaceFirst(""),
            StandardCharsets.ISO_8859_1,
            true,
            Integer.MAX_VALUE,
            true);
  }

  boolean is(String method) {
    return method().equals(method);
  }

  String method() {
    return head.method().name();
  }

  /** The path as it was sent, with its escapes. */
  String path() {
    return target.rawPath();
  }

  /** Decodes one segment of the path. A plus sign stands for itself there. */
  static String segment(String name, String raw) {
    try {
      String bytes =
          QueryStringDecoder.decodeComponent(raw.replace("+", "%2B"), StandardCharsets.ISO_8859_1);
      return RecordJson.utf8(ByteString.copyFrom(bytes, StandardCharsets.ISO_8859_1))
          .orElseThrow(() -> HttpFailure.invalid(name, raw, "must be UTF-8"));
    } catch (IllegalArgumentException e) {
      throw HttpFailure.invalid(name, raw, "a percent sign must be written as %25");
    }
  }

  /** Whether the client knows chunks and persistent connections. */
  boolean isHttp11() {
    return head.protocolVersion().equals(HttpVersion.HTTP_1_1);
  }

  /** The body's length; 0 if it comes in chunks. */
  long declaredBytes() {
    return HttpUtil.getContentLength(head, 0L);
  }

  boolean isKeepAlive() {
    return isHttp11() && HttpUtil.isKeepAlive(head);
  }

  boolean hasHeader(String name) {
    return head.headers().contains(name);
  }

  /** A header's values, joined by commas; empty if it is absent. */
  String header(String name) {
    return String.join(",", head.headers().getAll(name));
  }

  /** All headers in their order, with names in lower case. */
  List<Map.Entry<String, String>> headers() {
    return head.headers().entries().stream()
        .map(header -> Map.entry(header.getKey().toLowerCase(Locale.ROOT), header.getValue()))
        .toList();
  }

  /** A header whose case does not matter, in lower case. */
  String token(String name) {
    return header(name).toLowerCase(Locale.ROOT);
  }

  /** The content type without parameters. */
  String contentType() {
    return token("content-type").split(";", 2)[0].strip();
  }

  /** Throws if the query has any other parameter. */
  void allowParameters(List<String> known) {
    for (String name : query().keySet()) {
      // Libraries add "_" to get past caches.
      if (!known.contains(name) && !name.equals("_")) {
        throw HttpFailure.invalid(
            "parameter",
            name,
            known.isEmpty()
                ? "this route takes none"
                : "must be one of " + String.join(", ", known));
      }
    }
  }

  /** All values of a query parameter. */
  List<ByteString> parameters(String name) {
    return query().getOrDefault(name, List.of()).stream()
        .map(value -> ByteString.copyFrom(value, StandardCharsets.ISO_8859_1))
        .toList();
  }

  /** A query parameter that may be given once. */
  Optional<ByteString> bytes(String name) {
    List<ByteString> values = parameters(name);
    if (values.size() > 1) {
      throw HttpFailure.invalid("parameter", name, "must be given only once");
    }
    return values.stream().findFirst();
  }

  Optional<String> text(String name) {
    return bytes(name).map(ByteString::toStringUtf8);
  }

  /** A boolean parameter; its name alone means true. */
  boolean flag(String name, boolean absent) {
    String value = text(name).orElse(String.valueOf(absent));
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "", "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw HttpFailure.invalid(name, value, "must be true or false");
    };
  }

  /** Parses the value of a parameter or header. */
  static long number(String name, String text, long min, long max) {
    long value = text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
    if (value < min || value > max) {
      throw HttpFailure.invalid(
          name,
          text,
          "must be a whole number from " + min + (max == Long.MAX_VALUE ? "" : " to " + max));
    }
    return value;
  }

  private Map<String, List<String>> query() {
    try {
      return target.parameters();
    } catch (IllegalArgumentException e) {
      throw HttpFailure.invalid(
          "query", target.rawQuery(), "a percent sign must be written as %25");
    }
  }

  /** The text headers, for gRPC interceptors. */
  Metadata metadata(@Nullable String authorization) {
    Metadata metadata = new Metadata();
    if (authorization != null) {
      metadata.put(
          Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), authorization);
    }
    for (Map.Entry<String, String> header : head.headers()) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (METADATA_NAME.matcher(name).matches() && !NOT_METADATA.contains(name)) {
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), header.getValue());
      }
    }
    return metadata;
  }
}
