// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.Json;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.text.RecordJson;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The format strings of {@code consume -f}: {@code %t} topic, {@code %p} partition, {@code %o}
 * offset, {@code %T} time in milliseconds, {@code %k} key, {@code %v} value, {@code %h} headers,
 * {@code %m} the Protobuf message of a decoded value, {@code %%} a percent sign; {@code %T{iso}} a
 * readable time, {@code %h{NAME}} one header; after that and after k and v {@code {hex}}, {@code
 * {base64}}, {@code {json}} or an {@link IntegerType}; the escapes of C. Immutable.
 */
final class RecordFormat {
  private static final String LETTERS = "tpoTkvhm";
  private static final String ENCODINGS =
      "after %k, %v and %h{NAME} there may be {hex}, {base64}, {json}, or an integer from {int8}"
          + " to {int64}, with u for unsigned and le for little-endian, as in {uint32le}";
  private static final DateTimeFormatter ISO_TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private final List<Part> parts;

  private RecordFormat(List<Part> parts) {
    this.parts = parts;
  }

  private interface Part {
    void write(String topic, ReadRecord read, DecodedRecord decoded, ByteArrayOutputStream out);
  }

  /** Writes a key, a value or a header's value, which is null if it is absent. */
  private interface Encoding {
    void write(@Nullable ByteString bytes, ByteArrayOutputStream out);
  }

  /**
   * Reads a format.
   *
   * @throws CliException with one line that names the wrong place
   */
  static RecordFormat parse(String format) {
    List<Part> parts = new ArrayList<>();
    ByteArrayOutputStream literal = new ByteArrayOutputStream();
    int i = 0;
    while (i < format.length()) {
      char c = format.charAt(i);
      if (c == '\\' && i + 1 < format.length()) {
        i = escape(format, i + 1, literal);
      } else if (c == '%' && i + 1 < format.length() && format.charAt(i + 1) == '%') {
        literal.write('%');
        i += 2;
      } else if (c == '%') {
        flush(literal, parts);
        i = letter(format, i + 1, parts);
      } else {
        int point = format.codePointAt(i);
        literal.writeBytes(Character.toString(point).getBytes(StandardCharsets.UTF_8));
        i += Character.charCount(point);
      }
    }
    flush(literal, parts);
    return new RecordFormat(List.copyOf(parts));
  }

  private static void flush(ByteArrayOutputStream literal, List<Part> parts) {
    if (literal.size() > 0) {
      byte[] bytes = literal.toByteArray();
      literal.reset();
      parts.add((topic, read, decoded, out) -> out.writeBytes(bytes));
    }
  }

  private static int escape(String format, int i, ByteArrayOutputStream literal) {
    char c = format.charAt(i);
    switch (c) {
      case 'n' -> literal.write('\n');
      case 't' -> literal.write('\t');
      case 'r' -> literal.write('\r');
      case '0' -> literal.write(0);
      case '\\' -> literal.write('\\');
      case 'x' -> {
        if (i + 2 >= format.length() || !format.substring(i + 1, i + 3).matches("[0-9a-fA-F]{2}")) {
          throw bad(format, "\\x needs two hexadecimal digits");
        }
        literal.write(Integer.parseInt(format.substring(i + 1, i + 3), 16));
        return i + 3;
      }
      default -> throw bad(format, "unknown escape \\" + c + "; there are n t r 0 \\ xHH");
    }
    return i + 1;
  }

  private static int letter(String format, int i, List<Part> parts) {
    if (i >= format.length() || LETTERS.indexOf(format.charAt(i)) < 0) {
      String found = i < format.length() ? "%" + format.charAt(i) : "% at the end";
      throw bad(format, "unknown " + found + "; there are %t %p %o %T %k %v %h %m %%");
    }
    char letter = format.charAt(i);
    int next = i + 1;
    List<String> modifiers = new ArrayList<>();
    // Only a header has two: its name and its encoding. A further brace is text.
    while (format.startsWith("{", next) && modifiers.size() < (letter == 'h' ? 2 : 1)) {
      int close = format.indexOf('}', next);
      if (close <= next + 1) {
        throw bad(format, "the { after %" + letter + " needs a word and a }");
      }
      modifiers.add(format.substring(next + 1, close));
      next = close + 1;
    }
    parts.add(part(format, letter, modifiers));
    return next;
  }

