// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.help;

import com.google.common.base.Strings;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lays out {@code --help}: examples first, own options before common ones, commands by purpose. */
public final class HelpLayout {
  private static final List<String> HELP_ORDER =
      List.of(
          UsageMessageSpec.SECTION_KEY_FOOTER_HEADING,
          UsageMessageSpec.SECTION_KEY_FOOTER,
          UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING,
          UsageMessageSpec.SECTION_KEY_SYNOPSIS,
          UsageMessageSpec.SECTION_KEY_DESCRIPTION_HEADING,
          UsageMessageSpec.SECTION_KEY_DESCRIPTION,
          UsageMessageSpec.SECTION_KEY_PARAMETER_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_PARAMETER_LIST,
          UsageMessageSpec.SECTION_KEY_OPTION_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_OPTION_LIST,
          UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING,
          UsageMessageSpec.SECTION_KEY_COMMAND_LIST);

  private record Section(String heading, List<String> commands) {
    Section(String heading, String... commands) {
      this(heading, List.of(commands));
    }
  }

  /** The root's commands. One that is not named here is listed last. */
  private static final List<Section> SECTIONS =
      List.of(
          new Section("Run brokers", "demo", "server"),
          new Section("Write and read records", "produce", "consume", "get"),
          new Section(
              "Manage topics and their clients",
              "topics",
              "apply",
              "groups",
              "queues",
              "schemas",
              "producers",
              "transactions",
              "mirrors"),
          new Section(
              "Operate a cluster",
              "cluster",
              "top",
              "doctor",
              "brokers",
              "partitions",
              "operations",
              "store",
              "repair"),
          new Section(
              "Connect and secure",
              "profile",
              "login",
              "logout",
              "certs",
              "security",
              "access",
              "keys",
              "quotas"),
          new Section("Test and measure", "chaos", "verify", "bench", "simulate"));

  private HelpLayout() {}

  /** Applies the layout to a command and to all below it. */
  public static void apply(CommandLine command, Console console) {
    UsageMessageSpec usage = command.getCommandSpec().usageMessage();
    usage.sectionKeys(HELP_ORDER);
    if (usage.footer().length > 0) {
      usage.footerHeading("Examples:%n");
    }
    if (command.getParent() == null) {
      usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HelpLayout::commands);
    } else if (GlobalOptions.areIn(command.getCommandSpec())) {
      usage.sortOptions(false).optionListHeading("");
      usage.sectionMap().put(UsageMessageSpec.SECTION_KEY_SYNOPSIS, HelpLayout::synopsis);
      usage
          .sectionMap()
          .put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, help -> options(help, console));
    }
    command.getSubcommands().values().forEach(below -> apply(below, console));
  }

  private static String commands(Help help) {
    Map<String, Help> left = new LinkedHashMap<>();
    help.subcommands().values().forEach(one -> left.put(one.commandSpec().name(), one));
    StringBuilder text = new StringBuilder();
    for (Section section : SECTIONS) {
      List<Help> listed =
          section.commands().stream().filter(left::containsKey).map(left::remove).toList();
      text.append(headed(section.heading(), commandList(help, listed)));
    }
    return text + headed("Other commands", commandList(help, left.values()));
  }

  private static String commandList(Help help, Collection<Help> commands) {
    Map<String, Help> rows = new LinkedHashMap<>();
    // The longest key sets the width of the first column, which all sections share.
    int width = help.subcommands().keySet().stream().mapToInt(String::length).max().orElse(0);
    commands.forEach(one -> rows.put(Strings.padEnd(one.commandSpec().name(), width, ' '), one));
    return help.commandList(rows);
  }

  /** Names only the options that must be given. */
  private static String synopsis(Help help) {
    CommandSpec spec = help.commandSpec();
    Stream<String> required =
        Stream.concat(
            spec.options().stream()
                .filter(option -> option.required() && option.group() == null)
                .map(option ->
                    option.longestName()
                        + (option.arity().max() == 0 ? "" : "=" + option.paramLabel())),
            spec.argGroups().stream().map(group -> group.synopsis()));
    return help.abbreviatedSynopsis()
        .replace(
            "[OPTIONS]",
            required.map(one -> one + " ").collect(Collectors.joining()) + "[OPTIONS]");
  }

  private static String options(Help help, Console console) {
    Set<String> commonNames = GlobalOptions.spec(console).optionsMap().keySet();
    List<OptionSpec> own = new ArrayList<>();
    List<OptionSpec> common = new ArrayList<>();
    for (OptionSpec option : help.commandSpec().options()) {
      if (!option.hidden()) {
        (commonNames.contains(option.longestName()) ? common : own).add(option);
      }
    }
    return headed("Options", help.optionListExcludingGroups(own))
        + headed("Common options", help.optionListExcludingGroups(common));
  }

  private static String headed(String heading, String rows) {
    return rows.isEmpty() ? "" : "\n" + heading + ":\n" + rows;
  }
}
