// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli;

import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.GlobalOptions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Puts the names of a command first. Common options and the word {@code help} may stand before or
 * between them. All words behind the last name stay as they are.
 */
final class CommandWords {
  private final Console console;
  private final List<String> typed;
  private final Deque<String> rest;
  private final List<String> options = new ArrayList<>();
  private final String first;
  private boolean wantsHelp;

  CommandWords(Console console, List<String> typed) {
    this.console = console;
    this.typed = typed;
    rest = new ArrayDeque<>(typed);
    first = skipToName();
  }

  /** The word that should name a command of the root; empty if there is none. */
  String first() {
    return first;
  }

  /** Returns the words in the order that the parser takes. Call it once. */
  List<String> ordered(CommandLine root) {
    List<String> words = new ArrayList<>();
    CommandLine command = root;
    while (!command.getSubcommands().isEmpty()
        && command.getSubcommands().containsKey(skipToName())) {
      command = Objects.requireNonNull(command.getSubcommands().get(rest.element()));
      words.add(rest.remove());
    }
    boolean isGroup = !command.getSubcommands().isEmpty();
    if (isGroup && !rest.isEmpty() && !rest.element().startsWith("-")) {
      // The unknown name is the mistake to report.
      words.add(rest.remove());
      return words;
    }
    if (wantsHelp) {
      words.add("--help");
      return words;
    }
    if (command.getCommandSpec().findOption("--profile") == null) {
      // Only clients take options early. A broker gets its heap and its log by the first argument.
      return typed;
    }
    words.addAll(options);
    words.addAll(rest);
    return words;
  }

  private String skipToName() {
    while (!rest.isEmpty()) {
      String word = rest.element();
      if (word.equals("help")) {
        wantsHelp = true;
        rest.remove();
      } else if (!word.startsWith("-") || !maybeTakeOption(word)) {
        return word;
      }
    }
    return "";
  }

  private boolean maybeTakeOption(String word) {
    String[] parts = word.split("=", 2);
    OptionSpec option = GlobalOptions.spec(console).optionsMap().get(KafkaHabits.ourName(parts[0]));
    if (option == null || option.usageHelp()) {
      return false;
    }
    options.add(rest.remove());
    if (option.arity().min() > 0
        && parts.length == 1
        && !rest.isEmpty()
        && !rest.element().equals("--")) {
      options.add(rest.remove());
    }
    return true;
  }
}
