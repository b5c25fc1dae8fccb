// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.monitor;

import dev.almadia.cli.common.Errors;
import dev.almadia.cli.text.LineWrapper;
import dev.almadia.cli.text.Units;
import dev.almadia.client.Admin;
import dev.almadia.client.AlmadiaException;
import dev.almadia.v1.Finding;
import dev.almadia.v1.Partition;
import dev.almadia.v1.ReplicaRole;
import dev.almadia.v1.ReplicaState;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Formats findings for people, grouped by cause across partitions. JSON output lists each finding
 * separately.
 */
public final class FindingsView {
  private static final String UNREACHABLE = "BROKER_UNREACHABLE";
  private static final String UNDER_REPLICATED = "UNDER_REPLICATED";

  /** Findings that say again of a broker that it does not answer. */
  private static final String VOTER_DOWN = "METADATA_VOTER_DOWN";

  private static final int RESOURCES_MAX = 5;
  private static final int INDENT = 2;

  private static final Pattern PARTITION = Pattern.compile("topics/(.+)/partitions/([0-9]+)");

  /** How brokers sum up what they do not name one by one. */
  private static final Pattern MORE = Pattern.compile("([0-9]+) more partitions: .*");

  private final List<Problem> problems = new ArrayList<>();

  /**
   * One thing that is wrong.
   *
   * @param text what, in half a sentence
   * @param where resources that it touches, if there are several the first
   * @param hint what to do
   */
  private record Problem(Severity severity, String code, String text, String where, String hint) {}

  /** How many replicas each partition has; none if nobody can tell now. */
  public static List<Partition> partitions(Admin admin) {
    try {
      return admin.listPartitions("");
    } catch (AlmadiaException e) {
      return List.of();
    }
  }

  /**
   * A view of some findings.
   *
   * @param partitions of the cluster, for how many replicas they have; empty if not known
   */
  public FindingsView(List<Finding> findings, List<Partition> partitions) {
    Map<String, List<Finding>> byCode = new LinkedHashMap<>();
    findings.stream()
        .sorted(
            Comparator.comparingInt((Finding finding) -> -finding.getSeverityValue())
                // The cause comes before what follows from it.
                .thenComparing(finding -> !finding.getCode().equals(UNREACHABLE)))
        .forEach(f -> byCode.computeIfAbsent(f.getCode(), code -> new ArrayList<>()).add(f));
    if (byCode.containsKey(UNREACHABLE)) {
      byCode.remove(VOTER_DOWN);
    }
    byCode.forEach((code, same) -> problems.add(problem(code, same, partitions)));
  }

  private static Problem problem(String code, List<Finding> same, List<Partition> partitions) {
    Finding first = same.get(0);
    String text =
        switch (code) {
          case UNREACHABLE -> silentBrokers(same);
          case UNDER_REPLICATED -> underReplicated(same, partitions);
          case "NO_LEADER" -> leaderless(countPartitions(same));
          default -> plain(same);
        };
    return new Problem(first.getSeverity(), code, text, where(same), hint(code, same));
  }

  /** Silent brokers and missing replicas can have different causes, each with its own hint. */
  private static String hint(String code, List<Finding> same) {
    Map<String, List<String>> resourcesByHint = new LinkedHashMap<>();
    for (Finding finding : same) {
      resourcesByHint
          .computeIfAbsent(Errors.oneLine(finding.getHint()), hint -> new ArrayList<>())
          .add(finding.getResource());
    }
    if (code.equals(UNREACHABLE) && resourcesByHint.size() > 1) {
      List<String> parts = new ArrayList<>();
      resourcesByHint.forEach(
          (hint, brokers) -> parts.add(String.join(", ", brokers) + ": " + hint));
      return String.join("; ", parts);
    }
    return code.equals(UNDER_REPLICATED)
        ? String.join("; also: ", resourcesByHint.keySet())
        : Errors.oneLine(same.get(0).getHint());
  }

  private static String silentBrokers(List<Finding> same) {
    List<String> ids =
        same.stream().map(f -> f.getResource().replaceFirst("^brokers/", "")).sorted().toList();
    return ids.size() == 1
        ? "broker " + ids.get(0) + " does not answer"
        : "brokers " + String.join(", ", ids) + " do not answer";
  }

