// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.HeaderConverter;
import dev.almadia.cli.input.InputSchema;
import dev.almadia.cli.input.JsonDocuments;
import dev.almadia.cli.input.LineReader;
import dev.almadia.cli.input.TextRecords;
import dev.almadia.cli.input.WholeInput;
import dev.almadia.cli.text.Units;
import dev.almadia.client.KeyHash;
import dev.almadia.client.SchemaClient;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.v1.EncodeRequest;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.FileInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options of {@code produce} that select the input and map it to records. */
final class ProduceInput {
  private static final String LINE = "{line}";
  private static final Path STANDARD_INPUT = Path.of("/proc/self/fd/0");

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Read this file instead of standard input")
  private @Nullable Path file;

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
          "When the input is the output of consume: keep each record's partition, even if"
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

  /** How many records with a key are elsewhere than where they were copied from. */
  private long moved;

  private @Nullable Counted stream;
  private @Nullable EncodedInput encoded;

  /** Counts what is read. */
  private static final class Counted extends FilterInputStream {
    private long bytes;

    Counted(InputStream in) {
      super(in);
    }

    @Override
    public int read() throws IOException {
      int one = in.read();
      bytes += one < 0 ? 0 : 1;
      return one;
    }

    @Override
    public int read(byte[] to, int offset, int length) throws IOException {
      int count = in.read(to, offset, length);
      bytes += Math.max(0, count);
      return count;
    }
  }

  @Nullable Integer partition() {
    return partition;
  }

  @Nullable String recordId() {
    return recordId;
  }

  /** Number of bytes that were read. */
  long bytesRead() {
    return stream == null ? 0 : stream.bytes;
  }

  /** Names the input in messages. */
  String name() {
    return file == null ? "standard input" : "'" + file + "'";
  }

  /** What is wrong with the input and what to do, with the name of the file where it says FILE. */
  String advice(BadInputException why) {
    boolean isNoText =
        why.problem().equals(TextReader.NOT_TEXT)
            && !whole
            && !fromJson
            && !table.isUsed()
            && encoded == null;
    return (file == null ? why.problem() : why.problem().replace("FILE", name()))
        + (isNoText ? "; or send it as one record with --whole" : "");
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
    if (keepPartitions && !fromJson) {
      throw CliException.usage("--keep-partitions is for --from-json");
    }
    if (recordId != null && recordId.isEmpty()) {
      throw CliException.usage("--record-id is empty");
    }
  }

  /** A tab cannot be typed in most shells. Other backslashes stay what they are. */
  static String unescaped(String separator) {
    return separator.replace("\\t", "\t");
  }

  /** Whether the input is a file, to which more may be written later; a pipe ends only once. */
  boolean isFile(Console console) {
    return file == null
        ? console.in() instanceof FileInputStream && Files.isRegularFile(STANDARD_INPUT)
        : Files.isRegularFile(file);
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
  InputStream open(Console console) throws IOException {
    stream = new Counted(file == null ? console.in() : Files.newInputStream(file));
    return stream;
  }

  /** The records of an input. The brokers encode them, if the options ask for that. */
  RecordInput records(
      InputStream bytes, Console console, SchemaClient schemas, List<EncodeRequest> requests) {
    if (requests.isEmpty()) {
      return parse(bytes, Map.of(), console);
    }
    encoded =
        new EncodedInput(types -> parse(bytes, types, console), schemas, requests, this::withKey);
    return encoded;
  }

  private RecordInput parse(InputStream bytes, Map<String, InputSchema> schemas, Console console) {
    TextReader text = new TextReader(bytes);
    InputSchema values = schemas.get("value");
    if (whole) {
      return new WholeInput(values == null ? bytes : text.asUtf8());
    }
    if (fromJson) {
      return new JsonRecords(text).withDocuments(schemas.keySet());
    }
    if (table.isUsed()) {
      return table.open(text, schemas, console::say);
    }
    if (values != null && keySeparator == null) {
      return new JsonDocuments(text.asUtf8(), values, console::say);
    }
    String separator = keySeparator == null ? null : unescaped(keySeparator);
    return new TextRecords(new LineReader(text.asUtf8()), separator, values != null, console::say);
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
   * A record with what the command line says of all records.
   *
   * @param partitions number of them in the topic
   * @throws BadInputException if it cannot have that
   */
  RecordInput.Item complete(RecordInput.Item item, int partitions, Console console)
      throws BadInputException {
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
    if (named == null && before != null) {
      named = copied(record, before, partitions, console);
    }
    return item.with(record, named);
  }

  /**
   * Keys belong to other partitions where there are more or fewer of them: with the old numbers new
   * records of a key would be elsewhere than its copied ones. Records without a key stay in order.
   */
  private @Nullable Integer copied(
      Record record, RecordInput.Origin origin, int partitions, Console console) {
    int before = origin.partition();
    if (keepPartitions || origin.partitions() == partitions) {
      return before;
    }
    if (!record.hasKey()) {
      return Math.floorMod(before, partitions);
    }
    if (KeyHash.partition(record.getKey(), partitions) != before && moved++ == 0) {
      console.say(
          "warning: keys are about to go to other partitions than they had, where updates and tombstones of their old producers may miss them; to restore a backup, load it into an empty topic with as many partitions, or add --keep-partitions");
    }
    return null;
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

  /** Returns remarks for the user, one sentence each. */
  List<String> remarks() {
    return moved == 0
        ? List.of()
        : List.of(
            String.format(
                Locale.ROOT,
                "%s went to the partition of their key, not to the one that they had;"
                    + " --keep-partitions keeps those",
                Units.records(moved)));
  }
}
