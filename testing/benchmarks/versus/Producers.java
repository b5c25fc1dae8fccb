// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Gives the clients of both systems the same records. Each producer has a client and a thread. */
final class Producers {
  // So many that a batch seldom has one twice, which would help its compression.
  private static final int VALUES = 10_000;

  /** A connected producer. */
  interface Sender {
    /** A record has a partition, a key, or neither. It reports the record's error, or null. */
    void send(Integer partition, byte[] key, byte[] value, Consumer<Throwable> done);

    void flush();

    void close();
  }

  private final String[] args;
  private final byte[][] values;
  private final Latencies latencies = new Latencies();
  private final LongAdder acknowledged = new LongAdder();
  // The producers' threads and the clients' callbacks share these three.
  private volatile boolean counts;
  private volatile boolean isStopped;
  private volatile Throwable failure;

  /** The arguments are the topic, the servers, and the load as name=value: see turns.py. */
  Producers(String[] args) {
    this.args = args;
    Random random = new Random(42);
    int bytes = number("record", 0);
    values = new byte[VALUES][bytes];
    if (text("codec").isPresent()) {
      Arrays.setAll(values, _ -> Orders.next(random, bytes));
    } else {
      Arrays.stream(values).forEach(random::nextBytes);
    }
  }

  int number(String name, int otherwise) {
    return text(name).map(Integer::valueOf).orElse(otherwise);
  }

  Optional<String> text(String name) {
    return Arrays.stream(args)
        .filter(arg -> arg.startsWith(name + "="))
        .map(arg -> arg.substring(name.length() + 1))
        .findFirst();
  }

  void run(Supplier<Sender> clients) throws Exception {
    List<Sender> senders = new ArrayList<>();
    try {
      while (senders.size() < number("producers", 1)) {
        senders.add(clients.get());
      }
      if (number("batchRecords", 0) > 0) {
        writeBacklog(senders.get(0));
      } else {
        measure(senders);
      }
    } finally {
      senders.forEach(Sender::close);
    }
    if (failure != null) {
      throw new IllegalStateException("a record was not written", failure);
    }
  }

  /** A partition has only one batch in flight, so neither client nor broker can merge two. */
  private void writeBacklog(Sender sender) {
    int batchRecords = number("batchRecords", 0);
    int round = batchRecords * number("partitions", 0);
    for (int sent = 0; sent < number("records", 0) && failure == null; sent += round) {
      for (int i = 0; i < round; i++) {
        sender.send(i / batchRecords, null, values[(sent + i) % VALUES], this::count);
      }
      sender.flush();
    }
  }

  /**
   * Prints "ready" when records begin to count. A line on standard input ends the run. It then
   * prints the number of all records with the counted rate, and the latencies.
   */
  private void measure(List<Sender> senders) throws Exception {
    System.gc();
    List<CompletableFuture<Void>> writes = new ArrayList<>();
    for (Sender sender : senders) {
      writes.add(CompletableFuture.runAsync(() -> write(sender), task -> new Thread(task).start()));
    }
    TimeUnit.SECONDS.sleep(number("warmSeconds", 0));
    counts = true;
    long uncounted = acknowledged.sum();
    long startNanos = System.nanoTime();
    System.out.println("ready");
    System.in.read();
    double rate = (acknowledged.sum() - uncounted) * 1e9 / (System.nanoTime() - startNanos);
    isStopped = true;
    for (var write : writes) {
      write.get(1, TimeUnit.MINUTES);
    }
    System.out.println(acknowledged.sum() + " " + rate);
    latencies.print();
  }

  /**
   * At a fixed rate, each value begins with the time at which it was due, as in {@link Pacer}. The
   * records of a burst are due together and go to one partition, so that they become one batch.
   */
  private void write(Sender sender) {
    Semaphore window = new Semaphore(number("window", Integer.MAX_VALUE));
    int keys = number("keys", 0);
    int rate = number("rate", 0) / number("producers", 1);
    int burst = number("burst", 1);
    int partitions = number("partitions", 0);
    long startNanos = System.nanoTime();
    for (long i = 0; !isStopped && failure == null; i++) {
      window.acquireUninterruptibly();
      long due = rate == 0 ? System.nanoTime() : startNanos + (long) (1e9 * (i - i % burst) / rate);
      byte[] value = values[(int) (i % VALUES)];
      if (rate > 0) {
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
          LockSupport.parkNanos(left);
        }
        value = ByteBuffer.wrap(value.clone()).putLong(due).array();
      }
      boolean isCounted = counts;
      sender.send(
          burst == 1 ? null : Integer.valueOf((int) (i / burst % partitions)),
          keys == 0 ? null : randomKey(keys),
          value,
          error -> {
            count(error);
            if (isCounted) {
              latencies.recordSince(due);
            }
            window.release();
          });
    }
    sender.flush();
  }

  private static byte[] randomKey(int keys) {
    return ByteBuffer.allocate(Long.BYTES).putLong(ThreadLocalRandom.current().nextInt(keys)).array();
  }

  private void count(Throwable error) {
    if (error == null) {
      acknowledged.increment();
    } else {
      failure = error;
    }
  }
}
