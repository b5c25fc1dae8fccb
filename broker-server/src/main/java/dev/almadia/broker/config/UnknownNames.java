// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Collects the keys and variables that this version would not obey, and refuses them all at once.
 * Ignoring one would leave a setting silently at its default.
 */
final class UnknownNames {
  private static final String PREFIX = "ALMADIA_";

  /** The name in an expression such as <code>${HOME}</code> or <code>${ZONE:a}</code>. */
  private static final Pattern EXPRESSION = Pattern.compile("\\$\\{(\\w+)");

  private static final Set<String> VARIABLES =
      Arrays.stream(Setting.values()).map(Setting::variable).collect(Collectors.toSet());

  private final Set<String> newer;
  private final Consumer<String> warnings;
  private final List<String> problems = new ArrayList<>();

  /**
   * Begins a check.
   *
   * @param newer the {@link KnownNames} of the data directory
   * @param warnings hears of each name that is passed over because of a roll-back
   */
  UnknownNames(Set<String> newer, Consumer<String> warnings) {
    this.newer = newer;
    this.warnings = warnings;
  }

  /** Whether the environment may have this variable, whatever the other sources hold. */
  static boolean isAccepted(String name, String value) {
    return !name.startsWith(PREFIX)
        || VARIABLES.contains(name)
        || value.isEmpty()
        || OtherVariables.has(name, value);
  }

  /** As in the files of topics, a key that begins with {@code x-} only holds YAML anchors. */
  void checkKeys(Map<String, String> settings, String source) {
    settings.forEach((key, value) -> {
      if (Setting.of(key).isEmpty()
          && !key.startsWith("x-")
          && !KafkaKeys.changesNoResult(key, value)) {
        add(key, "key " + ConfigLoader.oneLine(key) + " in " + source, adviceForKey(key));
      }
    });
  }

  /**
   * Checks the environment.
   *
   * @param values of all settings; a variable that one of them expands is obeyed
   */
  void checkVariables(Map<String, String> environment, Stream<String> values) {
    Set<String> expanded =
        values
            .flatMap(value -> EXPRESSION.matcher(value).results())
            .map(found -> found.group(1))
            .collect(Collectors.toSet());
    new TreeMap<>(environment)
        .forEach((name, value) -> {
          if (!isAccepted(name, value) && !expanded.contains(name)) {
            add(
                name,
                "environment variable " + ConfigLoader.oneLine(name),
                adviceForVariable(name));
          }
        });
  }

  private void add(String name, String what, String advice) {
    if (newer.contains(name)) {
      warnings.accept(what + " is ignored: it belongs to a newer version that ran on this data");
    } else {
      problems.add("unknown " + what + "; " + advice);
    }
  }

  private static String adviceForKey(String key) {
    return KafkaKeys.advice(key)
        .or(() ->
            Setting.near(key)
                .or(() -> Setting.mistyped(key))
                .map(near -> "did you mean " + near.key() + "?"))
        .orElse("remove it");
  }

  private static String adviceForVariable(String name) {
    String words = name.substring(PREFIX.length()).toLowerCase(Locale.ROOT);
    Optional<String> near =
        Setting.near(words).map(setting -> "did you mean " + setting.variable() + "?");
    return KafkaKeys.advice(words.replace('_', '.'))
        .or(() -> near)
        .orElse("unset it, or rename it without the prefix " + PREFIX);
  }

  void refuseAny() throws ConfigException {
    if (problems.size() == 1) {
      throw new ConfigException(problems.getFirst());
    }
    if (!problems.isEmpty()) {
      throw new ConfigException(
          IntStream.range(0, problems.size())
              .mapToObj(i -> "(" + (i + 1) + ") " + problems.get(i))
              .collect(Collectors.joining(" ", problems.size() + " settings are refused: ", "")));
    }
  }
}
