// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.search.SearchProgress;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import dev.almadia.codec.Searches;
import dev.almadia.codec.text.SearchWarnings;
import dev.almadia.v1.FetchRequest;
import dev.almadia.v1.Filter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** {@code consume} without a group: reads a range of each partition. One run, one thread. */
final class RangeReader {
  static final String DELETES_MISSED =
      "compaction has removed tombstones after the offset that was read from, so deletes may be missing";

  private static final long EXPLAIN_NANOS = 2_000_000_000;

  /** Limits the records that must be compared before the first can be written. */
  private static final long NEWEST_BYTES_MAX = 64 << 20;

  /** Subscriptions share no queue, so an idle reader of several looks at each this often. */
  private static final Duration TURN = Duration.ofMillis(20);

  /** Each of them may take a stream, which buffers a message. */
  private static final int FOLLOWED_PARTITIONS_MAX = 256;

  private final AlmadiaClient client;
  private final BrokerScan scan;
  private final Request request;
  private final RecordSink sink;
  private final SearchProgress progress;
  private final ReadOptions options;

  /**
   * The times that this process checks. Only a search leaves that to the brokers. A plain range
   * must work during an upgrade, and a search would use more of a quota, which counts the
   * uncompressed size of all records that it looks at.
   */
  private final Filter localTimes;

  /** The offsets that are still to be read in each partition whose range ends. */
  private final Map<String, Stretch> unread = new HashMap<>();

  private final BiConsumer<String, Subscription.Chunk> watcher;

  /** When the first record behind the range's time came; 0 if none has. */
  private long firstLaterNanos;

  private boolean isLaterExplained;

  private final IdleHint waiting = new IdleHint();

  /** Partitions whose missed deletes were reported. */
  private final Set<String> warned = new HashSet<>();

  /** The offsets to read in a topic, and where its records go. */
  private record TopicRange(String topic, List<Stretch> stretches, Consumer<ReadRecord> each) {}

