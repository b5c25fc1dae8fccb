// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.util.regex.Pattern;

/** Prepares user input for error messages. */
public final class Excerpts {
  private static final int CHARS_MAX = 1_000;
  private static final Pattern BREAKS = Pattern.compile("[\\t\\n\\r]+");

  private Excerpts() {}

  /** The first 1,000 characters of a text, on one line and escaped for a terminal. */
  public static String oneLine(String text) {
    String line = BREAKS.matcher(text).replaceAll(" ").strip();
    return Terminal.escape(line.length() <= CHARS_MAX ? line : line.substring(0, CHARS_MAX) + "…");
  }
}
