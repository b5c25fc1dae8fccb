// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import java.util.Locale;

/** Summarizes a run in a few lines. */
public final class Summary {
  private Summary() {}

  static String of(ChaosReport.Episode episode) {
    long operations = episode.verdicts().stream().mapToLong(ChaosReport.Verdict::count).sum();
    double recovery =
        episode.cases().stream().mapToDouble(ChaosReport.Case::recovery).max().orElse(0);
    return String.format(
        Locale.ROOT,
        "episode %d: %s: %s; %,d operations, %s%s",
        episode.number(),
        episode.faults(),
        episode.isBroken() ? "BROKEN" : "all promises kept",
        operations,
        counted(episode.cases().size(), "case"),
        episode.cases().isEmpty()
            ? ""
            : String.format(Locale.ROOT, ", full service after %.1f s at most", recovery));
  }

  /** All of it in one line. */
  public static String of(ChaosReport report) {
    long cases = report.episodes().stream().mapToLong(episode -> episode.cases().size()).sum();
    return String.format(
        Locale.ROOT,
        "%s: %s, %s, %,d operations in %.0f s; full service after %.1f s at most%s",
        report.isBroken() ? "BROKEN" : "all promises kept",
        counted(report.episodes().size(), "episode"),
        counted(cases, "case"),
        report.operations(),
        report.seconds(),
        report.slowestRecovery(),
        report.processors() == 0
            ? ""
            : "; brokers ran as on " + counted(report.processors(), "processor"));
  }

  static String counted(long number, String thing) {
    return number + " " + thing + (number == 1 ? "" : "s");
  }
}
