// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.almadia.broker.core.SafeText;
import io.grpc.MethodDescriptor;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One request to Confluent's registry API: its parts, its calls and its answer. Steps of the
 * exchange. Unknown parameters are ignored, as clients send those of all versions of that API.
 *
 * @param segments the escaped parts of the path, by their names in the route
 */
record RegistryRequest(Exchange exchange, Rpcs rpcs, Map<String, String> segments) {
  static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";

  private static final String DEFAULT_CONTEXT = ":.:";
  private static final String ALL_CONTEXTS = ":*:";

  /** The subject in the path. SchemaService checks its name, but may take an empty one for all. */
  String subject() {
    String name = subjectOrGlobal();
    if (name.isEmpty()) {
      throw RegistryErrors.refusal(42208, "The subject in the path is empty");
    }
    return name;
  }

  /** Empty for the global settings. */
  String subjectOrGlobal() {
    return withoutContext(segment("SUBJECT"));
  }

  static String withoutContext(String name) {
    return name.startsWith(DEFAULT_CONTEXT) ? name.substring(DEFAULT_CONTEXT.length()) : name;
  }

  /** A parameter that selects subjects. It may name all contexts, but no other one. */
  String subjectFilter(String parameter) {
    String text = text(parameter);
    String name =
        text.startsWith(ALL_CONTEXTS)
            ? text.substring(ALL_CONTEXTS.length())
            : withoutContext(text);
    if (name.startsWith(":.")) {
      throw RegistryErrors.refusal(
          42208,
          "This registry has no contexts; remove the context from the parameter " + parameter);
    }
    return name;
  }

  /** The version in the path: -1 for the latest, and 0 if the route has none. */
  int version() {
    if (!segments.containsKey("VERSION")) {
      return 0;
    }
    String text = segment("VERSION").strip();
    if (text.equalsIgnoreCase("latest") || text.equals("-1")) {
      return -1;
    }
    int number = positive(text);
    if (number == 0) {
      throw RegistryErrors.refusal(
          42202,
          "The version '" + SafeText.of(text) + "' is invalid; use a number from 1, or latest");
    }
    return number;
  }

  /** The id in the path. In another context, it would name another schema. */
  int id() {
    subjectFilter("subject");
    String text = segment("ID");
    int id = positive(text);
    if (id == 0) {
      throw RegistryErrors.refusal(
          40403, "The registry has no schema with id " + SafeText.of(text));
    }
    return id;
  }

  /** 0 if the text is no positive int. */
  private static int positive(String text) {
    long number = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : 0;
    return number > Integer.MAX_VALUE ? 0 : (int) number;
  }

  String segment(String name) {
    return Request.segment("path", segments.getOrDefault(name, ""));
  }

  List<String> texts(String parameter) {
    return exchange.request().parameters(parameter).stream().map(ByteString::toStringUtf8).toList();
  }

  private String text(String parameter) {
    return texts(parameter).stream().findFirst().orElse("");
  }

  /** As in Confluent's API, only "true" counts, so "permanent=" deletes nothing for good. */
  boolean flag(String parameter) {
    return text(parameter).equalsIgnoreCase("true");
  }

  boolean wantsSerialized() {
    return wantsFormat("serialized");
  }

  boolean wantsFormat(String format) {
    return text("format").equalsIgnoreCase(format);
  }

  /** A negative count is the same as none. */
  long count(String parameter, long absent) {
    String text = text(parameter);
    return text.matches("(-[0-9]+)?") ? absent : Request.number(parameter, text, 0, Long.MAX_VALUE);
  }

  /** The body is JSON, whatever its content type says. */
  JsonObject body() {
    return JsonMessages.objectOf(exchange.body(), exchange.requestHeap());
  }

  /** A failure of the call fails the request. */
  <Q extends Message, R> void call(MethodDescriptor<Q, R> method, Q message, Consumer<R> next) {
    HttpCall.unary(
        exchange,
        rpcs.forRegistry(method),
        message.toByteString(),
        response -> next.accept(method.parseResponse(response.newInput())),
        exchange::fail);
  }

  /** Adds a header, because clients fix the body's form. */
  void warn(List<String> warnings) {
    if (!warnings.isEmpty()) {
      exchange.headers().add("warning", WarningHeader.of(warnings));
    }
  }

  /** Answers with the text of a JSON value, or of a schema. */
  void respond(Object content) {
    exchange.respond(
        HttpResponseStatus.OK, CONTENT_TYPE, content.toString().getBytes(StandardCharsets.UTF_8));
  }
}
