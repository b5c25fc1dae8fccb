// SPDX-License-Identifier: Apache-2.0
package dev.almadia.simulation.mutants;

import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** What {@code tools/hunt} runs: hunts each planted bug in its scenario, and prints a line. */
public final class HuntMain {
  /** Of one bug, or the worst of all. */
  enum Outcome {
    FOUND(0),
    INCONCLUSIVE(11),
    FAILED(1);

    private final int exitCode;

    Outcome(int exitCode) {
      this.exitCode = exitCode;
    }
  }

  private record Result(Outcome outcome, String text) {}

  private final MutantCompiler compiler = new MutantCompiler();
  private final String entry;
  private final HuntOptions options;
  private final PrintStream out;

  /**
   * A hunt that has not begun.
   *
   * @param entry the simulator; see {@link LoadedSimulator#ENTRY}
   */
  HuntMain(String entry, HuntOptions options, PrintStream out) {
    this.entry = entry;
    this.options = options;
    this.out = out;
  }

  /** Hunts, and exits although an endless run may still be going. */
  public static void main(String[] args) {
    // What brokers log must not come between the results.
    PrintStream out = System.out;
    System.setOut(System.err);
    try {
      HuntOptions options = HuntOptions.parse(List.of(args));
      System.exit(new HuntMain(LoadedSimulator.ENTRY, options, out).run().exitCode);
    } catch (IllegalArgumentException e) {
      System.err.println("hunt: " + e.getMessage());
      System.exit(Outcome.FAILED.exitCode);
    }
  }

  /** Hunts several bugs at once, and prints them in their order. */
  Outcome run() {
    int threads = Runtime.getRuntime().availableProcessors();
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    List<Outcome> outcomes = new ArrayList<>();
    try (Hunt hunt = new Hunt(new LoadedSimulator(entry, Map.of()), threads)) {
      List<CompletableFuture<Result>> results =
          options.mutants().stream()
              .map(mutant -> CompletableFuture.supplyAsync(() -> resultOf(hunt, mutant), pool))
              .toList();
      for (int place = 0; place < results.size(); place++) {
        Result result = results.get(place).join();
        outcomes.add(result.outcome());
        out.printf(
            "%-12s %s: %s%n",
            result.outcome().name().toLowerCase(Locale.ROOT),
            options.mutants().get(place),
            result.text().replaceAll("\\s+", " "));
      }
    } finally {
      pool.shutdownNow();
    }
    out.printf(
        "%d planted bugs: %d found, %d inconclusive, %d failed%n",
        outcomes.size(),
        Collections.frequency(outcomes, Outcome.FOUND),
        Collections.frequency(outcomes, Outcome.INCONCLUSIVE),
        Collections.frequency(outcomes, Outcome.FAILED));
    return Collections.max(outcomes);
  }

  private Result resultOf(Hunt hunt, Mutant mutant) {
    try {
      return search(hunt, mutant);
    } catch (IOException | RuntimeException e) {
      return new Result(Outcome.FAILED, "the hunt broke in " + mutant.scenario() + ": " + e);
    }
  }

  private Result search(Hunt hunt, Mutant mutant) throws IOException {
    boolean isListed = !mutant.unfound().isEmpty();
    if (isListed && !options.triesUnfound()) {
      return new Result(Outcome.INCONCLUSIVE, mutant.unfound());
    }
    LoadedSimulator changed = new LoadedSimulator(entry, compiler.compile(mutant));
    Hunt.Found found = hunt.first(changed, mutant.scenario(), mutant.seed(), options.seedsMax());
    if (found == null) {
      String missed = "not in " + options.seedsMax() + " seeds of " + mutant.scenario();
      return isListed
          ? new Result(Outcome.INCONCLUSIVE, missed + "; " + mutant.unfound())
          : new Result(Outcome.FAILED, missed + ", from seed " + mutant.seed());
    }
    if (options.records()) {
      Catalogue.recordSeed(mutant.name(), found.seed());
    }
    String tried = found.seeds() == 1 ? "" : " (" + found.seeds() + " tried)";
    return new Result(
        Outcome.FOUND,
        "seed " + found.seed() + " of " + mutant.scenario() + tried + ": " + found.message());
  }
}
