// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.search;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Units;
import dev.almadia.codec.Searches;
import dev.almadia.codec.text.SearchWarnings;
import dev.almadia.v1.SearchReport;

/**
 * Shows on standard error how far a search is, and what it could not look into. Thread-safe,
 * because Ctrl-C prints the summary from another thread.
 *
 * <p>A terminal gets one updating line. A bar would draw itself from its own thread, in the middle
 * of the matches.
 */
public final class SearchProgress implements AutoCloseable {
  private final Console console;
  private final Progress line;
  private final boolean isSearch;
  private SearchReport totals = SearchReport.getDefaultInstance();
  private long matches;
  private long offsets;
  private long passedOffsets;
  private boolean isDrawn;

  /** The number of records in the last summary; -1 before the first. */
  private long summarizedRecords = -1;

  /** Prints nothing unless the read is a search. */
  public SearchProgress(Console console, GlobalOptions.Color color, boolean isSearch) {
    this.console = console;
    this.isSearch = isSearch;
    line =
        new Progress(
            console,
            color,
            new Progress.Work("search", -1, "records", () -> totals.getRecords(), this::details));
  }

  private String details() {
    String share = offsets == 0 ? "" : ", " + (int) (100.0 * passedOffsets / offsets) + "%";
    return share + ", " + Units.count(matches) + " found";
  }

  public synchronized void add(SearchReport report) {
    totals = Searches.add(totals, report);
  }

  /** Takes a report that covers the whole search so far. */
  public synchronized void set(SearchReport whole) {
    totals = whole;
  }

  /** Adds to the number of offsets that the whole search covers. */
  public synchronized void expect(long count) {
    offsets += count;
  }

  /** Counts expected offsets as done. */
  public synchronized void pass(long count) {
    passedOffsets += count;
  }

  /** Counts matches. */
  public synchronized void found(long count) {
    matches += count;
  }

  /** Draws the line. Call it only while standard output has nothing buffered. */
  public synchronized void update() {
    if (isSearch && console.errIsTerminal() && summarizedRecords < 0) {
      isDrawn = true;
      line.update();
    }
  }

  /** Removes the line until the next update, so that something else can be printed. */
  public synchronized void hide() {
    if (isDrawn) {
      isDrawn = false;
      line.close();
    }
  }

  /** Says what was searched so far, unless the last summary did. The line is not drawn again. */
  public synchronized void summarize() {
    long records = totals.getRecords();
    if (!isSearch || records == summarizedRecords) {
      return;
    }
    hide();
    summarizedRecords = records;
    console.say("searched " + Units.records(records) + ", found " + Units.count(matches));
    SearchWarnings.of(totals).forEach(warning -> console.say("almadia: " + warning));
  }

  @Override
  public void close() {
    hide();
  }
}
