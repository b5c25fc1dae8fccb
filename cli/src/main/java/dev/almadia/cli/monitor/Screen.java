// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.Stty;
import dev.almadia.codec.text.Terminal;
import java.io.IOException;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A full-screen terminal display. Closing it, or Ctrl-C, restores the previous content. One thread;
 * {@link #close} from any.
 *
 * <p>Keys are read without Enter if {@code stty} is available. Otherwise only Ctrl-C ends the
 * display.
 */
final class Screen implements AutoCloseable {
  /** Other page, no cursor. */
  static final String ENTER = "\u001b[?1049h\u001b[?25l";

  /** Cursor, first page. */
  static final String LEAVE = "\u001b[?25h\u001b[?1049l";

  private static final String HOME = "\u001b[H";
  private static final String CLEAR_LINE = "\u001b[K";
  private static final String CLEAR_BELOW = "\u001b[J";
  private static final long KEY_POLL_MS = 50;

  private final Console console;
  private final String savedMode;
  private final AtomicBoolean open = new AtomicBoolean(true);
  private final ExitHook restore;

  private Screen(Console console, String savedMode) {
    this.console = console;
    this.savedMode = savedMode;
    this.restore = new ExitHook("almadia-restore-terminal", this::leave);
  }

  static Screen open(Console console) {
    Screen screen = new Screen(console, console.inIsTerminal() ? Stty.run("-g") : "");
    if (screen.hasKeys()) {
      String _ = Stty.run("-icanon", "-echo", "min", "0", "time", "0");
    }
    PrintStream out = console.out();
    out.print(ENTER);
    boolean _ = console.flush();
    return screen;
  }

  /** Whether keys come without Enter. */
  boolean hasKeys() {
    return !savedMode.isEmpty();
  }

  /**
   * Shows a page. What is too long or too wide is cut.
   *
   * @return false if nobody looks any more
   */
  boolean draw(String page) {
    Stty.Size size = Stty.size();
    StringBuilder text = new StringBuilder(HOME);
    int lines = 0;
    for (String line : Terminal.escapeLines(page).split("\n", -1)) {
      if (++lines >= size.lines()) {
        break;
      }
      text.append(line, 0, Math.min(line.length(), size.columns()))
          .append(CLEAR_LINE)
          .append("\r\n");
    }
    console.out().print(text.append(CLEAR_BELOW));
    return console.flush();
  }

  /** Waits so long; true at once if q was pressed. */
  boolean awaitQuit(long waitMs) throws InterruptedException, IOException {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    while (System.nanoTime() < endNanos) {
      while (hasKeys() && console.in().available() > 0) {
        int key = console.in().read();
        if (key == 'q' || key == 'Q') {
          return true;
        }
      }
      TimeUnit.MILLISECONDS.sleep(Math.min(KEY_POLL_MS, waitMs));
    }
    return false;
  }

  private void leave() {
    if (!open.compareAndSet(true, false)) {
      return;
    }
    console.out().print(LEAVE);
    // Without a look at what became of it: this also runs while the process ends.
    console.out().flush();
    if (hasKeys()) {
      String unusedToo = Stty.run(savedMode);
    }
  }

  @Override
  public void close() {
    leave();
    restore.close();
  }
}
