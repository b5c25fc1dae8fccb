// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import dev.almadia.chaos.workload.WorkloadPace;
import java.util.List;
import java.util.Locale;

/** Summarizes a run in a few lines. */
public final class Summary {
  private Summary() {}

  static String of(ChaosReport.Episode episode) {
    long operations = episode.verdicts().stream().mapToLong(ChaosReport.Verdict::count).sum();
    return String.format(
        Locale.ROOT,
        "episode %d: %s: %s; %,d operations, %s%s",
        episode.number(),
        episode.faults(),
        episode.isBroken() ? "BROKEN" : "all promises kept",
        operations,
        counted(episode.cases().size(), "case"),
        episode.cases().isEmpty() ? "" : ", " + slowestRecovery(episode.cases()));
  }

  /** All of it in one line. */
  public static String of(ChaosReport report) {
    List<ChaosReport.Case> cases =
        report.episodes().stream().flatMap(episode -> episode.cases().stream()).toList();
    return String.format(
        Locale.ROOT,
        "%s: %s, %s, %,d operations in %.0f s; %s%s%s",
        report.isBroken() ? "BROKEN" : "all promises kept",
        counted(report.episodes().size(), "episode"),
        counted(cases.size(), "case"),
        report.operations(),
        report.seconds(),
        slowestRecovery(cases),
        report.pacePercent() == 0 || report.pacePercent() == WorkloadPace.FULL_PERCENT
            ? ""
            : "; workloads ran at " + report.pacePercent() + " % of their rates",
        report.processors() == 0
            ? ""
            : "; brokers ran as on " + counted(report.processors(), "processor"));
  }

  private static String slowestRecovery(List<ChaosReport.Case> cases) {
    return cases.stream().anyMatch(one -> one.recovery() < 0)
        ? "full service did not return"
        : String.format(
            Locale.ROOT,
            "full service after %.1f s at most",
            cases.stream().mapToDouble(ChaosReport.Case::recovery).max().orElse(0));
  }

  static String counted(long number, String thing) {
    return number + " " + thing + (number == 1 ? "" : "s");
  }
}
