// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.MalformedJsonException;
import com.google.protobuf.ByteString;
import dev.almadia.v1.DocumentOrigin;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.EOFException;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads one record per JSON object. An object may span lines, and all may be in one array. The
 * fields key, value, headers, timestamp, recordId and partition are optional. The output of {@code
 * consume}, of the console and of the HTTP record and queue routes is valid input. Only the current
 * record is in memory. One thread.
 */
public final class JsonRecords implements RecordInput {
  private static final List<String> FIELDS =
      List.of(
          "key",
          "keyBase64",
          "value",
          "valueBase64",
          "headers",
          "timestamp",
          "recordId",
          "recordIdBase64",
          "partition",
          "partitions",
          "topic",
          "offset",
          "appended",
          "transactionId",
          "schemaId",
          "keySchemaId",
          "messageName",
          "keyMessageName",
          "storedKey",
          "lease",
          "deliveryCount",
          "lastDelivery",
          "isolated",
          "decodeError");

  private static final String BASE64 = "Base64";
  private static final ByteString NULL = ByteString.copyFromUtf8("null");

  private static final Pattern END_SUMMARY =
      Pattern.compile(
          "\\{(\"offsets\":\"[0-9:,]*\"|\"leaseMs\":[0-9]+|\"emptyReason\":\"[A-Z_]+\")}");

  /** How the parser ends its messages. */
  private static final Pattern PLACE = Pattern.compile(" at line (\\d+) column (\\d+)");

  private final TextReader text;
  private final JsonReader json;
  private final String unknownFieldAdvice;
  private final JsonBuffer buffer = new JsonBuffer();
  private final CopiedIds copiedIds = new CopiedIds();
  private boolean isInArray;
  private long headersRead;
  private Runnable onHeader = () -> {};
  private boolean isBegun;

  /** Where the present object begins; 0 if there is none. */
  private long firstLineNumber;

  private long number;

  private Set<String> documentFields = Set.of();
  private final Map<String, DocumentOrigin> documentsRead = new HashMap<>();

  /** Reads the input of {@code produce --from-json}. */
  public JsonRecords(TextReader text) {
    this(text, "without --from-json the whole line is the value");
  }

  /**
   * Reads a text.
   *
   * @param unknownFieldAdvice ends the message about a field that resembles no known one
   */
  public JsonRecords(TextReader text, String unknownFieldAdvice) {
    this.unknownFieldAdvice = unknownFieldAdvice;
    this.text = text;
    this.json = new JsonReader(new CommentMarker(text));
  }

  /**
   * Reads these of the fields key and value as JSON documents, so a string keeps its quotes. With
   * either, a decoded key is a document too, because its text would be another key.
   */
  public JsonRecords withDocuments(Set<String> fields) {
    documentFields = Set.copyOf(fields);
    return this;
  }

  /** Runs a check each time that so many more headers were read. It may throw to bound memory. */
  public JsonRecords onHeaders(int count, Runnable check) {
    onHeader =
        () -> {
          if (++headersRead % count == 0) {
            check.run();
          }
        };
    return this;
  }

  /**
   * The fields that the last record had as documents, with their origins. Base64 is none: it is
   * encoded already.
   */
  public Map<String, DocumentOrigin> documentsRead() {
    return Map.copyOf(documentsRead);
  }

  @Override
  public @Nullable Item next() throws IOException {
    documentsRead.clear();
    try {
      Item item = null;
      while (item == null) {
        text.beginRecord();
        firstLineNumber = 0;
        if (!findObject()) {
          return null;
        }
        firstLineNumber = text.lineNumber();
        number = Math.max(firstLineNumber, number + 1);
        item = new Fields().read(number);
      }
      return item;
    } catch (EOFException | MalformedJsonException e) {
      if (!isBegun && e instanceof EOFException) {
        return null;
      }
      throw text.isAtEnd() ? wrong("the input ends within it") : malformed("" + e.getMessage());
    } catch (IllegalStateException e) {
      throw wrong("it has a value of the wrong type at " + json.getPath());
    } catch (IllegalArgumentException e) {
      throw wrong("" + e.getMessage());
    }
  }

  private BadInputException wrong(String problem) {
    long lineNumber = firstLineNumber == 0 ? text.lineNumber() : firstLineNumber;
    return new BadInputException(lineNumber, problem, text.isAtEnd());
  }

  @Override
  public boolean hasBuffered() {
    return text.hasBuffered();
  }

  /** Goes to where the next object begins; false if there is none. */
  private boolean findObject() throws IOException {
    while (true) {
      // Several values in one text are only allowed to a lenient parser.
      json.setStrictness(isInArray || !isBegun ? Strictness.STRICT : Strictness.LENIENT);
      JsonToken token = json.peek();
      json.setStrictness(Strictness.STRICT);
      isBegun = true;
      switch (token) {
        case BEGIN_OBJECT -> {
          return true;
        }
        case END_DOCUMENT -> {
          return false;
        }
        case END_ARRAY -> {
          json.endArray();
          isInArray = false;
        }
        case BEGIN_ARRAY -> {
          if (isInArray) {
            throw noObject("");
          }
          json.beginArray();
          isInArray = true;
        }
        case STRING -> throw noObject(json.nextString());
        default -> throw noObject("");
      }
    }
  }

