// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.help;

import com.google.common.io.Resources;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Writes a completion script. It holds the commands and options, and asks {@link Candidates} for
 * values.
 */
@Command(
    name = "completion",
    description = {
      "Print a shell completion script.",
      "It completes commands, options, files, settings, profiles, and the cluster's topics and groups."
    },
    footer = {
      "  source <(almadia completion bash)",
      "  almadia completion zsh > ~/.almadia-completion.zsh",
      "  almadia completion fish > ~/.config/fish/completions/almadia.fish",
      ""
    })
@SuppressWarnings("unused") // Filled in by picocli.
public final class CompletionCommand extends ConsoleCommand {
  enum Shell {
    bash,
    zsh,
    fish
  }

  @Spec private CommandSpec self;

  @Parameters(paramLabel = "SHELL", description = "bash, zsh or fish")
  private Shell shell;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Override
  public Integer call() throws IOException {
    StringBuilder cases = new StringBuilder();
    addCases(cases, List.of("almadia"), self.root());
    String name = shell == Shell.fish ? "completion.fish" : "completion.sh";
    String script =
        Resources.toString(
            Resources.getResource(CompletionCommand.class, name), StandardCharsets.UTF_8);
    console.out().print(script.replace("# CASES\n", cases));
    return ExitCode.OK;
  }

  /**
   * Adds what may follow a command, and each command below it.
   *
   * @param paths the spellings of the command, such as {@code almadia/topics} and {@code
   *     almadia/topic}
   */
  private void addCases(StringBuilder out, List<String> paths, CommandSpec spec) {
    Map<String, String> commands = new TreeMap<>();
    Map<String, String> options = new TreeMap<>();
    List<CommandSpec> children =
        spec.subcommands().values().stream().distinct().map(CommandLine::getCommandSpec).toList();
    children.forEach(
        child -> commands.put(child.name(), firstLine(child.usageMessage().description())));
    for (OptionSpec option : spec.options()) {
      if (!option.hidden()) {
        List.of(option.names()).forEach(name -> options.put(name, firstLine(option.description())));
      }
    }
    out.append(
        shell == Shell.fish
            ? "case %s\nset subcommands %s\nset flags %s\n"
                .formatted(String.join(" ", paths), described(commands), described(options))
            : "%s) subcommands=(%s) flags=(%s) ;;\n"
                .formatted(
                    String.join("|", paths),
                    String.join(" ", commands.keySet()),
                    String.join(" ", options.keySet())));
    for (CommandSpec child : children) {
      addCases(
          out,
          paths.stream()
              .flatMap(path -> child.names().stream().map(name -> path + "/" + name))
              .toList(),
          child);
    }
  }

  private static String firstLine(String[] lines) {
    return String.join("\n", lines).lines().findFirst().orElse("");
  }

  /** For fish, a tab separates a word from its description. */
  private static String described(Map<String, String> words) {
    return words.entrySet().stream()
        .map(word -> word.getKey() + "\\t'" + word.getValue().replaceAll("['\\\\]", "\\\\$0") + "'")
        .collect(Collectors.joining(" "));
  }
}
