// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.input;

import dev.almadia.cli.text.Units;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Warns about lines that are accepted but may be mistakes. The first line of each kind is reported
 * at once, and the total at the end. One thread.
 */
final class LineWarnings {
  private final Consumer<String> notes;
  private final Map<String, Seen> seen = new LinkedHashMap<>();

  private record Seen(long firstLineNumber, long count) {}

  /** None yet; the consumer hears the first of each kind. */
  LineWarnings(Consumer<String> notes) {
    this.notes = notes;
  }

  /** One more line of a kind. */
  void add(long lineNumber, String what) {
    Seen before = seen.get(what);
    if (before == null) {
      notes.accept("line " + lineNumber + ": " + what);
    }
    seen.put(
        what,
        before == null
            ? new Seen(lineNumber, 1)
            : new Seen(before.firstLineNumber(), before.count() + 1));
  }

  /** A sentence for each kind that was there more than once. */
  List<String> all() {
    return seen.entrySet().stream()
        .filter(kind -> kind.getValue().count() > 1)
        .map(kind ->
            String.format(
                Locale.ROOT,
                "%s lines like line %d: %s",
                Units.count(kind.getValue().count()),
                kind.getValue().firstLineNumber(),
                kind.getKey()))
        .toList();
  }
}
