// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.almadia.cli.Main;
import dev.almadia.cli.common.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Every link, command and option in the manual exists. */
class ManualTest {
  private static final Path TOP = Path.of("../..").toAbsolutePath().normalize();

  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.*)$");
  private static final Pattern ANCHOR = Pattern.compile("<a id=\"(.*?)\">");
  private static final Pattern FENCED = Pattern.compile("(?ms)^```.*?^```$");

  /** A command in a block of code, with the lines that a backslash joins to it. */
  private static final Pattern COMMAND =
      Pattern.compile("(?m)^(?: {4,}|\\$ )((?:.*[|&] )?(?:\\./)?almadia (?:.*\\\\\n)*.*)$");

  /** A word of a command line, quoted or not, or what ends the command. */
  private static final Pattern WORD =
      Pattern.compile("'([^']*)'|\"([^\"]*)\"|([|&;<>#])|([^\\s'\"]+)");

  @Test
  void eachLinkLeadsSomewhere() throws IOException {
    List<String> broken = new ArrayList<>();
    for (Path page : pages()) {
      Matcher link = LINK.matcher(FENCED.matcher(Files.readString(page)).replaceAll(""));
      while (link.find()) {
        if (!link.group(1).contains("://") && !leadsSomewhere(page, link.group(1))) {
          broken.add(TOP.relativize(page) + ": " + link.group(1));
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  @Test
  void eachCommandCanBeTyped() throws IOException {
    List<String> wrong = new ArrayList<>();
    int commands = 0;
    CommandLine almadia = Main.commandLine(Console.ofProcess());
    for (Path page : pages()) {
      Matcher command = COMMAND.matcher(Files.readString(page));
      while (command.find()) {
        String line = command.group(1).replace("\\\n", " ").replace(" 2>", " >");
        for (List<String> words : commandsOf(line)) {
          commands++;
          try {
            var unused = almadia.parseArgs(words.toArray(String[]::new));
          } catch (ParameterException e) {
            wrong.add(TOP.relativize(page) + ": " + line + ": " + e.getMessage());
          }
        }
      }
    }
    assertThat(wrong).isEmpty();
    assertThat(commands).isGreaterThan(100);
  }

  @Test
  void theIndexListsEachPage() throws IOException {
    Path docs = TOP.resolve("docs");
    String index = Files.readString(docs.resolve("README.md"));

    assertThat(pages())
        .filteredOn(page -> page.startsWith(docs) && !page.endsWith("README.md"))
        .allMatch(page -> index.contains("](" + docs.relativize(page) + ")"));
  }

  /** AlertRulesTest has the addresses that alerts print. */
  @Test
  void addressesInReleasedMessagesLeadSomewhere() throws IOException {
    for (String address :
        List.of(
            "api.md",
            "broker-settings.md",
            "kubernetes.md",
            "metrics.md",
            "mirrors.md#the-way-back",
            "object-store.md",
            "tiering.md")) {
      assertThat(leadsSomewhere(TOP.resolve("docs/README.md"), address)).as(address).isTrue();
    }
  }

  private static boolean leadsSomewhere(Path page, String target) throws IOException {
    int hash = target.indexOf('#');
    String file = hash < 0 ? target : target.substring(0, hash);
    Path to = file.isEmpty() ? page : page.resolveSibling(file).normalize();
    if (!Files.exists(to)) {
      return false;
    }
    return hash < 0
        || !to.toString().endsWith(".md")
        || anchors(to).contains(target.substring(hash + 1));
  }

  /** As GitHub makes them of headings. */
  private static Set<String> anchors(Path page) throws IOException {
    Set<String> anchors = new HashSet<>();
    Matcher heading = HEADING.matcher(Files.readString(page));
    while (heading.find()) {
      anchors.add(
          heading
              .group(1)
              .toLowerCase(Locale.ROOT)
              .replaceAll("[^\\p{L}\\p{N} _-]", "")
              .replace(' ', '-'));
    }
    ANCHOR.matcher(Files.readString(page)).results().forEach(id -> anchors.add(id.group(1)));
    return anchors;
  }

  /** The arguments of each call of almadia in a line for a shell. */
  private static List<List<String>> commandsOf(String line) {
    List<List<String>> commands = new ArrayList<>();
    List<String> words = new ArrayList<>();
    Matcher word = WORD.matcher(line);
    while (word.find()) {
      if (word.group(3) == null) {
        String text = word.group(1) != null ? word.group(1) : word.group(2);
        words.add(text != null ? text : word.group(4));
        continue;
      }
      addCommand(commands, words);
      words = new ArrayList<>();
      if (word.group(3).equals("#")) {
        return commands;
      }
    }
    addCommand(commands, words);
    return commands;
  }

  private static void addCommand(List<List<String>> commands, List<String> words) {
    if (!words.isEmpty() && words.get(0).matches("(\\./)?almadia")) {
      commands.add(words.subList(1, words.size()));
    }
  }

  private static List<Path> pages() throws IOException {
    Set<Path> pages = new TreeSet<>();
    List<Path> folders =
        new ArrayList<>(
            List.of(TOP, TOP.resolve("docs/benchmarks"), TOP.resolve("docs/contributing")));
    for (Path parent : List.of(TOP, TOP.resolve("clients"), TOP.resolve("testing"))) {
      try (Stream<Path> modules = Files.list(parent).filter(Files::isDirectory)) {
        modules.forEach(module -> folders.addAll(List.of(module, module.resolve("design"))));
      }
    }
    for (Path folder : folders) {
      if (Files.isDirectory(folder)) {
        try (Stream<Path> files = Files.list(folder)) {
          files.filter(file -> file.toString().endsWith(".md")).forEach(pages::add);
        }
      }
    }
    return List.copyOf(pages);
  }

  @Test
  void everyHelpStartsWithExamples() {
    assertHelp(Main.commandLine(Console.ofProcess()));
  }

  private void assertHelp(CommandLine command) {
    String help = command.getUsageMessage();
    assertThat(help).as(command.getCommandSpec().qualifiedName()).startsWith("Examples:");
    // The reference leaves out the examples of a group of commands.
    if (!command.getSubcommands().isEmpty()) {
      for (String example : command.getCommandSpec().usageMessage().footer()) {
        commandsOf(example)
            .forEach(words ->
                command
                    .getCommandSpec()
                    .root()
                    .commandLine()
                    .parseArgs(words.toArray(String[]::new)));
      }
    }
    command.getSubcommands().values().forEach(this::assertHelp);
  }
}
