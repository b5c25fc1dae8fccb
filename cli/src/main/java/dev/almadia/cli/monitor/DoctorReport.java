// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Json;
import dev.almadia.cli.text.Table;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * The doctor's checks and findings.
 *
 * @param checks in execution order
 * @param findings the most severe first
 * @param advisories problems of load and trend; they affect no exit code
 * @param brokers number of brokers
 * @param partitions number of partitions
 */
record DoctorReport(
    List<Check> checks,
    List<Finding> findings,
    List<Finding> advisories,
    int brokers,
    int partitions) {
  /** Nagios has its own exit codes. */
  private static final int NAGIOS_WARNING = 1;

  private static final int NAGIOS_CRITICAL = 2;

  DoctorReport {
    checks = List.copyOf(checks);
    advisories = List.copyOf(advisories);
    List<Finding> sorted = new ArrayList<>(findings);
    sorted.sort(Comparator.comparingInt(finding -> -finding.getSeverityValue()));
    findings = List.copyOf(sorted);
  }

  /**
   * Holds the result of one check.
   *
   * @param name what was looked at
   * @param state ok, warning, critical, or skipped if it could not be told
   * @param note one line
   */
  record Check(String name, String state, String note) {}

  static String name(Severity severity) {
    return severity.name().replaceFirst("SEVERITY_", "").toLowerCase(Locale.ROOT);
  }

  long criticals() {
    return findings.stream().filter(f -> f.getSeverity() == Severity.SEVERITY_CRITICAL).count();
  }

  /** Exit code: unhealthy if there is anything as bad as that. */
  int exitCode(Severity failOn) {
    return findings.stream().anyMatch(f -> f.getSeverityValue() >= failOn.getNumber())
        ? ExitCode.UNHEALTHY
        : ExitCode.OK;
  }

  /** Formats the checks for a terminal of this width. */
  String text(int columnsMax) {
    Table table = new Table("CHECK", "STATE", "NOTE");
    checks.forEach(check -> table.row(check.name(), check.state(), check.note()));
    return table.render(columnsMax);
  }

  /** The paragraphs that end the report; empty without advisories. */
  String advice(int columnsMax) {
    return advisories.isEmpty()
        ? ""
        : "\nAdvisories (they do not affect the exit code):\n\n"
            + new FindingsView(advisories, List.of()).render(columnsMax);
  }

  JsonObject json() {
    JsonObject tree = new JsonObject();
    tree.addProperty("healthy", findings.isEmpty());
    JsonArray made = new JsonArray();
    for (Check check : checks) {
      JsonObject item = new JsonObject();
      item.addProperty("check", check.name());
      item.addProperty("state", check.state());
      item.addProperty("note", check.note());
      made.add(item);
    }
    tree.add("checks", made);
    JsonArray found = new JsonArray();
    findings.forEach(finding -> found.add(Json.of(finding)));
    tree.add("findings", found);
    JsonArray advised = new JsonArray();
    advisories.forEach(advisory -> advised.add(Json.of(advisory)));
    tree.add("advisories", advised);
    return tree;
  }

  /** One line as plugins of Nagios print it, with figures behind the bar. */
  String nagiosLine() {
    String state = List.of("OK", "WARNING", "CRITICAL").get(nagiosExitCode());
    String text = checks.size() + " checks, nothing found";
    if (!findings.isEmpty()) {
      Finding first = findings.get(0);
      text = first.getCode() + " " + first.getResource() + ": " + first.getMessage();
      if (findings.size() > 1) {
        text = text + " (and " + (findings.size() - 1) + " more)";
      }
    }
    return String.format(
        Locale.ROOT,
        "ALMADIA %s - %s | brokers=%d partitions=%d findings=%d critical=%d",
        state,
        Errors.oneLine(text).replace('|', '/'),
        brokers,
        partitions,
        findings.size(),
        criticals());
  }

  int nagiosExitCode() {
    if (criticals() > 0) {
      return NAGIOS_CRITICAL;
    }
    return findings.isEmpty() ? ExitCode.OK : NAGIOS_WARNING;
  }
}
