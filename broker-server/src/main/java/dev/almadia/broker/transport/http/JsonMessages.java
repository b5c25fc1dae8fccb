// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import com.google.common.collect.Iterables;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.util.JsonFormat;
import dev.almadia.broker.core.SafeText;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Converts serialized messages to and from protobuf's JSON. Any thread. */
final class JsonMessages {
  /** No request of the API comes near this. */
  private static final int DEPTH_MAX = 32;

  /** The parser builds a tree, which takes up to 40 times the bytes of a text of tiny values. */
  private static final int VALUES_MAX = 250_000;

  /** One value in that tree, and in the message. */
  private static final long VALUE_BYTES = 200;

  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().omittingInsignificantWhitespace();
  private static final Map<Descriptor, Message> PROTOTYPES = new ConcurrentHashMap<>();

  private JsonMessages() {}

  /**
   * Parses a request; no text is an empty message. Unknown fields are refused: a misspelt
   * validateOnly must not turn a dry run into a change.
   */
  static ByteString fromJson(Descriptor type, ByteString json, HeapUse heap) {
    if (!admit(type.getName(), json, heap)) {
      return ByteString.EMPTY;
    }
    try {
      Message.Builder message = prototype(type).newBuilderForType();
      JsonFormat.parser().merge(readerOf(json), message);
      return message.build().toByteString();
    } catch (IOException | IllegalArgumentException e) {
      String problem = SafeText.of(String.valueOf(e.getMessage()));
      boolean isBase64 =
          Stream.of("base64", "valid bits", "ending unit", "ending byte")
              .anyMatch(problem::contains);
      throw invalid(
          type.getName(),
          isBase64 ? "keys, values and other bytes must be base64: " + problem : problem);
    }
  }

  /** Parses a body that has no proto, within the same bounds; no text is an empty object. */
  static JsonObject objectOf(ByteString json, HeapUse heap) {
    if (!admit("body", json, heap)) {
      return new JsonObject();
    }
    if (JsonParser.parseReader(readerOf(json)) instanceof JsonObject object) {
      return object;
    }
    throw invalid("body", "must be a JSON object");
  }

  /** Checks a text, and counts the memory that parsing will need. Returns false if it is blank. */
  private static boolean admit(String type, ByteString json, HeapUse heap) {
    if (!json.isValidUtf8()) {
      throw invalid(type, "the JSON is not UTF-8");
    }
    if (Iterables.all(json, one -> Character.isWhitespace(one))) {
      return false;
    }
    long textBytes = (long) HeapUse.JSON_COPIES * json.size();
    heap.expectPeak(textBytes);
    heap.expectPeak(textBytes + VALUE_BYTES * checkSyntax(type, json));
    heap.keep(json.size());
    return true;
  }

  private static Reader readerOf(ByteString json) {
    return new InputStreamReader(json.newInput(), StandardCharsets.UTF_8);
  }

  /**
   * Counts the values. Protobuf's parser is lenient: it would ignore a second message, or a field's
   * first value.
   */
  private static int checkSyntax(String type, ByteString json) {
    JsonReader reader = new JsonReader(readerOf(json));
    reader.setStrictness(Strictness.STRICT);
    Deque<Set<String>> levels = new ArrayDeque<>();
    int values = 0;
    try {
      for (JsonToken token = reader.peek();
          token != JsonToken.END_DOCUMENT;
          token = reader.peek()) {
        switch (token) {
          case BEGIN_OBJECT -> {
            reader.beginObject();
            levels.push(new HashSet<>());
            values++;
          }
          case BEGIN_ARRAY -> {
            reader.beginArray();
            levels.push(Set.of());
            values++;
          }
          case END_OBJECT -> {
            reader.endObject();
            levels.pop();
          }
          case END_ARRAY -> {
            reader.endArray();
            levels.pop();
          }
          case NAME -> {
            if (!levels.element().add(reader.nextName())) {
              throw invalid(type, "the JSON has " + SafeText.of(reader.getPath()) + " twice");
            }
          }
          default -> {
            reader.skipValue();
            values++;
          }
        }
        if (levels.size() > DEPTH_MAX) {
          throw invalid(type, "the JSON is nested more than " + DEPTH_MAX + " levels deep");
        }
        if (values > VALUES_MAX) {
          throw invalid(
              type, "the JSON has more than " + VALUES_MAX + " values; send less at once");
        }
      }
      return values;
    } catch (IOException e) {
      Matcher location =
          Pattern.compile(" at line \\d+ column \\d+").matcher(String.valueOf(e.getMessage()));
      throw invalid(type, "the JSON is malformed" + (location.find() ? location.group() : ""));
    }
  }

  private static HttpFailure invalid(String type, String problem) {
    return HttpFailure.invalid("request", type, problem);
  }

  /** A response as one line. */
  static String toJson(Descriptor type, ByteString message) {
    return toJson(parse(prototype(type).getParserForType(), message));
  }

  /** A response as one line with its end. It may be large, so it never becomes a string. */
  static byte[] toLine(Descriptor type, ByteString message) {
    ByteString.Output line = ByteString.newOutput();
    try (Writer out = new BufferedWriter(new OutputStreamWriter(line, StandardCharsets.UTF_8))) {
      PRINTER.appendTo(parse(prototype(type).getParserForType(), message), out);
      out.write('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return line.toByteString().toByteArray();
  }

  static String toJson(Message message) {
    try {
      return PRINTER.print(message);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses a message that this broker has serialized; its byte fields share the input. */
  static <M> M parse(Parser<M> parser, ByteString message) {
    CodedInputStream in = message.newCodedInput();
    in.enableAliasing(true);
    try {
      return parser.parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The generated class. A method's own marshaller may have a twin with undecoded records. */
  private static Message prototype(Descriptor type) {
    return PROTOTYPES.computeIfAbsent(
        type,
        _ -> {
          String name = type.getFile().getOptions().getJavaPackage() + "." + type.getName();
          try {
            return (Message) Class.forName(name).getMethod("getDefaultInstance").invoke(null);
          } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("no generated class " + name, e);
          }
        });
  }
}
