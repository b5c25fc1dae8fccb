// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.Suggestions;
import dev.almadia.codec.text.TextReader;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The header line and separator of a CSV file, detected from its first lines. A title above the
 * header has text in one cell. The header is the first line with text in several cells, and all
 * lines below it have the same number of columns. If the layout is ambiguous, the user must specify
 * it.
 *
 * @param headerLineNumber from 1
 * @param separator between columns
 * @param names of the columns; empty for an unnamed column
 * @param isSpaced whether a space follows each separator
 */
public record CsvLayout(
    long headerLineNumber, char separator, List<String> names, boolean isSpaced) {
  /**
   * Layout settings from the user.
   *
   * @param separator null to detect it
   * @param headerLineNumber 0 to detect it
   * @param columns names that the header must have
   */
  public record Overrides(
      @Nullable Character separator, long headerLineNumber, List<String> columns) {
    /** A user who names columns wants an export read as an ordinary table. */
    boolean isExport(List<String> names) {
      return columns.isEmpty() && ExportedRows.isHeader(names);
    }
  }

  /** A line that is not empty. */
  private record Row(long lineNumber, List<String> cells) {
    List<String> names() {
      return cells.stream().map(String::strip).toList();
    }

    boolean isHeader(Overrides overrides) {
      if (overrides.headerLineNumber() > 0) {
        return lineNumber == overrides.headerLineNumber();
      }
      return overrides.columns().isEmpty()
          ? cells.stream().filter(cell -> !cell.isBlank()).count() > 1
          : overrides.columns().stream().allMatch(name -> indexOf(cells, name) >= 0);
    }
  }

  /** A header, how many lines are below it, and the first of them that does not fit. */
  private record Guess(char separator, Row header, int rows, @Nullable Row misfit) {
    int columns() {
      return header.cells().size();
    }

    boolean isAsGoodAs(Guess other) {
      return (misfit == null) == (other.misfit() == null)
          && header.lineNumber() == other.header().lineNumber()
          && columns() > 1;
    }
  }

  private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

  /** With so many lines it is clear what there is, also if more may come. */
  private static final int ROWS_ENOUGH = 20;

  private static final String ELSEWHERE = "; if the header is another line: --header-line N";

  /**
   * Looks for it.
   *
   * @param head the first lines
   * @param isAll whether nothing follows that could be looked at
   * @return null if more lines are needed
   * @throws BadInputException if there is none, or several
   */
  static @Nullable CsvLayout find(String head, boolean isAll, Overrides overrides)
      throws BadInputException {
    Character known = overrides.separator();
    List<Guess> guesses = new ArrayList<>();
    int rowsSeen = 0;
    for (char separator : known == null ? SEPARATORS : List.of(known)) {
      List<Row> rows = rows(head, separator, isAll);
      rowsSeen = Math.max(rowsSeen, rows.size());
      Guess guess = guess(rows, separator, overrides);
      if (guess != null && overrides.isExport(guess.header().names())) {
        // Its names leave no doubt, and its first row may be too long to look at.
        return checked(new Guess(separator, guess.header(), 0, null), overrides);
      }
      if (guess != null && (guess.rows() > 0 || isAll)) {
        guesses.add(guess);
      }
    }
    if (!guesses.isEmpty()) {
      return checked(best(guesses), overrides);
    }
    if (!isAll && rowsSeen < ROWS_ENOUGH) {
      return null;
    }
    throw notFound(head, overrides, rowsSeen);
  }

  private static @Nullable Guess guess(List<Row> rows, char separator, Overrides overrides) {
    for (int i = 0; i < rows.size(); i++) {
      Row header = rows.get(i);
      if (header.isHeader(overrides)) {
        List<Row> below = rows.subList(i + 1, rows.size());
        Row misfit =
            below.stream()
                .filter(row -> !fits(row.cells(), header.cells().size()))
                .findFirst()
                .orElse(null);
        return new Guess(separator, header, below.size(), misfit);
      }
    }
    return null;
  }

  /** Whether a line has so many columns; empty ones behind the last do not count. */
  static boolean fits(List<String> cells, int columns) {
    return cells.size() >= columns && !hasText(cells, columns);
  }

  /** Whether a cell from this column on is not blank. */
  static boolean hasText(List<String> cells, int fromColumn) {
    for (int column = fromColumn; column < cells.size(); column++) {
      if (!cells.get(column).isBlank()) {
        return true;
      }
    }
    return false;
  }

  private static Guess best(List<Guess> guesses) throws BadInputException {
    List<Guess> sorted =
        guesses.stream()
            .sorted(
                Comparator.comparing((Guess guess) -> guess.misfit() != null)
                    .thenComparingLong(guess -> guess.header().lineNumber())
                    .thenComparingInt(guess -> -guess.columns()))
            .toList();
    Guess best = sorted.get(0);
    if (sorted.size() > 1 && best.misfit() == null && sorted.get(1).isAsGoodAs(best)) {
      throw new BadInputException(
          best.header().lineNumber(),
          String.format(
              Locale.ROOT,
              "its columns may be separated by %s or by %s; say which: --column-separator TEXT",
              shown(best.separator()),
              shown(sorted.get(1).separator())));
    }
    return best;
  }

  private static CsvLayout checked(Guess guess, Overrides overrides) throws BadInputException {
    Row header = guess.header();
    List<String> names = header.names();
    Row misfit = guess.misfit();
    if (misfit != null) {
      throw misfit(misfit.lineNumber(), misfit.cells(), header.lineNumber(), names);
    }
    if (overrides.headerLineNumber() == 0 && names.get(0).matches("[-+]?[0-9]+([.,][0-9]+)*")) {
      throw new BadInputException(
          header.lineNumber(),
          String.format(
              Locale.ROOT,
              "it looks like data ('%s'), not like the names of columns; put those above it, or say"
                  + " --header-line %d",
              names.get(0),
              header.lineNumber()));
    }
    int named = names.size();
    while (named > 0 && names.get(named - 1).isEmpty()) {
      named--;
    }
    // The first column often has none: row numbers of a data frame.
    int unnamed = names.subList(0, named).lastIndexOf("");
    if (unnamed > 0) {
      throw new BadInputException(
          header.lineNumber(), "it has no name for column " + (unnamed + 1) + ELSEWHERE);
    }
    List<String> others = header.cells().subList(1, Math.max(1, named));
    boolean isSpaced = !others.isEmpty() && others.stream().allMatch(name -> name.startsWith(" "));
    return new CsvLayout(header.lineNumber(), guess.separator(), names, isSpaced);
  }

  /** Explains a line that has more or fewer columns than the header. */
  static BadInputException misfit(
      long lineNumber, List<String> cells, long headerLineNumber, List<String> names) {
    return new BadInputException(
        lineNumber,
        String.format(
            Locale.ROOT,
            "it has %d column%s, but line %d, the header, has %d (%s)%s",
            cells.size(),
            cells.size() == 1 ? "" : "s",
            headerLineNumber,
            names.size(),
            String.join(", ", names),
            ELSEWHERE));
  }

  private static BadInputException notFound(String head, Overrides overrides, int rows)
      throws BadInputException {
    if (overrides.headerLineNumber() > 0) {
      return new BadInputException(
          overrides.headerLineNumber(), "it has no header: it is empty, or too far down");
    }
    if (overrides.columns().isEmpty()) {
      return new BadInputException(
          0,
          String.format(
              Locale.ROOT,
              "none of its first %d lines has two columns; if there is only one: --value-column"
                  + " NAME",
              rows));
    }
    // Without the wish it may be found, and then it can be said what there is.
    CsvLayout other = find(head, true, new Overrides(overrides.separator(), 0, List.of()));
    List<String> names = other == null ? List.of() : other.names();
    String missing =
        overrides.columns().stream()
            .filter(name -> indexOf(names, name) < 0)
            .findFirst()
            .orElse("");
    return new BadInputException(
        0,
        String.format(
            Locale.ROOT,
            "it has no column '%s'%s; there are: %s",
            missing,
            Suggestions.near(missing, names).map(n -> "; the nearest is '" + n + "'").orElse(""),
            String.join(", ", names)));
  }

  /** Where a column is; letters may be small or capital, if that leaves no choice. -1 if none. */
  static int indexOf(List<String> names, String name) {
    String wanted = name.strip();
    List<String> plain = names.stream().map(String::strip).toList();
    int exact = plain.indexOf(wanted);
    int[] alike =
        IntStream.range(0, plain.size())
            .filter(i -> plain.get(i).equalsIgnoreCase(wanted))
            .toArray();
    return exact >= 0 || alike.length != 1 ? exact : alike[0];
  }

  /** Lines that are not empty; without the last one, if it may not be whole. */
  private static List<Row> rows(String head, char separator, boolean isAll) {
    List<Row> rows = new ArrayList<>();
    boolean isWhole = isAll || head.endsWith("\n") || head.endsWith("\r");
    try (CsvReader<CsvRecord> reader = open(new StringReader(head), separator, true, false)) {
      for (CsvRecord row : reader) {
        if (hasText(row.getFields(), 0)) {
          rows.add(new Row(row.getStartingLineNumber(), row.getFields()));
        }
      }
    } catch (CsvParseException e) {
      // Behind the last whole line, or with another separator. Else it is met again, and told.
      isWhole = true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return isWhole || rows.isEmpty() ? rows : rows.subList(0, rows.size() - 1);
  }

  /** The lines of a table, its titles and header too. */
  CsvReader<CsvRecord> open(Reader text) {
    return open(text, separator, isSpaced, isSpaced);
  }

  private static CsvReader<CsvRecord> open(
      Reader text, char separator, boolean isSpacedQuote, boolean isSpaced) {
    FieldModifier modifier =
        new FieldModifier() {
          @Override
          public String modify(long lineNumber, int column, boolean isQuoted, String cell) {
            return isSpaced && !isQuoted && cell.startsWith(" ") ? cell.substring(1) : cell;
          }
        };
    return CsvReader.builder()
        .fieldSeparator(separator)
        .trimWhitespacesAroundQuotes(isSpacedQuote)
        .allowUnclosedQuote(false)
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
        .maxBufferSize(2 * TextReader.RECORD_CHARS_MAX)
        .build(CsvRecordHandler.of(builder -> builder.fieldModifier(modifier)), text);
  }

  private static String shown(char separator) {
    return separator == '\t' ? "a tab" : "'" + separator + "'";
  }

  /** For people, who see by it whether the file is understood. */
  String shown() {
    return String.format(
        Locale.ROOT,
        "the header is line %d, its columns are separated by %s: %s",
        headerLineNumber,
        shown(separator),
        String.join(", ", names));
  }
}
