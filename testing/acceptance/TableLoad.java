// SPDX-License-Identifier: Apache-2.0
import com.google.protobuf.ByteString;
import dev.almadia.client.AlmadiaClient;
import dev.almadia.client.Producer;
import dev.almadia.client.ProducerOptions;
import dev.almadia.client.ReadOptions;
import dev.almadia.client.ReadRecord;
import dev.almadia.client.Stretch;
import dev.almadia.client.Subscription;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A table in partition 0 of a topic: record N has the key N modulo KEYS, and 100 bytes that begin with N.
 *
 * <p>Arguments: fill|check|look-up SERVERS TOPIC RECORDS KEYS. A wrong result ends it with an exception.
 */
public final class TableLoad {
  private static final int LOOK_UPS = 10_000;
  private static final Duration WAIT = Duration.ofMinutes(2);

  private record Table(AlmadiaClient client, String topic, long records, long keys) {
    String keyOf(long number) {
      return "key-" + number % keys;
    }

    void fill() {
      SplittableRandom random = new SplittableRandom(1);
      AtomicLong failed = new AtomicLong();
      try (Producer producer = client.producer(topic, ProducerOptions.defaults())) {
        for (long number = 0; number < records; number++) {
          byte[] value = new byte[100];
          random.nextBytes(value);
          ByteBuffer.wrap(value).putLong(number);
          producer.send(keyOf(number).getBytes(), value).whenComplete((ack, thrown) -> failed.addAndGet(thrown == null ? 0 : 1));
        }
        demand(producer.flush(WAIT) && failed.get() == 0, failed + " records failed");
      }
    }

    /** The broker's own replica must have the last KEYS records and no others. */
    void check() {
      long next = records - keys;
      ReadOptions own = ReadOptions.defaults().withMaxStaleness(Duration.ofMinutes(1));
      int servedBy = 0;
      try (Subscription reading = client.subscribe(topic, List.of(new Stretch(0, 0, records)), own)) {
        while (!reading.isDone()) {
          Subscription.Chunk chunk = reading.poll(WAIT);
          servedBy = chunk.records().isEmpty() ? servedBy : chunk.servedBy();
          for (ReadRecord read : chunk.records()) {
            demandRecord(read, next++);
          }
        }
      }
      demand(next == records, "the table ends at " + next);
      System.out.println(servedBy);
    }

    /** Prints the median and the 99th percentile in milliseconds. One key in ten is unknown, which reads every segment. */
    void lookUp() {
      SplittableRandom random = new SplittableRandom(2);
      long[] nanos = new long[LOOK_UPS];
      // The first two rounds warm up.
      for (int i = 0; i < 3 * LOOK_UPS; i++) {
        long number = random.nextLong(records - keys, records);
        boolean isKnown = i % 10 > 0;
        long start = System.nanoTime();
        ReadRecord found = client.reader().latest(topic, isKnown ? keyOf(number) : "no " + number).orElse(null);
        nanos[i % LOOK_UPS] = System.nanoTime() - start;
        demand(isKnown == (found != null), "the look-up of record " + number + " gave " + found);
        if (isKnown) {
          demandRecord(found, number);
        }
      }
      Arrays.sort(nanos);
      System.out.println(nanos[LOOK_UPS / 2] / 1e6 + " " + nanos[LOOK_UPS * 99 / 100] / 1e6);
    }

    void demandRecord(ReadRecord read, long number) {
      ByteString value = read.record().getValue();
      if (read.offset() != number || !keyOf(number).equals(read.keyText()) || value.asReadOnlyByteBuffer().getLong() != number) {
        demand(false, "expected record " + number + ", found " + read);
      }
    }
  }

  private static void demand(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalStateException(problem);
    }
  }

  public static void main(String[] args) {
    try (AlmadiaClient client = AlmadiaClient.connect(args[1])) {
      Table table = new Table(client, args[2], Long.parseLong(args[3]), Long.parseLong(args[4]));
      switch (args[0]) {
        case "fill" -> table.fill();
        case "check" -> table.check();
        default -> table.lookUp();
      }
    }
  }
}
