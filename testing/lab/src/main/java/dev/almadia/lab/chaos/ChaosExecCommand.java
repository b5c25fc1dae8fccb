// SPDX-License-Identifier: Apache-2.0
package dev.almadia.lab.chaos;

import dev.almadia.chaos.cluster.ProcessCluster;
import dev.almadia.chaos.site.SiteException;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ConsoleCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.text.Units;
import dev.almadia.lab.chaos.FaultLine.Verb;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a user's program against brokers under seeded faults. */
@Command(
    name = "exec",
    description = {
      "Run your own command against temporary brokers under faults, and return its exit code. Needs no root.",
      "The command finds the brokers in ALMADIA_SERVER and KAFKA_BOOTSTRAP_SERVERS. From its first connection to its end, faults of a few seconds follow one another. The timeline and the seed go to standard error.",
      "Exit code 127 if the command cannot start, 11 if the brokers cannot."
    },
    footer = {
      "  almadia chaos exec -- python3 billing.py",
      "  almadia chaos exec --seed 7 --faults isolate,lose-answers -- npm test",
      ""
    },
    showEndOfOptionsDelimiterInUsageHelp = true,
    optionListHeading = "%nOptions:%n")
final class ChaosExecCommand extends ConsoleCommand {
  private static final int POLL_MILLIS = 100;

  @Parameters(
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The program and its arguments, after --")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Repeat the faults of an earlier run (default: a random seed)")
  private @Nullable Long seed;

  @Option(
      names = "--faults",
      split = ",",
      paramLabel = "NAME",
      description = "Only these of isolate, split, kill, pause, delay and lose-answers")
  private List<String> faults = new ArrayList<>();

  @Mixin private ClusterOptions options = new ClusterOptions();

  private long startNanos;
  private int injected;

  @Override
  public Integer call() throws IOException, InterruptedException {
    options.check();
    long drawn = seed == null ? ThreadLocalRandom.current().nextLong(1L << 31) : seed;
    ExecSchedule schedule = new ExecSchedule(drawn, options.brokers(), kinds());
    UserProgram program = new UserProgram(command);
    say("seed " + drawn);
    ProcessCluster cluster = new ProcessCluster(this::say);
    Runnable end =
        () -> {
          cluster.stopWaiting();
          program.stop();
          cluster.close();
        };
    ExitHook hook = new ExitHook("almadia-exec-end", end);
    try {
      options.form(cluster, console);
      int exitCode = run(program.start(cluster), cluster, schedule);
      say(summary(cluster, drawn));
      return exitCode;
    } catch (SiteException e) {
      throw new CliException(ExitCode.PROVES_NOTHING, "chaos exec: " + e.getMessage());
    } finally {
      end.run();
      hook.close();
    }
  }

  private List<Verb> kinds() {
    List<Verb> possible = ExecSchedule.kindsFor(options.brokers());
    String what = options.brokers() == 1 ? "single-broker fault" : "fault";
    return faults.isEmpty()
        ? possible
        : faults.stream().map(name -> Verb.of(name, what, possible)).toList();
  }

  private int run(Process process, ProcessCluster cluster, ExecSchedule schedule)
      throws IOException, InterruptedException {
    startNanos = System.nanoTime();
    var _ = process.onExit().thenRun(cluster::stopWaiting);
    try {
      inject(cluster, schedule);
    } catch (SiteException e) {
      // The command may end while a broker starts.
      if (!cluster.isEnding()) {
        throw e;
      }
    }
    int exitCode = process.waitFor();
    cluster.reportProblems();
    note("the command ended with exit code " + exitCode);
    return exitCode;
  }

  private void inject(ProcessCluster cluster, ExecSchedule schedule)
      throws IOException, InterruptedException {
    while (!cluster.network().hasSeenClient()) {
      if (!runsFor(POLL_MILLIS, cluster)) {
        return;
      }
    }
    note("the command has connected");
    for (ExecSchedule.Step step = schedule.next();
        runsFor(step.gapMillis(), cluster);
        step = schedule.next()) {
      // With a broker that has ended by itself, the next fault could take the majority.
      cluster.start(cluster.down());
      apply(step.begin(), cluster);
      injected++;
      if (runsFor(step.faultMillis(), cluster)) {
        apply(step.end(), cluster);
      }
    }
  }

  /** Waits so long, or returns false as soon as the run ends. */
  private static boolean runsFor(int millis, ProcessCluster cluster)
      throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    while (!cluster.isEnding() && System.nanoTime() - endNanos < 0) {
      cluster.reportProblems();
      Thread.sleep(POLL_MILLIS);
    }
    return !cluster.isEnding();
  }

  private void apply(String line, ProcessCluster cluster) throws IOException, InterruptedException {
    note(line);
    FaultLine.parse(line, options.brokers()).apply(cluster);
  }

  private String summary(ProcessCluster cluster, long drawn) {
    if (injected > 0) {
      return Units.count(injected, "fault")
          + "; for the same faults, use the same options and --seed "
          + drawn;
    }
    return "the command ended before any fault, so this run proves nothing; "
        + (cluster.network().hasSeenClient()
            ? "let it work for 20 s or more"
            : "it never connected to ALMADIA_SERVER or KAFKA_BOOTSTRAP_SERVERS");
  }

  private void note(String event) {
    say(String.format(Locale.ROOT, "%5.1f s  %s", (System.nanoTime() - startNanos) / 1e9, event));
  }

  private void say(String line) {
    console.say("chaos: " + line);
  }
}
