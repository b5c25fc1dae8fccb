// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.WriteRound;
import dev.almadia.storage.RocksLogStore;
import dev.almadia.storage.StoreOptions;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Compares synced appends of the log store with a plain file that gets the same bytes and syncs.
 * The two alternate in one process, because shared disks change speed within seconds. The file is
 * pre-written and overwritten, which gives the fastest possible sync. Further parts measure
 * sustained writes (to expose compactions), reads, and startup with many Raft groups.
 *
 * <p>It does not use JMH: a sync is far above its resolution, and the alternation matters. Usage:
 * {@code LogStoreBenchmark [DIRECTORY [PART...]]}, see {@link Part}; the default is all parts.
 */
public final class LogStoreBenchmark {
  /** Short turns: the pace of a shared disk changes within a second. */
  private static final int TURN_ROUNDS = 10;

  private static final int[][] SHAPES = {
    {1 << 10, 1}, {1 << 10, 64}, {16 << 10, 8}, {128 << 10, 1}, {128 << 10, 8}, {1 << 20, 1}
  };

  /** The plain file has this size, and is overwritten from its start when it is full. */
  private static final int PLAIN_BYTES = 64 << 20;

  private static final long GROUP = 1;

  private final Path directory;
  private final StoreOptions options;
  private final Random random = new Random(1);

  /** Payloads of the size used last: making them up would cost more than storing them. */
  private byte[][] payloads = new byte[0][];

  private LogStoreBenchmark(Path directory, StoreOptions options) {
    this.directory = directory;
    this.options = options;
  }

  private enum Part {
    APPENDS,
    SUSTAINED,
    LAYOUTS,
    READS,
    START
  }

  /** Optional directory, on the disk that is to be measured, and parts. */
  public static void main(String[] args) throws IOException {
    Path parent = Path.of(args.length > 0 ? args[0] : "target");
    Files.createDirectories(parent);
    Path directory = Files.createTempDirectory(parent, "log-store-benchmark");
    try {
      LogStoreBenchmark benchmark = new LogStoreBenchmark(directory, StoreOptions.defaults());
      List<Part> parts =
          args.length < 2
              ? List.of(Part.values())
              : Arrays.stream(args)
                  .skip(1)
                  .map(name -> Part.valueOf(name.toUpperCase(Locale.ROOT)))
                  .toList();
      for (Part part : parts) {
        benchmark.run(part);
      }
    } finally {
      delete(directory);
    }
  }

  private void run(Part part) throws IOException {
    switch (part) {
      case APPENDS -> appends();
      case SUSTAINED -> {
        sustained(16);
        sustained(100);
      }
      case LAYOUTS -> layouts();
      case READS -> reads();
      case START -> start();
    }
  }

  private RocksLogStore open(Path storeDirectory) {
    RocksLogStore store = RocksLogStore.open(storeDirectory, options);
    store.allowNewestFormat();
    return store;
  }

  private void appends() throws IOException {
    System.out.println(
        "shape          store MB/s  p50 µs  p99 µs   file MB/s  p50 µs  p99 µs   ratio  of p50");
    for (int[] shape : SHAPES) {
      int payloadBytes = shape[0];
      int count = shape[1];
      long roundBytes = (long) payloadBytes * count;
      int turns = (int) Math.max(20, Math.min(200, (256L << 20) / roundBytes / TURN_ROUNDS));
      long[] storeNanos = new long[turns * TURN_ROUNDS];
      long[] fileNanos = new long[turns * TURN_ROUNDS];
      Path storeDirectory = directory.resolve("store" + payloadBytes + "x" + count);
      Path file = directory.resolve("file" + payloadBytes + "x" + count);
      try (RocksLogStore store = open(storeDirectory);
          FileChannel plain =
              FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
        store.write(create(GROUP));
        fill(plain);
        long next = 1;
        // Turns below 0 warm up.
        for (int turn = -5; turn < turns; turn++) {
          int slot = Math.max(turn, 0) * TURN_ROUNDS;
          for (int round = 0; round < TURN_ROUNDS; round++) {
            storeNanos[slot + round] = append(store, entries(GROUP, next, count, payloadBytes));
            next += count;
          }
          for (int round = 0; round < TURN_ROUNDS; round++) {
            fileNanos[slot + round] =
                append(plain, entries(GROUP, 1, count, payloadBytes), PLAIN_BYTES);
          }
        }
      }
      print(payloadBytes, count, storeNanos, fileNanos);
      delete(storeDirectory);
      Files.delete(file);
    }
  }

