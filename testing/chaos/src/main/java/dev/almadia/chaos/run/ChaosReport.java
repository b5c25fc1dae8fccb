// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import com.google.gson.GsonBuilder;
import dev.almadia.chaos.workload.Meter;
import java.util.List;
import java.util.Map;

/**
 * The result of a chaos run. JSON keys are the component names. Times are seconds since the start
 * unless stated otherwise.
 *
 * @param plan the plan's name
 * @param seed the source of all random choices
 * @param command repeats it
 * @param version of the brokers
 * @param startedAt RFC 3339
 * @param seconds how long it took
 * @param brokers that formed the cluster
 * @param processors that each broker was told it has; 0 if it saw those of the machine
 * @param pacePercent the share of their rates at which the workloads met the faults; 0 if the run
 *     ended before that was measured
 * @param episodes in order
 * @param leftOut planned faults that this machine does not support, with the reason
 * @param samples of the brokers' processes
 * @param growth unexpected resource growth, one line each
 * @param kept where logs, data and histories are; empty if they were removed
 */
public record ChaosReport(
    String plan,
    long seed,
    String command,
    String version,
    String startedAt,
    double seconds,
    int brokers,
    int processors,
    int pacePercent,
    List<Episode> episodes,
    Map<String, String> leftOut,
    List<ProcessSample> samples,
    List<String> growth,
    String kept) {

  /**
   * A part of the run with its own topics and verdicts.
   *
   * @param faults names of the injected faults
   * @param from when its load began
   * @param to when it was checked
   * @param cases the injections and their times
   * @param verdicts one for each workload
   * @param load the steady load, second by second from {@code from}
   * @param problems reasons why it is inconclusive, one line each
   */
  public record Episode(
      int number,
      long seed,
      String faults,
      double from,
      double to,
      List<Case> cases,
      List<Verdict> verdicts,
      List<Meter.Second> load,
      List<String> problems) {
    public boolean isBroken() {
      return verdicts.stream().anyMatch(verdict -> !verdict.broken().isEmpty());
    }
  }

  /**
   * One injection of one or more concurrent faults.
   *
   * @param healed when it was healed
   * @param starting seconds from then until all brokers had started and were ready
   * @param recovery seconds from readiness until normal service; -1 if it never returned
   * @param disturbed seconds without normal service since the fault began
   */
  public record Case(
      String text,
      double from,
      double healed,
      double starting,
      double recovery,
      double disturbed) {}

  /**
   * The result of checking one workload.
   *
   * @param operations by kind and outcome
   * @param broken violations, one line each
   */
  public record Verdict(String workload, Map<String, Long> operations, List<String> broken) {
    public long count() {
      return operations.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  /** A copy that names the directory with the kept files. */
  public ChaosReport withKept(String place) {
    return new ChaosReport(
        plan,
        seed,
        command,
        version,
        startedAt,
        seconds,
        brokers,
        processors,
        pacePercent,
        episodes,
        leftOut,
        samples,
        growth,
        place);
  }

  public boolean isBroken() {
    return episodes.stream().anyMatch(Episode::isBroken) || !growth.isEmpty();
  }

  /** Why the run proves too little, one line each; empty if it proves something. */
  public List<String> provesTooLittle() {
    if (episodes.isEmpty()) {
      return List.of("no episode was run to its end");
    }
    return episodes.stream()
        .flatMap(episode ->
            episode.problems().stream()
                .map(problem -> "episode " + episode.number() + ": " + problem))
        .toList();
  }

  public long operations() {
    return episodes.stream()
        .flatMap(episode -> episode.verdicts().stream())
        .mapToLong(Verdict::count)
        .sum();
  }

  public String toJson() {
    return new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(this) + "\n";
  }
}
