// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonRecords;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Turns the CSV that {@code consume} and the console export back into its records. */
final class ExportedRows {
  private static final List<String> FIRST =
      List.of("topic", "partition", "partitions", "offset", "appended", "timestamp", "key");

  /** The columns that the user chose stand before these. They only repeat parts of the value. */
  private static final List<String> LAST = List.of("value", "headers");

  private static final String BASE64 = "base64:";

  private final List<String> cells;
  private final long lineNumber;
  private final boolean isOpen;

  private ExportedRows(List<String> cells, long lineNumber, boolean isOpen) {
    this.cells = cells;
    this.lineNumber = lineNumber;
    this.isOpen = isOpen;
  }

  /** The layout of an export; null unless the text begins with the whole header of one. */
  static @Nullable CsvLayout layoutOf(String head) throws IOException {
    String line = head.substring(0, head.indexOf('\n') + 1);
    List<String> names;
    try (CsvReader<CsvRecord> reader =
        new CsvLayout(1, ',', List.of(), false).open(new StringReader(line))) {
      names = reader.stream().findFirst().map(CsvRecord::getFields).orElse(List.of());
    } catch (CsvParseException notAnExport) {
      return null;
    }
    int size = names.size();
    boolean isExport =
        size >= FIRST.size() + LAST.size()
            && names.subList(0, FIRST.size()).equals(FIRST)
            && names.subList(size - LAST.size(), size).equals(LAST);
    return isExport ? new CsvLayout(1, ',', names, false) : null;
  }

  /** The record of a row, which has as many cells as the header. */
  static RecordInput.Item itemOf(List<String> cells, long lineNumber, boolean isOpen)
      throws BadInputException {
    return new ExportedRows(cells, lineNumber, isOpen).item();
  }

  private RecordInput.Item item() throws BadInputException {
    Record.Builder record = Record.newBuilder();
    ByteString key = read("key", ExportedRows::bytesOf);
    if (key != null) {
      record.setKey(key);
    }
    ByteString value = read("value", ExportedRows::bytesOf);
    if (value != null) {
      record.setValue(value);
    }
    List<Header> headers = read("headers", ExportedRows::headersOf);
    if (headers != null) {
      record.addAllHeaders(headers);
    }
    Long timeMs = read("timestamp", TimestampParser::ofRecord);
    timeMs = timeMs == null ? read("appended", TimestampParser::ofRecord) : timeMs;
    if (timeMs != null) {
      record.setTimestampMs(timeMs);
    }
    Integer partition = read("partition", Integer::valueOf);
    Integer partitions = read("partitions", Integer::valueOf);
    RecordInput.Origin origin =
        partition == null
            ? null
            : new RecordInput.Origin(partition, partitions == null ? 0 : partitions);
    return new RecordInput.Item(record.build(), null, origin, lineNumber, isOpen);
  }

  /** Null for an empty cell. A leading apostrophe only protects the text from spreadsheets. */
  private <T> @Nullable T read(String column, Function<String, T> parse) throws BadInputException {
    int first = FIRST.indexOf(column);
    String cell = cells.get(first >= 0 ? first : cells.size() - LAST.size() + LAST.indexOf(column));
    try {
      return cell.isEmpty() ? null : parse.apply(cell.startsWith("'") ? cell.substring(1) : cell);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(
          lineNumber,
          ("column '" + column + "' is not as an export writes it: ")
              + Errors.oneLine(String.valueOf(e.getMessage())),
          isOpen);
    }
  }

  private static ByteString bytesOf(String text) {
    return text.startsWith(BASE64)
        ? ByteString.copyFrom(Base64.getDecoder().decode(text.substring(BASE64.length())))
        : ByteString.copyFromUtf8(text);
  }

  private static List<Header> headersOf(String json) {
    byte[] object = ("{\"headers\":" + json + "}").getBytes(StandardCharsets.UTF_8);
    try {
      RecordInput.Item item =
          new JsonRecords(new TextReader(new ByteArrayInputStream(object))).next();
      return item == null ? List.of() : item.record().getHeadersList();
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }
}
