// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the threads of a load, and tracks progress, intervals, and CPU time after the warm-up. One
 * thread.
 *
 * <p>It collects garbage before the warm-up ends. Otherwise the first collection would move all
 * start-up objects and pause the measured load for up to 70 ms. In a five-second run that pause
 * alone would set the p99.
 */
final class LoadRunner {
  private static final int LOOK_MS = 100;

  /** Enough that what the collection delays is done when the warm-up ends. */
  private static final long COLLECTION_AHEAD_NANOS = 1_000_000_000;

  private final Console console;
  private final GlobalOptions global;
  private final LoadStats figures;
  private final CpuUsage processors;
  private boolean isWarm;
  private boolean isCollected;

  LoadRunner(Console console, GlobalOptions global, LoadStats figures, CpuUsage processors) {
    this.console = console;
    this.global = global;
    this.figures = figures;
    this.processors = processors;
    // Without a warm-up what was used since the brokers were asked counts: from now on.
    this.isWarm = figures.counts(figures.startNanos());
    this.isCollected = isWarm;
  }

  /**
   * Runs the body on so many threads, each with its number from 0, and waits for all of them.
   *
   * @param records to come, -1 if not known
   */
  void run(int threads, long records, IntConsumer body) throws InterruptedException {
    List<Thread> running = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      int number = i;
      Thread thread = new Thread(() -> body.accept(number), "almadia-bench-" + i);
      thread.setDaemon(true);
      running.add(thread);
      thread.start();
    }
    try (Progress progress =
        new Progress(console, global.color, "bench", records, figures::allRecords)) {
      for (Thread thread : running) {
        do {
          thread.join(LOOK_MS);
          look();
          progress.update();
        } while (thread.isAlive());
      }
    }
    processors.end(figures.allBytes());
    say(figures.lastInterval());
  }

  private void look() {
    long now = System.nanoTime();
    if (!isCollected && figures.counts(now + COLLECTION_AHEAD_NANOS)) {
      isCollected = true;
      System.gc();
    }
    if (!isWarm && figures.counts(now)) {
      isWarm = true;
      processors.begin(figures.allBytes());
    }
    say(figures.nextInterval());
  }

  private void say(@Nullable String interval) {
    if (interval != null) {
      console.say(interval);
    }
  }

  void addTo(JsonObject tree, Table table) {
    processors.addTo(tree, table);
    figures.addIntervals(tree);
  }
}
