// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Explains the ways of writing an address that Kafka's settings and URLs have, and ours do not. */
public final class Addresses {
  private static final Pattern SCHEME = Pattern.compile("[A-Za-z][\\w+.-]*://+");

  private Addresses() {}

  /** Why this text is not one host:port, if it has a scheme or is a list. */
  public static Optional<String> mistakeIn(String text) {
    Matcher scheme = SCHEME.matcher(text.strip());
    boolean hasScheme = scheme.lookingAt();
    if (text.contains(",") || text.strip().matches("(?s).*:\\d+[;\\s]+\\S.*")) {
      return Optional.of(
          "it is a list; write one host:port" + (hasScheme ? ", without a scheme" : ""));
    }
    return hasScheme
        ? Optional.of(
            "it has the scheme "
                + Excerpts.oneLine(scheme.group())
                + "; write host:port without it")
        : Optional.empty();
  }
}
