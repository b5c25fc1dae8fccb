// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import com.google.gson.JsonObject;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.common.UsedTopics;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.cli.topics.DedupWindow;
import dev.almadia.cli.topics.TopicConfigs;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.codec.text.BadInputException;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.Codec;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Record;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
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
  /** The rate of fewer records only measures the time to connect. */
  private static final int RATE_RECORDS_MIN = 100;

  private static final Duration DELIVERY_DEFAULT = Duration.ofSeconds(60);

  /** A smaller file is loaded in about a second, so advice at its start would only be noise. */
  private static final long SHORT_IMPORT_BYTES_MAX = 4 << 20;

  private static final String NOTHING_SENT = "nothing was sent";
  private static final int FLUSH_EVERY_RECORDS = 256;

  @Spec private CommandSpec spec;
  @Mixin private ProduceInput input;
  @Mixin private JobOptions jobs;
  @Mixin private EncodeOptions encoding;

  @Parameters(paramLabel = "TOPIC", description = "Name of the topic")
  private String topic;

  @Option(
      names = "--batch-bytes",
      paramLabel = "SIZE",
      converter = Units.SizeConverter.class,
      description = "Size of a batch (default 128KiB)")
  private long batchBytes = 128 << 10;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      description = "Compress batches: gzip, lz4 or zstd (default none)")
  private String compression = "none";

  private Codec codec = Codec.CODEC_UNSPECIFIED;
  private int partitions;
  private long leftOut;

  /** The command that finishes this run without duplicates; null if there is none. */
  private volatile @Nullable String resumeCommand;

  /** Number of a last line that was not sent, because more of it may come; 0 if there is none. */
  private long unfinishedLine;

  @Option(
      names = "--direct",
      description =
          "With --not-idempotent or --resend: send each batch directly to its partition's"
              + " leader, as the other modes always do")
  private boolean direct;

  @Option(
      names = "--acks",
      paramLabel = "FILE",
      description = "Write 'partition offset line' for each acknowledged record")
  private @Nullable Path acksFile;

  @Option(
      names = "--idempotent",
      paramLabel = "NAME",
      description = {
        "Store each record once, as by default, but under a producer name that no other"
            + " running producer uses. New records follow those of earlier runs, and the"
            + " first failure ends the command"
      })
  private @Nullable String name;

  @Option(
      names = "--resume",
      description =
          "With --idempotent and the input of an earlier run: skip the records that are"
              + " already stored. The last line of a file is sent only once it has a line end")
  private boolean resume;

  @Option(
      names = "--atomic",
      description = "Send the whole input as one batch to one partition, at most 10MiB")
  private boolean atomic;

  @Option(
      names = "--expect-offset",
      paramLabel = "N",
      description =
          "Like --atomic, but only if the first record gets this offset; otherwise"
              + " nothing is stored (exit 4)")
  private @Nullable Long expectedOffset;

  @Option(names = "--rate", paramLabel = "N", description = "Maximum records/s")
  private long rate;

  @Option(
      names = "--resend",
      description =
          "At least once: resend batches with unknown outcome, without sequence numbers;"
              + " they may be stored twice")
  private boolean resend;

  @Option(
      names = "--not-idempotent",
      description = "Never resend: report unanswered batches as unknown")
  private boolean notIdempotent;

  @Option(
      names = "--dry-run",
      description = "Check the whole input against the topic, and create and store nothing")
  private boolean dryRun;

  @Override
  public Integer call() throws IOException {
    check();
    try (AlmadiaClient client = global.connect()) {
      InputBytes bytes = input.open(console);
      Topic found = dryRun ? client.admin().getTopic(topic) : UsedTopics.get(client.admin(), topic);
      checkTopic(client, found);
      jobs.checkTopic(client, found);
      RecordInput records = records(bytes, client, console::say);
      if (!dryRun && !input.isFile()) {
        checkImport(bytes);
        return load(client, records, console::say, false);
      }
      long count = checkAll(records, found);
      checkImport(bytes);
      if (dryRun) {
        return reportCheck(records, count);
      }
      boolean isLong = rate > 0 || bytes.count() > SHORT_IMPORT_BYTES_MAX;
      // A file that fits into one batch is sent at once, and keeps its order.
      boolean isNamedHere =
          count > 1 && (isLong || bytes.count() > batchBytes) && mayNameImport(found);
      if (isNamedHere) {
        name = ImportNames.create(client, topic, bytes.checksum());
      }
      bytes.rewind();
      // The check has said all that there is to say about single lines.
      Consumer<String> silent = _ -> {};
      return load(client, records(bytes, client, silent), silent, isNamedHere && isLong);
    } catch (IOException e) {
      throw new CliException(ExitCode.FAILED, unreadable(e));
    } finally {
      input.close();
    }
  }

  private RecordInput records(InputBytes bytes, AlmadiaClient client, Consumer<String> notes) {
    return input.records(bytes, notes, client.schemas(), encoding.requests(topic));
  }

  private boolean isOneBatch() {
    return atomic || expectedOffset != null;
  }

  private boolean isUnnumbered() {
    return resend || notIdempotent || (input.recordId() != null && name == null);
  }

  /** A named producer ends at a record that breaks a schema, and its resume would end there too. */
  private boolean mayNameImport(Topic found) {
    return name == null
        && !isUnnumbered()
        && !isOneBatch()
        && encoding.hasStableKeys()
        && encoding.checksAllSchemas(found.getConfig());
  }

  private void checkImport(InputBytes bytes) {
    if (name != null && ImportNames.isOne(name)) {
      ImportNames.requireItsFile(name, bytes);
    }
  }

  /** Whether the rest of an unfinished last line may come later. An import's file is complete. */
  private boolean mayGrow() {
    return name != null && !ImportNames.isOne(name) && input.isFile();
  }

  /** Reads the whole input and sends none of it. Returns the number of its records. */
  private long checkAll(RecordInput records, Topic found) throws IOException {
    TopicRules rules = new TopicRules(found, isOneBatch());
    AtomicInput together = new AtomicInput(partitions);
    AtomicLong count = new AtomicLong();
    try (Progress progress =
        input.isTyped(console)
            ? Progress.hidden(console)
            : new Progress(console, global.color, "check", -1, count::get)) {
      RecordInput.Item item;
      while ((item = next(records, null, console::say)) != null) {
        if (isOneBatch()) {
          together.add(item);
        }
        rules.check(item);
        if (count.incrementAndGet() % FLUSH_EVERY_RECORDS == 0) {
          progress.update();
        }
      }
    } catch (BadInputException e) {
      if (!resume || !e.isCutOff() || !mayGrow()) {
        throw new CliException(ExitCode.FAILED, refusal(e, NOTHING_SENT));
      }
    } catch (EncodeException e) {
      if (!resume || e.openLine() == 0 || !mayGrow()) {
        throw new CliException(e.exitCode(), e.line(NOTHING_SENT));
      }
    }
    return count.get();
  }

  private int reportCheck(RecordInput records, long count) {
    records.remarks().forEach(console::say);
    console.say(
        (Units.records(count) + " checked, " + Units.bytes((double) input.bytesRead()) + " read; ")
            + (NOTHING_SENT + " (--dry-run)"));
    if (global.output != null) {
      JsonObject tree = new JsonObject();
      tree.addProperty("topic", topic);
      tree.addProperty("checked", count);
      tree.addProperty("bytes", input.bytesRead());
      Table table = new Table("CHECKED", "BYTES");
      table.row(count, input.bytesRead());
      output().tree(tree, table);
    }
    return ExitCode.OK;
  }

  /**
   * Sends the records.
   *
   * @param announces whether to give the command that resumes at once, since a kill allows no words
   */
  private int load(
      AlmadiaClient client, RecordInput records, Consumer<String> notes, boolean announces)
      throws IOException {
    String named = name;
    if (named != null && resume && ImportNames.isOne(named)) {
      ImportNames.requireUnfinished(client.admin(), topic, named);
    }
    try (Writer acks = acksFile == null ? Writer.nullWriter() : openAcks(acksFile)) {
      DeliveryTally tally = new DeliveryTally(acksFile == null ? null : acks);
      long startNanos = System.nanoTime();
      Duration delivery = global.timeoutOr(DELIVERY_DEFAULT);
      try (Producer producer = client.producer(topic, options(delivery));
          Progress progress = progress(tally);
          ProduceInterrupt interrupt =
              new ProduceInterrupt(console, producer, tally, () -> sayHowToGoOn(tally))) {
        ResumeState before = named == null ? null : sentBefore(producer, named);
        if (announces) {
          sayResumeCommand("if this import is interrupted, finish it");
        }
        try {
          if (isOneBatch()) {
            sendTogether(records, notes, client, producer, tally, before);
          } else {
            sendAll(records, notes, producer, tally, progress, before);
          }
        } catch (BadInputException e) {
          if (!resume || !e.isCutOff() || !mayGrow()) {
            String others = sendEarlier(producer, tally);
            throw new CliException(
                tally.acknowledged() > 0 ? ExitCode.PARTLY_DONE : ExitCode.FAILED,
                refusal(e, others));
          }
          unfinishedLine = e.lineNumber();
        } catch (EncodeException e) {
          if (!resume || e.openLine() == 0 || !mayGrow()) {
            String others = sendEarlier(producer, tally);
            throw new CliException(
                tally.acknowledged() > 0 ? ExitCode.PARTLY_DONE : e.exitCode(), e.line(others));
          }
          unfinishedLine = e.openLine();
        }
        leftOut = before == null ? 0 : before.leftOut();
        finish(producer, tally, progress, delivery);
        interrupt.blockIfExiting();
      }
      records.remarks().forEach(console::say);
      input.remarks().forEach(console::say);
      int exitCode = report(tally, (System.nanoTime() - startNanos) / 1e9);
      if (tally.exitCode() != ExitCode.OK) {
        sayHowToGoOn(tally);
      } else if (named != null && ImportNames.isOne(named)) {
        ImportNames.release(client.admin(), topic, named, console);
      }
      return exitCode;
    }
  }

  private void sayHowToGoOn(DeliveryTally tally) {
    if (resumeCommand != null) {
      sayResumeCommand("finish the import");
    } else if (!isOneBatch() && !input.isTyped(console)) {
      console.say(tally.whereToGoOn());
    }
  }

  private void sayResumeCommand(String when) {
    String command = resumeCommand;
    if (command != null) {
      console.say(
          when
              + " without duplicates"
              + (input.isStandardInput() ? ", from the same standard input:" : ":"));
      // A wrapped line could not be pasted.
      console.err().println("  " + command);
    }
  }

  private void checkTopic(AlmadiaClient client, Topic found) {
    partitions = found.getPartitions();
    Integer partition = input.partition();
    if (partition != null && (partition < 0 || partition >= partitions)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          ("produce " + topic + " failed: topic '" + topic + "' has no partition " + partition)
              + ("; it has 0 to " + (partitions - 1))
              + "; reason=PARTITION_NOT_FOUND see: almadia explain PARTITION_NOT_FOUND");
    }
    if (expectedOffset != null && partition == null && partitions > 1) {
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

  private void check() {
    input.check(encoding.isUsed());
    jobs.check();
    encoding.check(resume);
    if (resume && name == null) {
      throw CliException.usage("--resume needs --idempotent NAME");
    }
    if (name != null && (resend || notIdempotent)) {
      throw CliException.usage(
          "--resend and --not-idempotent are for producers that are not --idempotent");
    }
    if (resend && notIdempotent) {
      throw CliException.usage("--resend and --not-idempotent exclude each other");
    }
    if (expectedOffset != null && (expectedOffset < 0 || name != null || resend)) {
      throw CliException.usage(
          "--expect-offset must not be negative, and is for producers that are neither"
              + " --idempotent nor --resend");
    }
    if (rate < 0) {
      throw CliException.usage("--rate may not be negative");
    }
    codec = TopicConfigs.codec(compression);
    var _ = base();
    if (batchBytes < 1 || batchBytes > 10 << 20) {
      throw CliException.usage("--batch-bytes must be from 1 to 10MiB");
    }
  }

  private ProducerOptions options(Duration delivery) {
    Duration ack =
        delivery.compareTo(Duration.ofSeconds(10)) < 0 ? delivery : Duration.ofSeconds(10);
    return base()
        .withBatchBytes((int) batchBytes)
        .withTimeouts(ack, delivery)
        .withCompression(codec);
  }

  private ProducerOptions base() {
    ProducerOptions options = ProducerOptions.defaults();
    if (isUnnumbered()) {
      // Of what has ids, the second copy is known: it may be sent again.
      return options.withoutIdempotence().withResend(!notIdempotent).withDirect(direct);
    }
    if (name == null) {
      return options;
    }
    try {
      return options.withProducerId(name);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("--idempotent: " + e.getMessage());
    }
  }

  private ResumeState sentBefore(Producer producer, String id) {
    ResumeState before = new ResumeState(id, producer.positions());
    // Records of another input under this name would make --resume skip the wrong ones.
    if (input.isFile() && (resume || before.records() == 0) && encoding.hasStableKeys()) {
      ParseResult typed = spec.commandLine().getParseResult();
      List<String> options =
          typed.hasMatchedOption("--idempotent")
              ? (resume ? List.of() : List.of("--resume"))
              : List.of("--idempotent", id, "--resume");
      resumeCommand = ImportNames.command(typed.originalArgs(), options);
    }
    if (before.hashedAmong() < partitions) {
      console.say(
          "producer '"
              + id
              + "' keeps to the "
              + Units.count(before.hashedAmong(), "partition")
              + " of its first run, so that --resume finds its records; a new name uses all "
              + partitions);
    }
    if (before.records() > 0 && !resume) {
      console.say(
          String.format(
                  Locale.ROOT,
                  "producer '%s' has %s here from before; new records follow them"
                      + " (--resume skips",
                  id,
                  Units.records(before.records()))
              + " that many records of the same input)");
    }
    return before;
  }

  /** Sends all of the input in one batch, or nothing. */
  private void sendTogether(
      RecordInput lines,
      Consumer<String> notes,
      AlmadiaClient client,
      Producer producer,
      DeliveryTally tally,
      @Nullable ResumeState before)
      throws IOException {
    AtomicInput together = new AtomicInput(partitions);
    RecordInput.Item last = null;
    for (RecordInput.Item item = next(lines, before, notes);
        item != null;
        item = next(lines, before, notes)) {
      together.add(item);
      last = item;
    }
    List<Record> records = together.records();
    if (last == null) {
      return;
    }
    int target = together.partition();
    if (before != null && resume && before.there(target) > 0) {
      for (int i = 0; i < records.size(); i++) {
        if (!before.isThere(target)) {
          throw new CliException(
              ExitCode.FAILED,
              ("partition "
                      + target
                      + " has "
                      + Units.count(i, "record")
                      + " of producer '"
                      + name
                      + "'")
                  + ", which does not match this input");
        }
      }
      return;
    }
    if (isUnfinished(last)) {
      return;
    }
    PreparedBatch batch = PreparedBatch.of(records, codec);
    try {
      List<PartitionResult> results =
          expectedOffset == null
              ? producer.sendBatch(batch, target).join().getResultsList()
              : client.produceAt(topic, target, expectedOffset, batch).getResultsList();
      tally.doneAll(together, results, null);
    } catch (CompletionException e) {
      tally.doneAll(together, List.of(), e.getCause());
    } catch (AlmadiaException e) {
      tally.doneAll(together, List.of(), e);
    }
  }

  /** Hidden while somebody types, whose line it would overwrite. */
  private Progress progress(DeliveryTally tally) {
    if (input.isTyped(console)) {
      console.hint(input.typingHint());
      return Progress.hidden(console);
    }
    return new Progress(console, global.color, "produce", -1, tally::acknowledged);
  }

  /** The next record with all that the command line says of it; null at the end. */
  private RecordInput.@Nullable Item next(
      RecordInput lines, @Nullable ResumeState before, Consumer<String> notes) throws IOException {
    RecordInput.Item item = lines.next();
    if (item == null) {
      return null;
    }
    RecordInput.Item complete = input.complete(item, partitions, notes);
    return complete.with(
        jobs.complete(complete.record(), console),
        before == null ? complete.partition() : Integer.valueOf(before.partition(complete)));
  }

  private static Writer openAcks(Path path) throws IOException {
    return Files.newBufferedWriter(path, StandardCharsets.UTF_8);
  }

  private void sendAll(
      RecordInput lines,
      Consumer<String> notes,
      Producer producer,
      DeliveryTally tally,
      Progress progress,
      @Nullable ResumeState before)
      throws IOException {
    long count = 0;
    Pacer pace = new Pacer(rate);
    for (RecordInput.Item item = next(lines, before, notes);
        item != null;
        item = next(lines, before, notes)) {
      if (before != null && resume && before.isThere(before.partition(item))) {
        continue;
      }
      if (isUnfinished(item)) {
        return;
      }
      pace.await();
      long number = item.number();
      if (!tally.maybeBegin(number)) {
        return;
      }
      try {
        var _ =
            producer
                .send(item.record(), item.partition())
                .whenComplete((ack, error) -> tally.done(ack, error, number));
      } catch (AlmadiaException e) {
        tally.done(null, e, number);
        return;
      }
      if (++count % FLUSH_EVERY_RECORDS == 0 || !lines.hasBuffered()) {
        tally.flushAcks();
        progress.update();
      }
      if (tally.isHopeless()) {
        return;
      }
    }
  }

  /**
   * Whether a record has to wait, because a file ends within its line: a later run with --resume
   * would take what is sent now for all of it.
   */
  private boolean isUnfinished(RecordInput.Item item) {
    if (!item.isOpen() || !mayGrow()) {
      return false;
    }
    if (resume) {
      unfinishedLine = item.number();
      return true;
    }
    console.say(
        String.format(
            Locale.ROOT,
            "line %d has no line end and is sent as it is; a file that still grows needs --resume"
                + " from its first run on",
            item.number()));
    return false;
  }

  private String refusal(BadInputException why, String others) {
    return (why.lineNumber() == 0
            ? input.name() + " cannot be read: "
            : "line " + why.lineNumber() + " is not a valid record: ")
        + input.advice(why)
        + ("; " + others);
  }

  /** What came before a bad line is good: it gets its chance first. Returns what became of it. */
  private String sendEarlier(Producer producer, DeliveryTally tally) {
    boolean _ = producer.flush(global.timeoutOr(DELIVERY_DEFAULT));
    tally.flushAcks();
    if (tally.all() == 0) {
      return NOTHING_SENT;
    }
    sayResumeCommand("after the error below, finish the import");
    return (Units.records(tally.acknowledged()) + " before it acknowledged")
        + "; it and what follows were not sent"
        + (resumeCommand == null ? "; " + tally.whereToGoOn() : "");
  }

  private static void finish(
      Producer producer, DeliveryTally tally, Progress progress, Duration delivery) {
    long endNanos = System.nanoTime() + delivery.plusSeconds(5).toNanos();
    while (!producer.flush(Duration.ofMillis(100)) && System.nanoTime() < endNanos) {
      tally.flushAcks();
      progress.update();
    }
    producer.close();
    tally.flushAcks();
  }

  private int report(DeliveryTally tally, double seconds) {
    long bytes = input.bytesRead();
    AlmadiaException failure = tally.firstFailure();
    if (failure != null) {
      console.say(
          Errors.line("produce " + topic + " (line " + tally.firstFailedLine() + ")", failure));
      if (global.verbose) {
        Errors.details(failure).forEach(console::say);
      }
    }
    double rate = seconds > 0 ? tally.acknowledged() / seconds : 0;
    String failed =
        tally.notApplied() + tally.unknown() == 0
            ? ""
            : String.format(
                Locale.ROOT,
                "; NOT acknowledged: %s not applied, %s with unknown outcome",
                Units.count(tally.notApplied()),
                Units.count(tally.unknown()));
    console.say(
        String.format(
            Locale.ROOT,
            "%s acknowledged%s%s, %s read, %.2f s%s%s",
            Units.records(tally.acknowledged()),
            tally.duplicates() == 0
                ? ""
                : ", " + Units.count(tally.duplicates()) + " of them were already stored",
            leftOut == 0 ? "" : ", " + Units.count(leftOut) + " skipped as already stored",
            Units.bytes((double) bytes),
            seconds,
            rate < 1 || tally.acknowledged() < RATE_RECORDS_MIN
                ? ""
                : ", " + Units.count((long) rate) + " records/s",
            failed));
    if (global.output != null) {
      JsonObject tree = new JsonObject();
      tree.addProperty("topic", topic);
      tree.addProperty("acknowledged", tally.acknowledged());
      tree.addProperty("duplicates", tally.duplicates());
      tree.addProperty("notApplied", tally.notApplied());
      tree.addProperty("unknown", tally.unknown());
      tree.addProperty("leftOut", leftOut);
      tree.addProperty("bytes", bytes);
      tree.addProperty("seconds", seconds);
      Table table = new Table("ACKNOWLEDGED", "NOT APPLIED", "UNKNOWN", "BYTES", "SECONDS");
      table.row(
          tally.acknowledged(),
          tally.notApplied(),
          tally.unknown(),
          bytes,
          String.format(Locale.ROOT, "%.2f", seconds));
      output().tree(tree, table);
    }
    if (unfinishedLine == 0) {
      return tally.exitCode();
    }
    console.say(
        "line "
            + unfinishedLine
            + (" has no line end yet, so more of it may come: " + (atomic ? "the input" : "it"))
            + " was not sent; the next run sends it when it has one");
    return tally.exitCode() == ExitCode.OK ? ExitCode.PARTLY_DONE : tally.exitCode();
  }
}
