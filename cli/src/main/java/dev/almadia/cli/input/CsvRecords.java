// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import com.google.protobuf.ByteString;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvRecord;
import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.JsonBuffer;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.codec.text.TextReader;
import dev.almadia.codec.text.TimestampParser;
import dev.almadia.v1.Header;
import dev.almadia.v1.Record;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.ZoneId;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads one record per row of a CSV or similarly delimited file with a header. One column may be
 * the key. If one column is the value, the others become headers; otherwise the value is a JSON
 * object of the cells. {@link CsvCells} gives them their types. An export is known by its header,
 * and read by {@link ExportedRows}. Only the current row is in memory. One thread.
 */
public final class CsvRecords implements RecordInput {
  /** How the parser says where a problem is. */
  private static final Pattern LINE = Pattern.compile("line (\\d+)");

  private final TextReader text;
  private final CsvLayout.Overrides overrides;
  private final @Nullable String keyName;
  private final @Nullable String valueName;
  private final Consumer<String> notes;
  private final LineWarnings remarks;

  /** The value of the present row, if no column is the value. */
  private final JsonBuffer object = new JsonBuffer();

  private CsvCells types = CsvCells.TEXT;
  private @Nullable String timestampName;
  private int timestampColumn = -1;
  private @Nullable ZoneId timeZone;
  private @Nullable ExportedRows export;
  private @Nullable Rows rows;

  /**
   * A table that is not read yet.
   *
   * @param keyName column of the key; null for none
   * @param valueName column of the value; null for all that is not the key
   * @param notes hears what the header is
   */
  public CsvRecords(
      TextReader text,
      CsvLayout.Overrides overrides,
      @Nullable String keyName,
      @Nullable String valueName,
      Consumer<String> notes) {
    this.text = text;
    this.overrides = overrides;
    this.keyName = keyName;
    this.valueName = valueName;
    this.notes = notes;
    this.remarks = new LineWarnings(notes);
  }

  /** Gives the cells the types of schemas. Otherwise they stay text. */
  public CsvRecords withTypes(CsvCells cells) {
    types = cells;
    return this;
  }

  /** Takes the timestamps from this column, which also stays in the value or the headers. */
  public CsvRecords withTimestamps(@Nullable String column, @Nullable ZoneId zone) {
    timestampName = column;
    timeZone = zone;
    return this;
  }

  /** Holds the state after the header was found. */
  private record Rows(
      CsvLayout table, List<String> fields, Iterator<CsvRecord> iterator, int key, int value) {}

