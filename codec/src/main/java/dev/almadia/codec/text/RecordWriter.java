// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.protobuf.ByteString;
import dev.almadia.codec.Murmur2;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.DecodedRecord;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Writes records as JSON lines in UTF-8, without a tree for each; {@link JsonRecords} reads them. A
 * line takes one call of {@link #begin} and one of {@link #end}. One thread.
 */
public final class RecordWriter {
  private final JsonBuffer out;
  private final List<String> errors = new ArrayList<>();

  // Neighboring records mostly share their second, and formatting it is slow.
  private long second = Long.MIN_VALUE;
  private String secondText = "";

  private RecordWriter(UnaryOperator<String> escape) {
    out = new JsonBuffer(escape);
  }

  /** Returns a writer that escapes only what JSON needs. */
  public static RecordWriter plain() {
    return new RecordWriter(UnaryOperator.identity());
  }

  /** Returns a writer that also escapes what would steer a {@link Terminal}. */
  public static RecordWriter forTerminal() {
    return new RecordWriter(Terminal::escapeLines);
  }

  /**
   * Begins the line of a record.
   *
   * @param partitions the topic's number of partitions, or 0 if it is unknown. The line has it if
   *     produce would place the record elsewhere; produce then keeps the partition if the numbers
   *     agree
   * @param decoded what Decode made of the record. A key or value that could not be decoded is
   *     base64, and {@code decodeError} says why
   */
  public RecordWriter begin(
      RecordJson.Source source, Record record, int partitions, DecodedRecord decoded) {
    out.ascii("{\"topic\":").string(source.topic());
    out.ascii(",\"partition\":").number(source.partition());
    out.ascii(",\"offset\":").number(source.offset());
    timestamp(record.getTimestampMs() != 0 ? record.getTimestampMs() : source.appendTimeMs());
    if (decoded.hasKey()) {
      decoded(true, record.getKey(), decoded.getKey());
    } else {
      stored(",\"key\":", record.hasKey() ? record.getKey() : null);
    }
    if (decoded.hasValue()) {
      decoded(false, record.getValue(), decoded.getValue());
    } else {
      stored(",\"value\":", record.hasValue() ? record.getValue() : null);
    }
    if (!record.getRecordId().isEmpty()) {
      stored(",\"recordId\":", record.getRecordId());
    }
    if (!source.transactionId().isEmpty()) {
      add("transactionId", source.transactionId());
    }
    if (record.getHeadersCount() > 0) {
      out.ascii(",\"headers\":");
      writeHeaders(record);
    }
    if (record.hasKey()
        && partitions > 0
        && Murmur2.partition(record.getKey(), partitions) != source.partition()) {
      add("partitions", partitions);
    }
    return this;
  }

  /** Adds a member to the line. Names are ASCII letters. */
  public RecordWriter add(String name, String value) {
    name(name).string(value);
    return this;
  }

  /** Adds a member to the line. */
  public RecordWriter add(String name, long value) {
    name(name).number(value);
    return this;
  }

  /** Adds a member to the line, but only if it is true. */
  public RecordWriter flag(String name, boolean isSet) {
    if (isSet) {
      name(name).ascii("true");
    }
    return this;
  }

  /** Returns the line, followed by an ending in ASCII, such as a line feed. */
  public byte[] end(String ending) {
    if (!errors.isEmpty()) {
      add("decodeError", String.join("; ", errors));
      errors.clear();
    }
    return out.ascii("}").ascii(ending).take();
  }

  /** Returns the line without an ending. */
  public String endAsText() {
    return new String(end(""), StandardCharsets.UTF_8);
  }

  /** Returns the member {@code headers} of a record's line. Call it outside a line. */
  public String headers(Record record) {
    writeHeaders(record);
    return new String(out.take(), StandardCharsets.UTF_8);
  }

  private void writeHeaders(Record record) {
    out.ascii("[");
    for (int i = 0; i < record.getHeadersCount(); i++) {
      Header header = record.getHeaders(i);
      out.ascii(i == 0 ? "{\"key\":" : ",{\"key\":").string(header.getKey());
      boolean isNull = header.getValueIsNull() && header.getValue().isEmpty();
      stored(",\"value\":", isNull ? null : header.getValue());
      out.ascii("}");
    }
    out.ascii("]");
  }

  private JsonBuffer name(String name) {
    return out.ascii(",\"").ascii(name).ascii("\":");
  }

  /** Writes the time as {@link Instant#toString} does. */
  private void timestamp(long timeMs) {
    if (Math.floorDiv(timeMs, 1000) != second) {
      second = Math.floorDiv(timeMs, 1000);
      secondText = ",\"timestamp\":\"" + Instant.ofEpochSecond(second).toString().replace("Z", "");
    }
    out.ascii(secondText);
    int millis = Math.floorMod(timeMs, 1000);
    if (millis > 0) {
      out.ascii(millis < 10 ? ".00" : millis < 100 ? ".0" : ".").number(millis);
    }
    out.ascii("Z\"");
  }

  /** Writes bytes after the start of their member. If they are no text, the name gains "Base64". */
  private void stored(String start, @Nullable ByteString bytes) {
    out.ascii(start);
    if (bytes == null) {
      out.ascii("null");
    } else if (!out.maybeString(bytes)) {
      out.drop("\":".length()).ascii("Base64\":");
      base64(bytes);
    }
  }

  /** The JSON is copied, because a tree of it may take 40 times its size. */
  private void decoded(boolean isKey, ByteString bytes, DecodedData data) {
    boolean isDecoded = !data.getJson().isEmpty();
    if (isDecoded) {
      // In JSON, a line break can only stand between tokens.
      name(isKey ? "key" : "value").json(data.getJson().replace('\n', ' ').replace('\r', ' '));
    } else {
      errors.add((isKey ? "key: " : "") + data.getError());
      name(isKey ? "keyBase64" : "valueBase64");
      base64(bytes);
    }
    if (data.getSchemaId() != 0) {
      add(isKey ? "keySchemaId" : "schemaId", data.getSchemaId());
    }
    if (isDecoded && !data.getMessageName().isEmpty()) {
      add(isKey ? "keyMessageName" : "messageName", data.getMessageName());
    }
    if (isDecoded && isKey) {
      name("storedKey");
      base64(bytes);
    }
  }

  private void base64(ByteString bytes) {
    out.ascii("\"").ascii(Base64.getEncoder().encodeToString(bytes.toByteArray())).ascii("\"");
  }
}