  private static String leaderless(long partitions) {
    return partitions(partitions)
        + (partitions == 1 ? " has" : " have")
        + " no leader, and can be neither written nor read";
  }

  private static String plain(List<Finding> same) {
    String message = Errors.oneLine(same.get(0).getMessage());
    return same.size() == 1 ? message : message + " (and " + (same.size() - 1) + " more like this)";
  }

  private static long countPartitions(List<Finding> same) {
    long count = 0;
    for (Finding finding : same) {
      Matcher more = MORE.matcher(finding.getMessage());
      if (more.matches()) {
        count += Long.parseLong(more.group(1));
      } else if (PARTITION.matcher(finding.getResource()).matches()) {
        count++;
      }
    }
    return count;
  }

  private static String underReplicated(List<Finding> same, List<Partition> partitions) {
    long count = countPartitions(same);
    if (count == 0) {
      return Errors.oneLine(same.get(0).getMessage());
    }
    Map<String, Integer> byReplicas = new TreeMap<>();
    for (Partition partition : partitions) {
      long full = partition.getReplicasList().stream().filter(FindingsView::isInSync).count();
      if (full < partition.getReplicasCount()) {
        byReplicas.merge(full + " of " + partition.getReplicasCount(), 1, Integer::sum);
      }
    }
    long counted = byReplicas.values().stream().mapToInt(number -> number).sum();
    if (counted != count) {
      // The cluster has changed between two answers, or a replica is being filled.
      return partitions(count)
          + (count == 1 ? " has" : " have")
          + " fewer in-sync replicas than wanted";
    }
    List<String> parts = new ArrayList<>();
    byReplicas.forEach((replicas, number) ->
        parts.add(
            (parts.isEmpty() ? partitions(number) : String.valueOf(number))
                + (number == 1 ? " has " : " have ")
                + replicas
                + (parts.isEmpty() ? " replicas" : "")));
    return String.join(", ", parts);
  }

  private static String partitions(long count) {
    return Units.count(count, "partition");
  }

  /** Only a reachable voter counts. */
  private static boolean isInSync(ReplicaState replica) {
    boolean votes =
        replica.getRole() == ReplicaRole.REPLICA_ROLE_LEADER
            || replica.getRole() == ReplicaRole.REPLICA_ROLE_FOLLOWER;
    return replica.getReachable() && votes && !replica.getOutOfSync();
  }

  /** Names the subject of the findings; for many partitions it names the first that users know. */
  private static String where(List<Finding> same) {
    if (same.size() == 1) {
      return same.get(0).getResource();
    }
    // Several replicas can report one partition.
    Set<String> found = new LinkedHashSet<>();
    for (Finding finding : same) {
      Matcher partition = PARTITION.matcher(finding.getResource());
      if (partition.matches() && !TopView.isInternal(partition.group(1))) {
        found.add(partition.group(1) + "/" + partition.group(2));
      }
    }
    List<String> names = List.copyOf(found);
    int shown = Math.min(names.size(), RESOURCES_MAX);
    return String.join(", ", names.subList(0, shown)) + (shown < names.size() ? ", …" : "");
  }

  public String line() {
    return String.join("; ", problems.stream().map(Problem::text).toList());
  }

  /** The code to ask {@code explain} for. */
  public String firstCode() {
    return problems.isEmpty() ? "CODE" : problems.get(0).code();
  }

  /**
   * A paragraph for each problem.
   *
   * @param columnsMax characters that fit on a line
   */
  public String render(int columnsMax) {
    StringBuilder out = new StringBuilder();
    for (Problem problem : problems) {
      String heading =
          String.format(
              Locale.ROOT,
              "%-8s  %s  %s",
              DoctorReport.name(problem.severity()),
              problem.code(),
              problem.where());
      out.append(out.length() == 0 ? "" : "\n").append(heading.stripTrailing()).append('\n');
      addLines(out, problem.text(), columnsMax);
      if (!problem.hint().isEmpty()) {
        addLines(out, "what to do: " + problem.hint(), columnsMax);
      }
    }
    return out.toString();
  }

  private static void addLines(StringBuilder out, String text, int columnsMax) {
    for (String line : LineWrapper.words(text, columnsMax - INDENT)) {
      out.append(" ".repeat(INDENT)).append(line).append('\n');
    }
  }
}
