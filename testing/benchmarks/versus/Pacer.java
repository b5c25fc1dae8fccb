// SPDX-License-Identifier: Apache-2.0
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Gives a client records at a fixed rate exactly as {@code almadia bench produce --rate} does, and
 * counts latency the same way: from when a record was due.
 *
 * <p>Kafka's own load tool sends what is due in two milliseconds at once and then sleeps, whatever
 * the rate, and counts from when a record was sent: another load, and stalls that nobody sees.
 */
final class Pacer {
  private static final long MICROS_MAX = 600_000_000;
  private static final int VALUES = 1000;

  private final Histogram micros = new ConcurrentHistogram(MICROS_MAX, 3);

  /**
   * Sends all records.
   *
   * @param args topic, records, how many of them do not count, records/s, how many come at once,
   *     and bytes of a record
   * @param client sends a value, and reports its error or null
   */
  void run(String[] args, BiConsumer<byte[], Consumer<Throwable>> client) {
    long records = Long.parseLong(args[1]);
    long uncounted = Long.parseLong(args[2]);
    double gapNanos = 1e9 / Long.parseLong(args[3]);
    long collection = uncounted - Long.parseLong(args[3]);
    long burst = Long.parseLong(args[4]);
    byte[][] values = new byte[VALUES][Integer.parseInt(args[5])];
    Random random = new Random(42);
    for (byte[] value : values) {
      random.nextBytes(value);
    }
    long startNanos = System.nanoTime();
    for (long i = 0; i < records; i++) {
      long due = startNanos + (long) (gapNanos * (i - i % burst));
      for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
        LockSupport.parkNanos(left);
      }
      if (i == collection) {
        System.gc(); // A second before records count, as in Almadia's client.
      }
      boolean counts = i >= uncounted;
      client.accept(
          values[(int) (i % VALUES)],
          error -> {
            if (error != null) {
              error.printStackTrace();
              Runtime.getRuntime().halt(1);
            } else if (counts) {
              micros.recordValue(Math.min(MICROS_MAX, (System.nanoTime() - due) / 1000));
            }
          });
    }
  }

  /** Prints microseconds: p50, p99, p99.9, max. */
  void print() {
    System.out.printf(
        Locale.ROOT,
        "%d %d %d %d%n",
        micros.getValueAtPercentile(50),
        micros.getValueAtPercentile(99),
        micros.getValueAtPercentile(99.9),
        micros.getMaxValue());
  }
}
