// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** The commands with their options, as Markdown. */
final class CommandPages {
  private static final List<OptionSpec> COMMON =
      CommandSpec.forAnnotatedObject(new GlobalOptions(Console.ofProcess())).options();

  private static final Set<String> COMMON_NAMES =
      COMMON.stream().map(CommandPages::key).collect(Collectors.toUnmodifiableSet());

  private CommandPages() {}

  /** The options that all commands have that talk to a cluster. */
  static String commonOptions() {
    StringBuilder out = new StringBuilder(ReferenceTables.header("Option", "Meaning"));
    COMMON.forEach(option -> option(out, option));
    return out.toString();
  }

  /** Each command with examples and its own options. */
  static String commands() {
    StringBuilder out = new StringBuilder();
    children(Main.commandLine(Console.ofProcess())).forEach(command -> add(out, command, "##"));
    return out.toString().stripTrailing() + "\n";
  }

  private static List<CommandLine> children(CommandLine command) {
    return command.getSubcommands().values().stream().distinct().toList();
  }

  private static void add(StringBuilder out, CommandLine command, String mark) {
    CommandSpec spec = command.getCommandSpec();
    out.append(mark).append(' ').append(spec.qualifiedName()).append("\n\n");
    out.append(text(spec.usageMessage().description())).append("\n\n");
    List<String> examples =
        Arrays.stream(spec.usageMessage().footer()).filter(line -> !line.isBlank()).toList();
    if (!examples.isEmpty()) {
      examples.forEach(line -> out.append("    ").append(text(line.strip())).append('\n'));
      out.append('\n');
    }
    List<OptionSpec> options =
        spec.options().stream()
            .filter(option -> !option.hidden() && !COMMON_NAMES.contains(key(option)))
            .toList();
    List<PositionalParamSpec> arguments = spec.positionalParameters();
    if (!options.isEmpty() || !arguments.isEmpty()) {
      out.append(ReferenceTables.header("Option", "Meaning"));
      for (PositionalParamSpec argument : arguments) {
        boolean isOptional = argument.arity().min() == 0;
        String label = argument.paramLabel();
        ReferenceTables.row(
            out,
            ReferenceTables.code(isOptional ? "[" + label + "]" : label),
            text(argument.description()));
      }
      options.forEach(option -> option(out, option));
      out.append('\n');
    }
    children(command).forEach(child -> add(out, child, mark + "#"));
  }

  private static void option(StringBuilder out, OptionSpec option) {
    String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
    ReferenceTables.row(
        out,
        ReferenceTables.code(String.join(", ", option.names()) + value),
        text(option.description()));
  }

  private static String text(String... lines) {
    return String.join(" ", lines).replace("\n", "<br>").replace("%%", "%");
  }

  /** The same name may mean something else for one command. */
  private static String key(OptionSpec option) {
    return String.join(",", option.names()) + text(option.description());
  }
}
