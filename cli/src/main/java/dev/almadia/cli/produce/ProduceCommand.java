// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.common.UsedTopics;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.DedupWindow;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Producer;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Topic;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Produces records from lines of text or JSON. */
@Command(
    name = "produce",
    description = {
      "Produce records, one per line of standard input or a file.",
      "Records with a key go to the partition of their key. Exit code 0 only if every record was"
          + " acknowledged; 7 if some were not applied, 8 if the outcome of some is unknown."
    },
    footer = {
      "  echo hello | almadia produce orders",
      "  echo 'customer-1:hello' | almadia produce orders --key-separator :",
      "  almadia produce orders --from-json --file examples/data/orders.jsonl",
      "  almadia produce orders --file sales.jsonl --key-field customer --dry-run",
      "  echo '{\"id\": 7}' | almadia produce orders --encode  # with its schema",
      "  almadia produce images --file logo.png --whole  # one record",
      "  almadia produce orders --file day.txt --idempotent import --resume",
      "  almadia produce orders --file day.txt --record-id 'day-{line}'  # once",
      "  echo ada@example.com | almadia produce reminders --delay 1h",
      "  echo 'balance: 12' | almadia produce account-7 --expect-offset 41",
      "  tail -F app.log | almadia produce logs -k $HOSTNAME --compression zstd",
      ""
    })
public final class ProduceCommand extends ClientCommand {
  private static final Duration DELIVERY_DEFAULT = Duration.ofSeconds(60);

  /** A smaller file is loaded in about a second, so advice at its start would only be noise. */
  private static final long SHORT_IMPORT_BYTES_MAX = 4 << 20;

  @Spec private CommandSpec spec;
  @Mixin private ProduceInput input;
  @Mixin private JobOptions jobs;
  @Mixin private EncodeOptions encoding;
  @Mixin private SendOptions sending;

  @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
  private String topic;

  @Option(
      names = "--dry-run",
      description = "Check the whole input against the topic, and create and store nothing")
  private boolean dryRun;

