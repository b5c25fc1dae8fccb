// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.util.HexFormat;

/**
 * Escapes the characters that would steer a terminal: C0, DEL, C1, the line and paragraph
 * separators, and the bidirectional controls. Each becomes a backslash, a u and four hexadecimal
 * digits, which JSON and YAML read as the same character. Escaping twice changes nothing. Pure.
 */
public final class Terminal {
  private Terminal() {}

  /** Escapes text that must stay on one line, such as a name or a cell. */
  public static String escape(String text) {
    return escape(text, false);
  }

  /** Escapes text that has a layout, so its line feeds and tabs stay. */
  public static String escapeLines(String text) {
    return escape(text, true);
  }

  private static String escape(String text, boolean keepsLayout) {
    StringBuilder escaped = null;
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (isControl(c) && !(keepsLayout && (c == '\n' || c == '\t'))) {
        if (escaped == null) {
          escaped = new StringBuilder();
        }
        escaped.append(text, copied, i).append("\\u").append(HexFormat.of().toHexDigits(c));
        copied = i + 1;
      }
    }
    return escaped == null ? text : escaped.append(text, copied, text.length()).toString();
  }

  private static boolean isControl(char c) {
    if (c < 0xa0) {
      return c < 0x20 || c >= 0x7f;
    }
    return c == 0x061c
        || c == 0x200e
        || c == 0x200f
        || (c >= 0x2028 && c <= 0x202e)
        || (c >= 0x2066 && c <= 0x2069);
  }
}
