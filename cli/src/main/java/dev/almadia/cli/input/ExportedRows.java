// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Turns the CSV that {@code consume} and the console export back into its records. It goes by the
 * names of the columns, because a spreadsheet may have saved the file again.
 */
final class ExportedRows {
  private static final List<String> FIRST =
      List.of("topic", "partition", "partitions", "offset", "appended", "timestamp", "key");

  /** The console puts chosen parts of the value before these. They may have any name. */
  private static final List<String> LAST = List.of("value", "headers");

  private static final String BASE64 = "base64:";

  private final List<String> names;
  private final Map<String, Integer> columns = new LinkedHashMap<>();

  private record Row(List<String> cells, long lineNumber, boolean isOpen) {}

  /** Throws if two columns have one name, and their order does not tell which is the export's. */
  ExportedRows(CsvLayout table) throws BadInputException {
    names = table.names();
    FIRST.forEach(name -> columns.put(name, names.indexOf(name)));
    LAST.forEach(name -> columns.put(name, names.lastIndexOf(name)));
    columns.values().removeIf(column -> column < 0);
    List<Integer> order = List.copyOf(columns.values());
    boolean isAsWritten = order.equals(order.stream().sorted().toList());
    for (int i = 0; i < names.size(); i++) {
      boolean isChosen = isAsWritten && i > names.indexOf("key") && i < names.lastIndexOf("value");
      if (columns.getOrDefault(names.get(i), i) != i && !isChosen) {
        throw new BadInputException(
            table.headerLineNumber(),
            "it has column '" + names.get(i) + "' twice; rename the one that is not the record's");
      }
    }
  }

  /** Other tools' exports have neither of the last two names, and write their cells otherwise. */
  static boolean isHeader(List<String> names) {
    return names.containsAll(List.of("key", "value", "partition"))
        && (names.contains("partitions") || names.contains("appended"));
  }

  /** Tells the user how the table is read. */
  String shown() {
    List<String> others =
        names.stream().filter(name -> !name.isEmpty() && !columns.containsKey(name)).toList();
    return "the table is an export, so each row becomes the record that it was made of"
        + (others.isEmpty() ? "" : "; these columns are not loaded: " + String.join(", ", others));
  }

  /** The record of a row, which has a cell for each column. */
  RecordInput.Item itemOf(List<String> cells, long lineNumber, boolean isOpen)
      throws BadInputException {
    Row row = new Row(cells, lineNumber, isOpen);
    Record.Builder record = Record.newBuilder();
    ByteString key = read(row, "key", ExportedRows::bytesOf);
    if (key != null) {
      record.setKey(key);
    }
    ByteString value = read(row, "value", ExportedRows::bytesOf);
    if (value != null) {
      record.setValue(value);
    }
    List<Header> headers = read(row, "headers", ExportedRows::headersOf);
    if (headers != null) {
      record.addAllHeaders(headers);
    }
    Long timeMs = read(row, "timestamp", TimestampParser::ofRecord);
    timeMs = timeMs == null ? read(row, "appended", TimestampParser::ofRecord) : timeMs;
    if (timeMs != null) {
      record.setTimestampMs(timeMs);
    }
    Integer partition = read(row, "partition", Integer::valueOf);
    Integer partitions = read(row, "partitions", Integer::valueOf);
    RecordInput.Origin origin =
        partition == null
            ? null
            : new RecordInput.Origin(partition, partitions == null ? 0 : partitions);
    return new RecordInput.Item(record.build(), null, origin, lineNumber, isOpen);
  }

  /**
   * Null for an empty or missing cell. A leading apostrophe only protects the text from
   * spreadsheets.
   */
  private <T> @Nullable T read(Row row, String column, Function<String, T> parse)
      throws BadInputException {
    Integer index = columns.get(column);
    String cell = index == null ? "" : row.cells().get(index);
    try {
      return cell.isEmpty() ? null : parse.apply(cell.startsWith("'") ? cell.substring(1) : cell);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(
          row.lineNumber(),
          ("column '" + column + "' is not as an export writes it: ")
              + Errors.oneLine(String.valueOf(e.getMessage())),
          row.isOpen());
    }
  }

  private static ByteString bytesOf(String text) {
    return text.startsWith(BASE64)
        ? ByteString.copyFrom(Base64.getDecoder().decode(text.substring(BASE64.length())))
        : ByteString.copyFromUtf8(text);
  }

  private static List<Header> headersOf(String json) {
    ByteString object = ByteString.copyFromUtf8("{\"headers\":" + json + "}");
    try {
      RecordInput.Item item = new JsonRecords(new TextReader(object)).next();
      return item == null ? List.of() : item.record().getHeadersList();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
