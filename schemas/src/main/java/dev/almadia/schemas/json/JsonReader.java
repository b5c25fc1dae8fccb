// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import dev.almadia.schemas.JsonSyntax;
import dev.almadia.schemas.MismatchException;
import dev.almadia.schemas.SchemaLimits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;

/** Reads one strict JSON text with Jackson, within the bounds. */
final class JsonReader {
  /** Values and names of a tree. Each takes up to 100 bytes of heap. */
  private static final int VALUES = 500_000;

  /** Arithmetic takes quadratic time in the digits. A double written out has 309. */
  private static final int DIGITS = 400;

  /** A number's scale must fit an int, with room for its digits. */
  private static final int SCALE = 1_000_000_000;

  private static final ObjectMapper MAPPER =
      new ObjectMapper(JsonSyntax.factory(DIGITS))
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);

  private JsonReader() {}

  /** Programs disagree on which of two equal names wins, so only old schemas may have them. */
  static JsonNode read(String text, boolean allowsRepeatedNames) throws MismatchException {
    try (JsonParser parser = new Bounded(MAPPER.createParser(text), VALUES)) {
      parser.configure(JsonParser.Feature.STRICT_DUPLICATE_DETECTION, !allowsRepeatedNames);
      JsonNode root = MAPPER.readTree(parser);
      requireOneValue(root != null, parser);
      return root;
    } catch (IOException | NumberFormatException e) {
      throw refusal(e);
    }
  }

  /** Checks the syntax without a tree, so with any number of values. */
  static void scan(String text) throws MismatchException {
    try (JsonParser parser = new Bounded(MAPPER.createParser(text), Integer.MAX_VALUE)) {
      boolean hasValue = parser.nextToken() != null;
      while (!parser.getParsingContext().inRoot()) {
        parser.nextToken();
      }
      requireOneValue(hasValue, parser);
    } catch (IOException | NumberFormatException e) {
      throw refusal(e);
    }
  }

  private static void requireOneValue(boolean hasValue, JsonParser parser)
      throws IOException, MismatchException {
    if (!hasValue || parser.nextToken() != null) {
      throw new MismatchException("", "it is not JSON: expected exactly one value");
    }
  }

  private static MismatchException refusal(Exception e) {
    if (e instanceof TooLarge) {
      return new MismatchException("", String.valueOf(e.getMessage()));
    }
    if (e instanceof StreamConstraintsException || !(e instanceof JsonProcessingException syntax)) {
      return new MismatchException("", "a number has more than 400 digits, or a huge exponent");
    }
    return new MismatchException("", JsonSyntax.problem(syntax, Words::line));
  }

  private static final class TooLarge extends IOException {
    private static final long serialVersionUID = 1L;

    TooLarge(String message) {
      super(message);
    }
  }

  /** Counts what Jackson reads. */
  private static final class Bounded extends JsonParserDelegate {
    private int valuesLeft;

    Bounded(JsonParser parser, int values) {
      super(parser);
      valuesLeft = values;
    }

    @Override
    public JsonToken nextToken() throws IOException {
      JsonToken token = delegate.nextToken();
      if (token != null && !token.isStructEnd() && --valuesLeft < 0) {
        throw new TooLarge("it has more than 500,000 values and names; split it");
      }
      if (getParsingContext().getNestingDepth() > SchemaLimits.LEVELS) {
        throw new TooLarge("it has more than 100 levels");
      }
      if (token == JsonToken.VALUE_NUMBER_FLOAT
          && Math.abs((long) getDecimalValue().scale()) > SCALE) {
        throw new NumberFormatException();
      }
      return token;
    }
  }

  /**
   * Removes the white space between the tokens of a text that {@link #scan} accepts. Numbers keep
   * their digits.
   */
  static byte[] compact(byte[] bytes) {
    byte[] result = new byte[bytes.length];
    int length = 0;
    int at = 0;
    while (at < bytes.length) {
      if (bytes[at] == '"') {
        int end = endOfString(bytes, at);
        System.arraycopy(bytes, at, result, length, end - at);
        length += end - at;
        at = end;
      } else if (!isSpace(bytes[at++])) {
        result[length++] = bytes[at - 1];
      }
    }
    return length == result.length ? result : Arrays.copyOf(result, length);
  }

  /** Turns comments into spaces, so that lines and columns stay. An open comment stays as it is. */
  static byte[] withoutComments(byte[] bytes) {
    ByteArrayOutputStream result = new ByteArrayOutputStream(bytes.length);
    int at = 0;
    while (at < bytes.length) {
      int end = endOfComment(bytes, at);
      if (end <= at) {
        end = end < 0 ? bytes.length : bytes[at] == '"' ? endOfString(bytes, at) : at + 1;
        result.write(bytes, at, end - at);
        at = end;
      }
      for (; at < end; at++) {
        if (!isContinuation(bytes[at])) {
          result.write(isSpace(bytes[at]) ? bytes[at] : ' ');
        }
      }
    }
    return result.toByteArray();
  }

  /** Returns {@code at} if no comment begins there, and -1 if it never ends. */
  private static int endOfComment(byte[] bytes, int at) {
    int mark = bytes[at] == '/' && at + 1 < bytes.length ? bytes[at + 1] : 0;
    if (mark != '/' && mark != '*') {
      return at;
    }
    for (int end = at + 2; end < bytes.length; end++) {
      if (mark == '/' && (bytes[end] == '\n' || bytes[end] == '\r')) {
        return end;
      }
      if (mark == '*' && end > at + 2 && bytes[end - 1] == '*' && bytes[end] == '/') {
        return end + 1;
      }
    }
    return mark == '/' ? bytes.length : -1;
  }

  private static int endOfString(byte[] bytes, int start) {
    int end = start + 1;
    while (end < bytes.length && bytes[end] != '"') {
      end += bytes[end] == '\\' ? 2 : 1;
    }
    return Math.min(end + 1, bytes.length);
  }

  private static boolean isSpace(int c) {
    return c == ' ' || c == '\n' || c == '\r' || c == '\t';
  }

  private static boolean isContinuation(byte b) {
    return (b & 0xc0) == 0x80;
  }
}
