// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.protobuf;

import dev.almadia.schemas.InvalidSchemaException;
import dev.almadia.schemas.Strictness;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;

/** The text of one parse, and where its declarations and options stand. One thread only. */
final class Source {
  /**
   * Characters that a text may grow to. Each full name repeats its package, and ranges share their
   * options, so the work is not linear in the text without this bound.
   */
  private static final int EXPANDED_CHARS = 8 << 20;

  /** A range takes two characters of text, but as much time and heap as a field. */
  private static final int DECLARATIONS = 200_000;

  private static final int QUOTED_CHARS = 100;

  /**
   * The place of one {@code name = value}. It is read once the types are linked.
   *
   * @param extension the first part of its name that is in parentheses, or empty
   */
  record Option(int start, int end, String firstWord, String extension) {
    boolean isCustom() {
      return !extension.isEmpty();
    }
  }

  final String text;
  final boolean isStrict;

  /** Whether errors are dropped, and so need no place. */
  boolean isProbing;

  private final IdentityHashMap<Object, Integer> offsets = new IdentityHashMap<>();
  private final IdentityHashMap<Object, List<Option>> options = new IdentityHashMap<>();
  private long expandedChars;

  /** The text is empty for a descriptor. */
  Source(String text, Strictness strictness) {
    this.text = text;
    this.isStrict = strictness == Strictness.NEW;
  }

  /** Notes where a declaration begins. */
  <T> T at(int offset, T node) throws InvalidSchemaException {
    if (offsets.size() >= DECLARATIONS) {
      throw errorAt(offset, "it has more than 200,000 declarations; split it with references");
    }
    offsets.put(node, offset);
    return node;
  }

  void addOption(Object node, Option option) {
    options.computeIfAbsent(node, _ -> new ArrayList<>(2)).add(option);
  }

  void setOptions(Object node, List<Option> shared) {
    options.put(node, shared);
  }

  List<Option> options(Object node) {
    return options.getOrDefault(node, List.of());
  }

  void expand(long chars) throws InvalidSchemaException {
    expandedChars += chars;
    if (expandedChars > EXPANDED_CHARS) {
      throw new InvalidSchemaException(
          "its full names and options have more than 8 MiB; split it with references");
    }
  }

  long expandedChars() {
    return expandedChars;
  }

  /** Refuses a new version that clients cannot load. Other registries have stored such schemas. */
  void refuseIfNew(Object node, String problem) throws InvalidSchemaException {
    if (isStrict) {
      throw error(node, problem);
    }
  }

  InvalidSchemaException error(Object node, String problem) {
    Integer offset = offsets.get(node);
    return offset == null ? new InvalidSchemaException(problem) : errorAt(offset, problem);
  }

  InvalidSchemaException errorAt(int offset, String problem) {
    // An old schema's options fail without ending the parse, and each would count lines again.
    if (isProbing) {
      return new InvalidSchemaException(problem);
    }
    int line = 1;
    int lineStart = 0;
    for (int i = 0; i < offset; i++) {
      if (text.charAt(i) == '\n') {
        line++;
        lineStart = i + 1;
      }
    }
    return new InvalidSchemaException(
        "line " + line + ", column " + (offset - lineStart + 1) + ": " + problem);
  }

  /** A user's text for a message: short, and on one line. */
  static String quote(String text) {
    return "'" + shorten(text) + "'";
  }

  static String shorten(String text) {
    StringBuilder out = new StringBuilder();
    text.codePoints()
        .limit(QUOTED_CHARS)
        .forEach(c -> out.appendCodePoint(Character.isISOControl(c) ? '?' : c));
    return out.length() < text.length() ? out + "..." : out.toString();
  }
}
