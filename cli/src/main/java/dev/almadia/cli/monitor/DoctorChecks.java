// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.monitor.DoctorFacts.Probe;
import dev.almadia.cli.text.Units;
import dev.almadia.v1.Broker;
import dev.almadia.v1.CheckResult;
import dev.almadia.v1.Finding;
import dev.almadia.v1.GetServerInfoResponse;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Sorts the brokers' findings into checks, and adds what only a client can see: whether each broker
 * answers at its public address, and which running brokers are cut off from others. Pure; one use.
 */
final class DoctorChecks {

  /** Where findings of the broker belong; all others to the last check. */
  private static final Map<String, String> CHECK_OF =
      Map.ofEntries(
          Map.entry("BROKER_UNREACHABLE", "brokers"),
          Map.entry("BROKER_STARTING", "brokers"),
          Map.entry("BROKER_NOT_REGISTERED", "brokers"),
          Map.entry("ACCESS_OUTDATED", "brokers"),
          Map.entry("METADATA_NO_LEADER", "metadata"),
          Map.entry("NO_LEADER", "partitions"),
          Map.entry("UNDER_REPLICATED", "partitions"),
          Map.entry("REPLICA_DAMAGED", "partitions"),
          Map.entry("RESTORE_UNFINISHED", "partitions"),
          Map.entry("DISK_STALLED", "disks"),
          Map.entry("DISK_SLOW", "disks"),
          Map.entry("DISK_LOW", "disks"));

  private static final Set<String> ADVISED = Set.of("TOPIC_MISSING", "MEMORY_NEARLY_FULL");

  private final DoctorFacts facts;
  private final List<Broker> brokers;
  private final List<DoctorReport.Check> checks = new ArrayList<>();
  private final List<Finding> all = new ArrayList<>();
  private List<Finding> current = new ArrayList<>();

  DoctorChecks(DoctorFacts facts) {
    this.facts = facts;
    this.brokers = facts.cluster().getBrokersList();
  }

  DoctorReport run() {
    check("brokers", brokersNote());
    check("links", linksNote());
    check("versions", versionsNote());
    for (String name : List.of("clocks", "disks", "zones", "metadata")) {
      check(name, summary(name));
    }
    warnOfNotes(Set.of("RESTORE_COPYING"));
    check("partitions", Optional.of(Units.count(facts.cluster().getPartitions(), "partition")));
    check("leaders", summary("leaders"));
    check("operations", summary("operations"));
    for (CheckResult area : facts.health().getChecksList()) {
      if (checks.stream().noneMatch(done -> done.name().equals(area.getName()))) {
        check(area.getName(), summary(area.getName()));
      }
    }
    warnOfNotes(Set.of("NO_BACKUP"));
    check("settings", Optional.of("as reported by the brokers"));
    return new DoctorReport(
        checks, all, advisories(), brokers.size(), facts.cluster().getPartitions());
  }

  /** A client's mistake must not fail the doctor, so its note counts as an advisory. */
  private List<Finding> advisories() {
    return Stream.concat(
            facts.health().getAdvisoriesList().stream(),
            facts.health().getNotesList().stream()
                .filter(note -> ADVISED.contains(note.getCode()))
                .map(note -> note.toBuilder().setSeverity(Severity.SEVERITY_WARNING).build()))
        .toList();
  }

  /** The broker's result for an area; empty if the broker has not checked it. */
  private CheckResult area(String name) {
    return facts.health().getChecksList().stream()
        .filter(area -> area.getName().equals(name))
        .findFirst()
        .orElse(CheckResult.getDefaultInstance());
  }

  private Optional<String> summary(String name) {
    return Optional.of(area(name).getSummary()).filter(text -> !text.isEmpty());
  }

