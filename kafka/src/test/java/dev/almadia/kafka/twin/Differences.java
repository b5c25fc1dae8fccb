// SPDX-License-Identifier: Apache-2.0
package dev.almadia.kafka.twin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compares the answers of the twins. The files in {@code src/test/resources/twin} list the known
 * differences: a line {@code [REASON]}, and below it one line {@code SEQUENCE STEP FIELD} for each,
 * in which {@code *} stands for any text. The reason must say why no client can depend on it.
 */
final class Differences {
  private static final int FIELDS_SHOWN = 6;

  private final Map<String, Pattern> listed = new LinkedHashMap<>();
  private final Set<String> met = new TreeSet<>();
  private final Map<String, Found> unlisted = new LinkedHashMap<>();

  private record Found(String example, Set<Short> versions) {}

  Differences(List<String> lines) {
    boolean hasReason = false;
    for (String line : lines) {
      if (line.isBlank() || line.startsWith("[")) {
        hasReason = !line.isBlank();
      } else if (!hasReason) {
        throw new IllegalArgumentException("no reason stands above " + line);
      } else {
        listed.put(line, Pattern.compile(Pattern.quote(line).replace("*", "\\E\\S*\\Q")));
      }
    }
  }

  static Differences read() throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("src/test/resources/twin"))) {
      for (Path file : files.sorted().toList()) {
        lines.addAll(Files.readAllLines(file));
        lines.add("");
      }
    }
    return new Differences(lines);
  }

  void compare(String sequence, List<Answer> ours, List<Answer> kafkas) {
    for (int i = 0; i < Math.max(ours.size(), kafkas.size()); i++) {
      String step = i < ours.size() ? ours.get(i).step() : "nothing";
      String other = i < kafkas.size() ? kafkas.get(i).step() : "nothing";
      if (!step.equals(other)) {
        unlisted.putIfAbsent(
            sequence + " " + step,
            new Found("Kafka's round goes on with " + other, new TreeSet<>()));
        return;
      }
      compare(sequence + " " + step, ours.get(i), kafkas.get(i));
    }
  }

  private void compare(String step, Answer ours, Answer kafkas) {
    Set<String> paths = new LinkedHashSet<>(kafkas.fields().keySet());
    paths.addAll(ours.fields().keySet());
    List<String> lines = new ArrayList<>();
    for (String path : paths) {
      String our = ours.fields().get(path);
      String kafka = kafkas.fields().get(path);
      if (!Objects.equals(our, kafka) && !isListed(step + " " + path)) {
        lines.add(path + " is " + our + ", in Kafka " + kafka);
      }
    }
    if (!lines.isEmpty()) {
      String example =
          String.join("\n    ", lines.subList(0, Math.min(FIELDS_SHOWN, lines.size())))
              + (lines.size() > FIELDS_SHOWN
                  ? "\n    and " + (lines.size() - FIELDS_SHOWN) + " more"
                  : "");
      unlisted
          .computeIfAbsent(step, unused -> new Found(example, new TreeSet<>()))
          .versions()
          .add(ours.version());
    }
  }

  private boolean isListed(String difference) {
    List<String> matching =
        listed.keySet().stream()
            .filter(line -> listed.get(line).matcher(difference).matches())
            .toList();
    met.addAll(matching);
    return !matching.isEmpty();
  }

  List<String> unlisted() {
    return unlisted.entrySet().stream()
        .map(one ->
            one.getKey()
                + ", versions "
                + one.getValue().versions()
                + ":\n    "
                + one.getValue().example())
        .toList();
  }

  /** Lines of the list that matched nothing. */
  List<String> unmet() {
    return listed.keySet().stream().filter(line -> !met.contains(line)).toList();
  }
}
