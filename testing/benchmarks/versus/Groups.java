// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Consumer groups with one member each, which read what a {@link Pacer} writes meanwhile. */
final class Groups {
  static final Duration POLL = Duration.ofMillis(100);

  /** A member of a new group, which starts at the log's end. */
  interface Member extends AutoCloseable {
    /** Waits for its partitions and positions. */
    void join();

    List<byte[]> poll();

    @Override
    void close();
  }

  private Groups() {}

  /**
   * Prints "ready" when all have joined, and then the latencies from producer to consumer.
   *
   * @param args topic, records, how many of them do not count, and groups
   */
  static void run(String[] args, Function<String, Member> members) throws Exception {
    Latencies latencies = new Latencies();
    List<CompletableFuture<Void>> reads = new ArrayList<>();
    for (int group = 0; group < Integer.parseInt(args[3]); group++) {
      Member member = members.apply("group-" + UUID.randomUUID());
      member.join();
      Runnable read = () -> read(member, Long.parseLong(args[1]), Long.parseLong(args[2]), latencies);
      reads.add(CompletableFuture.runAsync(read, task -> new Thread(task).start()));
    }
    System.out.println("ready");
    for (var read : reads) {
      read.get(5, TimeUnit.MINUTES);
    }
    latencies.print();
  }

  private static void read(Member member, long records, long uncounted, Latencies latencies) {
    try (member) {
      for (long count = 0; count < records; ) {
        for (byte[] value : member.poll()) {
          if (++count > uncounted) {
            latencies.recordSince(ByteBuffer.wrap(value).getLong());
          }
        }
      }
    }
  }
}
