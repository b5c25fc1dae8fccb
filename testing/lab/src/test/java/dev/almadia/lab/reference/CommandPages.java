// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.broker.config.Setting;
import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The commands with their options, as Markdown. Each option is explained once. */
final class CommandPages {
  /** An option that so many commands have stands in the table of shared options. */
  private static final int SHARED_COMMANDS_MIN = 5;

  /** The commands that measure and test brokers leave their options to their help. */
  private static final String TEST_COMMANDS = "almadia (bench|verify|chaos|simulate)";

  /** These options work alike in all commands, so they do not make an example a new one. */
  private static final String GENERAL_OPTIONS =
      " (-o \\w+|--yes|--dry-run|--validate-only|--no-wait|--throttle \\w+)(?= |$)";

  /** The meaning of an argument that only repeats its label. */
  private static final String OBVIOUS =
      "(Name|Id) of the [a-z ]+|Broker id|The role|The profile's name";

  /** Such a description of a group of commands only repeats the headings of its members. */
  private static final String LIST_OF_VERBS = "\\w+(, \\w+)* and [^.]+\\.";

  private static final List<Option> COMMON =
      CommandSpec.forAnnotatedObject(new GlobalOptions(Console.ofProcess())).options().stream()
          .map(Option::of)
          .toList();

  private static final List<CommandSpec> COMMANDS =
      below(Main.commandLine(Console.ofProcess())).toList();

  /** The meaning is part of an option's identity, because one name may mean several things. */
  private record Option(String names, String value, String meaning) {
    static Option of(OptionSpec option) {
      String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
      return new Option(String.join(", ", option.names()), value, text(option.description()));
    }
  }

  private CommandPages() {}

  /** The options that all commands have that talk to a cluster. */
  static String commonOptions() {
    return table(COMMON);
  }

  /** The options that many commands have. */
  static String sharedOptions() {
    return table(shared());
  }

  /** Each command with examples and its own options. */
  static String commands() {
    Map<Option, String> references = new HashMap<>();
    shared().forEach(option -> references.put(option, "[Shared options](#shared-options)"));
    StringBuilder out = new StringBuilder();
    for (CommandSpec command : COMMANDS) {
      String name = command.qualifiedName();
      out.append("#".repeat(name.split(" ", -1).length)).append(' ').append(name).append("\n\n");
      String description = text(command.usageMessage().description());
      if (command.subcommands().isEmpty() || !description.matches(LIST_OF_VERBS)) {
        out.append(description).append("\n\n");
      }
      // The examples of a group of commands repeat those of its members.
      if (command.subcommands().isEmpty()) {
        addExamples(out, command);
      }
      if (!name.matches(TEST_COMMANDS + ".*")) {
        addOptions(out, command, references);
      } else if (name.matches(TEST_COMMANDS)) {
        out.append("`--help` lists the options.\n\n");
      }
    }
    return out.toString().stripTrailing() + "\n";
  }

  private static Stream<CommandSpec> below(CommandLine command) {
    return command.getSubcommands().values().stream()
        .distinct()
        .flatMap(child -> Stream.concat(Stream.of(child.getCommandSpec()), below(child)));
  }

  private static List<Option> options(CommandSpec command) {
    return command.options().stream()
        .filter(option -> !option.hidden())
        .map(Option::of)
        .filter(option -> !COMMON.contains(option))
        .toList();
  }

  private static List<Option> shared() {
    List<Option> all = COMMANDS.stream().flatMap(command -> options(command).stream()).toList();
    return all.stream()
        .distinct()
        .filter(option -> Collections.frequency(all, option) >= SHARED_COMMANDS_MIN)
        .toList();
  }

  /** Leaves out an example that only repeats the heading or an earlier example. */
  private static void addExamples(StringBuilder out, CommandSpec command) {
    Set<String> shown = new HashSet<>(Set.of(command.qualifiedName()));
    for (String line : command.usageMessage().footer()) {
      String example = text(line.strip());
      if (!example.isEmpty() && shown.add(example.replaceAll(GENERAL_OPTIONS, ""))) {
        out.append("    ").append(example).append('\n');
      }
    }
    if (shown.size() > 1) {
      out.append('\n');
    }
  }

  /** Explains the options that have no reference yet, and gives them one to this command. */
  private static void addOptions(
      StringBuilder out, CommandSpec command, Map<Option, String> references) {
    List<Option> explained = new ArrayList<>();
    Map<String, List<String>> named = new LinkedHashMap<>();
    String name = command.qualifiedName();
    List<String> arguments = new ArrayList<>();
    for (PositionalParamSpec parameter : command.positionalParameters()) {
      Option argument = argument(parameter);
      String label = ReferenceTables.code(argument.names());
      String link = "[%s](#%s)".formatted(label, name.replace(' ', '-'));
      arguments.add(references.getOrDefault(argument, label));
      if (!argument.meaning().matches(OBVIOUS) && references.putIfAbsent(argument, link) == null) {
        explained.add(argument);
      }
    }
    if (explained.size() < arguments.size()) {
      named.put("Arguments", arguments);
    }
    String here =
        "As for [%s](#%s)".formatted(name.substring(name.indexOf(' ') + 1), name.replace(' ', '-'));
    for (Option option : options(command)) {
      boolean isSetting =
          name.equals("almadia server") && Setting.of(option.names().substring(2)).isPresent();
      String reference =
          isSetting ? "[Settings](broker-settings.md)" : references.putIfAbsent(option, here);
      if (reference == null) {
        explained.add(option);
      } else {
        named
            .computeIfAbsent(reference, unused -> new ArrayList<>())
            .add(ReferenceTables.code(option.names()));
      }
    }
    named.forEach(
        (title, names) ->
            out.append(title).append(": ").append(String.join(", ", names)).append(".\n"));
    if (!named.isEmpty()) {
      out.append('\n');
    }
    if (!explained.isEmpty()) {
      out.append(table(explained)).append('\n');
    }
  }

  private static Option argument(PositionalParamSpec argument) {
    String label = argument.paramLabel();
    return new Option(
        argument.arity().min() == 0 ? "[" + label + "]" : label, "", text(argument.description()));
  }

  private static String table(List<Option> options) {
    StringBuilder out = new StringBuilder(ReferenceTables.header("Option", "Meaning"));
    for (Option option : options) {
      String meaning =
          option.meaning().startsWith("A topic setting;")
              ? "A [topic setting](topic-settings.md); repeatable"
              : option.meaning();
      ReferenceTables.row(out, ReferenceTables.code(option.names() + option.value()), meaning);
    }
    return out.toString();
  }

  private static String text(String... lines) {
    return String.join(" ", lines).replace("\n", "<br>").replace("%%", "%");
  }
}