  /** Ends a check: what was added since the last one, and what the broker found, belongs to it. */
  private void check(String name, Optional<String> note) {
    for (Finding warning : facts.health().getWarningsList()) {
      // Both the broker and the probes can find a broken link.
      if (area(name).getWarningCodesList().contains(warning.getCode())
          && !current.contains(warning)) {
        current.add(warning);
      }
    }
    for (Finding finding : facts.health().getFindingsList()) {
      if (CHECK_OF.getOrDefault(finding.getCode(), "settings").equals(name)) {
        current.add(finding);
      }
    }
    String state = note.isPresent() ? "ok" : "skipped";
    for (Finding finding : current) {
      if (!state.equals("critical")) {
        state = DoctorReport.name(finding.getSeverity());
      }
    }
    String text =
        current.isEmpty()
            ? note.orElse("not reported by the cluster")
            : current.size() + (current.size() == 1 ? " finding" : " findings");
    checks.add(new DoctorReport.Check(name, state, text));
    all.addAll(current);
    current = new ArrayList<>();
  }

  private void warn(String code, String resource, String message, String hint) {
    add(Severity.SEVERITY_WARNING, code, resource, message, hint);
  }

  private void add(Severity severity, String code, String resource, String message, String hint) {
    current.add(
        Finding.newBuilder()
            .setSeverity(severity)
            .setCode(code)
            .setResource(resource)
            .setMessage(message)
            .setHint(hint)
            .build());
  }

  private static String name(int brokerId) {
    return "brokers/" + brokerId;
  }

  private boolean isDown(int brokerId) {
    return facts.health().getFindingsList().stream()
        .anyMatch(f ->
            f.getCode().equals("BROKER_UNREACHABLE") && f.getResource().equals(name(brokerId)));
  }

  private Optional<String> brokersNote() {
    int answered = 0;
    for (Probe probe : facts.probes()) {
      int id = probe.brokerId();
      GetServerInfoResponse info = probe.info();
      if (info != null) {
        answered++;
        checkIdentity(probe, info);
      } else if (!isDown(id)) {
        warn(
            "BROKER_UNREACHABLE_FROM_HERE",
            name(id),
            "broker "
                + id
                + " does not answer this machine at "
                + probe.broker().getEndpoint()
                + ": "
                + probe.failure(),
            "correct its advertise setting, or open the port");
      }
    }
    return Optional.of(answered + " of " + brokers.size() + " answer this machine");
  }

  private void checkIdentity(Probe probe, GetServerInfoResponse info) {
    boolean isOtherCluster =
        !info.getClusterId().isEmpty()
            && !facts.cluster().getClusterId().isEmpty()
            && !info.getClusterId().equals(facts.cluster().getClusterId());
    if (info.getBrokerId() != probe.brokerId() || isOtherCluster) {
      add(
          Severity.SEVERITY_CRITICAL,
          "WRONG_BROKER_AT_ADDRESS",
          name(probe.brokerId()),
          "at "
              + probe.broker().getEndpoint()
              + " broker "
              + info.getBrokerId()
              + (isOtherCluster ? " of cluster " + info.getClusterId() : "")
              + " answers",
          "correct the advertise setting of these brokers");
    }
  }

  private Optional<String> linksNote() {
    for (Probe probe : facts.probes()) {
      for (Broker seen : probe.sees()) {
        int id = seen.getBrokerId();
        if (!seen.getReachable() && id != probe.brokerId() && isAlive(id)) {
          warn(
              "BROKER_LINK_DOWN",
              name(probe.brokerId()),
              "broker "
                  + probe.brokerId()
                  + " cannot reach broker "
                  + id
                  + " at "
                  + seen.getInternalEndpoint()
                  + ", although it is running",
              "check the network between their internal addresses");
        }
      }
    }
    return Optional.of("all responding brokers reach each other");
  }

  private boolean isAlive(int brokerId) {
    return facts.probes().stream().anyMatch(l -> l.brokerId() == brokerId && l.info() != null);
  }

  /** What an upgrade has left to do is a note to the brokers, and a warning to the doctor. */
  private Optional<String> versionsNote() {
    warnOfNotes(Set.of("UPGRADE_UNFINISHED", "COMPACTION_OFF"));
    List<String> versions = brokers.stream().map(Broker::getVersion).distinct().toList();
    return versions.size() == 1 ? Optional.of("all run " + versions.get(0)) : summary("versions");
  }

  private void warnOfNotes(Set<String> codes) {
    for (Finding note : facts.health().getNotesList()) {
      if (codes.contains(note.getCode())) {
        warn(note.getCode(), note.getResource(), note.getMessage(), note.getHint());
      }
    }
  }
}
