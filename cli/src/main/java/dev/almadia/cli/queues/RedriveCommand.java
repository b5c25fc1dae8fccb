// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.queues;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ClientCommand;
import dev.almadia.cli.common.DryRunOption;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.Pacer;
import dev.almadia.cli.consume.OffsetRange;
import dev.almadia.cli.consume.RangeResolver;
import dev.almadia.cli.text.OffsetCounts;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.Outcome;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Reader;
import dev.almadia.codec.text.RedriveCursor;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.CommittedOffset;
import dev.almadia.v1.DeadLetterId;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.PartitionOffset;
import dev.almadia.v1.Position;
import dev.almadia.v1.QueueGroup;
import dev.almadia.v1.ResolvedOffset;
import dev.almadia.v1.TopicPartition;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code queues redrive}. The broker does the work if it can. For the options that it lacks, and
 * for version 0.3.0, this command walks through the dead-letter topic and commits the same marks.
 */
@Command(
    name = "redrive",
    description = {
      "Deliver the records of a queue group's dead letters again.",
      "It reopens the originals, so other groups see no duplicates. The dead letters stay, and a consumer group remembers which are done.",
      "With --republish or --consumer-group, run one redrive of a group at a time.",
      "Exit code 7 if some are left: their originals are gone, or the queue had no room within --timeout."
    },
    footer = {
      "  almadia queues redrive mail --dry-run  # count them",
      "  almadia queues redrive mail",
      "  almadia queues redrive mail 0@12 0@15",
      "  almadia queues redrive mail --republish  # also those that retention removed",
      ""
    })
