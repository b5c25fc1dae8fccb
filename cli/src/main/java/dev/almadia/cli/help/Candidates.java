// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.help;

import com.google.common.collect.ImmutableList;
import dev.almadia.broker.config.Setting;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Profiles;
import dev.almadia.cli.topics.TopicConfigs;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Tells a completion script which values may stand at the end of a command line. The first line of
 * the output is {@code files}, which leaves the work to the shell, or {@code words}, followed by
 * one unquoted word per line. The command itself never runs.
 */
public final class Candidates {
  /** The scripts' first argument. Users have saved such scripts, so keep it and the output. */
  public static final String REQUEST = "__complete";

  /** Stands for the unfinished value while the words are rewritten. No argument can contain it. */
  private static final String CURSOR = "\0";

  private final Console console;
  private final List<String> marked;

  /** The {@code --option=} that the last word begins with, or nothing. */
  private final String prefix;

  private final String begun;
  private final CommandSpec common;
  private final List<String> connection = new ArrayList<>();

  /** The last of the words is unfinished, and may be empty. */
  public Candidates(Console console, List<String> words) {
    this.console = console;
    common = GlobalOptions.spec(console);
    marked = new ArrayList<>(words);
    String last = marked.remove(marked.size() - 1);
    prefix = last.startsWith("-") ? last.substring(0, last.indexOf('=') + 1) : "";
    begun = last.substring(prefix.length());
    marked.add(prefix + CURSOR);
  }

  public List<String> markedWords() {
    return marked;
  }

  /** Takes {@link #markedWords} in the form that the parser would get. */
  public void print(CommandLine root, List<String> words) {
    Deque<String> rest = new ArrayDeque<>(words);
    CommandSpec command = root.getCommandSpec();
    while (!rest.isEmpty() && command.subcommands().containsKey(rest.element())) {
      command = Objects.requireNonNull(command.subcommands().get(rest.remove())).getCommandSpec();
    }
    ArgSpec argument = scan(command, rest);
    if (words.contains("--") || (argument != null && isFile(argument))) {
      console.out().println("files");
      return;
    }
    console.out().println("words");
    (argument == null ? command.subcommands().keySet() : values(command, argument))
        .stream()
            // Others choose the names of groups. None may pass for an option, or control the
            // terminal.
            .filter(word -> word.startsWith(begun) && word.matches("(?!-)\\P{C}+"))
            .distinct()
            .sorted()
            .forEach(word -> console.out().println(prefix + word));
  }

  /** Collects the options of the connection, and returns the argument at the cursor. */
  private @Nullable ArgSpec scan(CommandSpec command, Deque<String> rest) {
    ArgSpec found = null;
    int position = 0;
    while (!rest.isEmpty()) {
      String word = rest.remove();
      String[] parts = word.split("=", 2);
      OptionSpec option =
          command.optionsMap().getOrDefault(parts[0], common.optionsMap().get(parts[0]));
      if (option != null) {
        boolean takesNext = option.arity().min() > 0 && !rest.isEmpty();
        String value = parts.length > 1 ? parts[1] : takesNext ? rest.remove() : "true";
        if (value.equals(CURSOR)) {
          found = option;
        } else if (common.optionsMap().containsKey(option.longestName())) {
          connection.add(option.longestName() + "=" + withHome(value));
        }
      } else if (!word.startsWith("-")) {
        int index = position++;
        if (word.equals(CURSOR)) {
          found =
              command.positionalParameters().stream()
                  .filter(one -> one.index().contains(index))
                  .findFirst()
                  .orElse(null);
        }
      }
    }
    return found;
  }

  /** The shell has not expanded the words. */
  private String withHome(String value) {
    return value.startsWith("~/")
        ? console.environment().getOrDefault("HOME", "~") + value.substring(1)
        : value;
  }

  private static boolean isFile(ArgSpec argument) {
    return argument.auxiliaryTypes()[0] == Path.class
        || argument.paramLabel().matches("FILE|DIR|PATH|PLAN");
  }

  private Collection<String> values(CommandSpec command, ArgSpec argument) {
    String name = command.qualifiedName();
    String option = argument instanceof OptionSpec named ? named.longestName() : "";
    if (option.equals("--profile")
        || (option.isEmpty() && name.matches("almadia profile (use|delete)"))) {
      return new Profiles(console).names();
    }
    if (option.equals("--config")) {
      return topicSettings();
    }
    if (option.equals("--set")) {
      return Stream.of(Setting.values()).map(setting -> setting.key() + "=").toList();
    }
    if (argument.completionCandidates() != null) {
      return ImmutableList.copyOf(argument.completionCandidates());
    }
    if (!GlobalOptions.areIn(command)
        || (option.isEmpty() && name.equals("almadia topics create"))) {
      return List.of();
    }
    ClusterNames cluster = new ClusterNames(console, connection);
    // Kafka's --topic has become an argument, and takes the place of a group that is still to come.
    boolean followsTopic = String.join("=", marked).endsWith("--topic=" + CURSOR);
    if (argument.paramLabel().startsWith("TOPIC") || followsTopic) {
      return cluster.topics(begun);
    }
    if (argument.paramLabel().equals("GROUP") || option.equals("--group")) {
      return name.startsWith("almadia queues") ? cluster.queueGroups() : cluster.groups(begun);
    }
    return List.of();
  }

  private List<String> topicSettings() {
    String[] parts = begun.split("=", 2);
    return parts.length == 1
        ? TopicConfigs.KEYS.stream().map(key -> key + "=").toList()
        : TopicConfigs.wordsOf(parts[0]).stream().map(word -> parts[0] + "=" + word).toList();
  }
}
