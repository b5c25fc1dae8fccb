// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
      out.append(text(command.usageMessage().description())).append("\n\n");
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

  private static void addExamples(StringBuilder out, CommandSpec command) {
    Arrays.stream(command.usageMessage().footer())
        .filter(line -> !line.isBlank())
        .forEach(line -> out.append("    ").append(text(line.strip())).append('\n'));
    out.append('\n');
  }

  /** Explains the options that have no reference yet, and gives them one to this command. */
  private static void addOptions(
      StringBuilder out, CommandSpec command, Map<Option, String> references) {
    List<Option> explained = new ArrayList<>();
    Map<String, List<String>> named = new LinkedHashMap<>();
    List<Option> arguments =
        command.positionalParameters().stream().map(CommandPages::argument).toList();
    if (!arguments.stream()
        .allMatch(argument -> argument.meaning().matches("Name of the [a-z ]+"))) {
      explained.addAll(arguments);
    } else if (!arguments.isEmpty()) {
      named.put("Arguments", arguments.stream().map(Option::names).toList());
    }
    String name = command.qualifiedName();
    String here =
        "As for [%s](#%s)".formatted(name.substring(name.indexOf(' ') + 1), name.replace(' ', '-'));
    for (Option option : options(command)) {
      String reference = references.putIfAbsent(option, here);
      if (reference == null) {
        explained.add(option);
      } else {
        named.computeIfAbsent(reference, unused -> new ArrayList<>()).add(option.names());
      }
    }
    named.forEach(
        (title, names) ->
            out.append(title).append(": `").append(String.join("`, `", names)).append("`.\n"));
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
