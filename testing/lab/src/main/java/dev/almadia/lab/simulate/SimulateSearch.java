// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.simulate;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Units;
import dev.almadia.simulation.run.Choices;
import dev.almadia.simulation.run.Failure;
import dev.almadia.simulation.run.FailureReport;
import dev.almadia.simulation.run.Named;
import dev.almadia.simulation.run.Search;
import dev.almadia.simulation.run.SearchReport;
import dev.almadia.simulation.run.SearchResult;
import dev.almadia.simulation.run.SearchSpec;
import dev.almadia.simulation.run.SeedRunner;
import dev.almadia.simulation.run.Shrinker;
import dev.almadia.simulation.run.Shrunk;
import dev.almadia.simulation.run.Totals;
import dev.almadia.simulation.run.Vacuity;
import dev.almadia.simulation.run.Violation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs many seeds, shows progress, and prints the report. One thread. */
final class SimulateSearch {
  /** Real time for one shortest schedule. */
  private static final long SHRINK_NANOS_MAX = TimeUnit.MINUTES.toNanos(3);

  private final Console console;
  private final SeedRunner runner;
  private final SearchSpec spec;
  private final Report report;

  /**
   * How a report looks.
   *
   * @param shrinkRuns most runs to find a shortest schedule
   * @param traceLines how many of the last events it shows
   */
  record Report(
      GlobalOptions.Color color, GlobalOptions.Format format, int shrinkRuns, int traceLines) {}

  SimulateSearch(Console console, SeedRunner runner, SearchSpec spec, Report report) {
    this.console = console;
    this.runner = runner;
    this.spec = spec;
    this.report = report;
  }

  /** Searches one scenario; gives the exit code. */
  int run() throws InterruptedException {
    announce("scenario " + spec.run().scenario());
    SearchResult result = search(spec);
    Map<Failure, Shrunk> shrunk = shrink(result.failures());
    new Output(console, report.format())
        .tree(
            SimulateJson.of(result, shrunk),
            () -> text(SearchReport.of(result), result.failures(), shrunk));
    return exitCode(List.of(result));
  }

  /** Searches every scenario in turn; gives the exit code. */
  int runEveryScenario() throws InterruptedException {
    announce("every scenario");
    List<SearchResult> results = new ArrayList<>();
    for (Named scenario : Choices.scenarios()) {
      SearchResult result = search(spec.withSparesIn(scenario.name()));
      results.add(result);
      if (report.format() == GlobalOptions.Format.table) {
        console.out().print(SearchReport.line(result) + "\n");
        boolean _ = console.flush();
      }
    }
    List<Failure> failures = results.stream().flatMap(one -> one.failures().stream()).toList();
    Map<Failure, Shrunk> shrunk = shrink(failures);
    String summary =
        String.format(
            Locale.ROOT,
            "Seeds %s: %d of %d scenarios passed",
            spec.seeds().text(),
            results.stream().filter(SimulateSearch::isProof).count(),
            results.size());
    new Output(console, report.format())
        .tree(SimulateJson.of(results, shrunk), () -> text(List.of(summary), failures, shrunk));
    return exitCode(results);
  }

  private void announce(String what) {
    console.say(
        String.format(
            Locale.ROOT,
            "simulate: seeds %s of %s on %d threads",
            spec.seeds().text(),
            what,
            spec.jobs()));
  }

  private static int exitCode(List<SearchResult> results) {
    if (results.stream().anyMatch(SearchResult::hasViolation)) {
      return ExitCode.UNHEALTHY;
    }
    return results.stream().allMatch(SimulateSearch::isProof)
        ? ExitCode.OK
        : ExitCode.PROVES_NOTHING;
  }

  private static boolean isProof(SearchResult result) {
    return result.failures().isEmpty() && Vacuity.of(result).isEmpty();
  }

  private SearchResult search(SearchSpec wanted) throws InterruptedException {
    Search search = new Search(runner, wanted);
    Progress.Work work =
        new Progress.Work(
            "simulate",
            spec.seeds().count(),
            "seeds",
            () -> search.totals().done() - Math.min(search.totals().vacuous(), wanted.sparesMax()),
            () -> more(search.totals()));
    try (Progress progress = new Progress(console, report.color(), work)) {
      return search.run(totals -> progress.update());
    }
  }

  private static String more(Totals totals) {
    return String.format(
        Locale.ROOT,
        ", %.1f virtual hours, %s faults",
        totals.virtualHours(),
        Units.count(totals.faultCount()));
  }

  /** Shrinks only the first failure of each rule, because the others mostly have the same cause. */
  private Map<Failure, Shrunk> shrink(List<Failure> failures) {
    Map<Failure, Shrunk> shrunk = new LinkedHashMap<>();
    List<Violation> known = new ArrayList<>();
    Shrinker shrinker = new Shrinker(runner, report.shrinkRuns(), SHRINK_NANOS_MAX);
    for (Failure failure : failures) {
      Violation violation = failure.violation();
      if (violation != null && known.stream().noneMatch(violation::isSameAs)) {
        known.add(violation);
        console.say(
            String.format(
                Locale.ROOT,
                "simulate: seed %d breaks %s, %s; looking for its shortest fault schedule",
                failure.spec().seed(),
                violation.guarantee(),
                violation.rule()));
        shrunk.put(failure, shrinker.shrink(failure, report.traceLines()));
      }
    }
    return shrunk;
  }

  private static String text(
      List<String> head, List<Failure> failures, Map<Failure, Shrunk> shrunk) {
    List<String> lines = new ArrayList<>(head);
    for (Failure failure : failures) {
      Shrunk shortest = shrunk.get(failure);
      lines.add("");
      lines.addAll(shortest == null ? FailureReport.brief(failure) : FailureReport.of(shortest));
    }
    return String.join("\n", lines) + "\n";
  }
}