  @Override
  public Integer call() throws IOException {
    input.check(encoding.isUsed());
    jobs.check();
    encoding.check(sending.resumes());
    sending.check(input.recordId() != null);
    try (AlmadiaClient client = global.connect()) {
      InputBytes bytes = input.open(console);
      Path acks = sending.acksFile();
      if (acks != null && bytes.isAt(acks)) {
        throw CliException.usage("--acks names the input; name another file");
      }
      Topic found = dryRun ? client.admin().getTopic(topic) : UsedTopics.get(client.admin(), topic);
      checkTopic(client, found);
      jobs.checkTopic(client, found);
      return checkAndLoad(client, found, bytes);
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, unreadable(e));
    } finally {
      input.close();
    }
  }

  private int checkAndLoad(AlmadiaClient client, Topic found, InputBytes bytes) throws IOException {
    String name = sending.name();
    if (name != null && ImportNames.isOne(name)) {
      ImportNames.limitToItsFile(name, bytes);
    }
    InputPass first = pass(client, bytes, console::say);
    if (!dryRun && !input.isFile()) {
      return load(client, found, first, name, false);
    }
    InputCheck check = check(first, found, bytes);
    if (dryRun) {
      first.remarks().forEach(console::say);
      report().checked(check.records(), bytes.count());
      return ExitCode.OK;
    }
    boolean isLong = sending.rate() > 0 || bytes.count() > SHORT_IMPORT_BYTES_MAX;
    // A file that fits into one batch is sent at once, and keeps its order.
    boolean isNamedHere =
        check.records() > 1
            && (isLong || bytes.count() > sending.batchBytes())
            && mayNameImport(found);
    if (isNamedHere) {
      name = ImportNames.create(client, topic, check.checksum(bytes), bytes.count());
    }
    bytes.rewind();
    // The check has said all that there is to say about single lines.
    return load(client, found, pass(client, bytes, _ -> {}), name, isNamedHere && isLong);
  }

  private InputPass pass(AlmadiaClient client, InputBytes bytes, Consumer<String> notes) {
    return new InputPass(
        input, input.records(bytes, notes, client.schemas(), encoding.requests(topic)), sending);
  }

  private ProduceReport report() {
    return new ProduceReport(console, global, topic);
  }

  /** A named producer ends at a record that breaks a schema, and its resume would end there too. */
  private boolean mayNameImport(Topic found) {
    return sending.allowsImportName()
        && encoding.hasStableKeys()
        && encoding.checksAllSchemas(found.getConfig());
  }

  private InputCheck check(InputPass pass, Topic found, InputBytes bytes) throws IOException {
    String name = sending.name();
    // A name may hash among fewer partitions than the topic has, which only its producer learns.
    Consumer<String> warnings = name == null || dryRun ? console::say : _ -> {};
    InputCheck check =
        new InputCheck(found, sending.isOneBatch(), encoding.encodesValues(), warnings);
    try (Progress progress =
        input.isTyped(console)
            ? Progress.hidden(console)
            : new Progress(console, global.color, "check", -1, check::records)) {
      check.run(pass, jobs, console, progress);
    } catch (RefusedLineException e) {
      // Another file, cut at the length of an import's file, ends within a record.
      if (e.openLine() == 0 || !ImportNames.isOne(name)) {
        throw new CliException(e.exitCode(), e.line(ProduceReport.NOTHING_SENT));
      }
    }
    if (name != null && ImportNames.isOne(name)) {
      ImportNames.requireItsRecords(name, check.checksum(bytes));
    }
    return check;
  }

  /**
   * Sends the records.
   *
   * @param announces whether to give the command that resumes at the start
   */
  private int load(
      AlmadiaClient client, Topic found, InputPass pass, @Nullable String name, boolean announces)
      throws IOException {
    if (name != null && sending.resumes() && ImportNames.isOne(name)) {
      ImportNames.requireUnfinished(client.admin(), topic, name);
    }
    RestAdvice advice =
        new RestAdvice(console, input, sending, spec.commandLine().getParseResult().originalArgs());
    try (OutputStream acks = openAcks()) {
      DeliveryTally tally = new DeliveryTally(acks);
      long startNanos = System.nanoTime();
      Duration delivery = global.timeoutOr(DELIVERY_DEFAULT);
      RecordSender sender;
      try (Producer producer = client.producer(topic, sending.producerOptions(name, delivery));
          Progress progress = progress(tally);
          ProduceInterrupt interrupt =
              new ProduceInterrupt(
                  console, producer, tally, () -> advice.sayHowToGoOn(tally.rest()))) {
        ResumeState before = name == null ? null : sentBefore(producer, name, found, advice);
        if (announces) {
          advice.announce();
        }
        RecordSender.Outlet outlet = new RecordSender.Outlet(client, found, producer, tally);
        sender = new RecordSender(console, sending, jobs, pass, outlet, before);
        try {
          sender.send(progress);
        } catch (RefusedLineException e) {
          throw endAt(e, outlet, advice);
        }
        sender.finish(progress, delivery);
        interrupt.blockIfExiting();
      }
      pass.remarks().forEach(console::say);
      sender.remarks().forEach(console::say);
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      report().sent(tally, sender.leftOut(), input.bytesRead(), seconds);
      if (pass.unfinishedLine() != 0) {
        report().unfinished(pass.unfinishedLine(), sending.isOneBatch());
      }
      if (tally.exitCode() != ExitCode.OK) {
        advice.sayHowToGoOn(tally.rest());
        return tally.exitCode();
      }
      if (name != null && ImportNames.isOne(name)) {
        ImportNames.release(client.admin(), topic, name, console);
      }
      RecordInput.Item last = sender.last();
      if (last != null && input.hasGrown()) {
        boolean isLeft = sender.isLastLeft();
        advice.sayGrowth(last.number() - (isLeft ? 1 : 0), last.isOpen() && !isLeft);
      }
      return pass.unfinishedLine() == 0 ? ExitCode.OK : ExitCode.PARTLY_DONE;
    }
  }

  /** What came before a bad line is good, so it gets its chance first. */
  private CliException endAt(
      RefusedLineException line, RecordSender.Outlet outlet, RestAdvice advice) {
    DeliveryTally tally = outlet.tally();
    boolean _ = outlet.producer().flush(global.timeoutOr(DELIVERY_DEFAULT));
    tally.flushAcks();
    if (tally.all() == 0) {
      return new CliException(line.exitCode(), line.line(ProduceReport.NOTHING_SENT));
    }
    return new CliException(
        tally.acknowledged() > 0 ? ExitCode.PARTLY_DONE : line.exitCode(),
        line.line(
            Units.records(tally.acknowledged())
                + " before it acknowledged; it and what follows were not sent"
                + advice.afterBadLine(tally.rest())));
  }

  /** A run that goes on with an earlier one adds to its file. */
  private @Nullable OutputStream openAcks() throws IOException {
    Path file = sending.acksFile();
    StandardOpenOption mode =
        sending.resumes() || input.skipsLines()
            ? StandardOpenOption.APPEND
            : StandardOpenOption.TRUNCATE_EXISTING;
    return file == null
        ? null
        : new BufferedOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE, mode));
  }

  private void checkTopic(AlmadiaClient client, Topic found) {
    int partitions = found.getPartitions();
    Integer partition = input.partition();
    if (partition != null && (partition < 0 || partition >= partitions)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          ("produce " + topic + " failed: topic '" + topic + "' has no partition " + partition)
              + ("; it has 0 to " + (partitions - 1))
              + "; reason=PARTITION_NOT_FOUND see: almadia explain PARTITION_NOT_FOUND");
    }
    if (sending.expectedOffset() != null && partition == null && partitions > 1) {
      throw CliException.usage("--expect-offset needs a partition (-p N)");
    }
    if (input.recordId() != null && !DedupWindow.isOn(client.admin(), found)) {
      throw CliException.usage(
          String.format(
              Locale.ROOT,
              "--record-id: topic '%s' remembers no ids; topics alter %s --config %s=1h",
              topic,
              topic,
              TopicConfigs.DEDUP_WINDOW));
    }
  }

  private String unreadable(IOException e) {
    if (e instanceof NoSuchFileException missing) {
      return "no file '" + missing.getFile() + "'";
    }
    if (e instanceof AccessDeniedException denied) {
      return "no permission for '" + denied.getFile() + "'";
    }
    return input.name() + " cannot be read: " + e.getMessage();
  }

  private ResumeState sentBefore(Producer producer, String name, Topic found, RestAdvice advice) {
    ResumeState before = new ResumeState(name, producer.positions());
    // Records of another input under this name would make --resume skip the wrong ones.
    if ((sending.resumes() || before.records() == 0) && encoding.hasStableKeys()) {
      advice.resumeWith(name);
    }
    if (before.hashedAmong() < found.getPartitions()) {
      console.say(
          ("producer '" + name + "' keeps to the " + Units.count(before.hashedAmong(), "partition"))
              + " of its first run, so that --resume finds its records; a new name uses all "
              + found.getPartitions());
    }
    if (before.records() > 0 && !sending.resumes()) {
      console.say(
          ("producer '" + name + "' has " + Units.records(before.records()) + " here from before;")
              + " new records follow them (--resume skips that many records of the same input)");
    }
    return before;
  }

  /** Hidden while somebody types, whose line it would overwrite. */
  private Progress progress(DeliveryTally tally) {
    if (input.isTyped(console)) {
      console.hint(input.typingHint());
      return Progress.hidden(console);
    }
    return new Progress(console, global.color, "produce", -1, tally::acknowledged);
  }
}
