// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.GlobalOptions;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Job;
import dev.almadia.client.SchemaClient;
import dev.almadia.client.Worker;
import dev.almadia.client.WorkerListener;
import dev.almadia.client.WorkerOptions;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.DataLoss;
import dev.almadia.v1.DecodedData;
import dev.almadia.v1.QueueEmptyReason;
import dev.almadia.v1.SettleAction;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code queues work}. */
@Command(
    name = "work",
    description = {
      "Run a command for each record of a queue, without a shell.",
      "Exit code 0 accepts the record, 65 rejects it, and any other releases it for a retry. The end of its standard error becomes the job's error. The lease is renewed while the command runs, and the final attempt of a job whose lease has expired runs alone.",
      "The command gets the value on standard input, and these variables after the prefix ALMADIA_JOB_: GROUP, TOPIC, PARTITION, OFFSET, TIMESTAMP, DELIVERY (from 1), HEADERS (JSON), KEY and RECORD_ID. The last two end in _BASE64 if they are not text. NO_VALUE is 1 for a record without a value, and LAST_DELIVERY is 1 on the final attempt. MESSAGE_NAME is the Protobuf message of a decoded value. OMITTED names those that were left out for exceeding 64 KiB.",
      "After Ctrl-C or SIGTERM no command starts, and the running ones get --grace. A terminal sends Ctrl-C to them too. If one is cut short, its record returns and the delivery does not count."
    },
    footer = {
      "  almadia queues work mail jobs --parallel 8 -- ./send.sh",
      "  almadia queues work mail jobs --until-empty --job-timeout 1m -- ./send.sh",
      ""
    })
final class WorkCommand extends ClientCommand {
  /** EX_DATAERR of sysexits.h. */
  private static final int REJECTS = 65;

  /** EX_TEMPFAIL of sysexits.h. */
  private static final int POSTPONES = 75;

  private static final Duration WEEK = Duration.ofDays(7);

  /** The exit codes after SIGHUP, SIGINT and SIGTERM. */
  private static final Set<Integer> SIGNALLED = Set.of(129, 130, 143);

  private enum Result {
    ACCEPTED,
    RELEASED,
    REJECTED,
    RETURNED,
    POSTPONED
  }

  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Parameters(index = "1", paramLabel = "TOPIC", description = "One of the queue group's topics")
  private String topic;

