// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.cluster.core.health;

import dev.almadia.v1.Finding;
import dev.almadia.v1.Severity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Collects findings, by default as warnings. It lists the first of each code and counts the rest.
 */
final class FindingList {
  static final int NAMED_MAX = 20;

  private final List<Finding> named = new ArrayList<>();
  private final Map<String, Integer> counts = new HashMap<>();

  void add(String code, String resource, String message, String hint) {
    add(Severity.SEVERITY_WARNING, code, resource, message, hint);
  }

  void add(Severity severity, String code, String resource, String message, String hint) {
    if (counts.merge(code, 1, Integer::sum) <= NAMED_MAX) {
      named.add(warning(code, resource, message, hint).toBuilder().setSeverity(severity).build());
    }
  }

  /** Counts findings that follow at least {@link #NAMED_MAX} others of their code. */
  void addUnnamed(String code, int count) {
    counts.merge(code, count, Integer::sum);
  }

  List<Finding> toList() {
    List<Finding> all = new ArrayList<>(named);
    new TreeMap<>(counts)
        .forEach((code, count) -> {
          if (count > NAMED_MAX) {
            all.add(
                warning(
                    code,
                    "cluster",
                    (count - NAMED_MAX) + " more like this",
                    "almadia explain " + code));
          }
        });
    return all;
  }

  private static Finding warning(String code, String resource, String message, String hint) {
    return Finding.newBuilder()
        .setSeverity(Severity.SEVERITY_WARNING)
        .setCode(code)
        .setResource(resource)
        .setMessage(message)
        .setHint(hint)
        .build();
  }
}