final class RedriveCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "GROUP", description = "Name of the queue group")
  private String group;

  @Parameters(
      index = "1..*",
      paramLabel = "LETTER",
      description =
          "Only these: [TOPIC/]PARTITION@OFFSET, as 'queues dead-letters' shows it (default: all)")
  private List<String> named = new ArrayList<>();

  @Option(
      names = "--republish",
      description =
          "If an original is gone, produce the dead letter's copy; all readers of the topic get it")
  private boolean republishes;

  @Option(
      names = "--skip-gone",
      description = "Skip dead letters whose originals are gone and that are not republished")
  private boolean skipsGone;

  @Option(
      names = "--consumer-group",
      paramLabel = "NAME",
      description = "The consumer group that reads the dead letters (default GROUP.redrive)")
  private @Nullable String consumerGroup;

  @Mixin private DryRunOption planned;

  private List<DeadLetterId> selected = List.of();
  private final Tally<Redriver.Result> tally = new Tally<>(Redriver.Result.class);

  @Override
  public Integer call() {
    selected = named.stream().map(RedriveCommand::idOf).distinct().toList();
    try (AlmadiaClient client = global.connect()) {
      QueueGroup found = client.admin().queues().get(group);
      String topic = found.getConfig().getDeadLetterTopic();
      if (topic.isEmpty() && found.getConfig().getFollowsSubscriptions()) {
        redriveKept(client, found);
      } else {
        redriveLetters(client, found);
      }
    }
    tally.print(output());
    if (planned.dryRun) {
      console.say("dry run: nothing was changed");
    }
    return planned.dryRun || tally.get(Redriver.Result.LEFT) == 0
        ? ExitCode.OK
        : ExitCode.PARTLY_DONE;
  }

  private static DeadLetterId idOf(String name) {
    int slash = name.indexOf('/');
    Place place = Place.parse(name.substring(slash + 1));
    return DeadLetterId.newBuilder()
        .setTopic(name.substring(0, Math.max(0, slash)))
        .setPartition(place.partition())
        .setOffset(place.offset())
        .build();
  }

  /** A kept job has no copy and no mark, so the options about those change nothing. */
  private void redriveKept(AlmadiaClient client, QueueGroup found) {
    if (planned.dryRun) {
      long kept =
          found.getQueuesList().stream().mapToLong(queue -> queue.getStats().getKept()).sum();
      LongStream.range(0, selected.isEmpty() ? kept : Math.min(kept, selected.size()))
          .forEach(_ -> tally.add(Redriver.Result.LEFT));
    } else if (!maybeLeaveToBroker(client)) {
      throw new CliException(
          ExitCode.PRECONDITION, "these brokers keep no dead jobs; upgrade them");
    }
  }

  private void redriveLetters(AlmadiaClient client, QueueGroup found) {
    String topic = found.getConfig().getDeadLetterTopic();
    if (selected.stream().anyMatch(id -> !id.getTopic().isEmpty())) {
      throw CliException.usage(
          "a dead letter of this group is PARTITION@OFFSET, as in the column LETTER of 'queues dead-letters'");
    }
    if (topic.isEmpty()) {
      throw new CliException(
          ExitCode.PRECONDITION,
          "queue group '"
              + group
              + "' has no dead-letter topic; set one with: almadia queues alter "
              + ShellWords.quote(group)
              + " --dead-letter TOPIC");
    }
    // A broker for development would create a deleted topic when asked for its offsets.
    var _ = client.admin().getTopic(topic);
    if (republishes || consumerGroup != null || planned.dryRun || !maybeLeaveToBroker(client)) {
      runHere(client, found);
    }
  }

  private boolean maybeLeaveToBroker(AlmadiaClient client) {
    BrokerRedrive redrive = new BrokerRedrive(client.admin().queues(), group, skipsGone, tally);
    try {
      if (selected.isEmpty()) {
        redrive.all(global.timeoutOrDefault());
      } else {
        redrive.some(selected, job -> console.say("reopened the job " + Errors.oneLine(job)));
      }
    } catch (AlmadiaException e) {
      if (e.code() != Status.Code.UNIMPLEMENTED) {
        throw e;
      }
      return false;
    }
    if (!redrive.advice().isEmpty()) {
      console.say("almadia: " + Errors.oneLine(redrive.advice()));
    }
    return true;
  }

  private void runHere(AlmadiaClient client, QueueGroup found) {
    String topic = found.getConfig().getDeadLetterTopic();
    List<Integer> partitions =
        selected.stream().map(DeadLetterId::getPartition).distinct().toList();
    // Records that die again come after these ends, and wait for the next run.
    List<ResolvedOffset> ends =
        client.admin().resolveOffsets(topic, partitions, OffsetRange.end().position());
    ends.forEach(RangeResolver::check);
    Redriver redriver = new Redriver(client, found, republishes, skipsGone);
    for (ResolvedOffset end : ends) {
      PartitionRun run = new PartitionRun(client, redriver, topic, end);
      if (selected.isEmpty()) {
        run.all();
      }
      selected.stream()
          .filter(id -> id.getPartition() == end.getPartition())
          .mapToLong(DeadLetterId::getOffset)
          .sorted()
          .forEach(run::one);
    }
  }

  /** The work on one partition of the dead-letter topic. */
  private final class PartitionRun {
    private final String reader =
        consumerGroup == null ? RedriveCursor.readerOf(group) : consumerGroup;
    private final AlmadiaClient client;
    private final Redriver redriver;
    private final TopicPartition partition;
    private final long endOffset;
    private final RedriveCursor cursor;

    /** Set in a dry run, and after a letter that stays. */
    private boolean onlyCounts = planned.dryRun;

    PartitionRun(AlmadiaClient client, Redriver redriver, String topic, ResolvedOffset end) {
      this.client = client;
      this.redriver = redriver;
      this.partition =
          TopicPartition.newBuilder().setTopic(topic).setPartition(end.getPartition()).build();
      this.endOffset = end.getOffset();
      CommittedOffset committed = committed();
      this.cursor = new RedriveCursor(committed.getOffset(), committed.getNote());
      if (cursor.offset() < end.getLogStartOffset()) {
        say(
            OffsetCounts.records(end.getLogStartOffset() - cursor.offset())
                + " removed before a redrive");
        cursor.advanceTo(end.getLogStartOffset());
      }
    }

    private CommittedOffset committed() {
      try {
        return client.admin().groups().committed(reader, List.of(partition)).get(0);
      } catch (AlmadiaException e) {
        if (!e.reason().equals("GROUP_NOT_FOUND")) {
          throw e;
        }
        return CommittedOffset.getDefaultInstance();
      }
    }

    private Reader.Fetched fetch(long offset, int recordsMax) {
      return client
          .reader()
          .fetch(
              FetchRequest.newBuilder()
                  .setTopic(partition.getTopic())
                  .setPartition(partition.getPartition())
                  .setPosition(Position.newBuilder().setOffset(offset))
                  .setMaxRecords(recordsMax)
                  .setMaxWaitMs(1_000)
                  .build());
    }

    void one(long offset) {
      if (cursor.isDone(offset)) {
        tally.add(Redriver.Result.SKIPPED);
        return;
      }
      List<ReadRecord> records = offset < endOffset ? fetch(offset, 1).records() : List.of();
      List<DeadLetter> letter =
          records.stream()
              .filter(record -> record.offset() == offset)
              .flatMap(record -> DeadLetter.of(group, record).stream())
              .toList();
      if (letter.isEmpty()) {
        say(
            "offset "
                + offset
                + " is no dead letter of this group; see: almadia queues dead-letters");
      } else if (cursor.room(List.of(offset)) == 0) {
        say(
            "too many dead letters were redriven out of order to track offset "
                + offset
                + "; redrive or skip the oldest ones first");
      } else if (!onlyCounts) {
        commit();
        redriver
            .redrive(letter.get(0).source(), letter, this::done)
            .forEach(obstacle -> say(obstacle.advice()));
        commit();
      }
      if (!cursor.isDone(offset)) {
        tally.add(Redriver.Result.LEFT);
      }
    }

    void all() {
      while (cursor.offset() < endOffset) {
        Reader.Fetched fetched = fetch(cursor.offset(), 0);
        if (fetched.nextOffset() <= cursor.offset()) {
          throw new CliException(
              ExitCode.UNAVAILABLE,
              "'" + partition.getTopic() + "' ends earlier than it did; run this again");
        }
        long fetchedEnd = Math.min(endOffset, fetched.nextOffset());
        while (cursor.offset() < fetchedEnd) {
          long windowEnd = windowEnd(fetchedEnd);
          List<DeadLetter> letters = lettersBelow(windowEnd, fetched.records());
          if (!onlyCounts) {
            redrive(letters, windowEnd);
          }
          letters.forEach(letter -> tally.add(Redriver.Result.LEFT));
          cursor.advanceTo(windowEnd);
        }
      }
    }

    /** The note must hold the window's marks beside later ones. The first offset needs no mark. */
    private long windowEnd(long fetchedEnd) {
      long end = Math.min(fetchedEnd, cursor.offset() + RedriveCursor.WINDOW);
      List<Long> offsets = LongStream.range(cursor.offset(), end).boxed().toList();
      return cursor.offset() + Math.max(1, cursor.room(offsets));
    }

    private List<DeadLetter> lettersBelow(long windowEnd, List<ReadRecord> records) {
      List<DeadLetter> letters = new ArrayList<>();
      for (ReadRecord record : records) {
        if (record.offset() >= cursor.offset()
            && record.offset() < windowEnd
            && !cursor.isDone(record.offset())) {
          DeadLetter.of(group, record)
              .ifPresentOrElse(letters::add, () -> tally.add(Redriver.Result.FOREIGN));
        }
      }
      return letters;
    }

    /** Removes the letters that are done. It waits for room as long as workers make some. */
    private void redrive(List<DeadLetter> letters, long windowEnd) {
      long progressNanos = System.nanoTime();
      while (true) {
        int before = letters.size();
        List<Redriver.Obstacle> obstacles = tryOnce(letters, windowEnd);
        if (obstacles.isEmpty()) {
          return;
        }
        progressNanos = letters.size() < before ? System.nanoTime() : progressNanos;
        if (obstacles.stream().noneMatch(Redriver.Obstacle::isPassing)
            || System.nanoTime() - progressNanos >= global.timeoutOrDefault().toNanos()) {
          say("stopped at offset " + cursor.offset() + ": " + obstacles.get(0).advice());
          onlyCounts = true;
          return;
        }
        Pacer.awaitUntil(System.nanoTime() + BrokerRedrive.RETRY_NANOS);
      }
    }

    private List<Redriver.Obstacle> tryOnce(List<DeadLetter> letters, long windowEnd) {
      // Without the right to commit, each run would reopen the same records.
      commit();
      List<Redriver.Obstacle> obstacles = new ArrayList<>();
      try {
        letters.stream()
            .collect(Collectors.groupingBy(DeadLetter::source))
            .forEach(
                (source, some) -> obstacles.addAll(redriver.redrive(source, some, this::done)));
      } finally {
        letters.removeIf(letter -> cursor.isDone(letter.stored().offset()));
        cursor.advanceTo(letters.isEmpty() ? windowEnd : letters.get(0).stored().offset());
        commit();
      }
      return obstacles;
    }

    private void done(DeadLetter letter, Redriver.Result result) {
      cursor.markDone(letter.stored().offset());
      tally.add(result);
    }

    private void commit() {
      PartitionOffset mark =
          PartitionOffset.newBuilder()
              .setSource(partition)
              .setOffset(cursor.offset())
              .setNote(cursor.note())
              .build();
      CommittedOffset result = client.admin().groups().commit(reader, List.of(mark)).get(0);
      if (result.hasFailure()) {
        throw AlmadiaException.ofPart(
            result.getFailure(), Outcome.NOT_APPLIED, "CommitOffsets", "");
      }
    }

    private void say(String line) {
      console.say(
          "almadia: " + partition.getTopic() + "/" + partition.getPartition() + ": " + line);
    }
  }
}
