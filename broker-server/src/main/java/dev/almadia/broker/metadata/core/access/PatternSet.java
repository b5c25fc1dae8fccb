// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.access;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Patterns of a binding, prepared for one hash lookup and one binary search.
 *
 * @param names the patterns without a star
 * @param prefixes the others without their star, sorted. None starts with another, so only the last
 *     one that sorts before a name can match it.
 */
record PatternSet(Set<String> names, List<String> prefixes) {
  static final PatternSet ALL = of(List.of("*"));

  static PatternSet of(List<String> patterns) {
    List<String> names = new ArrayList<>();
    Set<String> sorted = new TreeSet<>();
    for (String pattern : patterns) {
      if (pattern.endsWith("*")) {
        sorted.add(pattern.substring(0, pattern.length() - 1));
      } else {
        names.add(pattern);
      }
    }
    List<String> prefixes = new ArrayList<>();
    for (String prefix : sorted) {
      if (prefixes.isEmpty() || !prefix.startsWith(prefixes.get(prefixes.size() - 1))) {
        prefixes.add(prefix);
      }
    }
    return new PatternSet(Set.copyOf(names), List.copyOf(prefixes));
  }

  boolean matches(String name) {
    if (names.contains(name)) {
      return true;
    }
    int found = Collections.binarySearch(prefixes, name);
    int candidate = found >= 0 ? found : -found - 2;
    return candidate >= 0 && name.startsWith(prefixes.get(candidate));
  }

  boolean isEmpty() {
    return names.isEmpty() && prefixes.isEmpty();
  }
}