  @Parameters(
      index = "2..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The program and its arguments, after --")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--parallel",
      paramLabel = "N",
      description = "Run up to N commands at once (default 1)")
  private int parallel = 1;

  @Option(
      names = "--until-empty",
      description =
          "End when all records are finished, including scheduled ones and those that wait for a retry")
  private boolean untilEmpty;

  @Option(
      names = "--grace",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description = "When stopping, end commands that still run after this time (default 20s)")
  private Duration grace = Duration.ofSeconds(20);

  @Option(
      names = "--job-timeout",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "End a command after this time, and count the attempt as failed (default: no limit)")
  private @Nullable Duration jobTimeout;

  @Option(
      names = "--postpone",
      paramLabel = "TIME",
      converter = Units.TimeConverter.class,
      description =
          "After exit code 75, the record returns in this time, and the delivery does not count")
  private @Nullable Duration postponement;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Shown as the holder of its jobs (default: host, process id and a random part)")
  private String name = "";

  @Option(
      names = "--decode",
      description =
          "Give the command a value that names a schema as JSON; one that cannot be decoded is rejected")
  private boolean decodes;

  @Option(
      names = "--message",
      paramLabel = "NAME",
      description =
          "With --decode: how to read an ambiguous record, such as its Protobuf message; its error names the choices")
  private String message = "";

  @Spec private CommandSpec spec;

  private final Tally<Result> tally = new Tally<>(Result.class);
  private final CompletableFuture<Worker> worker = new CompletableFuture<>();
  private final CountDownLatch interrupted = new CountDownLatch(1);
  private final AtomicReference<IOException> startFailure = new AtomicReference<>();

  /** Jobs whose postponement no broker has confirmed yet. */
  @Override
  public Integer call() {
    WorkerOptions options = options();
    CompletableFuture<Void> reported = new CompletableFuture<>();
    ExitHook hook = new ExitHook("almadia-work-end", () -> interrupt(reported));
    try (hook;
        AlmadiaClient client = global.connect()) {
      // A worker would wait for ever at a wrong address.
      var _ = client.admin().serverInfo();
      if (decodes) {
        var unusedToo = client.schemas().decode(topic, List.of());
      }
      worker.complete(client.worker(options, job -> handle(job, client.schemas())));
      worker.join().ended().join();
      checkStarted();
      if (global.format() == GlobalOptions.Format.table) {
        console.say(tally.line());
      } else {
        tally.print(output());
      }
      return ExitCode.OK;
    } catch (CompletionException e) {
      throw e.getCause() instanceof AlmadiaException known ? known : e;
    } finally {
      reported.complete(null);
    }
  }

  private WorkerOptions options() {
    // Otherwise the command's own options, such as -v, would be taken for ours.
    List<String> words = spec.commandLine().getParseResult().originalArgs();
    if (words.indexOf("--") < 0 || words.size() - words.indexOf("--") <= command.size()) {
      throw CliException.usage(
          "put -- before the command: almadia queues work GROUP TOPIC -- COMMAND");
    }
    if (!decodes && !message.isEmpty()) {
      throw CliException.usage("--message needs --decode");
    }
    if (parallel < 1 || parallel > 1_000) {
      throw CliException.usage("--parallel must be from 1 to 1000");
    }
    if (grace.compareTo(Duration.ofHours(24)) > 0) {
      throw CliException.usage("--grace must be at most 24h");
    }
    if (jobTimeout != null && (jobTimeout.toMillis() < 1 || jobTimeout.compareTo(WEEK) > 0)) {
      throw CliException.usage("--job-timeout must be from 1ms to 7d");
    }
    if (postponement != null && postponement.compareTo(WEEK) > 0) {
      throw CliException.usage("--postpone must be at most 7d");
    }
    if (name.length() > 100) {
      throw CliException.usage("--name must have at most 100 characters");
    }
    return WorkerOptions.of(group, topic)
        .withName(name)
        .withJobTimeout(jobTimeout == null ? Duration.ZERO : jobTimeout)
        .withThreads(parallel)
        .withUntilEmpty(untilEmpty)
        .withCloseTimeout(grace)
        .withListener(new NoticePrinter());
  }

  private void interrupt(CompletableFuture<Void> reported) {
    var _ = worker.thenAccept(Worker::stop);
    interrupted.countDown();
    console.sayLast(
        "stopping; running commands have " + Units.exactTime(grace.toMillis()) + " to finish");
    reported.join();
  }

  /** The value for the command; null if the job is settled without it. */
  private @Nullable DecodedData decoded(Job job, SchemaClient schemas) {
    DecodedData value;
    try {
      value = schemas.decode(topic, List.of(job.record()), message).get(0).getValue();
    } catch (AlmadiaException e) {
      if (!e.isTransient()) {
        throw e;
      }
      job.giveBack();
      say("returning " + job + ": cannot decode now: " + Errors.why(e));
      return null;
    }
    if (!value.getError().isEmpty()) {
      job.reject("not decoded: " + value.getError());
      say("rejecting " + job + ": " + Errors.oneLine(value.getError()));
      return null;
    }
    return value;
  }

  private void handle(Job job, SchemaClient schemas) throws InterruptedException {
    DecodedData value = decodes ? decoded(job, schemas) : DecodedData.getDefaultInstance();
    if (value == null) {
      return;
    }
    JobProcess process;
    try {
      process = new JobProcess(command, group, job, value);
    } catch (IOException e) {
      startFailure.set(e);
      worker.join().stop();
      job.giveBack();
      return;
    }
    try {
      settle(job, process.awaitExitCode(), process.lastErrors());
    } catch (InterruptedException e) {
      job.giveBack();
      process.kill();
    }
  }

  private void settle(Job job, int exitCode, String errors) throws InterruptedException {
    if (exitCode == 0) {
      return;
    }
    if (exitCode == POSTPONES && postponement != null) {
      postpone(job, postponement);
      return;
    }
    // A signal to the whole process group may end the command before this process notices it.
    if (SIGNALLED.contains(exitCode) && interrupted.await(1, TimeUnit.SECONDS)) {
      job.giveBack();
      return;
    }
    String reason = "exit code " + exitCode;
    String error = errors.isEmpty() ? reason : reason + ": " + errors;
    if (exitCode == REJECTS) {
      job.reject(error);
    } else {
      job.release(error);
    }
    say(
        (exitCode == REJECTS ? "rejecting " : "releasing ")
            + job
            + ": "
            + reason
            + " in delivery "
            + job.deliveryCount());
  }

  private void postpone(Job job, Duration delay) {
    try {
      job.postpone(delay);
    } catch (AlmadiaException refusal) {
      job.release(Errors.why(refusal));
      say("releasing " + job + ": " + Errors.why(refusal));
    }
  }

  private void checkStarted() {
    IOException failure = startFailure.get();
    if (failure != null) {
      String why =
          Errors.why(failure.getCause() instanceof IOException cause ? cause : failure)
              .replaceFirst("^error=\\d+, ", "");
      throw new CliException(
          ExitCode.FAILED,
          "cannot start '"
              + command.get(0)
              + "': "
              + why
              + "; its record is back in the queue; name an executable file, or use sh -c '...' for a shell");
    }
  }

  private void say(String line) {
    console.say("almadia: " + Errors.oneLine(line));
  }

  private final class NoticePrinter implements WorkerListener {
    private boolean hasHinted;

    @Override
    public void settled(Job job, SettleAction action) {
      tally.add(
          switch (action) {
            case SETTLE_ACTION_ACCEPT -> Result.ACCEPTED;
            case SETTLE_ACTION_RELEASE -> Result.RELEASED;
            case SETTLE_ACTION_REJECT -> Result.REJECTED;
            case SETTLE_ACTION_POSTPONE -> Result.POSTPONED;
            default -> Result.RETURNED;
          });
    }

    @Override
    public void failed(Job job, Throwable failure) {
      say(
          failure instanceof TimeoutException
              ? "releasing " + job + ": " + failure.getMessage()
              : "cannot run " + job + ": " + failure);
    }

    @Override
    public void leaseLost(Job job, AlmadiaException why) {
      say("lost the lease of " + job + ", so it may run twice: " + Errors.why(why));
    }

    @Override
    public void early(Job job, String advice) {
      say(advice);
    }

    @Override
    public void dataLost(DataLoss loss) {
      say(
          topic
              + "/"
              + loss.getPartition()
              + ": "
              + OffsetCounts.records(loss.getLostRecords())
              + " trimmed while unfinished; add workers, or keep records longer");
    }

    @Override
    public void idle(QueueEmptyReason reason, String advice) {
      switch (reason) {
        case QUEUE_EMPTY_REASON_OPEN_LIMIT -> say(advice);
        case QUEUE_EMPTY_REASON_PAUSED ->
            say("the group is paused until: almadia queues resume " + ShellWords.quote(group));
        default -> {
          if (!untilEmpty && !hasHinted) {
            hasHinted = true;
            console.hint("waiting for records; Ctrl-C ends it");
          }
        }
      }
    }

    @Override
    public void retrying(AlmadiaException why) {
      say(why.operation() + " fails, trying again: " + Errors.why(why));
    }

    @Override
    public void stillRetrying(AlmadiaException why) {
      say(why.operation() + " still fails: " + Errors.why(why));
    }

    @Override
    public void recovered() {
      say("the brokers answer again");
    }
  }
}
