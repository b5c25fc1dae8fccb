// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import dev.almadia.cli.common.CliException;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** {@code consume} without a group: reads a range of each partition. One run, one thread. */
final class RangeReader {
  static final String DELETES_MISSED =
      "compaction has removed tombstones after the offset that was read from, so deletes may be missing";

  private static final long EXPLAIN_NANOS = 2_000_000_000;

  /** Limits the records that must be compared before the first can be written. */
  private static final long NEWEST_BYTES_MAX = 64 << 20;

  private final AlmadiaClient client;
  private final BrokerScan scan;
  private final Request request;
  private final RecordSink sink;
  private final Consumer<Subscription.Chunk> watcher;

  /** When the first record behind the range's time came; 0 if none has. */
  private long firstLaterNanos;

  private boolean isLaterExplained;

  /** Null while the end of what is read is known. */
  private @Nullable IdleHint waiting;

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
      String topic,
      OffsetRange range,
      List<Integer> partitions,
      ReadOptions options,
      @Nullable Duration latenessMax) {
    Request {
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * A reading that has not begun.
   *
   * @param watcher hears how far each partition is
   */
  RangeReader(
      AlmadiaClient client,
      Request request,
      RecordSink sink,
      Consumer<Subscription.Chunk> watcher) {
    this.client = client;
    this.scan = new BrokerScan(client, sink::say);
    this.request = request;
    this.sink = sink;
    this.watcher = watcher;
  }

  /**
   * Reads until the end of the range, or the sink has enough.
   *
   * @param skipsLost whether records that are gone are passed over
   */
  void run(boolean skipsLost) {
    TimeWindow times = request.range().times();
    RangeResolver lookup = lookup();
    List<Stretch> stretches = lookup.stretches(request.range(), skipsLost, request.latenessMax());
    if (request.range().to() == null) {
      waiting = new IdleHint(lookup.behind(), lookup.hasRecords());
    }
    boolean _ =
        read(
            stretches,
            record -> {
              if (times.contains(record.timestampMs()) && !lookup.isEarly(record)) {
                boolean unusedToo = sink.write(request.topic(), record);
              } else if (record.timestampMs() >= times.toMs()) {
                explainLater();
              }
            });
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

  private RangeResolver lookup() {
    return new RangeResolver(client.admin(), scan, request.topic(), request.partitions());
  }

  /**
   * Reads the last records of the whole topic, not of each partition, in the order in which they
   * came, and goes on behind them if the range has no end.
   */
  void runNewest(boolean skipsLost) {
    long wanted = request.range().from().position().getTailRecords();
    OffsetRange tail = new OffsetRange(request.range().from(), OffsetRange.end());
    List<Stretch> tails = lookup().stretches(tail, skipsLost, null);
    NewestRecords newest = new NewestRecords(wanted);
    boolean isRead =
        read(
            tails,
            record -> {
              newest.add(record);
              checkSize(newest, wanted);
            });
    for (ReadRecord record : newest.inOrder()) {
      if (!sink.write(request.topic(), record)) {
        break;
      }
    }
    if (sink.flush() && isRead && sink.wantsMore() && request.range().to() == null) {
      waiting = new IdleHint(Set.of(), true);
      boolean _ =
          read(
              tails.stream()
                  .map(t -> new Stretch(t.partition(), t.endOffset(), Stretch.NO_END))
                  .toList(),
              record -> {
                boolean unusedToo = sink.write(request.topic(), record);
              });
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

  /** False if nobody reads the output any more. */
  private boolean read(List<Stretch> stretches, Consumer<ReadRecord> each) {
    try (Subscription subscription =
        client.subscribe(request.topic(), stretches, request.options())) {
      if (request.partitions().isEmpty()
          && stretches.stream().allMatch(one -> one.endOffset() == Stretch.NO_END)) {
        subscription.followGrowth();
      }
      if (request.range().from().position().hasEarliest()) {
        subscription.followLogStart();
      }
      Set<Integer> warned = new HashSet<>();
      while (!subscription.isDone() && sink.wantsMore()) {
        Subscription.Chunk chunk = scan.poll(subscription);
        if (chunk != null) {
          take(chunk, each);
          if (subscription.mayHaveMissedDeletes(chunk.partition())
              && warned.add(chunk.partition())) {
            sink.say("partition " + chunk.partition() + ": " + DELETES_MISSED);
          }
        }
        boolean isRead =
            (chunk == null || chunk.records().isEmpty()) ? sink.hasReader() : sink.flush();
        if (!isRead) {
          return false;
        }
        // The hint must follow the records, which are only on the screen after the flush.
        if (chunk != null && waiting != null) {
          waiting.note(chunk);
        }
      }
    }
    return true;
  }

  private void take(Subscription.Chunk chunk, Consumer<ReadRecord> each) {
    if (chunk.lostRecords() > 0) {
      sink.say(
          String.format(
              Locale.ROOT,
              "partition %d: up to %s removed before they were read; continuing at offset %d",
              chunk.partition(),
              Units.records(chunk.lostRecords()),
              chunk.nextOffset()));
    }
    chunk.records().forEach(each);
    watcher.accept(chunk);
  }

  /** Says once, when all is read that was there, that the command waits for more. */
  private final class IdleHint {
    private final Set<Integer> behind;
    private final boolean hasOlder;

    /**
     * Says so now if nothing is behind.
     *
     * @param behind partitions with records that are still to be read
     * @param hasRecords whether the topic has any
     */
    private IdleHint(Set<Integer> behind, boolean hasRecords) {
      this.behind = new HashSet<>(behind);
      this.hasOlder = hasRecords && request.range().from().equals(OffsetRange.end());
      if (behind.isEmpty()) {
        say();
      }
    }

    private void note(Subscription.Chunk chunk) {
      if (chunk.caughtUp() && behind.remove(chunk.partition()) && behind.isEmpty()) {
        say();
      }
    }

    private void say() {
      sink.hint(
          "waiting for new records of '"
              + request.topic()
              + (hasOlder ? "' (--offset start shows older ones)" : "'")
              + "; Ctrl-C ends it");
    }
  }
}