  @Override
  public @Nullable Item next() throws IOException {
    Rows known = rows;
    if (known == null) {
      known = begin();
      rows = known;
    }
    if (known == null) {
      return null;
    }
    try {
      for (text.beginRecord(); known.iterator().hasNext(); text.beginRecord()) {
        CsvRecord row = known.iterator().next();
        boolean isData = row.getStartingLineNumber() > known.table().headerLineNumber();
        if (isData && CsvLayout.hasText(row.getFields(), 0)) {
          return item(known, row);
        }
      }
      return null;
    } catch (CsvParseException e) {
      // The reason may be within another exception of the same kind.
      Throwable reason = e.getCause() instanceof CsvParseException inner ? inner : e;
      throw malformed(String.valueOf(reason.getMessage()));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** Null if the text is empty. */
  private @Nullable Rows begin() throws IOException {
    CsvLayout table = null;
    while (table == null) {
      boolean isAll = !text.lookFurther();
      String head = text.ahead();
      if (text.isDamagedAhead()) {
        head = head.substring(0, head.lastIndexOf('\n') + 1);
      }
      if (isAll && head.isBlank()) {
        // Throws if there is more, but damaged.
        long _ = text.skip(Long.MAX_VALUE);
        return null;
      }
      table = CsvLayout.find(head, isAll, overrides);
    }
    if (overrides.isExport(table.names())) {
      export = new ExportedRows(table);
      notes.accept(export.shown());
      return new Rows(table, table.names(), table.open(text).iterator(), -1, -1);
    }
    timestampColumn = timestampName == null ? -1 : CsvLayout.indexOf(table.names(), timestampName);
    for (String name : overrides.columns()) {
      if (CsvLayout.indexOf(table.names(), name) < 0) {
        throw new BadInputException(
            table.headerLineNumber(),
            "it has no column '" + name + "'; there are: " + String.join(", ", table.names()));
      }
    }
    int key = keyName == null ? -1 : CsvLayout.indexOf(table.names(), keyName);
    int value = valueName == null ? -1 : CsvLayout.indexOf(table.names(), valueName);
    List<String> fields = table.names();
    if (value < 0) {
      fields = fields.stream().map(types::fieldOf).toList();
      checkDistinct(table, fields);
    }
    notes.accept(table.shown());
    return new Rows(table, fields, table.open(text).iterator(), key, value);
  }

  private static void checkDistinct(CsvLayout table, List<String> fields) throws BadInputException {
    Set<String> seen = new HashSet<>();
    for (String name : fields) {
      if (!name.isEmpty() && !seen.add(name)) {
        throw new BadInputException(
            table.headerLineNumber(),
            String.format(
                Locale.ROOT,
                "it has column '%s' twice, which a JSON object does not allow; rename one",
                name));
      }
    }
  }

  private Item item(Rows known, CsvRecord row) throws BadInputException {
    List<String> names = known.table().names();
    List<String> cells = row.getFields();
    long lineNumber = row.getStartingLineNumber();
    if (!CsvLayout.fits(cells, names.size())) {
      throw CsvLayout.misfit(lineNumber, cells, known.table().headerLineNumber(), names);
    }
    if (export != null) {
      return export.itemOf(cells, lineNumber, text.isOpen());
    }
    Record.Builder record = Record.newBuilder();
    if (timestampColumn >= 0) {
      try {
        record.setTimestampMs(TimestampParser.ofField(cells.get(timestampColumn), timeZone));
      } catch (IllegalArgumentException e) {
        throw new BadInputException(lineNumber, "timestamp " + e.getMessage(), text.isOpen());
      }
    }
    if (known.value() < 0) {
      object.syntax('{');
    }
    int empty = 0;
    for (int i = 0; i < names.size(); i++) {
      String cell = cells.get(i);
      empty += cell.isBlank() ? 1 : 0;
      if (i == 0 || !names.get(i).isEmpty()) {
        try {
          put(known, i, cell, record);
        } catch (IllegalArgumentException e) {
          throw new BadInputException(
              lineNumber,
              String.format(
                  Locale.ROOT,
                  "'%s' in column '%s' %s",
                  Errors.oneLine(cell),
                  Errors.oneLine(names.get(i)),
                  e.getMessage()),
              text.isOpen());
        }
      } else if (!cell.isBlank()) {
        throw new BadInputException(
            lineNumber,
            String.format(
                Locale.ROOT,
                "it has '%s' in column %d, which has no name in line %d",
                Errors.oneLine(cell),
                i + 1,
                known.table().headerLineNumber()));
      }
    }
    if (known.value() < 0) {
      record.setValue(object.close('}').takeByteString());
    }
    if (record.hasKey() && cells.get(known.key()).isEmpty()) {
      remarks.add(lineNumber, "its key is empty");
    }
    if (names.size() > 2 && empty * 3 >= names.size() * 2) {
      remarks.add(
          lineNumber, "most of its cells are empty; units, totals and notes are records too");
    }
    return new Item(record.build(), null, null, lineNumber, text.isOpen());
  }

  private void put(Rows known, int column, String cell, Record.Builder record) {
    String title = known.fields().get(column);
    // The row numbers of a data frame have no name.
    String name = title.isEmpty() ? "column1" : title;
    if (column == known.key()) {
      record.setKey(ByteString.copyFromUtf8(types.key(cell)));
    } else if (column == known.value()) {
      record.setValue(ByteString.copyFromUtf8(types.value(cell)));
    } else if (known.value() >= 0) {
      record.addHeaders(Header.newBuilder().setKey(name).setValue(ByteString.copyFromUtf8(cell)));
    }
    if (known.value() < 0 && (column != known.key() || types.isField(name))) {
      types.addField(name, cell, object);
    }
  }

  private BadInputException malformed(String message) {
    Matcher line = LINE.matcher(message);
    long lineNumber = line.find() ? Long.parseLong(line.group(1)) : text.lineNumber();
    if (message.startsWith("Unclosed")) {
      return new BadInputException(lineNumber, "it has a quote that is not closed", text.isAtEnd());
    }
    if (message.startsWith("Unexpected character after")) {
      return new BadInputException(
          lineNumber,
          "there is text after a closing quote; a quote within a cell is written twice (\"\")");
    }
    return new BadInputException(lineNumber, Errors.oneLine(message));
  }

  @Override
  public boolean hasBuffered() {
    return text.hasBuffered();
  }

  @Override
  public List<String> remarks() {
    return remarks.all();
  }
}
