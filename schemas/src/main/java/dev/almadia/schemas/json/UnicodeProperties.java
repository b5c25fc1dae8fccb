// SPDX-License-Identifier: Apache-2.0
package dev.almadia.schemas.json;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/** Translates the property escapes of ECMA-262. Java lacks many, and has other names for most. */
final class UnicodeProperties {
  private static final Map<String, String> CLASSES = load();

  private UnicodeProperties() {}

  /** Takes an escape such as {@code \P{Emoji}}. Java judges a name that the table lacks. */
  static String translate(String escape) {
    String name = escape.substring(3, escape.length() - 1).replace("Script_Extensions=", "scx=");
    String members = CLASSES.get(name.replaceFirst("^(General_Category|gc)=", ""));
    if (members == null) {
      return escape.substring(0, 3) + name.replace("scx=", "sc=") + "}";
    }
    return escape.charAt(1) == 'P' ? "[^" + members + "]" : members;
  }

  private static Map<String, String> load() {
    Map<String, String> classes = new HashMap<>();
    try (InputStream in = UnicodeProperties.class.getResourceAsStream("unicode-properties.txt")) {
      String table = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      for (String line : table.lines().filter(text -> !text.startsWith("#")).toList()) {
        String[] parts = line.split(":", 2);
        String members =
            parts[1]
                .replace("{", "\\p{")
                .replaceAll("(?<=[ -])[0-9A-F]+", "\\\\x{$0}")
                .replace("except", "]&&[^")
                .replace(" ", "");
        for (String name : parts[0].split(" ", -1)) {
          classes.put(name, "[[" + members + "]]");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return classes;
  }
}
