// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Gives a client records at a fixed rate exactly as {@code almadia bench produce --rate} does, and
 * counts latency the same way: from when a record was due.
 *
 * <p>Kafka's own load tool sends what is due in two milliseconds at once and then sleeps, whatever
 * the rate, and counts from when a record was sent: another load, and stalls that nobody sees.
 */
final class Pacer {
  private static final int VALUES = 1000;

  private final Latencies latencies = new Latencies();

  /**
   * Sends all records. Each value begins with the time at which it was due.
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
          ByteBuffer.wrap(values[(int) (i % VALUES)]).putLong(due).array(),
          error -> {
            if (error != null) {
              error.printStackTrace();
              Runtime.getRuntime().halt(1);
            } else if (counts) {
              latencies.recordSince(due);
            }
          });
    }
  }

  void print() {
    latencies.print();
  }
}
