// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.text;

import java.util.ArrayList;
import java.util.List;

/** Breaks text into lines that fit a terminal. Pure. */
public final class LineWrapper {
  private static final String INDENT = "  ";

  private LineWrapper() {}

  /** Lines of at most so many characters, broken at spaces; a longer word has a line of its own. */
  public static List<String> words(String text, int columns) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (String word : text.split(" ", -1)) {
      if (line.length() > 0 && line.length() + 1 + word.length() > columns) {
        lines.add(line.toString());
        line.setLength(0);
      } else if (line.length() > 0) {
        line.append(' ');
      }
      line.append(word);
    }
    lines.add(line.toString());
    return lines;
  }

  /**
   * A message whose parts are separated by semicolons, each on lines of its own if they do not fit
   * on one. A command that is part of it is not broken, so that it can be copied.
   */
  public static String parts(String message, int columns) {
    if (message.length() <= columns) {
      return message;
    }
    List<String> lines = new ArrayList<>();
    for (String part : message.split("; ", -1)) {
      int room = lines.isEmpty() ? columns : columns - INDENT.length();
      boolean hasCommand = part.replaceFirst("^almadia: ", "").contains("almadia ");
      if (part.length() <= room || hasCommand) {
        lines.add(part);
      } else {
        lines.addAll(words(part, columns - INDENT.length()));
      }
    }
    return String.join("\n" + INDENT, lines);
  }
}
