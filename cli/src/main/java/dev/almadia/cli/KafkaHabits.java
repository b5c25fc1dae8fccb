// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Rewrites the options of Kafka's tools into ours. An option that a command has itself is never
 * rewritten.
 */
final class KafkaHabits {
  private static final String TO_DATETIME = "--to-datetime";

  /** Options that stand for others. */
  private static final Map<String, List<String>> OPTIONS =
      Map.of(
          "--bootstrap-server",
          List.of("--server"),
          "--brokers",
          List.of("--server"),
          "--broker-list",
          List.of("--server"),
          "--max-messages",
          List.of("--count"),
          "--to-earliest",
          List.of("--to", "start"),
          "--to-latest",
          List.of("--to", "end"),
          "--to-offset",
          List.of("--to"),
          TO_DATETIME,
          List.of("--to"),
          "--shift-by",
          List.of("--shift"));

  /** Options that name what our commands take as arguments. */
  private static final List<String> ARGUMENTS = List.of("--group", "--topic");

  private static final String RESET = "reset-offsets";

  private KafkaHabits() {}

  /** Our name for an option of Kafka's tools. Other names stay. */
  static String ourName(String option) {
    return OPTIONS.getOrDefault(option, List.of(option)).get(0);
  }

  static String[] rewrite(CommandLine root, String[] args) {
    List<String> all = List.of(args);
    int end = all.contains("--") ? all.indexOf("--") : all.size();
    Deque<String> rest = new ArrayDeque<>(all.subList(0, end));
    List<String> path = new ArrayList<>();
    CommandLine command = root;
    while (!rest.isEmpty() && command.getSubcommands().containsKey(rest.element())) {
      command = Objects.requireNonNull(command.getSubcommands().get(rest.element()));
      path.add(rest.remove());
    }
    CommandSpec spec = command.getCommandSpec();
    List<String> options = new ArrayList<>();
    Map<String, List<String>> arguments =
        Map.of("--group", new ArrayList<>(), "--topic", new ArrayList<>());
    while (!rest.isEmpty()) {
      String word = rest.remove();
      String[] parts = word.split("=", 2);
      boolean hasValue = parts.length > 1 || !rest.isEmpty();
      OptionSpec own = spec.optionsMap().get(parts[0]);
      List<String> replacement = OPTIONS.get(parts[0]);
      List<String> values = own == null && takes(spec, parts[0]) ? arguments.get(parts[0]) : null;
      if (own == null && replacement != null && spec.optionsMap().containsKey(replacement.get(0))) {
        options.addAll(replacement);
        if (parts[0].equals(TO_DATETIME) && hasValue) {
          options.add("@" + (parts.length > 1 ? parts[1] : rest.remove()));
        } else {
          options.addAll(List.of(parts).subList(1, parts.length));
        }
      } else if (values != null && hasValue) {
        values.add(parts.length > 1 ? parts[1] : rest.remove());
      } else {
        options.add(word);
        if (own != null && own.arity().min() > 0 && parts.length == 1 && !rest.isEmpty()) {
          options.add(rest.remove());
        }
      }
    }
    // Kafka's reset only shows its plan unless it is told to execute it.
    if (path.contains(RESET) && !options.contains("--dry-run")) {
      options.add(options.remove("--execute") ? "--yes" : "--dry-run");
    }
    // A topic comes first, unless a group does.
    boolean isTopicFirst = !takes(spec, "--group");
    path.addAll(arguments.getOrDefault(isTopicFirst ? "--topic" : "--group", List.of()));
    path.addAll(options);
    path.addAll(isTopicFirst ? List.of() : arguments.getOrDefault("--topic", List.of()));
    path.addAll(all.subList(end, all.size()));
    return path.toArray(String[]::new);
  }

  private static boolean takes(CommandSpec spec, String option) {
    return ARGUMENTS.contains(option)
        && spec.positionalParameters().stream()
            .anyMatch(parameter ->
                parameter.paramLabel().startsWith(option.substring(2).toUpperCase(Locale.ROOT)));
  }
}