  private static Part part(String format, char letter, List<String> modifiers) {
    String modifier = modifiers.isEmpty() ? "" : modifiers.getFirst();
    if (letter == 'k' || letter == 'v') {
      return content(letter == 'k', modifier, encoding(format, modifier));
    }
    if (letter == 'h' && !modifiers.isEmpty()) {
      if (modifier.contains("%")) {
        throw bad(format, "%h prints all headers, and %h{NAME} the value of one");
      }
      Encoding encoding = encoding(format, modifiers.size() > 1 ? modifiers.getLast() : "");
      return (topic, read, decoded, out) -> encoding.write(header(read, modifier), out);
    }
    if (letter == 'T' && modifier.equals("iso")) {
      return (topic, read, decoded, out) -> text(isoTime(read.timestampMs()), out);
    }
    if (!modifier.isEmpty()) {
      throw bad(
          format, letter == 'T' ? "after %T there may be {iso}" : "%" + letter + " takes no {...}");
    }
    return switch (letter) {
      case 't' -> (topic, read, decoded, out) -> text(topic, out);
      case 'p' -> (topic, read, decoded, out) -> text(String.valueOf(read.partition()), out);
      case 'o' -> (topic, read, decoded, out) -> text(String.valueOf(read.offset()), out);
      case 'T' -> (topic, read, decoded, out) -> text(String.valueOf(read.timestampMs()), out);
      case 'm' -> (topic, read, decoded, out) -> text(decoded.getValue().getMessageName(), out);
      default -> (topic, read, decoded, out) -> headers(read, out);
    };
  }

  /** Writes a time in UTC and always with milliseconds, so that times line up and sort. */
  static String isoTime(long timeMs) {
    return ISO_TIME.format(Instant.ofEpochMilli(timeMs));
  }

  private static void text(String text, ByteArrayOutputStream out) {
    out.writeBytes(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Decoded data is JSON, unless the format asks for the stored bytes. */
  private static Part content(boolean isKey, String modifier, Encoding encoding) {
    boolean takesDecoded = modifier.isEmpty() || modifier.equals("json");
    return (topic, read, decoded, out) -> {
      Record record = read.record();
      String json = (isKey ? decoded.getKey() : decoded.getValue()).getJson();
      if (takesDecoded && !json.isEmpty()) {
        // In JSON, a line break can only stand between tokens.
        text(json.replace('\n', ' ').replace('\r', ' '), out);
      } else if (isKey) {
        encoding.write(record.hasKey() ? record.getKey() : null, out);
      } else {
        encoding.write(record.hasValue() ? record.getValue() : null, out);
      }
    };
  }

  private static Encoding encoding(String format, String name) {
    return switch (name) {
      case "" -> (bytes, out) -> out.writeBytes(bytes == null ? new byte[0] : bytes.toByteArray());
      case "hex" -> asText("", bytes -> HexFormat.of().formatHex(bytes.toByteArray()));
      case "base64" -> asText("", bytes -> Base64.getEncoder().encodeToString(bytes.toByteArray()));
      case "json" -> asText("null", RecordFormat::json);
      default ->
          asText("", IntegerType.named(name).orElseThrow(() -> bad(format, ENCODINGS))::text);
    };
  }

  private static Encoding asText(String absent, Function<ByteString, String> present) {
    return (bytes, out) -> text(bytes == null ? absent : present.apply(bytes), out);
  }

  /** Of several headers with one name the last counts, as in Kafka's clients. */
  private static @Nullable ByteString header(ReadRecord read, String name) {
    for (Header header : read.record().getHeadersList().reversed()) {
      if (header.getKey().equals(name)) {
        return header.getValueIsNull() && header.getValue().isEmpty() ? null : header.getValue();
      }
    }
    return null;
  }

  /** JSON as it is; other text as a JSON string; other bytes as a JSON string of base64. */
  private static String json(ByteString bytes) {
    String text =
        RecordJson.utf8(bytes)
            .orElseGet(() -> Base64.getEncoder().encodeToString(bytes.toByteArray()));
    JsonElement element = RecordJson.strict(text);
    return Json.compact(element == null ? new JsonPrimitive(text) : element);
  }

  private static void headers(ReadRecord read, ByteArrayOutputStream out) {
    boolean isFirst = true;
    for (Header header : read.record().getHeadersList()) {
      text((isFirst ? "" : ",") + header.getKey() + "=", out);
      out.writeBytes(header.getValue().toByteArray());
      isFirst = false;
    }
  }

  private static CliException bad(String format, String why) {
    return CliException.usage("-f '" + Errors.oneLine(format) + "': " + why);
  }

  byte[] format(String topic, ReadRecord read, DecodedRecord decoded) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    parts.forEach(part -> part.write(topic, read, decoded, out));
    return out.toByteArray();
  }
}
