// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.workload;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Measures an open-loop load: records are due at fixed times, regardless of earlier
 * acknowledgements. Latency counts from the due time. Any thread; times come from System.nanoTime.
 */
public final class Meter implements SteadyWriters.Listener {
  /** The latency limit for normal service. */
  public static final long USUAL_MILLIS = 500;

  /** Service must be normal for this long to count as recovered. */
  public static final long STEADY_MILLIS = 2_000;

  private static final long SLOT_MILLIS = 100;
  private static final int SLOTS_OF_A_SECOND = 10;
  private static final int SLOTS_MAX = 24 * 3_600 * SLOTS_OF_A_SECOND;

  /**
   * A second of the load.
   *
   * @param second since the start
   * @param due records that were due in it
   * @param acknowledged records that were acknowledged in it
   * @param failed records due in it that failed
   * @param medianMillis latency of those due in it that are there
   * @param p99Millis the same
   * @param slowestMillis the same
   */
  public record Second(
      long second,
      long due,
      long acknowledged,
      long failed,
      double medianMillis,
      double p99Millis,
      double slowestMillis) {}

  /** A tenth of a second. */
  private static final class Slot {
    private int due;
    private int usual;
    private int acknowledged;
    private int failed;
    private int[] latenciesMicros = new int[8];
    private int latencies;

    private void add(int micros) {
      if (latencies == latenciesMicros.length) {
        latenciesMicros = Arrays.copyOf(latenciesMicros, 2 * latencies);
      }
      latenciesMicros[latencies++] = micros;
    }
  }

  private final long startNanos;
  private final List<Slot> slots = new ArrayList<>();
  private long acknowledged;
  private long failed;

  public Meter(long startNanos) {
    this.startNanos = startNanos;
  }

  private Slot slot(long nanos) {
    int number = Math.min(SLOTS_MAX, numberOf(nanos));
    while (slots.size() <= number) {
      slots.add(new Slot());
    }
    return slots.get(number);
  }

  private int numberOf(long nanos) {
    long slot = (nanos - startNanos) / TimeUnit.MILLISECONDS.toNanos(SLOT_MILLIS);
    return (int) Math.min(SLOTS_MAX, Math.max(0, slot));
  }

  public synchronized void due(long dueNanos) {
    slot(dueNanos).due++;
  }

  @Override
  public synchronized void acknowledged(long dueNanos, long nowNanos) {
    Slot slot = slot(dueNanos);
    long latencyNanos = Math.max(0, nowNanos - dueNanos);
    if (latencyNanos <= TimeUnit.MILLISECONDS.toNanos(USUAL_MILLIS)) {
      slot.usual++;
    }
    slot.add((int) Math.min(Integer.MAX_VALUE, TimeUnit.NANOSECONDS.toMicros(latencyNanos)));
    slot(nowNanos).acknowledged++;
    acknowledged++;
  }

  @Override
  public synchronized void failed(long dueNanos, long nowNanos) {
    slot(dueNanos).failed++;
    failed++;
  }

  public synchronized long acknowledged() {
    return acknowledged;
  }

  public synchronized long failed() {
    return failed;
  }

  /**
   * The time from the given moment until service became and stayed normal; empty if it has not yet.
   */
  public synchronized OptionalLong recoveryMillis(long sinceNanos) {
    int wanted = (int) (STEADY_MILLIS / SLOT_MILLIS);
    int run = 0;
    for (int number = numberOf(sinceNanos); number < slots.size(); number++) {
      Slot slot = slots.get(number);
      run = slot.due > 0 && slot.usual == slot.due ? run + 1 : 0;
      if (run == wanted) {
        long begunMillis = (number - run + 1) * SLOT_MILLIS;
        long sinceMillis = TimeUnit.NANOSECONDS.toMillis(sinceNanos - startNanos);
        return OptionalLong.of(Math.max(0, begunMillis - sinceMillis));
      }
    }
    return OptionalLong.empty();
  }

  /** The time within an interval during which service was not normal. */
  public synchronized long disturbedMillis(long fromNanos, long toNanos) {
    int end = Math.min(slots.size(), numberOf(toNanos));
    long disturbed = 0;
    for (int number = numberOf(fromNanos); number < end; number++) {
      disturbed += slots.get(number).usual < slots.get(number).due ? SLOT_MILLIS : 0;
    }
    return disturbed;
  }

  /**
   * The latency that a share of the records that were due within an interval did not exceed. A
   * record without an acknowledgement counts as infinitely slow.
   */
  public synchronized double latencyMillis(long fromNanos, long toNanos, double share) {
    int end = Math.min(slots.size(), numberOf(toNanos));
    List<Slot> of = slots.subList(Math.min(end, numberOf(fromNanos)), end);
    int[] micros = sortedMicros(of);
    int needed = (int) Math.ceil(share * of.stream().mapToLong(slot -> slot.due).sum());
    return needed == 0 || needed > micros.length
        ? Double.POSITIVE_INFINITY
        : micros[needed - 1] / 1_000.0;
  }

  private static int[] sortedMicros(List<Slot> of) {
    return of.stream()
        .flatMapToInt(slot -> Arrays.stream(slot.latenciesMicros, 0, slot.latencies))
        .sorted()
        .toArray();
  }

  public synchronized List<Second> seconds() {
    List<Second> seconds = new ArrayList<>();
    for (int first = 0; first < slots.size(); first += SLOTS_OF_A_SECOND) {
      List<Slot> of = slots.subList(first, Math.min(slots.size(), first + SLOTS_OF_A_SECOND));
      int[] micros = sortedMicros(of);
      seconds.add(
          new Second(
              first / SLOTS_OF_A_SECOND,
              of.stream().mapToLong(slot -> slot.due).sum(),
              of.stream().mapToLong(slot -> slot.acknowledged).sum(),
              of.stream().mapToLong(slot -> slot.failed).sum(),
              percentile(micros, 0.5),
              percentile(micros, 0.99),
              percentile(micros, 1)));
    }
    return seconds;
  }

  private static double percentile(int[] sortedMicros, double share) {
    if (sortedMicros.length == 0) {
      return 0;
    }
    int place = (int) Math.ceil(share * sortedMicros.length) - 1;
    return sortedMicros[Math.max(0, place)] / 1_000.0;
  }
}
