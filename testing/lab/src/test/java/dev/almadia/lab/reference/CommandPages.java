// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The commands as Markdown. Each has all its arguments and options, except the common ones. */
final class CommandPages {
  /** These options work alike in all commands, so they do not make an example a new one. */
  private static final String GENERAL_OPTIONS =
      " (-o \\w+|--yes|--dry-run|--validate-only|--no-wait|--throttle \\w+)(?= |$)";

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

  /** Each command with examples and its own options. */
  static String commands() {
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
      addOptions(out, command);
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

  private static void addOptions(StringBuilder out, CommandSpec command) {
    List<Option> rows = new ArrayList<>();
    command.positionalParameters().forEach(parameter -> rows.add(argument(parameter)));
    rows.addAll(options(command));
    if (!rows.isEmpty()) {
      out.append(table(rows)).append('\n');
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
