// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import dev.almadia.codec.text.Terminal;
import java.util.ArrayList;
import java.util.List;

/** A text table with headings. Numeric columns are right-aligned. */
public final class Table {
  /** Text that is broken into narrower lines cannot be read any more. */
  private static final int TEXT_COLUMNS_MIN = 16;

  private static final int GAP = 2;

  private final List<String> headings;
  private final List<List<String>> rows = new ArrayList<>();
  private List<String> optional = List.of();

  public Table(String... headings) {
    this.headings = List.of(headings);
  }

  /** Adds a row with one cell per heading. The cells are escaped for a terminal. */
  public Table row(Object... cells) {
    if (cells.length != headings.size()) {
      throw new IllegalArgumentException(cells.length + " cells under " + headings);
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(Terminal.escape(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
  }

  /**
   * Names columns that are left out, the first first, until the others fit on a terminal. Those
   * that say nothing go before them.
   */
  public Table withOptional(String... columns) {
    optional = List.of(columns);
    return this;
  }

  /** The table with a line break after each line; only headings if there are no rows. */
  public String render() {
    return render(Integer.MAX_VALUE);
  }

  /**
   * Renders the table for a terminal. If it is too wide, optional columns are dropped, then text
   * cells wrap.
   *
   * @param columnsMax the terminal's width
   */
  public String render(int columnsMax) {
    Table fitting = this;
    List<String> candidates = new ArrayList<>();
    for (int column = 0; column < headings.size() && !optional.isEmpty(); column++) {
      if (isEmpty(column)) {
        candidates.add(headings.get(column));
      }
    }
    candidates.addAll(optional);
    for (String heading : candidates) {
      if (fitting.totalWidth() <= columnsMax) {
        break;
      }
      fitting = fitting.without(heading);
    }
    return fitting.renderAll(columnsMax);
  }

  private boolean isEmpty(int column) {
    return rows.stream().allMatch(row -> row.get(column).matches("-|0|"));
  }

  private int totalWidth() {
    int total = -GAP;
    for (int column = 0; column < headings.size(); column++) {
      total += width(column) + GAP;
    }
    return total;
  }

  private Table without(String heading) {
    int column = headings.indexOf(heading);
    if (column < 0) {
      return this;
    }
    Table fewer = new Table(withoutPlace(headings, column).toArray(String[]::new));
    rows.forEach(row -> fewer.rows.add(withoutPlace(row, column)));
    return fewer;
  }

  private static List<String> withoutPlace(List<String> cells, int place) {
    List<String> fewer = new ArrayList<>(cells);
    fewer.remove(place);
    return fewer;
  }

  private String renderAll(int columnsMax) {
    int[] widths = new int[headings.size()];
    boolean[] numeric = new boolean[headings.size()];
    for (int column = 0; column < widths.length; column++) {
      widths[column] = width(column);
      numeric[column] = isNumeric(column);
    }
    narrow(widths, columnsMax);
    StringBuilder out = new StringBuilder();
    line(headings, widths, numeric, out);
    for (List<String> row : rows) {
      addRow(row, widths, numeric, out);
    }
    return out.toString();
  }

  /** Takes from the widest column of text, again and again, until all fit. */
  private void narrow(int[] widths, int columnsMax) {
    int total = totalWidth();
    while (total > columnsMax) {
      int widest = -1;
      for (int column = 0; column < widths.length; column++) {
        boolean mayShrink = widths[column] > Math.max(TEXT_COLUMNS_MIN, longestWord(column));
        if (mayShrink && (widest < 0 || widths[column] > widths[widest])) {
          widest = column;
        }
      }
      if (widest < 0) {
        return;
      }
      widths[widest]--;
      total--;
    }
  }

  private int longestWord(int column) {
    int longest = headings.get(column).length();
    for (List<String> row : rows) {
      for (String word : row.get(column).split(" ", -1)) {
        longest = Math.max(longest, word.length());
      }
    }
    return longest;
  }

  private void addRow(List<String> row, int[] widths, boolean[] numeric, StringBuilder out) {
    List<List<String>> cells = new ArrayList<>();
    int lines = 1;
    for (int column = 0; column < widths.length; column++) {
      String cell = row.get(column);
      List<String> broken =
          cell.length() <= widths[column] ? List.of(cell) : LineWrapper.words(cell, widths[column]);
      cells.add(broken);
      lines = Math.max(lines, broken.size());
    }
    for (int number = 0; number < lines; number++) {
      List<String> line = new ArrayList<>();
      for (List<String> cell : cells) {
        line.add(number < cell.size() ? cell.get(number) : "");
      }
      line(line, widths, numeric, out);
    }
  }

  private static void line(List<String> cells, int[] widths, boolean[] numeric, StringBuilder out) {
    StringBuilder line = new StringBuilder();
    for (int i = 0; i < cells.size(); i++) {
      String cell = cells.get(i);
      String space = " ".repeat(widths[i] - cell.length());
      line.append(numeric[i] ? space + cell : cell + space).append(" ".repeat(GAP));
    }
    out.append(line.toString().stripTrailing()).append('\n');
  }

  private int width(int column) {
    int width = headings.get(column).length();
    for (List<String> row : rows) {
      width = Math.max(width, row.get(column).length());
    }
    return width;
  }

  private boolean isNumeric(int column) {
    return !rows.isEmpty()
        && rows.stream().allMatch(row -> row.get(column).matches("-?[0-9.,]+|-|"));
  }
}
