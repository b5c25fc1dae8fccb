// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.Errors;
import dev.almadia.codec.text.Suggestions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Says in our own words why a command line cannot be parsed. */
final class UsageErrors {
  private static final String NO_BOOLEAN = " is neither true nor false";

  /** Pairs of picocli's wording and ours; all that match are applied, in order. */
  private static final List<List<String>> WORDINGS =
      List.of(
          List.of("^Error: ", ""),
          List.of("^Missing required parameter for option '([^']*)'.*", "$1 needs a value"),
          List.of(
              "^Expected parameter for option '([^']*)' but found ('.*')",
              "$1 needs a value before $2"),
          List.of(
              "^Expected parameter.* for positional parameter.*\\((.*)\\) but found ('.*')",
              "$1 is missing before $2"),
          List.of("^Missing required (?:parameter|option): '(.*)'", "$1 is missing"),
          List.of(
              "^Missing required (?:parameters|options): '(.*)', '(.*)'", "$1 and $2 are missing"),
          List.of("^Missing required argument[^:]*: (.*)", "give $1"),
          List.of(
              "^Invalid value for (?:option )+'([^']*)'(?: at index \\d+)?(?: \\([^)]*\\))?:",
              "$1:"),
          List.of("^Invalid value for positional parameter at index \\S+ \\(([^)]*)\\):", "$1:"),
          List.of(
              "^Value for (?:option )+'([^']*)'.* should be in (\\S+) format but was (.*)",
              "$1: '$3' is not $2"),
          List.of("^option '([^']*)'.* should be specified only once", "$1 is given twice"),
          List.of(
              "expected one of \\[(.*)] \\(case-insensitive\\) but was ('.*')",
              "$2 is not one of $1"),
          List.of(" is not an? (?:int|long|short)$", " is not a whole number, or is too large"),
          List.of(" is not a (?:double|float)$", " is not a number"),
          List.of(" is not a boolean$", NO_BOOLEAN),
          List.of(" are mutually exclusive.*", " exclude each other"));

  private UsageErrors() {}

  static String line(ParameterException e, List<String> args) {
    CommandSpec spec = e.getCommandLine().getCommandSpec();
    String help = "see: " + spec.qualifiedName() + " --help";
    if (e instanceof UnmatchedArgumentException unmatched && !unmatched.getUnmatched().isEmpty()) {
      String typed = unmatched.getUnmatched().get(0);
      boolean isOption = typed.startsWith("-");
      String name = isOption ? typed.replaceFirst("(?s)=.*", "") : typed;
      List<String> known = new ArrayList<>(spec.subcommands().keySet());
      known.addAll(spec.optionsMap().keySet());
      String problem =
          isOption
              ? "there is no option"
              : spec.subcommands().isEmpty() ? "one argument too many:" : "there is no command";
      return problem
          + " '"
          + Errors.oneLine(name)
          + (isOption && !spec.subcommands().isEmpty()
              ? "' here; options go after the command; "
              : "'; ")
          + (isOption ? "" : flagHint(spec, args, typed) + fileHint(spec))
          + help
          + Suggestions.near(name, known)
              // Any letter is near any other.
              .filter(near -> !name.matches("-.") || near.equalsIgnoreCase(name))
              .or(() -> inOneGroup(spec, name))
              .map(near -> "; did you mean '" + near + "'?")
              .orElse("");
    }
    String text = Errors.oneLine(String.valueOf(e.getMessage()));
    for (List<String> wording : WORDINGS) {
      text = text.replaceFirst(wording.get(0), wording.get(1));
    }
    return text + "; " + (text.endsWith(NO_BOOLEAN) ? fileHint(spec) : "") + help;
  }

  /** The full name of a command that was typed without its group, if only one group has it. */
  private static Optional<String> inOneGroup(CommandSpec spec, String name) {
    List<String> found =
        spec.subcommands().values().stream()
            .filter(group -> group.getSubcommands().containsKey(name))
            .map(group -> group.getCommandName() + " " + name)
            .distinct()
            .toList();
    return found.size() == 1 ? Optional.of(found.get(0)) : Optional.empty();
  }

  /** Names the flag before a surplus word, which was probably meant as its value. */
  private static String flagHint(CommandSpec spec, List<String> args, String surplus) {
    int index = args.lastIndexOf(surplus);
    OptionSpec before = index < 1 ? null : spec.optionsMap().get(args.get(index - 1));
    return before != null && before.arity().max() == 0
        ? args.get(index - 1) + " takes no value; "
        : "";
  }

  private static String fileHint(CommandSpec spec) {
    return spec.optionsMap().containsKey("--file") ? "give a file with --file FILE; " : "";
  }
}