  private static long append(RocksLogStore store, List<Entry> entries) {
    WriteRound round =
        new WriteRound(0, List.of(new GroupWrite(GROUP, null, false, null, 0, entries, 0)), true);
    long start = System.nanoTime();
    store.write(round);
    return System.nanoTime() - start;
  }

  private static long append(FileChannel plain, List<Entry> entries, long fileBytes)
      throws IOException {
    int bytes = 0;
    for (Entry entry : entries) {
      bytes += entry.payload().length;
    }
    ByteBuffer buffer = buffer(bytes);
    if (plain.position() + bytes > fileBytes) {
      var _ = plain.position(0);
    }
    long start = System.nanoTime();
    buffer.clear();
    for (Entry entry : entries) {
      buffer.put(entry.payload());
    }
    buffer.flip();
    while (buffer.hasRemaining()) {
      int _ = plain.write(buffer);
    }
    plain.force(false);
    return System.nanoTime() - start;
  }

  private void fill(FileChannel plain) throws IOException {
    byte[] some = new byte[1 << 20];
    random.nextBytes(some);
    for (int written = 0; written < PLAIN_BYTES; written += some.length) {
      int _ = plain.write(ByteBuffer.wrap(some));
    }
    plain.force(true);
    var _ = plain.position(0);
  }

  private static ByteBuffer kept = ByteBuffer.allocateDirect(0);

  private static ByteBuffer buffer(int bytes) {
    if (kept.capacity() < bytes) {
      kept = ByteBuffer.allocateDirect(bytes);
    }
    return kept;
  }

  private static void print(int payloadBytes, int count, long[] store, long[] file) {
    double storeRate = rate(payloadBytes, count, store);
    double fileRate = rate(payloadBytes, count, file);
    System.out.printf(
        "%7d B × %-3d  %9.1f  %6d  %6d  %10.1f  %6d  %6d   %5.2f   %5.2f%n",
        payloadBytes,
        count,
        storeRate,
        quantile(store, 0.5),
        quantile(store, 0.99),
        fileRate,
        quantile(file, 0.5),
        quantile(file, 0.99),
        storeRate / fileRate,
        (double) quantile(file, 0.5) / quantile(store, 0.5));
  }

  private static double rate(int payloadBytes, int count, long[] nanos) {
    double bytes = (double) payloadBytes * count * nanos.length;
    return bytes / (1 << 20) / (Arrays.stream(nanos).sum() / 1e9);
  }

  private static long quantile(long[] nanos, double part) {
    long[] sorted = nanos.clone();
    Arrays.sort(sorted);
    return sorted[(int) (part * (sorted.length - 1))] / 1000;
  }

