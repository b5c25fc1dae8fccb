// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.metadata.core.topics;

/**
 * A pattern of topic names: {@code *} stands for any characters, also none, {@code ?} for one.
 * Takes time in proportion to pattern times name at most, whatever the pattern.
 */
public final class NamePattern {
  private NamePattern() {}

  /** Whether the text is a pattern rather than a plain name. */
  public static boolean isPattern(String text) {
    return text.indexOf('*') >= 0 || text.indexOf('?') >= 0;
  }

  public static boolean matches(String pattern, String name) {
    int at = 0;
    int next = 0;
    int star = -1;
    int starAt = 0;
    while (at < name.length()) {
      if (next < pattern.length() && pattern.charAt(next) == '*') {
        star = next++;
        starAt = at;
      } else if (next < pattern.length()
          && (pattern.charAt(next) == '?' || pattern.charAt(next) == name.charAt(at))) {
        next++;
        at++;
      } else if (star >= 0) {
        // The last star takes one character more; earlier ones never need to.
        next = star + 1;
        at = ++starAt;
      } else {
        return false;
      }
    }
    while (next < pattern.length() && pattern.charAt(next) == '*') {
      next++;
    }
    return next == pattern.length();
  }
}
