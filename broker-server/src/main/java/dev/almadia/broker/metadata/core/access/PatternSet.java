// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import java.util.Comparator;
import java.util.List;

/**
 * Patterns of a binding, prepared for one binary search. They share one string, because cache
 * misses dominate a check: an object per pattern would cause several more.
 *
 * @param lines the sorted patterns, each followed by a line feed. Patterns that an earlier prefix
 *     covers are left out, because they could lead the search away from that prefix.
 */
record PatternSet(String lines) {
  static final PatternSet ALL = of(List.of("*"));

  static PatternSet of(List<String> patterns) {
    StringBuilder lines = new StringBuilder();
    String lastPrefix = null;
    for (String pattern :
        patterns.stream().sorted(Comparator.comparing(PatternSet::stemOf)).toList()) {
      if (lastPrefix == null || !pattern.startsWith(lastPrefix)) {
        lines.append(pattern).append('\n');
        lastPrefix = pattern.endsWith("*") ? stemOf(pattern) : null;
      }
    }
    return new PatternSet(lines.toString());
  }

  private static String stemOf(String pattern) {
    return pattern.endsWith("*") ? pattern.substring(0, pattern.length() - 1) : pattern;
  }

  boolean matches(String name) {
    int from = 0;
    int to = lines.length();
    while (from < to) {
      int middle = (from + to) >>> 1;
      int start = lines.lastIndexOf('\n', middle - 1) + 1;
      int order = compare(name, start);
      if (order == 0) {
        return true;
      } else if (order < 0) {
        to = start;
      } else {
        from = lines.indexOf('\n', middle) + 1;
      }
    }
    return false;
  }

  /** Compares a name with the pattern that begins at {@code start}; 0 if it matches. */
  private int compare(String name, int start) {
    for (int i = 0; ; i++) {
      char expected = lines.charAt(start + i);
      if (expected == '*') {
        return 0;
      } else if (expected == '\n') {
        return name.length() - i;
      } else if (i == name.length()) {
        return -1;
      } else if (name.charAt(i) != expected) {
        return name.charAt(i) - expected;
      }
    }
  }

  boolean isEmpty() {
    return lines.isEmpty();
  }
}
