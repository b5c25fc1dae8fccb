// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.util.regex.Pattern;

/** Quotes the arguments of commands that messages suggest, so that they are safe to paste. */
public final class ShellWords {
  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9._-]+");

  private ShellWords() {}

  /** The text as one word of a POSIX shell. */
  public static String quote(String text) {
    return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
