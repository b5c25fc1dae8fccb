// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.produce;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.common.Progress;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.PreparedBatch;
import dev.almadia.client.Producer;
import dev.almadia.codec.text.RecordInput;
import dev.almadia.v1.PartitionResult;
import dev.almadia.v1.Topic;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Sends the records of one pass, except those that an earlier run has stored. One thread. */
final class RecordSender {
  private static final int FLUSH_EVERY_RECORDS = 256;

  /** Ctrl-C also ends a pipe's writer, and the end of the input may arrive before the signal. */
  private static final Duration INTERRUPT_WAIT = Duration.ofMillis(250);

  /** What the records go through, and where their outcomes are counted. */
  record Outlet(AlmadiaClient client, Topic topic, Producer producer, DeliveryTally tally) {}

  private final Console console;
  private final SendOptions options;
  private final JobOptions jobs;
  private final InputPass pass;
  private final Outlet outlet;
  private final DeliveryTally tally;
  private final @Nullable ResumeState before;
  private final CopiedPartitions copies;
  private final boolean isFile;
  private long sent;
  private boolean isLastLeft;
  private RecordInput.@Nullable Item last;

  /** The state is null for a producer without a name. */
  RecordSender(
      Console console,
      SendOptions options,
      JobOptions jobs,
      InputPass pass,
      Outlet outlet,
      @Nullable ResumeState before) {
    this.console = console;
    this.options = options;
    this.jobs = jobs;
    this.pass = pass;
    this.outlet = outlet;
    this.tally = outlet.tally();
    this.before = before;
    this.isFile = pass.isFile();
    // The check of a file has warned, unless it could not know a name's number of partitions.
    this.copies =
        new CopiedPartitions(
            before == null ? outlet.topic().getPartitions() : before.hashedAmong(),
            isFile && options.name() == null ? _ -> {} : console::say);
  }

  /** Throws a {@link RefusedLineException} at a bad line. Records may still be unanswered. */
  void send(Progress progress) throws IOException {
    if (options.isOneBatch()) {
      sendTogether();
    } else {
      Pacer pace = new Pacer(options.rate());
      pass.forEach(item -> sendOne(placed(item), pace, progress));
    }
  }

  private RecordInput.Item placed(RecordInput.Item read) {
    last = read;
    RecordInput.Item item = copies.place(jobs.complete(read, console));
    return before == null ? item : item.with(item.record(), before.partition(item));
  }

  /** Returns whether to send more. */
  private boolean sendOne(RecordInput.Item item, Pacer pace, Progress progress) {
    if (before != null && options.resumes() && before.isThere(before.partition(item))) {
      return true;
    }
    if (isUnfinished(item)) {
      return false;
    }
    pace.await();
    long number = item.number();
    if (!tally.maybeBegin(number)) {
      return false;
    }
    try {
      var _ =
          outlet
              .producer()
              .send(item.record(), item.partition())
              .whenComplete((ack, error) -> tally.done(ack, error, number));
    } catch (AlmadiaException e) {
      tally.done(null, e, number);
      return false;
    }
    if (++sent % FLUSH_EVERY_RECORDS == 0 || !pass.hasBuffered()) {
      tally.flushAcks();
      progress.update();
    }
    return !tally.isHopeless();
  }

  /** Sends all of the input in one batch, or nothing. */
  private void sendTogether() throws IOException {
    AtomicInput together = new AtomicInput(outlet.topic().getPartitions());
    pass.forEach(item -> {
      together.add(placed(item));
      return true;
    });
    RecordInput.Item end = last;
    int target = together.partition();
    if (end == null
        || pass.unfinishedLine() != 0
        || isStored(together.records().size(), target)
        || isUnfinished(end)
        || isCutByInterrupt(end)) {
      return;
    }
    PreparedBatch batch = PreparedBatch.of(together.records(), options.codec());
    Long offset = options.expectedOffset();
    String topic = outlet.topic().getTopic();
    try {
      List<PartitionResult> results =
          offset == null
              ? outlet.producer().sendBatch(batch, target).join().getResultsList()
              : outlet.client().produceAt(topic, target, offset, batch).getResultsList();
      tally.doneAll(together, results, null);
    } catch (CompletionException e) {
      tally.doneAll(together, List.of(), e.getCause());
    } catch (AlmadiaException e) {
      tally.doneAll(together, List.of(), e);
    }
  }

  /** Whether an earlier run has stored the one batch. */
  private boolean isStored(int records, int partition) {
    if (before == null || !options.resumes() || before.there(partition) == 0) {
      return false;
    }
    for (int i = 0; i < records; i++) {
      if (!before.isThere(partition)) {
        throw new CliException(
            ExitCode.FAILED,
            ("partition " + partition + " has " + Units.count(i, "record"))
                + (" of producer '" + options.name() + "', which does not match this input"));
      }
    }
    return true;
  }

  /** A single line is spared the wait, because scripts send many of those. */
  private boolean isCutByInterrupt(RecordInput.Item end) {
    return !isFile && end.number() > 1 && tally.isStoppedWithin(INTERRUPT_WAIT);
  }

  /** A line without an end is sent only if the input has really ended there. */
  private boolean isUnfinished(RecordInput.Item item) {
    if (!item.isOpen()) {
      return false;
    }
    if (pass.leavesForLater(item.number()) || isCutByInterrupt(item)) {
      return true;
    }
    if (pass.hasGrown() && !options.isOneBatch()) {
      isLastLeft = true;
      return true;
    }
    if (isFile && options.followsGrowth()) {
      console.say(
          ("line " + item.number() + " has no line end and is sent as it is;")
              + " a file that still grows needs --resume from its first run on");
    }
    return false;
  }

  /** Waits for the outstanding answers, and closes the producer. */
  void finish(Progress progress, Duration delivery) {
    long endNanos = System.nanoTime() + delivery.plusSeconds(5).toNanos();
    while (!outlet.producer().flush(Duration.ofMillis(100)) && System.nanoTime() < endNanos) {
      tally.flushAcks();
      progress.update();
    }
    outlet.producer().close();
    tally.flushAcks();
  }

  /** The last record that was read; null if there was none. */
  RecordInput.@Nullable Item last() {
    return last;
  }

  /** Whether the last record was not sent, because its line has grown since the check. */
  boolean isLastLeft() {
    return isLastLeft;
  }

  /** How many records an earlier run had stored. */
  long leftOut() {
    return before == null ? 0 : before.leftOut();
  }

  List<String> remarks() {
    return copies.remarks();
  }
}
