// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Stty;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.text.Yaml;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows a live view of the load on brokers and partitions. */
@Command(
    name = "top",
    description = {
      "Show a live view of brokers, partitions and their rates. q or Ctrl-C quits.",
      "Rates are measured between two samples. If the output is not a terminal, each"
          + " sample is printed below the last."
    },
    footer = {
      "  almadia top",
      "  almadia top --interval 5s --sort lag",
      "  almadia top --once -o json",
      ""
    })
public final class TopCommand extends ClientCommand {
  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration INTERVAL_MAX = Duration.ofHours(1);

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Time between samples, 100ms to 1h (default 2s)")
  private Duration interval = Duration.ofSeconds(2);

  @Option(
      names = "--sort",
      paramLabel = "BY",
      description = "Sort partitions by rate (default), lag or name")
  private TopView.Order sort = TopView.Order.rate;

  @Option(
      names = "--rows",
      paramLabel = "N",
      description = "Total number of lines (default: the terminal's height, or 40 without one)")
  private int rows;

  @Option(names = "--once", description = "Print once and exit")
  private boolean once;

  @Override
  public Integer call() throws InterruptedException, IOException {
    if (interval.compareTo(INTERVAL_MIN) < 0 || interval.compareTo(INTERVAL_MAX) > 0) {
      throw CliException.usage("--interval must be from 100ms to 1h");
    }
    boolean isLive =
        console.outIsTerminal() && !once && global.format() == GlobalOptions.Format.table;
    try (AlmadiaClient client = global.connect()) {
      TopSample first = TopSample.take(client.admin());
      return isLive ? live(client.admin(), first) : plain(client.admin(), first);
    }
  }

  private int plain(Admin admin, TopSample first) throws InterruptedException {
    TopSample before = first;
    do {
      TimeUnit.MILLISECONDS.sleep(interval.toMillis());
      TopSample now;
      try {
        now = TopSample.take(admin);
      } catch (AlmadiaException e) {
        if (once) {
          throw e;
        }
        console.say(Errors.line("top", e));
        continue;
      }
      TopView view = new TopView(before, now, sort);
      String text =
          switch (global.format()) {
            case csv -> throw new IllegalStateException("the parser refuses -o csv");
            case table -> view.text(rows > 0 ? rows : 40) + (once ? "" : "\n");
            case json -> Json.pretty(view.json()) + "\n";
            case jsonl -> Json.compact(view.json()) + "\n";
            case yaml -> "---\n" + Yaml.of(view.json());
          };
      console.out().print(console.escaped(text));
      before = now;
    } while (console.flush() && !once);
    return ExitCode.OK;
  }

  private int live(Admin admin, TopSample first) throws InterruptedException, IOException {
    try (Screen screen = Screen.open(console)) {
      TopSample before = first;
      TopSample now = first;
      @Nullable AlmadiaException failure = null;
      while (true) {
        String keys = screen.hasKeys() ? "  q quits" : "  Ctrl-C quits";
        Stty.Size size = Stty.size();
        int lines = rows > 0 ? rows : size.lines() - 2;
        String page =
            new TopView(before, now, sort)
                .text(lines, size.columns())
                // The day is known to who looks at it, and without it the line fits.
                .replaceFirst("^[0-9-]+T", "")
                .replaceFirst("\n", keys + "\n");
        String trouble = failure == null ? "" : Errors.line("top", failure) + "\n";
        if (!screen.draw(trouble + page) || screen.awaitQuit(interval.toMillis())) {
          return ExitCode.OK;
        }
        try {
          TopSample next = TopSample.take(admin);
          before = now;
          now = next;
          failure = null;
        } catch (AlmadiaException e) {
          failure = e;
        }
      }
    }
  }
}
