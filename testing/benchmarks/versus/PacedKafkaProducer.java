// SPDX-License-Identifier: Apache-2.0
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Gives Kafka's client records at a fixed rate exactly as {@code almadia bench produce --rate}
 * gives them to Almadia's, and counts latency the same way: from when a record was due.
 *
 * <p>Kafka's own load tool sends what is due in two milliseconds at once and then sleeps, whatever
 * the rate, and counts from when a record was sent: another load, and stalls that nobody sees.
 */
final class PacedKafkaProducer {
  private static final long MICROS_MAX = 600_000_000;
  private static final int VALUES = 1000;

  private PacedKafkaProducer() {}

  /**
   * Sends and prints microseconds: p50, p99, p99.9, max.
   *
   * @param args topic, records, how many of them do not count, records/s, how many come at once,
   *     bytes of a record, and options of the client as name=value
   */
  public static void main(String[] args) {
    String topic = args[0];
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
    Map<String, Object> options = new HashMap<>();
    for (int i = 6; i < args.length; i++) {
      String[] option = args[i].split("=", 2);
      options.put(option[0], option[1]);
    }
    Histogram micros = new ConcurrentHistogram(MICROS_MAX, 3);
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer())) {
      producer.partitionsFor(topic); // Connects: no record waits for that.
      long startNanos = System.nanoTime();
      for (long i = 0; i < records; i++) {
        long due = startNanos + (long) (gapNanos * (i - i % burst));
        awaitUntil(due);
        if (i == collection) {
          System.gc(); // A second before records count, as in Almadia's client.
        }
        boolean counts = i >= uncounted;
        producer.send(
            new ProducerRecord<>(topic, values[(int) (i % VALUES)]),
            (place, error) -> {
              if (error != null) {
                error.printStackTrace();
                Runtime.getRuntime().halt(1);
              } else if (counts) {
                micros.recordValue(Math.min(MICROS_MAX, (System.nanoTime() - due) / 1000));
              }
            });
      }
    }
    System.out.printf(
        Locale.ROOT,
        "%d %d %d %d%n",
        micros.getValueAtPercentile(50),
        micros.getValueAtPercentile(99),
        micros.getValueAtPercentile(99.9),
        micros.getMaxValue());
  }

  private static void awaitUntil(long dueNanos) {
    for (long left = dueNanos - System.nanoTime(); left > 0; left = dueNanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
