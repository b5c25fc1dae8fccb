// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.HeaderConverter;
import dev.almadia.cli.input.InputSchema;
import dev.almadia.cli.input.JsonDocuments;
import dev.almadia.cli.input.JsonFields;
import dev.almadia.cli.input.LineReader;
import dev.almadia.cli.input.TextRecords;
import dev.almadia.cli.input.WholeInput;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options of {@code produce} that select the input and map it to records. */
final class ProduceInput {
  private static final String LINE = "{line}";

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "Read this file instead of standard input. All of it is checked before any is sent")
  private @Nullable Path file;

  @Option(
      names = "--from-line",
      paramLabel = "N",
      description =
          "Skip the records that begin before this line of the input. A table's header still counts")
  private @Nullable Long fromLine;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "Encoding of the input, such as windows-1252; records hold UTF-8 (default: UTF-8, or"
              + " UTF-16 with a byte order mark)")
  private @Nullable String encodingName;

  @Option(
      names = "--from-json",
      description =
          "Read JSON objects, one per line or in an array: {\"key\", \"value\","
              + " \"headers\", \"timestamp\", \"recordId\", \"partition\"}, all optional; a"
              + " value that is not a string is stored as compact JSON")
  private boolean fromJson;

  @Option(
      names = "--whole",
      description = "Send the whole file or standard input as one record, byte for byte")
  private boolean whole;

  @Mixin private CsvOptions table;

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "Key for records without their own")
  private @Nullable String key;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description = "Split each line into key and value at the first TEXT; \\t is a tab")
  private @Nullable String keySeparator;

  @Option(
      names = "--tombstone",
      paramLabel = "TEXT",
      description =
          "With --key-separator: a line whose value is TEXT, which may be empty, deletes its key")
  private @Nullable String tombstone;

  @Option(
      names = "--key-field",
      paramLabel = "FIELD",
      description =
          "For JSON lines: the field of the key, such as customer.id. The value stays as it is")
  private @Nullable String keyField;

  @Option(
      names = "--timestamp-field",
      paramLabel = "FIELD",
      description = "For JSON lines: the field of the timestamp")
  private @Nullable String timestampField;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description =
          "With --timestamp-field or --timestamp-column: the zone of times that name none, such as UTC, +01:00 or Europe/Berlin")
  private @Nullable String zoneName;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "NAME=VALUE",
      converter = HeaderConverter.class,
      description = "Header for all records; repeatable")
  private List<Header> headers = new ArrayList<>();

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Partition for records without their own")
  private @Nullable Integer partition;

  @Option(
      names = "--keep-partitions",
      description =
          "When the input is an export: keep each record's partition, even if"
              + " the topics' numbers of partitions differ (default: then partition by key)")
  private boolean keepPartitions;

  @Option(
      names = "--record-id",
      paramLabel = "TEXT",
      description =
          "Id for records without their own; {line} stands for the line number. Within its"
              + " dedup.window, a topic stores a resent id only once")
  private @Nullable String recordId;

  /** How many records got the id of the command line. */
  private long givenIds;

  private @Nullable ZoneId zone;
  private Charset encoding = StandardCharsets.UTF_8;
  private @Nullable InputBytes stream;
  private @Nullable EncodedInput encoded;

  @Nullable Integer partition() {
    return partition;
  }

  @Nullable String recordId() {
    return recordId;
  }

  /** Number of bytes that were read. */
  long bytesRead() {
    return stream == null ? 0 : stream.count();
  }

  /** Names the input in messages. */
  String name() {
    return file == null ? "standard input" : "'" + file + "'";
  }

  /** What is wrong with the input and what to do, with the name of the file where it says FILE. */
  String advice(BadInputException why) {
    if (!why.problem().equals(TextReader.NOT_TEXT)) {
      return file == null ? why.problem() : why.problem().replace("FILE", name());
    }
    boolean isLines = !whole && !fromJson && !table.isUsed() && !usesFields() && encoded == null;
    return ("it is not text in " + encoding + "; name the encoding of " + name())
        + ", such as --encoding windows-1252, or unpack or convert it first"
        + (isLines ? "; or send it as one record with --whole" : "");
  }

  private boolean usesFields() {
    return keyField != null || timestampField != null;
  }

  /** Tells a person at a terminal what becomes of the input. */
  String typingHint() {
    return (whole ? "all that you type is one record" : "each line that you type is a record")
        + "; Ctrl-D ends";
  }

  /**
   * Looks for options that do not fit together.
   *
   * @throws CliException with one line
   */
  void check(boolean isEncoded) {
    table.check(fromJson, isEncoded);
    if (whole && (fromJson || table.isUsed() || keySeparator != null)) {
      throw CliException.usage(
          "--whole does not split the input; leave out --from-json, --from-csv and --key-separator");
    }
    if ((fromJson || table.isUsed()) && keySeparator != null) {
      throw CliException.usage(
          table.isUsed()
              ? "--key-separator is for lines of text; --from-csv has --key-column"
              : "--key-separator is for lines of text, not for --from-json");
    }
    if (keySeparator != null && keySeparator.isEmpty()) {
      throw CliException.usage("--key-separator is empty");
    }
    if (keepPartitions && !fromJson && !table.isUsed()) {
      throw CliException.usage("--keep-partitions is for --from-json and --from-csv");
    }
    if (usesFields() && (fromJson || table.isUsed() || keySeparator != null)) {
      throw CliException.usage(
          table.isUsed()
              ? "--from-csv has --key-column and --timestamp-column; fields are for JSON lines"
              : "--key-field and --timestamp-field are for lines that are JSON values; leave out --from-json and --key-separator");
    }
    if (tombstone != null && keySeparator == null) {
      throw CliException.usage("--tombstone needs --key-separator");
    }
    if (encodingName != null && whole && !isEncoded) {
      throw CliException.usage("--whole sends the bytes as they are; leave out --encoding");
    }
    try {
      encoding = encodingName == null ? encoding : Charset.forName(encodingName);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(
          "--encoding: '"
              + encodingName
              + "' is unknown; use a name such as windows-1252, ISO-8859-1 or Shift_JIS");
    }
    if (recordId != null && recordId.isEmpty()) {
      throw CliException.usage("--record-id is empty");
    }
    if (fromLine != null && fromLine < 1) {
      throw CliException.usage("--from-line must be at least 1");
    }
    zone = zoneName == null ? null : zoneOf(zoneName);
  }

  private ZoneId zoneOf(String name) {
    if (timestampField == null && !table.hasTimestamps()) {
      throw CliException.usage("--time-zone needs --timestamp-field or --timestamp-column");
    }
    try {
      return ZoneId.of(name);
    } catch (DateTimeException e) {
      throw CliException.usage(
          "--time-zone: '" + name + "' is unknown; write it like UTC, +01:00 or Europe/Berlin");
    }
  }

  boolean skipsLines() {
    return fromLine != null;
  }

  /** Whether a file has gained bytes since its check. */
  boolean hasGrown() throws IOException {
    return stream != null && stream.hasGrown();
  }

  /** A tab cannot be typed in most shells. Other backslashes stay what they are. */
  static String unescaped(String separator) {
    return separator.replace("\\t", "\t");
  }

  /** Whether the input is a file, to which more may be written later; a pipe ends only once. */
  boolean isFile() {
    return stream != null && stream.isFile();
  }

  boolean isStandardInput() {
    return file == null;
  }

  /** Whether a person types the records. */
  boolean isTyped(Console console) {
    return file == null && console.inIsTerminal();
  }

  /**
   * Begins to read.
   *
   * @throws IOException if there is nothing that can be read
   */
  InputBytes open(Console console) throws IOException {
    stream = InputBytes.open(file, console);
    return stream;
  }

  /** Begins a pass over the input. The brokers encode its records, if the options ask for that. */
  RecordInput records(
      InputStream bytes,
      Consumer<String> notes,
      SchemaClient schemas,
      List<EncodeRequest> requests) {
    givenIds = 0;
    if (requests.isEmpty()) {
      return parse(bytes, Map.of(), notes);
    }
    if (encoded != null) {
      encoded.close();
    }
    encoded =
        new EncodedInput(types -> parse(bytes, types, notes), schemas, requests, this::withKey);
    return encoded;
  }

  private RecordInput parse(
      InputStream bytes, Map<String, InputSchema> schemas, Consumer<String> notes) {
    RecordInput all = split(bytes, schemas, notes);
    RecordInput records = fromLine == null ? all : new LaterLines(all, fromLine);
    if (!usesFields()) {
      return records;
    }
    return new JsonFields(
        records,
        new JsonFields.Wanted(
            keyField, timestampField, zone, key != null, schemas.containsKey("key")));
  }

  private RecordInput split(
      InputStream bytes, Map<String, InputSchema> schemas, Consumer<String> notes) {
    TextReader text = new TextReader(bytes, encoding);
    InputSchema values = schemas.get("value");
    if (whole) {
      return new WholeInput(values == null ? bytes : text.asUtf8());
    }
    if (fromJson) {
      return new JsonRecords(text).withDocuments(schemas.keySet());
    }
    if (table.isUsed()) {
      return table.open(text, schemas, zone, notes);
    }
    if (values != null && keySeparator == null) {
      return new JsonDocuments(text.asUtf8(), values, notes);
    }
    String separator = keySeparator == null ? null : unescaped(keySeparator);
    boolean isJson = values != null || usesFields();
    return new TextRecords(new LineReader(text.asUtf8()), separator, isJson, notes)
        .withTombstone(tombstone);
  }

  /** Closes what {@link #open} and {@link #records} opened. */
  void close() throws IOException {
    if (encoded != null) {
      encoded.close();
    }
    if (stream != null) {
      stream.close();
    }
  }

  /** A record with the key of the command line, unless it has its own. */
  RecordInput.Item withKey(RecordInput.Item item) {
    return key == null || item.record().hasKey()
        ? item
        : item.with(
            item.record().toBuilder().setKey(ByteString.copyFromUtf8(key)).build(),
            item.partition());
  }

  /**
   * A record with what the command line says of all records. It does not depend on the topic.
   *
   * @throws BadInputException if it cannot have that
   */
  RecordInput.Item complete(RecordInput.Item item) throws BadInputException {
    Record record = withKey(item).record();
    String id = record.getRecordId().isEmpty() ? recordId : null;
    if (!headers.isEmpty() || id != null) {
      Record.Builder builder = record.toBuilder().addAllHeaders(headers);
      if (id != null) {
        builder.setRecordId(recordId(id, item.number()));
      }
      record = builder.build();
    }
    Integer named = item.partition() == null ? partition : item.partition();
    RecordInput.Origin before = item.copiedFrom();
    if (named == null && before != null && keepPartitions) {
      named = before.partition();
    }
    return item.with(record, named);
  }

  /** Two records with one id would be one: whoever means that must say so in JSON. */
  private ByteString recordId(String text, long lineNumber) throws BadInputException {
    if (!text.contains(LINE) && givenIds++ > 0) {
      throw new BadInputException(
          lineNumber,
          "--record-id '"
              + text
              + "' is the id of an earlier record; "
              + LINE
              + " in it makes ids unique");
    }
    return ByteString.copyFromUtf8(text.replace(LINE, String.valueOf(lineNumber)));
  }
}
