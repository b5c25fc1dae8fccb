// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.common.Output;
import dev.almadia.history.History;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Checks a history file. */
@Command(
    name = "check",
    description = {
      "Check a history of client requests and responses, one JSON object per line.",
      "Exit code 0 if all guarantees held, 10 if one was violated, 11 if the history"
          + " is inconclusive."
    },
    footer = {"  almadia verify check check.jsonl", ""})
@SuppressWarnings("unused") // Filled in by picocli.
final class VerifyCheckCommand extends ConsoleCommand {
  @Parameters(
      paramLabel = "HISTORY",
      description = "File from `verify run --history` or `chaos run`")
  private Path file;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table (human-readable), json, jsonl or yaml")
  private GlobalOptions.Format format = GlobalOptions.Format.table;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help")
  private boolean help;

  @Override
  public Integer call() {
    History history;
    try {
      history = History.read(file);
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot read history '" + file + "': " + Errors.why(e));
    }
    return new HistoryVerdict(new Output(console, format)).of(history, List.of());
  }
}
