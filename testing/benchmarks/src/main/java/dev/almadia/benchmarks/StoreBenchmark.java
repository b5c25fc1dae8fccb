// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.HardState;
import dev.almadia.raft.core.config.GroupConfig;
import dev.almadia.raft.store.GroupWrite;
import dev.almadia.raft.store.NewReplica;
import dev.almadia.raft.store.WriteRound;
import dev.almadia.storage.RocksLogStore;
import dev.almadia.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The log store without its disk: a round of 16 entries of 1 KiB, of one group or of 16, written
 * but not synced (for syncs see {@link LogStoreBenchmark}); the search for an offset; a read of 1
 * MiB.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class StoreBenchmark {
  private static final int ROUND_ENTRIES = 16;
  private static final byte[] PAYLOAD = Samples.payload(1 << 10);
  private static final int READ_GROUP = 1_000;
  private static final int READ_ENTRIES = 100_000;
  private static final int READ_BYTES = 1 << 20;

  /** Groups in a round. */
  @Param({"1", "16"})
  public int groups;

  private final SplittableRandom random = new SplittableRandom(42);
  private @Nullable Path directory;
  private @Nullable RocksLogStore store;
  private long next;

  /** Makes the store, with a group of 100,000 entries to read from. */
  @Setup(Level.Trial)
  public void open() throws IOException {
    Files.createDirectories(Path.of("target"));
    directory = Files.createTempDirectory(Path.of("target"), "store-benchmark");
    store = RocksLogStore.open(directory, StoreOptions.defaults());
    next = 1;
    for (int group = 1; group <= groups; group++) {
      create(group);
    }
    create(READ_GROUP);
    for (int from = 1; from < READ_ENTRIES; from += 1_000) {
      write(List.of(write(READ_GROUP, Samples.entries(READ_GROUP, from, 1_000, PAYLOAD))));
    }
  }

  @TearDown(Level.Trial)
  public void close() throws IOException {
    opened().close();
    if (directory != null) {
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private RocksLogStore opened() {
    if (store == null) {
      throw new IllegalStateException("not open");
    }
    return store;
  }

  private void create(long group) {
    NewReplica replica = new NewReplica(1, GroupConfig.ofVoters(List.of(1, 2, 3)));
    write(List.of(new GroupWrite(group, replica, false, new HardState(1, 1), 0, List.of(), 0)));
  }

  private static GroupWrite write(long group, List<Entry> entries) {
    return new GroupWrite(group, null, false, null, 0, entries, 0);
  }

  private void write(List<GroupWrite> writes) {
    opened().write(new WriteRound(0, writes, false));
  }

  /** One round: entries sealed, written to the journal and to memory tables. */
  @Benchmark
  public long round() {
    int perGroup = ROUND_ENTRIES / groups;
    List<GroupWrite> writes = new ArrayList<>(groups);
    for (int group = 1; group <= groups; group++) {
      writes.add(write(group, Samples.entries(group, next, perGroup, PAYLOAD)));
    }
    write(writes);
    next += perGroup;
    return next;
  }

  /** Where a reader begins that names an offset. */
  @Benchmark
  public long indexOfOffset() {
    return opened().indexOfOffset(READ_GROUP, random.nextInt(READ_ENTRIES - 1));
  }

  /** About 1,000 entries from a random place. */
  @Benchmark
  public List<Entry> read() {
    long from = 1L + random.nextInt(READ_ENTRIES - 2_000);
    return opened().read(READ_GROUP, from, READ_ENTRIES, READ_BYTES);
  }
}
