// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.bench;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.almadia.cli.common.Console;
import dev.almadia.cli.common.Errors;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.cli.text.Table;
import dev.almadia.cli.text.Units;
import dev.almadia.client.AlmadiaException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Statistics of a load. The warm-up counts only in {@link #allRecords} and {@link #allBytes};
 * failures always count. Any thread, except that intervals belong to the thread that watches the
 * load.
 */
final class LoadStats {
  private record Interval(double endSeconds, double records, double megabytes, Latencies took) {}

  private record Arrival(long nanos, long records, long bytes) {}

  private final LongSupplier nanoTime;
  private final long rate;
  private final long startNanos;
  private final long endNanos;
  private final long startMillis = System.currentTimeMillis();
  private final long warmNanos;
  private final long intervalNanos;
  private final Latencies latencies = new Latencies();
  private final LongAdder warmRecords = new LongAdder();
  private final LongAdder warmBytes = new LongAdder();
  private final LongAdder records = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AtomicReference<Arrival> first = new AtomicReference<>();
  private final AtomicLong lastNanos;
  private final AtomicReference<AlmadiaException> firstFailure = new AtomicReference<>();

  private final List<Interval> intervals = new ArrayList<>();
  private long intervalStartNanos;
  private long intervalRecords;
  private long intervalBytes;

  // Null without intervals. Replaced by the watching thread; what another one still adds to the
  // old one is in the total all the same.
  private volatile @Nullable Latencies latest;

  /**
   * Starts the load's clock.
   *
   * @param rate in records/s; 0 for a load at full speed
   * @param endsItself whether the load runs until its work is done if it has no duration
   */
  LoadStats(LoadTimeOptions time, long rate, boolean endsItself, LongSupplier nanoTime) {
    this.rate = rate;
    this.nanoTime = nanoTime;
    startNanos = nanoTime.getAsLong();
    endNanos = time.endNanos(startNanos, endsItself);
    Duration interval = time.interval;
    warmNanos = startNanos + time.warmup.toNanos();
    intervalNanos = interval == null ? 0 : interval.toNanos();
    latest = interval == null ? null : new Latencies();
    intervalStartNanos = warmNanos;
    lastNanos = new AtomicLong(startNanos);
  }

  long startNanos() {
    return startNanos;
  }

  long endNanos() {
    return endNanos;
  }

  /** Whether this moment is behind the warm-up. */
  boolean counts(long nanos) {
    return nanos - warmNanos >= 0;
  }

  /** Takes records that are done now. */
  void done(long count, long byteCount) {
    count(count, byteCount, nanoTime.getAsLong());
  }

  /** Takes records that are done now, and how long they took. */
  void done(long count, long byteCount, long dueNanos) {
    long now = nanoTime.getAsLong();
    count(count, byteCount, now);
    time(dueNanos, now);
  }

  private void count(long count, long byteCount, long now) {
    if (first.get() == null) {
      boolean _ = first.compareAndSet(null, new Arrival(now, count, byteCount));
    }
    if (counts(now)) {
      records.add(count);
      bytes.add(byteCount);
    } else {
      warmRecords.add(count);
      warmBytes.add(byteCount);
    }
    if (now - lastNanos.get() > 0) {
      long _ = lastNanos.accumulateAndGet(now, Math::max);
    }
  }

  /** Takes how long something took that is done now, from when it was due. */
  void took(long dueNanos) {
    time(dueNanos, nanoTime.getAsLong());
  }

  private void time(long dueNanos, long now) {
    if (!counts(dueNanos)) {
      return;
    }
    long nanos = now - dueNanos;
    latencies.add(nanos);
    Latencies present = latest;
    if (present != null) {
      present.add(nanos);
    }
  }

  void failed(long count, Throwable error) {
    failed.add(count);
    if (error instanceof AlmadiaException failure) {
      firstFailure.compareAndSet(null, failure);
    }
  }

  /** Whether something failed that no repetition can change. */
  boolean isHopeless() {
    AlmadiaException failure = firstFailure.get();
    return failure != null && !failure.isTransient();
  }

  /** Records so far, with those of the warm-up. */
  long allRecords() {
    return warmRecords.sum() + records.sum();
  }

  long allBytes() {
    return warmBytes.sum() + bytes.sum();
  }

  /** Closes the present interval if its time is over; tells its figures then. */
  @Nullable String nextInterval() {
    return closeInterval(nanoTime.getAsLong(), intervalNanos);
  }

  /**
   * Closes the last interval when the load has ended. Each earlier one was closed a little late, so
   * it is shorter. A rest below half an interval would say little, and is left out.
   */
  @Nullable String lastInterval() {
    return closeInterval(notBeforeScheduleEnds(nanoTime.getAsLong()), intervalNanos / 2);
  }

  /** A load at a fixed rate lasts until its next batch would be due, or its duration ends. */
  private long notBeforeScheduleEnds(long nanos) {
    long scheduledNanos = rate == 0 ? 0 : (long) (1e9 * allRecords() / rate);
    return startNanos
        + Math.max(nanos - startNanos, Math.min(scheduledNanos, endNanos - startNanos));
  }

  private @Nullable String closeInterval(long now, long nanosMin) {
    Latencies took = latest;
    if (took == null || now - intervalStartNanos < nanosMin) {
      return null;
    }
    latest = new Latencies();
    double seconds = (now - intervalStartNanos) / 1e9;
    long recordsNow = records.sum();
    long bytesNow = bytes.sum();
    Interval interval =
        new Interval(
            (now - warmNanos) / 1e9,
            (recordsNow - intervalRecords) / seconds,
            (bytesNow - intervalBytes) / 1e6 / seconds,
            took);
    intervals.add(interval);
    intervalStartNanos = now;
    intervalRecords = recordsNow;
    intervalBytes = bytesNow;
    return String.format(
        Locale.ROOT,
        "%.0f s: %s records/s, %.1f MB/s, p50 %.1f ms, p99 %.1f ms, max %.1f ms",
        interval.endSeconds(),
        Units.count((long) interval.records()),
        interval.megabytes(),
        took.ms(50),
        took.ms(99),
        took.ms(100));
  }

  /**
   * Adds the throughput to both forms of the output.
   *
   * @param fromFirst time counts from the first record, not from the beginning of the load: for a
   *     reader that had nothing to read until others wrote. The first batch precedes that time, so
   *     it is not in the rate.
   */
  void addThroughput(JsonObject tree, Table table, boolean fromFirst) {
    Arrival begin = first.get();
    if (!fromFirst || begin == null || !counts(begin.nanos()) || begin.nanos() == lastNanos.get()) {
      begin = new Arrival(warmNanos, 0, 0);
    }
    double seconds = Math.max(1, notBeforeScheduleEnds(lastNanos.get()) - begin.nanos()) / 1e9;
    double perSecond = (records.sum() - begin.records()) / seconds;
    double megabytes = (bytes.sum() - begin.bytes()) / 1e6 / seconds;
    tree.addProperty("records", records.sum());
    tree.addProperty("failedRecords", failed.sum());
    tree.addProperty("startMillis", startMillis);
    tree.addProperty("endMillis", startMillis + (lastNanos.get() - startNanos) / 1_000_000);
    tree.addProperty("seconds", seconds);
    tree.addProperty("recordsPerSecond", perSecond);
    tree.addProperty("megabytesPerSecond", megabytes);
    var _ =
        table
            .row("records", Units.count(records.sum()))
            .row("failed records", Units.count(failed.sum()))
            .row("seconds", String.format(Locale.ROOT, "%.2f", seconds))
            .row("records/s", Units.count((long) perSecond))
            .row("MB/s", String.format(Locale.ROOT, "%.1f", megabytes));
  }

  void addLatencies(JsonObject tree, Table table) {
    tree.add("latencyMs", latencies.json());
    latencies.addTo(table, "latency");
  }

  /** Adds the intervals, if they were asked for. */
  void addIntervals(JsonObject tree) {
    if (intervalNanos == 0) {
      return;
    }
    JsonArray list = new JsonArray();
    for (Interval interval : intervals) {
      JsonObject item = new JsonObject();
      item.addProperty("endSeconds", interval.endSeconds());
      item.addProperty("recordsPerSecond", interval.records());
      item.addProperty("megabytesPerSecond", interval.megabytes());
      item.add("latencyMs", interval.took().json());
      list.add(item);
    }
    tree.add("intervals", list);
  }

  /** Milliseconds from the beginning of the load to the first record; 0 if there was none. */
  double firstMs() {
    Arrival arrival = first.get();
    return arrival == null ? 0 : (arrival.nanos() - startNanos) / 1e6;
  }

  /** Says what failed first, if something did, and gives the command's exit code. */
  int end(Console console, String command) {
    AlmadiaException failure = firstFailure.get();
    if (failure != null) {
      console.say(Errors.line(command, failure));
    }
    if (failed.sum() == 0) {
      return ExitCode.OK;
    }
    return allRecords() > 0 || failure == null ? ExitCode.PARTLY_DONE : Errors.exitCode(failure);
  }
}
