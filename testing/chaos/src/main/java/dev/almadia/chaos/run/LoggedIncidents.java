// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds incidents in the brokers' logs, which outlive a kill as no counter does. One thread. */
public final class LoggedIncidents {
  /** The message in the text and JSON formats. A caller's error says "under incident". */
  private static final Pattern INCIDENT =
      Pattern.compile(
          "(?<!under )incident [0-9a-f]{8} in (.*?)(?:, after \\d+ like it|\"|$)",
          Pattern.MULTILINE);

  private final Map<Path, Long> readBytes = new HashMap<>();

  /** Returns what was logged since the last call: one line for each log and place in the code. */
  public List<String> newIn(List<Path> logs) throws IOException {
    List<String> found = new ArrayList<>();
    for (Path log : logs) {
      Set<String> places = new HashSet<>();
      Matcher incident = INCIDENT.matcher(Files.exists(log) ? newLines(log) : "");
      while (incident.find()) {
        if (places.add(incident.group(1))) {
          found.add(log.getFileName() + ": " + incident.group().replace("\"", ""));
        }
      }
    }
    return found;
  }

  /** A line that the broker is still writing is left to the next call. */
  private String newLines(Path log) throws IOException {
    long from = readBytes.getOrDefault(log, 0L);
    try (InputStream in = Files.newInputStream(log)) {
      in.skipNBytes(from);
      byte[] bytes = in.readAllBytes();
      int end = bytes.length;
      while (end > 0 && bytes[end - 1] != '\n') {
        end--;
      }
      readBytes.put(log, from + end);
      return new String(bytes, 0, end, StandardCharsets.UTF_8);
    }
  }
}
