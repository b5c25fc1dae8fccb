// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.verify;

import dev.almadia.chaos.workload.Account;
import dev.almadia.chaos.workload.SteadyWorkload;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Writes known records to any cluster and checks the responses. It touches only its own topic. */
@Command(
    name = "run",
    description = {
      "Write known records to a new topic at a low rate, read them concurrently and"
          + " again at the end, and check for reordering, loss and duplicates. Safe in"
          + " production: the topic must not exist, and is deleted at the end.",
      "Exit code 0 if all guarantees held, 10 if one was violated, 11 if too little"
          + " was written to tell."
    },
    footer = {
      "  almadia verify run --topic check",
      "  almadia verify run --topic check --duration 10m --rate 50 --server a:9400,b:9400",
      "  almadia verify run --topic check --history check.jsonl --keep",
      ""
    })
final class VerifyRunCommand extends ClientCommand {
  private static final int RATE_MAX = 1_000;
  private static final int PARTITIONS_MAX = 1_000;

  /** The history is kept in memory, about 1 KiB for each record. */
  private static final long RECORDS_MAX = 400_000;

  private static final Duration FINISH = Duration.ofSeconds(90);
  private static final long LOOK_MILLIS = 200;

  @Option(
      names = "--topic",
      required = true,
      paramLabel = "TOPIC",
      description = "Topic to create; it must not exist")
  private String topic;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "Length of the run (default 30s)")
  private Duration duration = Duration.ofSeconds(30);

  @Option(names = "--rate", paramLabel = "N", description = "Records/s (default 100)")
  private int rate = 100;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "Number of partitions (default 6)")
  private int partitions = 6;

  @Option(
      names = "--history",
      paramLabel = "FILE",
      description = "Save the history of all clients to this file")
  private @Nullable Path file;

  @Option(names = "--keep", description = "Do not delete the topic")
  private boolean keep;

  @Override
  public Integer call() throws InterruptedException {
    long records = duration.toMillis() * rate / 1_000;
    demand(rate >= 1 && rate <= RATE_MAX, "--rate must be from 1 to " + RATE_MAX);
    demand(
        partitions >= 1 && partitions <= PARTITIONS_MAX,
        "--partitions must be from 1 to " + PARTITIONS_MAX);
    demand(
        records >= 1 && records <= RECORDS_MAX,
        "--duration times --rate must give from 1 to " + Units.count(RECORDS_MAX) + " records");
    SteadyWorkload.Terms terms = new SteadyWorkload.Terms(topic, partitions, rate, records, keep);
    Path wanted = file;
    if (wanted != null) {
      prepare(wanted);
    }
    SteadyWorkload workload = new SteadyWorkload(global.clientOptions(), terms);
    Account account;
    // Ctrl-C must not leave the topic behind.
    ExitHook hook = new ExitHook("almadia-verify-end", workload::close);
    try {
      workload.start();
      follow(workload, records);
      account = workload.finish(FINISH);
    } finally {
      hook.close();
      workload.close();
    }
    boolean isWritten = wanted == null || write(account, wanted);
    int exitCode = new HistoryVerdict(output()).of(account.history(), account.broken());
    return exitCode == ExitCode.OK && !isWritten ? ExitCode.FAILED : exitCode;
  }

  private static void demand(boolean isRight, String line) {
    if (!isRight) {
      throw CliException.usage(line);
    }
  }

  private void follow(SteadyWorkload workload, long records) throws InterruptedException {
    try (Progress progress =
        new Progress(
            console,
            global.color,
            "verify " + topic,
            records,
            () -> workload.meter().acknowledged())) {
      while (workload.isWriting()) {
        Thread.sleep(LOOK_MILLIS);
        progress.update();
      }
    }
  }

  /** A wrong path is told now, not after the run. */
  private static void prepare(Path file) {
    try {
      Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND).close();
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, unwritten(file, e));
    }
  }

  /** False if that failed, which is said: the verdict is not lost with it. */
  private boolean write(Account account, Path file) {
    try {
      account.history().write(file);
      return true;
    } catch (IOException e) {
      console.say("almadia: " + unwritten(file, e));
      return false;
    }
  }

  private static String unwritten(Path file, IOException e) {
    return "cannot write '" + file + "': " + Errors.why(e);
  }
}
