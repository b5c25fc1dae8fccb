// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import com.google.errorprone.annotations.FormatMethod;
import java.util.Locale;

/** Renders a report as one self-contained HTML page, without scripts, fonts or network access. */
public final class ReportPage {
  private static final String STYLE =
      """
      body { font: 15px/1.45 system-ui, sans-serif; margin: 2em auto; max-width: 1160px; padding: 0 1em;
        color: #1c2330; background: #fff; }
      h1 { font-size: 1.5em; } h2 { font-size: 1.15em; margin-top: 2em; }
      .ok { color: #14713d; } .bad { color: #b3261e; font-weight: 600; }
      table { border-collapse: collapse; width: 100%; } td, th { text-align: left; vertical-align: top;
        padding: .3em .8em .3em 0; border-bottom: 1px solid #dde2ea; }
      td.n, th.n { text-align: right; } code { background: #f1f3f7; padding: .1em .3em; }
      ul { margin: 0; padding-left: 1.2em; } svg { width: 100%; height: auto; }
      svg text { font-size: 12px; fill: #1c2330; } svg .small { font-size: 11px; fill: #5b6678; }
      .grid { stroke: #dde2ea; } .fault { fill: #e5484d; opacity: .16; } polyline { fill: none; }
      .rate { stroke: #2563c9; stroke-width: 1.4; } .median { stroke: #14713d; stroke-width: 1.4; }
      .slowest { stroke: #d08700; stroke-width: 1; }
      @media (prefers-color-scheme: dark) { body { color: #e4e8ef; background: #14181f; }
        svg text { fill: #e4e8ef; } svg .small { fill: #9aa5b8; } code { background: #232a35; }
        td, th { border-color: #313a48; } .grid { stroke: #313a48; } .ok { color: #57c98a; }
        .bad { color: #ff8a80; } .fault { opacity: .3; } }
      """;

  private final ChaosReport report;
  private final StringBuilder page = new StringBuilder();

  private ReportPage(ChaosReport report) {
    this.report = report;
  }

  public static String of(ChaosReport report) {
    return new ReportPage(report).write();
  }

  @FormatMethod
  private void add(String format, Object... values) {
    page.append(String.format(Locale.ROOT, format, values));
  }

  private String write() {
    page.append("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">")
        .append("<meta name=\"viewport\" content=\"width=device-width\">")
        .append("<title>Almadia chaos run</title>\n<style>\n")
        .append(STYLE)
        .append("</style></head><body>\n");
    head();
    page.append(Timeline.of(report));
    episodes();
    recoveries();
    rest();
    return page.append("</body></html>\n").toString();
  }

  private void head() {
    add("<h1>Almadia chaos run: plan %s</h1>\n", Html.escape(report.plan()));
    add(
        "<p class=\"%s\">%s</p>\n",
        report.isBroken() ? "bad" : "ok", Html.escape(Summary.of(report)));
    report
        .provesTooLittle()
        .forEach(line -> add("<p class=\"bad\">Proves too little: %s</p>\n", Html.escape(line)));
    add(
        "<p>%s, %d brokers, version %s, seed %d. Again: <code>%s</code></p>\n",
        Html.escape(report.startedAt()),
        report.brokers(),
        Html.escape(report.version()),
        report.seed(),
        Html.escape(report.command()));
    if (!report.kept().isEmpty()) {
      add("<p>Histories, logs and data: <code>%s</code></p>\n", Html.escape(report.kept()));
    }
  }

  private void episodes() {
    page.append("<h2>Episodes</h2>\n<table><tr><th>#</th><th>faults</th><th class=\"n\">cases</th>")
        .append("<th class=\"n\">full service after</th><th class=\"n\">operations</th>")
        .append("<th>guarantees</th></tr>\n");
    for (ChaosReport.Episode episode : report.episodes()) {
      double recovery =
          episode.cases().stream().mapToDouble(ChaosReport.Case::recovery).max().orElse(0);
      add(
          "<tr><td>%d</td><td>%s</td><td class=\"n\">%d</td><td class=\"n\">%s</td>"
              + "<td class=\"n\">%,d</td><td>",
          episode.number(),
          Html.escape(episode.faults()),
          episode.cases().size(),
          episode.cases().isEmpty() ? "" : seconds(recovery),
          episode.verdicts().stream().mapToLong(ChaosReport.Verdict::count).sum());
      verdicts(episode);
      page.append("</td></tr>\n");
    }
    page.append("</table>\n");
  }

  private void verdicts(ChaosReport.Episode episode) {
    if (!episode.isBroken()) {
      page.append("<span class=\"ok\">kept</span>");
      return;
    }
    page.append("<ul>");
    for (ChaosReport.Verdict verdict : episode.verdicts()) {
      for (String line : verdict.broken()) {
        add("<li class=\"bad\">%s: %s</li>", Html.escape(verdict.workload()), Html.escape(line));
      }
    }
    page.append("</ul>");
  }

  private static String seconds(double recovery) {
    return recovery < 0 ? "never" : String.format(Locale.ROOT, "%.1f s", recovery);
  }

  private void recoveries() {
    page.append(
            "<h2>What happened</h2>\n<p>Full service is the time from when a fault is healed, and")
        .append(
            " all brokers have started, until all records are acknowledged within half a second of")
        .append(" when they were due. Disturbed is the time in which they were not.</p>\n")
        .append("<table><tr><th class=\"n\">at</th><th>what</th><th class=\"n\">lasted</th>")
        .append("<th class=\"n\">ready</th><th class=\"n\">full service</th>")
        .append("<th class=\"n\">disturbed</th></tr>\n");
    for (ChaosReport.Episode episode : report.episodes()) {
      for (ChaosReport.Case one : episode.cases()) {
        long at = (long) one.from();
        add(
            "<tr><td class=\"n\">%d:%02d</td><td>%s</td><td class=\"n\">%.1f s</td>"
                + "<td class=\"n\">%.1f s</td><td class=\"n\">%s</td>"
                + "<td class=\"n\">%.1f s</td></tr>\n",
            at / 60,
            at % 60,
            Html.escape(one.text()),
            one.healed() - one.from(),
            one.starting(),
            seconds(one.recovery()),
            one.disturbed());
      }
    }
    page.append("</table>\n");
  }

  private void rest() {
    if (!report.growth().isEmpty()) {
      page.append("<h2>What grew</h2>\n<ul>");
      report.growth().forEach(line -> add("<li class=\"bad\">%s</li>", Html.escape(line)));
      page.append("</ul>\n");
    }
    if (!report.leftOut().isEmpty()) {
      page.append("<h2>Left out: it cannot be done on this machine</h2>\n<ul>");
      report
          .leftOut()
          .forEach((name, why) -> add("<li>%s: %s</li>", Html.escape(name), Html.escape(why)));
      page.append("</ul>\n");
    }
  }
}
