// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.common.ExitHook;
import dev.almadia.cli.common.UsedTopics;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.AlmadiaException;
import dev.almadia.client.ConsumedRecord;
import dev.almadia.client.ConsumerListener;
import dev.almadia.client.ConsumerOptions;
import dev.almadia.client.GroupConsumer;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.text.ShellWords;
import dev.almadia.v1.OnDataLoss;
import dev.almadia.v1.Position;
import dev.almadia.v1.TopicPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Implements {@code consume -g}: reads as a group member and commits the printed records. On Ctrl-C
 * it leaves the group cleanly. One run.
 */
final class GroupReader {
  private static final Duration POLL = Duration.ofMillis(200);
  private static final long LEAVE_SECONDS_MAX = 10;
  private static final int NAMES_MAX = 8;

  /** With manual commits each poll waits for its commit, so polls are large. */
  private static final int MANUAL_POLL_RECORDS = 10_000;

  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      description =
          "Read as a member of this consumer group: resume at its committed offsets,"
              + " share partitions with other members, commit the printed records")
  @Nullable String group;

  @Option(
      names = "--from",
      paramLabel = "POSITION",
      description =
          "With -g: where to start without a committed offset: start (default), end, -100, @-1h")
  @Nullable String from;

  @Option(
      names = "--at-most-once",
      description = "With -g: commit before printing; records lost in between are not read again")
  boolean atMostOnce;

  @Option(
      names = "--member-id",
      paramLabel = "ID",
      description = "With -g: take back the partitions that a member with this id just had")
  @Nullable String memberId;

  private volatile boolean isEnding;

  /** Whether the command itself commits records before it prints them. */
  private boolean commitsFirst;

  /** Refuses options that mean nothing without a group. */
  void checkUnused() {
    if (from != null || atMostOnce || memberId != null) {
      throw CliException.usage("--from, --at-most-once and --member-id need a group (-g)");
    }
  }

  private ConsumerOptions options(List<String> topics, ReadOptions choices, NoticePrinter notices) {
    String name = String.valueOf(group);
    boolean isPattern = topics.stream().anyMatch(TopicPatterns::isPattern);
    if (isPattern && topics.size() > 1) {
      throw CliException.usage("give either topic names, or one pattern");
    }
    ConsumerOptions options =
        isPattern
            ? ConsumerOptions.matching(name, topics.get(0))
            : ConsumerOptions.of(name, topics.toArray(String[]::new));
    if (from != null) {
      OffsetRange range = OffsetRange.parse(from, Instant.now());
      if (range.to() != null || range.from().shift() != 0) {
        throw CliException.usage("--from takes one position, such as start, end, -100 or @-1h");
      }
      options = options.withInitialPosition(range.from().position());
    }
    options = memberId == null ? options : options.withMemberId(memberId);
    if (!choices.maxStaleness().isZero()) {
      throw CliException.usage("a group reads from the leaders; leave out --max-staleness");
    }
    if (choices.onDataLoss() == OnDataLoss.ON_DATA_LOSS_SKIP) {
      options = options.withSkippedDataLoss();
    }
    return options
        .withFilter(choices.filter())
        .withMemberName("almadia consume")
        .withListener(notices);
  }

  /**
   * Reads until the sink has enough, the end is reached, or the process is told to end.
   *
   * @param timeout how long the first join may fail
   * @param untilEnd stop when the group has read what is there now
   */
  void run(
      AlmadiaClient client,
      Duration timeout,
      List<String> topics,
      ReadOptions choices,
      boolean untilEnd,
      RecordSink sink) {
    NoticePrinter notices = new NoticePrinter(sink, timeout);
    ConsumerOptions options = options(topics, choices, notices);
    for (String topic : topics) {
      // A group waits for topics that do not exist; here that would be a typing error.
      if (!TopicPatterns.isPattern(topic)) {
        var _ = UsedTopics.get(client.admin(), topic);
      }
    }
    if (untilEnd && TopicPatterns.isPattern(topics.get(0))) {
      throw CliException.usage("--until-end needs names of topics, not a pattern");
    }
    GroupOffsets offsets = new GroupOffsets(client.admin(), String.valueOf(group));
    BrokerScan scan = new BrokerScan(client, sink::say);
    Position initial = options.membership().getInitialPosition();
    if (initial.hasTailRecords()) {
      for (String wanted : topics) {
        for (String topic : TopicPatterns.matches(client.admin(), wanted)) {
          offsets.startAtTail(topic, new OffsetRange.Point(initial, 0), scan);
        }
      }
    }
    GroupEnd end = untilEnd ? new GroupEnd(offsets, scan, topics, choices, notices) : null;
    // At most once, a broker would also commit what it sends beyond the end or the count.
    if (untilEnd || (atMostOnce && sink.wanted() < Long.MAX_VALUE)) {
      options = options.withManualCommits().withPollRecords(MANUAL_POLL_RECORDS);
      commitsFirst = atMostOnce;
    } else if (atMostOnce) {
      options = options.withAtMostOnce();
    }
    join(client, options, notices, end, sink);
    if (end != null) {
      end.commitGaps();
    }
  }

  private void join(
      AlmadiaClient client,
      ConsumerOptions options,
      NoticePrinter notices,
      @Nullable GroupEnd end,
      RecordSink sink) {
    CountDownLatch left = new CountDownLatch(1);
    ExitHook leave = new ExitHook("almadia-leave-group", () -> awaitLeft(left));
    try (leave;
        GroupConsumer consumer = client.consumer(options)) {
      read(consumer, notices, end, sink);
    } finally {
      left.countDown();
    }
  }

  private void awaitLeft(CountDownLatch left) {
    isEnding = true;
    try {
      boolean _ = left.await(LEAVE_SECONDS_MAX, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read(
      GroupConsumer consumer, NoticePrinter notices, @Nullable GroupEnd end, RecordSink sink) {
    boolean isRead = true;
    IdleHint idle = new IdleHint(consumer, sink);
    while (isRead && !isEnding && sink.wantsMore()) {
      List<ConsumedRecord> polled = consumer.poll(POLL);
      notices.checkJoin();
      List<ConsumedRecord> records = end == null ? polled : end.cut(polled, consumer);
      if (commitsFirst && !maybeCommit(consumer, records.stream().limit(sink.wanted()).toList())) {
        continue;
      }
      List<ConsumedRecord> written = new ArrayList<>();
      for (ConsumedRecord record : records) {
        if (!sink.write(record.topic(), readOf(record))) {
          break;
        }
        written.add(record);
      }
      isRead = records.isEmpty() ? sink.hasReader() : sink.flush();
      if (isRead && end != null) {
        boolean _ = maybeCommit(consumer, written);
      } else if (isRead
          && !written.isEmpty()
          && (written.size() < records.size() || isLast(sink))) {
        consumer.commit(written);
      }
      if (polled.isEmpty() && end != null && end.isReached()) {
        return;
      }
      idle.note(records.isEmpty());
    }
  }

  private static ReadRecord readOf(ConsumedRecord record) {
    return new ReadRecord(
        record.partition(),
        record.offset(),
        record.appendTimeMs(),
        record.record(),
        record.transactionId());
  }

  /** Without another poll, the offsets that it would commit must be committed now. */
  private boolean isLast(RecordSink sink) {
    return isEnding || !sink.wantsMore();
  }

  /** False if the partition was lost, which the listener reports. */
  private static boolean maybeCommit(GroupConsumer consumer, List<ConsumedRecord> records) {
    try {
      if (!records.isEmpty()) {
        consumer.commit(records);
      }
      return true;
    } catch (AlmadiaException e) {
      if (!e.reason().equals("COMMIT_STALE")) {
        throw e;
      }
      return false;
    }
  }

  /** Says at times without records which partitions the member has, whenever that changed. */
  private static final class IdleHint {
    private static final long IDLE_NANOS = 1_500_000_000;

    private final GroupConsumer consumer;
    private final RecordSink sink;
    private long sinceNanos = System.nanoTime();
    private String said = "";

    private IdleHint(GroupConsumer consumer, RecordSink sink) {
      this.consumer = consumer;
      this.sink = sink;
    }

    private void note(boolean isIdle) {
      long now = System.nanoTime();
      if (!isIdle) {
        sinceNanos = now;
      } else if (now - sinceNanos > IDLE_NANOS) {
        String line = idleLine(consumer.group(), consumer.assignment());
        if (!line.equals(said)) {
          said = line;
          sink.hint(line);
        }
      }
    }
  }

  /** A member cannot tell a slow start from a group without work for it, so this names no cause. */
  static String idleLine(String group, List<TopicPartition> assigned) {
    if (assigned.isEmpty()) {
      return ("waiting until group '" + group + "' assigns partitions to this member; see: ")
          + ("almadia groups describe " + ShellWords.quote(group));
    }
    List<String> names = assigned.stream().map(NoticePrinter::nameOf).sorted().toList();
    return "waiting for records of "
        + (names.size() <= NAMES_MAX
            ? String.join(", ", names)
            : Units.count(names.size()) + " partitions")
        + (" as a member of group '" + group + "'; Ctrl-C ends it");
  }

  /** Says what a person has to know; partitions that come and go are everyday. */
  private static final class NoticePrinter implements ConsumerListener {
    private final RecordSink sink;

    /** Both the member and {@link GroupEnd} can find the same loss. */
    private final Map<TopicPartition, Long> lossEnds = new ConcurrentHashMap<>();

    private final long joinByNanos;
    private volatile boolean hasJoined;
    private volatile @Nullable AlmadiaException lastFailure;

    private NoticePrinter(RecordSink sink, Duration timeout) {
      this.sink = sink;
      this.joinByNanos = System.nanoTime() + timeout.toNanos();
    }

    /** A consumer waits for its brokers for ever, but a command must end. */
    private void checkJoin() {
      AlmadiaException failure = lastFailure;
      if (!hasJoined && failure != null && System.nanoTime() - joinByNanos > 0) {
        throw failure;
      }
    }

    @Override
    public void joined(String name) {
      hasJoined = true;
    }

    private static String nameOf(TopicPartition partition) {
      return partition.getTopic() + "/" + partition.getPartition();
    }

    @Override
    public void lost(TopicPartition partition) {
      sink.say(
          "almadia: lost partition "
              + nameOf(partition)
              + "; records that were not committed are read again by others");
    }

    @Override
    public void dataLost(TopicPartition partition, long fromOffset, long toOffset) {
      Long said = lossEnds.put(partition, toOffset);
      if (said != null && said == toOffset) {
        return;
      }
      sink.say(
          "partition "
              + nameOf(partition)
              + ": up to "
              + Units.records(toOffset - fromOffset)
              + " removed before they were read; continuing at offset "
              + toOffset);
    }

    @Override
    public void deletesMissed(TopicPartition partition) {
      sink.say("partition " + nameOf(partition) + ": " + RangeReader.DELETES_MISSED);
    }

    @Override
    public void streamFailed(String name, AlmadiaException failure) {
      lastFailure = failure;
      // A refusal ends the command with a line of its own.
      int exitCode = Errors.exitCode(failure);
      if (failure.isTransient() || (exitCode != ExitCode.AUTH && exitCode != ExitCode.USAGE)) {
        sink.say("almadia: connection lost, reconnecting: " + Errors.oneLine(Errors.why(failure)));
      }
    }
  }
}
