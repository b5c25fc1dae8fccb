// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.common;

import dev.almadia.cli.text.Units;
import dev.almadia.codec.text.Terminal;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import me.tongfei.progressbar.ConsoleProgressBarConsumer;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * Shows the progress of a long command on standard error. A terminal gets a bar, or an updating
 * line if the total is unknown. Other outputs get a line every ten seconds. One thread.
 */
public final class Progress implements AutoCloseable {
  private static final long LINE_NANOS = 10_000_000_000L;
  private static final long CHANGE_NANOS = 200_000_000L;
  private static final String CLEAR_LINE = "\r\u001b[K";

  private final Console console;
  private final Work work;
  private final long startNanos = System.nanoTime();
  private final @Nullable ProgressBar bar;
  private final boolean isHidden;

  /** One line that is written over again and again. */
  private final boolean isChanging;

  private long nextLineNanos;

  /**
   * The work to display.
   *
   * @param task its name
   * @param total expected units, -1 if unknown
   * @param unit the unit's name, in the plural
   * @param done completed units; any thread may change it
   * @param more extra text; may be empty
   */
  public record Work(
      String task, long total, String unit, LongSupplier done, Supplier<String> more) {}

  /**
   * A display for records.
   *
   * @param total records to come, -1 if not known
   * @param records how many are done; any thread may change it
   */
  public Progress(
      Console console, GlobalOptions.Color color, String task, long total, LongSupplier records) {
    this(console, color, new Work(task, total, "records", records, () -> ""));
  }

  /** A display for any kind of work. */
  public Progress(Console console, GlobalOptions.Color color, Work work) {
    this(
        console,
        work,
        console.errIsTerminal() && work.total() >= 0 ? bar(console, color, work) : null,
        false);
  }

  private Progress(Console console, Work work, @Nullable ProgressBar bar, boolean isHidden) {
    this.console = console;
    this.work = work;
    this.bar = bar;
    this.isHidden = isHidden;
    this.isChanging = console.errIsTerminal() && bar == null && !isHidden;
    this.nextLineNanos = startNanos + (isChanging ? CHANGE_NANOS : LINE_NANOS);
  }

  public static Progress hidden(Console console) {
    return new Progress(console, new Work("", -1, "", () -> 0, () -> ""), null, true);
  }

  private static ProgressBar bar(Console console, GlobalOptions.Color color, Work work) {
    return new ProgressBarBuilder()
        .setTaskName(Terminal.escape(work.task()))
        .setInitialMax(work.total())
        .setUnit(" " + work.unit(), 1)
        .setUpdateIntervalMillis(200)
        .showSpeed()
        .setStyle(
            console.mayDecorate(color)
                ? ProgressBarStyle.COLORFUL_UNICODE_BLOCK
                : ProgressBarStyle.ASCII)
        // With a width of our own: asked for it, the library takes the signals of the
        // terminal, and then Ctrl-C kills the process before it can say a last word.
        .setConsumer(new ConsoleProgressBarConsumer(console.err(), Stty.size().columns() - 1))
        .build();
  }

  /** Refreshes the display. Call it periodically. */
  public void update() {
    if (bar != null) {
      var _ = bar.stepTo(work.done().getAsLong());
      var unusedToo = bar.setExtraMessage(Terminal.escape(work.more().get()));
      return;
    }
    long now = System.nanoTime();
    if (isHidden || now - nextLineNanos < 0) {
      return;
    }
    nextLineNanos = now + (isChanging ? CHANGE_NANOS : LINE_NANOS);
    if (isChanging) {
      console.err().print(CLEAR_LINE + Terminal.escape(line(now)));
      console.err().flush();
    } else {
      console.say(line(now));
    }
  }

  /** Prints a message in the place of the display, which the next update draws below it. */
  public void say(String message) {
    if (console.errIsTerminal()) {
      console.err().print(CLEAR_LINE);
    }
    console.say(message);
  }

  private String line(long now) {
    double seconds = (now - startNanos) / 1e9;
    return String.format(
        Locale.ROOT,
        "%s: %s %s, %.0f s, %s/s%s",
        work.task(),
        Units.count(work.done().getAsLong())
            + (work.total() < 0 ? "" : " of " + Units.count(work.total())),
        work.unit(),
        seconds,
        rate(work.done().getAsLong() / seconds),
        work.more().get());
  }

  private static String rate(double perSecond) {
    return perSecond < 10
        ? String.format(Locale.ROOT, "%.1f", perSecond)
        : Units.count((long) perSecond);
  }

  @Override
  public void close() {
    if (bar != null) {
      var _ = bar.stepTo(work.done().getAsLong());
      bar.close();
    } else if (isChanging) {
      // What comes of it is told by the command.
      console.err().print(CLEAR_LINE);
      console.err().flush();
    }
  }
}
