// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.protobuf.ByteString;
import dev.almadia.v1.Header;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Chooses the headers of a request that become headers of its records: those of a CloudEvent, and
 * those that the parameter keep-header names.
 */
final class KeptHeaders {
  static final String PARAMETER = "keep-header";

  private static final String EVENT_PREFIX = "ce-";
  private static final String CONTENT_TYPE = "content-type";
  private static final Pattern ESCAPE = Pattern.compile("%\\p{XDigit}{2}");

  /** Every reader of the topic would get the sender's credentials. */
  private static final Set<String> SECRET =
      Set.of("authorization", "proxy-authorization", "cookie");

  private KeptHeaders() {}

  static List<Header> of(Request request) {
    Set<String> named = new HashSet<>();
    for (ByteString list : request.parameters(PARAMETER)) {
      for (String part : list.toStringUtf8().split(",", -1)) {
        String name = part.strip().toLowerCase(Locale.ROOT);
        if (!name.matches("[\\w!#$%&'+.^`|~-]+") || SECRET.contains(name)) {
          throw HttpFailure.invalid(
              PARAMETER, part, "must be the whole name of a header without credentials");
        }
        named.add(name);
      }
    }
    List<Map.Entry<String, String>> sent = request.headers();
    // The content type is an attribute of an event, and marks one that is wholly in the body.
    if (request.contentType().startsWith("application/cloudevents")
        || sent.stream().anyMatch(header -> header.getKey().startsWith(EVENT_PREFIX))) {
      named.add(CONTENT_TYPE);
    }
    List<Header> kept = new ArrayList<>();
    for (Map.Entry<String, String> header : sent) {
      String name = header.getKey();
      if (name.startsWith(EVENT_PREFIX)) {
        kept.add(
            header("ce_" + name.substring(EVENT_PREFIX.length()), attribute(header.getValue())));
      } else if (named.contains(name)) {
        kept.add(header(name, header.getValue()));
      }
    }
    return kept;
  }

  /**
   * CloudEvents' HTTP binding may quote a value, and escapes its UTF-8 bytes with percent signs.
   */
  private static String attribute(String value) {
    boolean isQuoted = value.length() > 1 && value.startsWith("\"") && value.endsWith("\"");
    String plain =
        isQuoted ? value.substring(1, value.length() - 1).replaceAll("\\\\(.)", "$1") : value;
    return ESCAPE
        .matcher(plain)
        .replaceAll(escape ->
            Matcher.quoteReplacement(
                Character.toString(Integer.parseInt(escape.group().substring(1), 16))));
  }

  /** Each character of the value stands for one byte. */
  private static Header header(String name, String value) {
    return Header.newBuilder()
        .setKey(name)
        .setValue(ByteString.copyFrom(value, StandardCharsets.ISO_8859_1))
        .build();
  }
}
