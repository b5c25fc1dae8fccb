// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.input.CsvCells;
import dev.almadia.cli.input.CsvLayout;
import dev.almadia.cli.input.CsvRecords;
import dev.almadia.cli.input.InputSchema;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of {@code produce} for CSV input. Filled in by picocli. */
final class CsvOptions {
  @Option(
      names = "--from-csv",
      description =
          "Read a table with a header, separated by commas, semicolons or tabs; each row"
              + " becomes a record with its cells as a JSON object. With --encode, the schema gives the cells their types."
              + " An export of consume or the console becomes its records again")
  private boolean fromCsv;

  @Option(
      names = "--key-column",
      paramLabel = "NAME",
      description = "With --from-csv: the column of the key")
  private @Nullable String keyColumn;

  @Option(
      names = "--value-column",
      paramLabel = "NAME",
      description = "With --from-csv: the column of the value; the others are headers")
  private @Nullable String valueColumn;

  @Option(
      names = "--timestamp-column",
      paramLabel = "NAME",
      description = "With --from-csv: the column of the timestamp")
  private @Nullable String timestampColumn;

  @Option(
      names = "--column-separator",
      paramLabel = "TEXT",
      description = "With --from-csv: the column separator, if it is ambiguous; \\t is a tab")
  private @Nullable String columnSeparator;

  @Option(
      names = "--header-line",
      paramLabel = "N",
      description = "With --from-csv: the number of the header line, if it is ambiguous")
  private @Nullable Long headerLine;

  @Option(
      names = "--decimal-comma",
      description = "With --from-csv and --encode: numbers are written as 12,5")
  private boolean hasDecimalComma;

  /** Whether the input is a table. */
  boolean isUsed() {
    return fromCsv;
  }

  boolean hasTimestamps() {
    return timestampColumn != null;
  }

  /**
   * Looks for options that do not fit together.
   *
   * @throws CliException with one line
   */
  void check(boolean isJson, boolean isEncoded) {
    if (hasDecimalComma && !(fromCsv && isEncoded)) {
      throw CliException.usage("--decimal-comma needs --from-csv and --encode");
    }
    if (fromCsv && isJson) {
      throw CliException.usage("the input is either --from-json or --from-csv");
    }
    boolean isAny =
        keyColumn != null || valueColumn != null || columnSeparator != null || headerLine != null;
    if (isAny && !fromCsv) {
      throw CliException.usage(
          "--key-column, --value-column, --column-separator and --header-line need --from-csv");
    }
    if (timestampColumn != null && !fromCsv) {
      throw CliException.usage(
          "--timestamp-column needs --from-csv; JSON lines have --timestamp-field");
    }
    if (headerLine != null && headerLine < 1) {
      throw CliException.usage("--header-line must be at least 1");
    }
    if (columnSeparator != null && ProduceInput.unescaped(columnSeparator).length() != 1) {
      throw CliException.usage("--column-separator is one character, or \\t");
    }
  }

  RecordInput open(
      TextReader text,
      Map<String, InputSchema> schemas,
      @Nullable ZoneId zone,
      Consumer<String> notes) {
    Character separator =
        columnSeparator == null ? null : ProduceInput.unescaped(columnSeparator).charAt(0);
    List<String> columns =
        Stream.of(keyColumn, valueColumn, timestampColumn).flatMap(Stream::ofNullable).toList();
    return new CsvRecords(
            text,
            new CsvLayout.Overrides(separator, headerLine == null ? 0 : headerLine, columns),
            keyColumn,
            valueColumn,
            notes)
        .withTimestamps(timestampColumn, zone)
        .withTypes(new CsvCells(schemas.get("key"), schemas.get("value"), hasDecimalComma));
  }
}
