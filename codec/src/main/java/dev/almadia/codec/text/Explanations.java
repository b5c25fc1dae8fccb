// SPDX-License-Identifier: Apache-2.0
package dev.almadia.codec.text;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Loads the explanations of error reasons and health findings from {@code explanations.txt}. */
public final class Explanations {
  private static final Map<String, Entry> ENTRIES = load();

  private Explanations() {}

  /**
   * Explains one code.
   *
   * @param what what happened
   * @param why how it comes about
   * @param now what to do, short enough for the error line
   * @param more what else to do or know; may be empty
   */
  public record Entry(String what, String why, String now, String more) {
    /** One line "label: sentence" per field. */
    public String text() {
      return "what: "
          + what
          + "\nwhy: "
          + why
          + "\ndo: "
          + now
          + (more.isEmpty() ? "" : "\nmore: " + more);
    }
  }

  /** The standard spelling of a code that a person typed, such as {@code no-leader}. */
  public static String normalize(String code) {
    return code.toUpperCase(Locale.ROOT).replace('-', '_').replaceFirst("^ERROR_REASON_", "");
  }

  public static Optional<Entry> find(String code) {
    return Optional.ofNullable(ENTRIES.get(code));
  }

  public static Map<String, Entry> all() {
    return ENTRIES;
  }

  private static Map<String, Entry> load() {
    Map<String, Entry> entries = new LinkedHashMap<>();
    try (InputStream in = Explanations.class.getResourceAsStream("explanations.txt")) {
      if (in == null) {
        throw new IllegalStateException("explanations.txt is missing");
      }
      BufferedReader reader = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
      String code = "";
      Map<String, String> fields = new LinkedHashMap<>();
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        if (line.startsWith("[")) {
          put(entries, code, fields);
          code = line.substring(1, line.indexOf(']'));
          fields.clear();
        } else if (!line.isBlank() && !line.startsWith("#")) {
          int colon = line.indexOf(": ");
          fields.put(line.substring(0, colon), line.substring(colon + 2).strip());
        }
      }
      put(entries, code, fields);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Collections.unmodifiableMap(entries);
  }

  private static void put(Map<String, Entry> into, String code, Map<String, String> fields) {
    if (!code.isEmpty()) {
      into.put(
          code,
          new Entry(
              fields.getOrDefault("what", ""),
              fields.getOrDefault("why", ""),
              fields.getOrDefault("now", ""),
              fields.getOrDefault("more", "")));
    }
  }
}
