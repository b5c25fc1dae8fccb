// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Looks for the first seed of a range that shows a planted bug, on several threads. The answer does
 * not depend on how many.
 */
final class Hunt implements AutoCloseable {
  /** Real time. A run takes seconds, so only an endless one gets here. */
  private static final long SEED_SECONDS_MAX = 600;

  /**
   * What was found.
   *
   * @param seeds how many it took
   * @param seed the last of them
   * @param message what was broken, as the simulator says it
   */
  record Found(long seeds, long seed, String message) {}

  private record Run(String scenario, long seed) {}

  private final Set<Run> soundRuns = ConcurrentHashMap.newKeySet();
  private final ExecutorService pool =
      Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "hunt");
        thread.setDaemon(true);
        return thread;
      });
  private final LoadedSimulator sound;
  private final int threads;

  /**
   * Hunts.
   *
   * @param sound the code as it is: what fails there too is a real bug
   */
  Hunt(LoadedSimulator sound, int threads) {
    this.sound = sound;
    this.threads = threads;
  }

  /**
   * The first seed from {@code firstSeed} on that shows it; null if {@code seedsMax} do not.
   *
   * @throws IllegalStateException if that seed fails without the bug too, or a run does not end
   */
  @Nullable Found first(LoadedSimulator mutant, String scenario, long firstSeed, long seedsMax) {
    Search search = new Search(mutant, scenario, firstSeed, firstSeed + seedsMax);
    // Mostly the first seed finds it, and other threads would run later ones in vain.
    search.runNext();
    List<Future<?>> workers = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      workers.add(pool.submit(search::work));
    }
    for (Future<?> worker : workers) {
      join(worker);
    }
    Found found = search.best();
    if (found != null) {
      demandSound(new Run(scenario, found.seed()));
    }
    return found;
  }

  /** Many bugs show in the same seed, which runs only once without them. */
  private void demandSound(Run run) {
    if (!soundRuns.contains(run)) {
      String without = runBounded(sound, run.scenario(), run.seed());
      if (without != null) {
        throw new IllegalStateException(
            "seed " + run.seed() + " fails without the bug too: " + without);
      }
      soundRuns.add(run);
    }
  }

  private static void join(Future<?> worker) {
    try {
      worker.get();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private @Nullable String runBounded(LoadedSimulator simulator, String scenario, long seed) {
    Future<@Nullable String> run = pool.submit(() -> simulator.run(seed, scenario));
    try {
      return run.get(SEED_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException("seed " + seed + " runs for " + SEED_SECONDS_MAX + " s", e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    pool.shutdownNow();
  }

  /** One search; seeds are given out in order, and those below a find are run to their end. */
  private final class Search {
    private final LoadedSimulator mutant;
    private final String scenario;
    private final long firstSeed;
    private final long endSeed;
    private final TreeMap<Long, String> found = new TreeMap<>();
    private long next;

    private Search(LoadedSimulator mutant, String scenario, long firstSeed, long endSeed) {
      this.mutant = mutant;
      this.scenario = scenario;
      this.firstSeed = firstSeed;
      this.endSeed = endSeed;
      this.next = firstSeed;
    }

    private void work() {
      boolean hasRun = true;
      while (hasRun) {
        hasRun = runNext();
      }
    }

    /** Returns false if no seed is left. */
    private boolean runNext() {
      long seed = take();
      if (seed >= endSeed) {
        return false;
      }
      String message = runBounded(mutant, scenario, seed);
      // An exception from the simulator itself names no broken guarantee.
      if (message != null && !message.startsWith(LoadedSimulator.THROWN)) {
        add(seed, message);
      }
      return true;
    }

    private synchronized long take() {
      return found.isEmpty() ? next++ : endSeed;
    }

    private synchronized void add(long seed, String message) {
      found.put(seed, message);
    }

    private synchronized @Nullable Found best() {
      if (found.isEmpty()) {
        return null;
      }
      long seed = found.firstKey();
      return new Found(seed - firstSeed + 1, seed, found.get(seed));
    }
  }
}