  private BadInputException noObject(String found) {
    return wrong(
        found.startsWith(String.valueOf(CommentMarker.MARK))
            ? "it is a comment, and JSON has none; delete it"
            : "it is not a JSON object with key and value");
  }

  private BadInputException malformed(String message) {
    Matcher place = PLACE.matcher(message);
    if (!place.find()) {
      return wrong("it is not JSON");
    }
    if (message.startsWith("Nesting limit")) {
      return wrong("it is nested more than " + json.getNestingLimit() + " levels deep");
    }
    String what = message.substring(0, place.start()).toLowerCase(Locale.ROOT);
    boolean isElsewhere = firstLineNumber != 0 && firstLineNumber != Long.parseLong(place.group(1));
    return wrong(
        String.format(
            Locale.ROOT,
            "it is not JSON near column %s%s%s",
            place.group(2),
            isElsewhere ? " of line " + place.group(1) : "",
            // Advice for programmers who call the parser.
            what.startsWith("use ") ? "" : " (" + what + ")"));
  }

  /** What an object says about its key or value. */
  private static final class Part {
    final DocumentOrigin.Builder origin = DocumentOrigin.newBuilder();
    @Nullable ByteString content;
    boolean isString;
  }

  /** Collects the fields of one object. */
  private final class Fields {
    private final Record.Builder record = Record.newBuilder();
    private final Set<String> seen = new HashSet<>();
    private final Set<String> nulls = new HashSet<>();
    private final Part key = new Part();
    private final Part value = new Part();
    private @Nullable Integer partition;
    private int partitions;
    private long appendedMs;
    private boolean isCopy;

    /** Returns null for the end line of an HTTP stream. */
    @Nullable Item read(long number) throws IOException {
      json.beginObject();
      while (json.hasNext()) {
        String field = json.nextName();
        if (field.equals("end") && seen.isEmpty()) {
          skipEndLine();
          return null;
        }
        String plain =
            field.endsWith(BASE64) ? field.substring(0, field.length() - BASE64.length()) : field;
        if (json.peek() == JsonToken.NULL) {
          known(field);
          nulls.add(field);
          json.nextNull();
        } else if (!seen.add(plain)) {
          throw new IllegalArgumentException("it has " + plain + " twice");
        } else {
          read(field);
        }
      }
      json.endObject();
      if (!seen.contains("timestamp")) {
        record.setTimestampMs(appendedMs);
      }
      if (key.origin.hasStored()) {
        record.getHeadersList().stream()
            .filter(header -> Documents.namesSchema(header, true))
            .forEach(key.origin.getStoredBuilder()::addHeaders);
      }
      complete("key", key, seen.contains("keySchemaId"));
      complete("value", value, seen.contains("schemaId"));
      if (isCopy) {
        copiedIds.moveIfRepeated(record);
      }
      Integer named = isCopy ? null : partition;
      Origin origin = isCopy && partition != null ? new Origin(partition, partitions) : null;
      // An object is whole with its last bracket, whatever follows.
      return new Item(record.build(), named, origin, number, false);
    }

    private void complete(String field, Part part, boolean isDecoded) {
      // A schema may allow null. Only its id tells that from a tombstone or a missing key.
      ByteString content =
          isDecoded && nulls.contains(field) && !seen.contains(field) ? NULL : part.content;
      if (content == null) {
        return;
      }
      boolean isKey = field.equals("key");
      boolean isDocument =
          documentFields.contains(field) || (isKey && isDecoded && !documentFields.isEmpty());
      ByteString bytes =
          isDocument && part.isString
              ? buffer.string(content.toStringUtf8()).takeByteString()
              : content;
      if (isDocument) {
        documentsRead.put(field, part.origin.build());
      }
      if (isDecoded && !isDocument) {
        Documents.store(record, isKey, bytes, part.origin.build());
      } else if (isKey) {
        record.setKey(bytes);
      } else {
        record.setValue(bytes);
      }
    }

    /** Any other object with the field 'end' is refused, so that no event is dropped. */
    private void skipEndLine() throws IOException {
      if (!END_SUMMARY.matcher(compact(json, buffer).toStringUtf8()).matches() || json.hasNext()) {
        known("end");
      }
      json.endObject();
    }

