// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.core.SafeText;
import java.util.List;
import java.util.StringJoiner;

/** The value of the header Warning. Its texts may quote a user's schema. */
final class WarningHeader {
  /** Proxies often allow 4 KiB for all headers. */
  private static final int CHARS_MAX = 3_000;

  private WarningHeader() {}

  static String of(List<String> warnings) {
    StringJoiner all = new StringJoiner("\", 299 - \"", "299 - \"", "\"");
    for (String warning : warnings) {
      StringBuilder text = new StringBuilder();
      for (int at = 0; at < warning.length(); at++) {
        if (all.length() + text.length() >= CHARS_MAX) {
          return all.add(text + "... (shortened; warnings in all: " + warnings.size() + ")")
              .toString();
        }
        String one = warning.substring(at, at + 1);
        String printable = one.equals("\\") ? one : SafeText.of(one);
        text.append(printable.replace("\\", "\\\\").replace("\"", "\\\""));
      }
      all.add(text);
    }
    return all.toString();
  }
}