  /**
   * Describes the records to read.
   *
   * @param range of each partition
   * @param partitions those that are wanted; empty for all
   * @param options which records, and what if some are gone
   * @param latenessMax with a range that ends at a time: how much later records come at most; null
   *     if that is not known
   */
  record Request(
      List<String> topics,
      OffsetRange range,
      List<Integer> partitions,
      ReadOptions options,
      @Nullable Duration latenessMax) {
    Request {
      topics = List.copyOf(topics);
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * A reading that has not begun.
   *
   * @param watcher hears how far each partition is, with its name for messages
   */
  RangeReader(
      AlmadiaClient client,
      Request request,
      RecordSink sink,
      SearchProgress progress,
      BiConsumer<String, Subscription.Chunk> watcher) {
    this.client = client;
    this.scan = new BrokerScan(client, sink::say);
    this.request = request;
    this.sink = sink;
    this.progress = progress;
    this.watcher = watcher;
    Filter filter = request.options().filter();
    Filter none = Filter.getDefaultInstance();
    boolean isSearch = Searches.isSearch(filter);
    options = request.options().withFilter(isSearch ? request.range().addTimes(filter) : filter);
    localTimes = isSearch ? none : request.range().addTimes(none);
  }

  /**
   * Reads until the end of the range, or the sink has enough. Ranges that end are read topic by
   * topic.
   *
   * @param skipsLost whether records that are gone are passed over
   */
  void run(boolean skipsLost) {
    // Every range is resolved first, so all end where they did when the command began.
    List<TopicRange> ranges =
        request.topics().stream().map(topic -> resolve(topic, skipsLost)).toList();
    if (request.range().to() == null) {
      checkStreams(ranges);
      waiting.start();
      boolean _ = read(ranges);
      return;
    }
    for (TopicRange range : ranges) {
      if (!sink.wantsMore() || !read(List.of(range))) {
        return;
      }
    }
  }

  private TopicRange resolve(String topic, boolean skipsLost) {
    RangeResolver lookup = lookup(topic);
    List<Stretch> stretches = lookup.stretches(request.range(), skipsLost, request.latenessMax());
    checkFilter(topic, stretches);
    if (lookup.isHeldBack()) {
      sink.say("almadia: " + SearchWarnings.HELD_BACK + " of topic '" + topic + "'");
    }
    waiting.add(topic, lookup);
    for (Stretch stretch : stretches) {
      if (stretch.endOffset() != Stretch.NO_END) {
        unread.put(nameOf(topic, stretch.partition()), stretch);
        progress.expect(stretch.endOffset() - stretch.startOffset());
      }
    }
    return new TopicRange(
        topic,
        stretches,
        record -> {
          if (Searches.isInRange(localTimes, record.timestampMs(), record.appendTimeMs())
              && !lookup.isEarly(record)) {
            boolean _ = sink.write(topic, record);
          } else if (localTimes.hasToTimeMs() && record.timestampMs() >= localTimes.getToTimeMs()) {
            explainLater();
          }
        });
  }

  /** A read of empty ranges asks no broker, so nobody would refuse a wrong condition. */
  private void checkFilter(String topic, List<Stretch> stretches) {
    if (Searches.isSearch(options.filter())
        && stretches.stream().allMatch(one -> one.startOffset() >= one.endOffset())) {
      FetchRequest.Builder fetch =
          FetchRequest.newBuilder()
              .setTopic(topic)
              .setPartition(stretches.getFirst().partition())
              .setPosition(OffsetRange.end().position())
              .setFilter(options.filter());
      var _ = client.reader().fetch(fetch.build());
    }
  }

  private static void checkStreams(List<TopicRange> ranges) {
    int partitions = ranges.stream().mapToInt(range -> range.stretches().size()).sum();
    if (ranges.size() > 1 && partitions > FOLLOWED_PARTITIONS_MAX) {
      throw CliException.usage(
          ("these topics have " + Units.count(partitions) + " partitions, and consume follows at")
              + (" most " + FOLLOWED_PARTITIONS_MAX + " of several topics without a group;")
              + " name fewer, or add --until-end or -g GROUP");
    }
  }

  /** With a long topic a person at a terminal would wonder what there is to wait for. */
  private void explainLater() {
    long now = System.nanoTime();
    firstLaterNanos = firstLaterNanos == 0 ? now | 1 : firstLaterNanos;
    if (!isLaterExplained && now - firstLaterNanos > EXPLAIN_NANOS) {
      isLaterExplained = true;
      sink.hint(
          "reading on to the end of the topic, because records in this time range may"
              + " have arrived late; --max-lateness 1h would stop an hour after the range");
    }
  }

  private RangeResolver lookup(String topic) {
    return new RangeResolver(client.admin(), scan, topic, request.partitions());
  }

  /**
   * Reads the last records of the whole topic, not of each partition, in the order in which they
   * came, and goes on behind them if the range has no end. The request has one topic.
   */
  void runNewest(boolean skipsLost) {
    String topic = request.topics().getFirst();
    long wanted = request.range().from().position().getTailRecords();
    OffsetRange tail = new OffsetRange(request.range().from(), OffsetRange.end());
    List<Stretch> tails = lookup(topic).stretches(tail, skipsLost, null);
    checkFilter(topic, tails);
    NewestRecords newest = new NewestRecords(wanted);
    Consumer<ReadRecord> keep =
        record -> {
          newest.add(record);
          checkSize(newest, wanted);
        };
    boolean isRead = read(List.of(new TopicRange(topic, tails, keep)));
    for (ReadRecord record : newest.inOrder()) {
      if (!sink.write(topic, record)) {
        break;
      }
    }
    if (sink.flush() && isRead && sink.wantsMore() && request.range().to() == null) {
      waiting.start();
      List<Stretch> later =
          tails.stream()
              .map(t -> new Stretch(t.partition(), t.endOffset(), Stretch.NO_END))
              .toList();
      Consumer<ReadRecord> write =
          record -> {
            boolean _ = sink.write(topic, record);
          };
      boolean _ = read(List.of(new TopicRange(topic, later, write)));
    }
  }

  private static void checkSize(NewestRecords newest, long wanted) {
    if (newest.bytes() > NEWEST_BYTES_MAX) {
      throw CliException.usage(
          "the last "
              + Units.count(wanted)
              + " records of the topic are more than "
              + Units.bytes(NEWEST_BYTES_MAX)
              + "; ask for fewer, for one partition (-p), or leave out -n");
    }
  }

  /** Reads the topics side by side. False if nobody reads the output any more. */
  private boolean read(List<TopicRange> ranges) {
    List<Subscription> subscriptions = new ArrayList<>();
    try {
      ranges.forEach(range -> subscriptions.add(subscribe(range)));
      Duration idleWait = ranges.size() == 1 ? BrokerScan.POLL : TURN;
      boolean isIdle = false;
      while (!subscriptions.stream().allMatch(Subscription::isDone) && sink.wantsMore()) {
        // A quiet topic must not slow a busy one, so only a round after an idle one waits.
        Duration wait = isIdle ? idleWait : Duration.ZERO;
        isIdle = true;
        for (int i = 0; i < ranges.size() && sink.wantsMore(); i++) {
          Subscription.Chunk chunk = scan.poll(subscriptions.get(i), i == 0 ? wait : Duration.ZERO);
          isIdle &= chunk == null;
          if (chunk != null && !take(ranges.get(i), subscriptions.get(i), chunk)) {
            return false;
          }
        }
        progress.update();
        if (isIdle && !sink.hasReader()) {
          return false;
        }
      }
      return true;
    } finally {
      subscriptions.forEach(Subscription::close);
    }
  }

  private Subscription subscribe(TopicRange range) {
    Subscription subscription =
        client.subscribe(range.topic(), range.stretches(), options).onSearchReport(progress::add);
    if (request.partitions().isEmpty()
        && range.stretches().stream().allMatch(one -> one.endOffset() == Stretch.NO_END)) {
      subscription.followGrowth();
    }
    if (request.range().from().position().hasEarliest()) {
      subscription.followLogStart();
    }
    return subscription;
  }

  /** False if nobody reads the output any more. */
  private boolean take(TopicRange range, Subscription subscription, Subscription.Chunk chunk) {
    String name = nameOf(range.topic(), chunk.partition());
    if (chunk.lostRecords() > 0) {
      sink.say(
          String.format(
              Locale.ROOT,
              "partition %s: up to %s removed before they were read; continuing at offset %d",
              name,
              Units.records(chunk.lostRecords()),
              chunk.nextOffset()));
    }
    chunk.records().forEach(range.each());
    watcher.accept(name, chunk);
    Stretch rest = unread.get(name);
    if (rest != null) {
      long nextOffset = Math.clamp(chunk.nextOffset(), rest.startOffset(), rest.endOffset());
      progress.pass(nextOffset - rest.startOffset());
      unread.put(name, new Stretch(rest.partition(), nextOffset, rest.endOffset()));
    }
    if (subscription.mayHaveMissedDeletes(chunk.partition()) && warned.add(name)) {
      sink.say("partition " + name + ": " + DELETES_MISSED);
    }
    if (!(chunk.records().isEmpty() ? sink.hasReader() : sink.flush())) {
      return false;
    }
    // The hint must follow the records, which are only on the screen after the flush.
    if (chunk.caughtUp()) {
      waiting.caughtUp(name);
    }
    return true;
  }

  private String nameOf(String topic, int partition) {
    return (request.topics().size() > 1 ? topic + "/" : "") + partition;
  }

  /** Says once, when all is read that was there, that the command waits for more. */
  private final class IdleHint {
    /** Partitions with records that are still to be read. */
    private final Set<String> behind = new HashSet<>();

    private boolean hasRecords;
    private boolean isStarted;

    private void add(String topic, RangeResolver resolved) {
      resolved.behind().forEach(partition -> behind.add(nameOf(topic, partition)));
      hasRecords |= resolved.hasRecords();
    }

    /** Only a read without an end calls this. It says so now if nothing is behind. */
    private void start() {
      isStarted = true;
      if (behind.isEmpty()) {
        say();
      }
    }

    private void caughtUp(String partition) {
      if (isStarted && behind.remove(partition) && behind.isEmpty()) {
        say();
      }
    }

    private void say() {
      progress.summarize();
      List<String> topics = request.topics();
      boolean hasOlder = hasRecords && request.range().from().equals(OffsetRange.end());
      sink.hint(
          "waiting for new records of "
              + (topics.size() == 1 ? "'" + topics.getFirst() + "'" : topics.size() + " topics")
              + (hasOlder ? " (--offset start shows older ones)" : "")
              + "; Ctrl-C ends it");
    }
  }
}
