// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.almadia.broker.partition.core.record.RecordSetScanner;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.EntryDraft;
import dev.almadia.raft.core.EntryId;
import dev.almadia.raft.core.EntryKind;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures a broker's work on a 128 KiB batch between socket and log: checksum, record scan, stored
 * form, sealed entry and fetch response.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class RecordBenchmark {
  private static final int BATCH_BYTES = 128 << 10;
  private static final EntryId PLACE = new EntryId(7, 1_000_000);

  /** Bytes of a value. */
  @Param({"100", "1024"})
  public int recordBytes;

  private ByteSlice set = ByteSlice.EMPTY;
  private int count;
  private byte[] payload = {};

  @Setup
  public void make() {
    set = Samples.records(recordBytes, BATCH_BYTES);
    count = Samples.countOf(set);
    payload = StoredBatches.write(Samples.stored(set, count));
  }

  @Benchmark
  public int checksum() {
    return set.crc32c();
  }

  /** The proof that every parser takes them. */
  @Benchmark
  public RecordSetScanner.Scan scan() {
    return RecordSetScanner.scan(set);
  }

  /** The stored form, with a copy of the records. */
  @Benchmark
  public byte[] store() {
    return StoredBatches.write(Samples.stored(set, count));
  }

  /** The entry's checksum over all of it. */
  @Benchmark
  public Entry seal() {
    return Entry.seal(1, PLACE, new EntryDraft(EntryKind.DATA, 1_000_100, 0, payload));
  }

  /** A fetch sends a whole batch as it is stored. */
  @Benchmark
  public ByteString fetchWhole() {
    StoredBatches.Stored stored = StoredBatches.read(payload);
    return UnsafeByteOperations.unsafeWrap(
        payload, 0, StoredBatches.publicBytes(ByteSlice.of(payload), stored));
  }

  /** A fetch that starts inside a batch must slice it. */
  @Benchmark
  public byte[] fetchHalf() {
    StoredBatches.Stored stored = StoredBatches.read(payload);
    long from = stored.firstOffset() + stored.count() / 2;
    return StoredBatches.write(StoredBatches.slice(stored, from, Long.MAX_VALUE, Long.MAX_VALUE));
  }
}