  /** Synced rounds of eight groups, each with an entry of 128 KiB, until there are 4 GiB. */
  private void sustained(int groups) throws IOException {
    int payloadBytes = 128 << 10;
    int rounds = 4096;
    Path storeDirectory = directory.resolve("sustained" + groups);
    long[] nanos = new long[rounds];
    long[] next = new long[groups];
    Arrays.fill(next, 1);
    try (RocksLogStore store = open(storeDirectory)) {
      for (int group = 0; group < groups; group++) {
        store.write(create(group));
      }
      long cpu = cpuNanos();
      long device = deviceBytes();
      for (int round = 0; round < rounds; round++) {
        List<GroupWrite> writes = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
          int group = (8 * round + i) % groups;
          List<Entry> entry = entries(group, next[group]++, 1, payloadBytes);
          writes.add(new GroupWrite(group, null, false, null, 0, entry, 0));
        }
        long start = System.nanoTime();
        store.write(new WriteRound(0, writes, true));
        nanos[round] = System.nanoTime() - start;
      }
      double megabytes = 8.0 * rounds * payloadBytes / (1 << 20);
      System.out.printf(
          "4 GiB of %d groups: %.0f MB/s, %.1f CPU ms/MB, %.1f bytes to the device per byte, p99 %d µs%n",
          groups,
          rate(payloadBytes, 8, nanos),
          (cpuNanos() - cpu) / 1e6 / megabytes,
          (deviceBytes() - device) / megabytes / (1 << 20),
          quantile(nanos, 0.99));
    }
    delete(storeDirectory);
  }

  /**
   * Payloads in RocksDB, in payload files and in plain files take turns: 16 groups, 128 KiB
   * entries, synced rounds of 1 MiB.
   */
  private void layouts() throws IOException {
    int turns = 2 * Integer.getInteger("gibibytes", 10);
    int turnRounds = 512;
    StoreOptions ofBroker = options.withMemtableBytes(32 << 20);
    Map<String, long[]> costs = new LinkedHashMap<>();
    try (RocksLogStore tables = RocksLogStore.open(directory.resolve("tables"), ofBroker);
        RocksLogStore files = RocksLogStore.open(directory.resolve("files"), ofBroker);
        FileChannel plain =
            FileChannel.open(
                directory.resolve("plain"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileChannel growing =
            FileChannel.open(
                directory.resolve("growing"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE)) {
      files.allowNewestFormat();
      fill(plain);
      for (int group = 0; group < 16; group++) {
        tables.write(create(group));
        files.write(create(group));
      }
      // Long turns, so that a store's background work falls mostly into its own.
      for (int turn = 0; turn < turns; turn++) {
        List<WriteRound> rounds = new ArrayList<>();
        for (int round = turn * turnRounds; round < (turn + 1) * turnRounds; round++) {
          rounds.add(roundOfEight(round));
        }
        measure(costs, "append, in RocksDB", rounds.size(), () -> rounds.forEach(tables::write));
        measure(costs, "append, payload files", rounds.size(), () -> rounds.forEach(files::write));
        List<Entry> some = entries(GROUP, 1, 8, 128 << 10);
        for (int round = 0; round < 2 * rounds.size(); round++) {
          boolean grows = round >= rounds.size();
          measure(
              costs,
              grows ? "append, growing file" : "append, overwritten file",
              1,
              () -> append(grows ? growing : plain, some, grows ? Long.MAX_VALUE : PLAIN_BYTES));
        }
      }
      long last = (long) turns * turnRounds / 2;
      for (int groups : new int[] {1, 1, 1, 16}) {
        evict(directory);
        measure(
            costs,
            "read " + groups + " of 16, in RocksDB",
            groups * last / 8,
            () -> readAll(tables, groups, last));
        measure(
            costs,
            "read " + groups + " of 16, payload files",
            groups * last / 8,
            () -> readAll(files, groups, last));
      }
    }
    costs.forEach((name, sum) ->
        System.out.printf(
            "%-30s %5.0f MB/s  %.2f CPU ms/MB  %.2f bytes to the device per byte%n",
            name, sum[0] * 1e9 / sum[1], sum[2] / 1e6 / sum[0], sum[3] / (double) (sum[0] << 20)));
  }

  private WriteRound roundOfEight(int round) {
    List<GroupWrite> writes = new ArrayList<>();
    for (int group = round % 2; group < 16; group += 2) {
      writes.add(
          new GroupWrite(
              group, null, false, null, 0, entries(group, 1L + round / 2, 1, 128 << 10), 0));
    }
    return new WriteRound(0, writes, true);
  }

  private static void readAll(RocksLogStore store, int groups, long lastIndex) {
    for (long index = 1; index <= lastIndex; index += 8) {
      for (int group = 0; group < groups; group++) {
        var _ = store.read(group, index, index + 7, Long.MAX_VALUE);
      }
    }
  }

  private interface Work {
    void run() throws IOException;
  }

  /** Adds megabytes, time, CPU time and device bytes to a row. */
  private static void measure(Map<String, long[]> costs, String name, long megabytes, Work work)
      throws IOException {
    long[] sum = costs.computeIfAbsent(name, _ -> new long[4]);
    sum[3] -= deviceBytes();
    sum[2] -= cpuNanos();
    sum[1] -= System.nanoTime();
    work.run();
    sum[1] += System.nanoTime();
    sum[2] += cpuNanos();
    sum[3] += deviceBytes();
    sum[0] += megabytes;
  }

  /** Drops the files from the page cache. Java cannot, but GNU dd can. */
  private static void evict(Path tree) throws IOException {
    new ProcessBuilder(
            "find",
            tree.toString(),
            "-type",
            "f",
            "-size",
            "+64k",
            "-exec",
            "dd",
            "if={}",
            "iflag=nocache",
            "count=0",
            "status=none",
            ";")
        .inheritIO()
        .start()
        .onExit()
        .join();
  }

  /**
   * Returns the bytes that this process has written to devices; 0 if the system does not report
   * them.
   */
  private static long deviceBytes() throws IOException {
    Path counters = Path.of("/proc/self/io");
    if (!Files.isReadable(counters)) {
      return 0;
    }
    String name = "write_bytes: ";
    return Files.readAllLines(counters).stream()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.substring(name.length())))
        .sum();
  }

  private void reads() throws IOException {
    System.out.println("read 1 MiB from a random place, 64 groups, 256 MiB");
    for (int payloadBytes : new int[] {1 << 10, 16 << 10, 128 << 10}) {
      Path storeDirectory = directory.resolve("read" + payloadBytes);
      int perGroup = (4 << 20) / payloadBytes;
      try (RocksLogStore store = open(storeDirectory)) {
        fill(store, perGroup, payloadBytes);
        for (int turn = 0; turn < 2; turn++) {
          long bytes = 0;
          long cpu = cpuNanos();
          long start = System.nanoTime();
          for (int i = 0; i < 1000; i++) {
            long from = 1L + random.nextInt(perGroup - perGroup / 4);
            for (Entry entry : store.read(1L + random.nextInt(64), from, perGroup, 1 << 20)) {
              bytes += entry.payload().length;
            }
          }
          double megabytes = bytes / (double) (1 << 20);
          System.out.printf(
              "  %7d B  %6.0f MB/s  %.2f CPU ms/MB%s%n",
              payloadBytes,
              megabytes / ((System.nanoTime() - start) / 1e9),
              (cpuNanos() - cpu) / 1e6 / megabytes,
              turn == 0 ? " (first turn)" : "");
        }
      }
      delete(storeDirectory);
    }
  }

  private void fill(RocksLogStore store, int perGroup, int payloadBytes) {
    for (long group = 1; group <= 64; group++) {
      store.write(create(group));
    }
    int step = Math.max(1, (16 << 10) / payloadBytes);
    for (int from = 1; from <= perGroup; from += step) {
      List<GroupWrite> writes = new ArrayList<>();
      for (long group = 1; group <= 64; group++) {
        List<Entry> entries =
            entries(group, from, Math.min(step, perGroup - from + 1), payloadBytes);
        writes.add(new GroupWrite(group, null, false, null, 0, entries, 0));
      }
      store.write(new WriteRound(0, writes, false));
    }
  }

  private void start() throws IOException {
    Path storeDirectory = directory.resolve("start");
    try (RocksLogStore store = open(storeDirectory)) {
      for (long group = 1; group <= 500; group++) {
        store.write(create(group));
        List<Entry> entries = entries(group, 1, 1000, 200);
        store.write(
            new WriteRound(
                0, List.of(new GroupWrite(group, null, false, null, 0, entries, 995)), false));
      }
    }
    for (int turn = 0; turn < 3; turn++) {
      long start = System.nanoTime();
      try (RocksLogStore store = open(storeDirectory)) {
        long opened = System.nanoTime();
        int groups = store.restore().size();
        System.out.printf(
            "start with %d groups of 1,000 entries: open %d ms, restore %d ms%n",
            groups, (opened - start) / 1_000_000, (System.nanoTime() - opened) / 1_000_000);
      }
    }
  }

  private static WriteRound create(long group) {
    return new WriteRound(
        0,
        List.of(
            new GroupWrite(
                group,
                new NewReplica(1, GroupConfig.ofVoters(List.of(1, 2, 3))),
                false,
                new HardState(1, 1),
                0,
                List.of(),
                0)),
        true);
  }

  private List<Entry> entries(long group, long from, int count, int payloadBytes) {
    if (payloads.length == 0 || payloads[0].length != payloadBytes) {
      payloads = new byte[64][payloadBytes];
      Arrays.stream(payloads).forEach(random::nextBytes);
    }
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] payload = payloads[(int) ((from + i) % payloads.length)];
      entries.add(
          Entry.seal(
              group,
              new EntryId(1, from + i),
              new EntryDraft(EntryKind.DATA, from + i, from + i, payload)));
    }
    return entries;
  }

  private static long cpuNanos() {
    return ManagementFactory.getOperatingSystemMXBean()
            instanceof com.sun.management.OperatingSystemMXBean system
        ? system.getProcessCpuTime()
        : 0;
  }

  private static void delete(Path tree) throws IOException {
    try (Stream<Path> all = Files.walk(tree)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