    private void read(String field) throws IOException {
      switch (field) {
        case "key" -> readContent(key);
        case "keyBase64" -> record.setKey(base64(field));
        case "value" -> readContent(value);
        case "valueBase64" -> record.setValue(base64(field));
        case "recordId" -> record.setRecordId(content());
        case "recordIdBase64" -> record.setRecordId(base64(field));
        case "headers" -> headers();
        case "timestamp" -> record.setTimestampMs(timestamp(field));
        case "appended" -> appendedMs = timestamp(field);
        case "partition" -> partition = integer(field);
        case "partitions" -> partitions = integer(field);
        case "keySchemaId" -> key.origin.setSchemaId(integer(field));
        case "schemaId" -> value.origin.setSchemaId(integer(field));
        case "keyMessageName" -> key.origin.setMessageName(json.nextString());
        case "messageName" -> value.origin.setMessageName(json.nextString());
        case "storedKey" -> key.origin.getStoredBuilder().setKey(base64(field));
        case "topic",
            "transactionId",
            "lease",
            "deliveryCount",
            "lastDelivery",
            "isolated",
            "decodeError" ->
            json.skipValue();
        case "offset" -> {
          isCopy = true;
          json.skipValue();
        }
        default -> known(field);
      }
    }

    private void known(String field) {
      if (!FIELDS.contains(field)) {
        throw new IllegalArgumentException(
            String.format(
                Locale.ROOT,
                "unknown field '%s'%s",
                Excerpts.oneLine(field),
                Suggestions.near(field, FIELDS)
                    .map(near -> "; did you mean '" + near + "'?")
                    .orElse("; " + unknownFieldAdvice)));
      }
    }

    private int integer(String field) throws IOException {
      String text = json.nextString();
      try {
        return Integer.parseInt(text);
      } catch (NumberFormatException e) {
        throw new IllegalArgumentException(
            field + " is not a number: '" + Excerpts.oneLine(text) + "'", e);
      }
    }

    private long timestamp(String field) throws IOException {
      try {
        return TimestampParser.ofRecord(json.nextString());
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(field + " " + e.getMessage(), e);
      }
    }

    private void headers() throws IOException {
      if (json.peek() == JsonToken.BEGIN_OBJECT) {
        json.beginObject();
        while (json.hasNext()) {
          // A map would keep only the last one of a name.
          record.addHeaders(header(json.nextName(), nullable()));
        }
        json.endObject();
        return;
      }
      if (json.peek() != JsonToken.BEGIN_ARRAY) {
        throw new IllegalArgumentException(
            "headers is neither {\"name\": \"value\"} nor a list of {key, value}");
      }
      json.beginArray();
      while (json.hasNext()) {
        record.addHeaders(listed());
      }
      json.endArray();
    }

    private Header listed() throws IOException {
      String name = null;
      ByteString value = ByteString.EMPTY;
      boolean isNull = false;
      json.beginObject();
      while (json.hasNext()) {
        String field = json.nextName();
        switch (field) {
          case "key" -> name = json.nextString();
          case "value" -> {
            isNull = json.peek() == JsonToken.NULL;
            value = nullable();
          }
          case "valueBase64" -> value = base64(field);
          default ->
              throw new IllegalArgumentException(
                  "a header has key and value, not '" + Excerpts.oneLine(field) + "'");
        }
      }
      json.endObject();
      if (name == null) {
        throw new IllegalArgumentException("a header has no key");
      }
      return header(name, value).toBuilder().setValueIsNull(isNull && value.isEmpty()).build();
    }

    private Header header(String name, ByteString value) {
      onHeader.run();
      return Header.newBuilder().setKey(name).setValue(value).build();
    }

    private ByteString nullable() throws IOException {
      if (json.peek() == JsonToken.NULL) {
        json.nextNull();
        return ByteString.EMPTY;
      }
      return content();
    }

    private ByteString base64(String field) throws IOException {
      try {
        return ByteString.copyFrom(Base64.getDecoder().decode(json.nextString()));
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(field + " is not base64", e);
      }
    }

    private void readContent(Part part) throws IOException {
      part.isString = json.peek() == JsonToken.STRING;
      part.content = content();
    }

    /**
     * Text as it is; anything else as its compact JSON. A strict parser refuses half a surrogate
     * pair, so all text has bytes.
     */
    private ByteString content() throws IOException {
      return json.peek() == JsonToken.STRING
          ? ByteString.copyFromUtf8(json.nextString())
          : compact(json, buffer);
    }
  }

  /** The next value without spaces. All of its tokens are kept, also names that come twice. */
  static ByteString compact(JsonReader json, JsonBuffer out) throws IOException {
    int depth = 0;
    do {
      switch (json.peek()) {
        case BEGIN_OBJECT -> {
          json.beginObject();
          out.syntax('{');
          depth++;
        }
        case END_OBJECT -> {
          json.endObject();
          out.close('}').syntax(',');
          depth--;
        }
        case BEGIN_ARRAY -> {
          json.beginArray();
          out.syntax('[');
          depth++;
        }
        case END_ARRAY -> {
          json.endArray();
          out.close(']').syntax(',');
          depth--;
        }
        case NAME -> out.string(json.nextName()).syntax(':');
        case STRING -> out.string(json.nextString()).syntax(',');
        case NUMBER -> out.ascii(json.nextString()).syntax(',');
        case BOOLEAN -> out.ascii(String.valueOf(json.nextBoolean())).syntax(',');
        case NULL -> {
          json.nextNull();
          out.ascii("null,");
        }
        case END_DOCUMENT -> throw new EOFException("End of input");
      }
    } while (depth > 0);
    return out.drop(1).takeByteString();
  }
}
