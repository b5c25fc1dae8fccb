// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the token in a text that a person has copied or saved. Errors never quote the text. */
final class Tokens {
  /** The limit of brokers. gRPC's own error for long headers does not name the token. */
  private static final int CHARS_MAX = 64 << 10;

  private static final String BLANK = "[\\h\\v\\u200B\\uFEFF]*+";
  private static final String QUOTE = "[\"'\\u2018\\u2019\\u201C\\u201D]?";

  /** A token of RFC 6750, perhaps in quotes or copied with its header. */
  private static final Pattern TOKEN =
      Pattern.compile(
          BLANK
              + QUOTE
              + "(?i:(?:authorization:\\h*)?bearer\\h+)?+([\\w.~+/-]++=*)"
              + QUOTE
              + BLANK);

  private Tokens() {}

  /**
   * Returns the bare token.
   *
   * @param origin names the text in errors
   * @throws IllegalArgumentException if the text is not one token
   */
  static String parse(String text, String origin) {
    Matcher found = TOKEN.matcher(text);
    if (!found.matches()) {
      throw new IllegalArgumentException(
          origin + " " + problem(text.strip()) + "; expected one API key or JWT and nothing else");
    }
    if (found.group(1).length() > CHARS_MAX) {
      throw new IllegalArgumentException(
          origin
              + " has more than "
              + CHARS_MAX
              + " characters; let the issuer put fewer claims or groups into it");
    }
    return found.group(1);
  }

  private static String problem(String text) {
    if (text.isEmpty()) {
      return "is empty";
    }
    if (text.startsWith("{")) {
      return "is JSON";
    }
    return text.lines().count() > 1 ? "has several lines" : "has characters that no token has";
  }
}
