// SPDX-License-Identifier: Apache-2.0
package dev.almadia.benchmarks;

import com.google.protobuf.ByteString;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.partition.core.record.BatchChecks;
import dev.almadia.broker.partition.core.record.CompressedSet;
import dev.almadia.broker.partition.core.record.ProducedBatch;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.OpaqueRecordBatch;
import dev.almadia.v1.Codec;
import dev.almadia.v1.TopicConfig;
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

/** Compressed batches: 128 KiB of records of 1 KiB that shrink to about half. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(1)
public class CodecBenchmark {
  @Param({"CODEC_LZ4", "CODEC_ZSTD", "CODEC_GZIP"})
  public Codec codec = Codec.CODEC_LZ4;

  private final TopicConfig config = TopicConfig.newBuilder().setMaxBatchBytes(3 << 20).build();
  private ByteSlice plain = ByteSlice.EMPTY;
  private ByteSlice compressed = ByteSlice.EMPTY;
  private OpaqueRecordBatch batch = OpaqueRecordBatch.getDefaultInstance();
  private int count;

  /** Makes the batch, and tries whether it is taken. */
  @Setup
  public void make() {
    plain = Samples.records(1 << 10, 128 << 10);
    count = Samples.countOf(plain);
    compressed = CompressedSet.compress(codec, plain, count);
    batch =
        OpaqueRecordBatch.newBuilder()
            .setCompressed(ByteString.copyFrom(compressed.array()))
            .setRecordCount(count)
            .setCrc32C(CompressedSet.readChecked(compressed).data().crc32c())
            .build();
    if (!(check() instanceof Decision.Accepted)) {
      throw new IllegalStateException("the batch is refused: " + check());
    }
  }

  /** A client compresses each batch like this. */
  @Benchmark
  public ByteSlice compress() {
    return CompressedSet.compress(codec, plain, count);
  }

  /** A broker inflates each incoming batch once, piece by piece, and scans it. */
  @Benchmark
  public Decision<ProducedBatch> check() {
    return BatchChecks.check(batch, compressed, "load", config);
  }

  /** A broker inflates a batch for a reader that does not accept its codec. */
  @Benchmark
  public ByteSlice inflate() throws CodecException {
    return CompressedSet.readChecked(compressed).inflate();
  }
}
