// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.Segment;
import dev.almadia.storage.SegmentFiles;
import dev.almadia.v1.ErrorReason;
import io.micrometer.core.instrument.Counter;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The file of a segment while it is written. It never takes the disk's last bytes. Thread of the
 * segments only.
 */
final class NewFile {
  private final SegmentWork work;
  private final Partition partition;
  private final String name;
  private final LongSupplier roomBytes;
  private final Counter written;
  private SegmentFiles.@Nullable Output output;
  private long bytes;

  /** The file has this name until it is kept. The job is a label of the metric. */
  NewFile(SegmentWork work, Partition partition, String name, String job, boolean freesSpace) {
    this(work, partition, name, job, () -> work.room(freesSpace));
  }

  private NewFile(
      SegmentWork work, Partition partition, String name, String job, LongSupplier roomBytes) {
    this.work = work;
    this.partition = partition;
    this.name = name;
    this.roomBytes = roomBytes;
    this.written = Metric.SEGMENT_WRITTEN_BYTES.counter(work.broker.meters(), job);
  }

  /**
   * A file of about this size, which replaces a larger one. It may use the reserve, but must leave
   * as much free as it takes.
   */
  static NewFile shorter(
      SegmentWork work, Partition partition, String name, String job, long fileBytes) {
    LongSupplier roomBytes = () -> work.allowance.freeBytes().getAsLong() - fileBytes;
    NewFile file = new NewFile(work, partition, name, job, roomBytes);
    file.checkRoom(fileBytes);
    return file;
  }

  long bytes() {
    return bytes;
  }

  /** The file, which exists from the first write on. */
  SegmentFiles.Output output() {
    return Objects.requireNonNull(output);
  }

  private void checkRoom(long moreBytes) {
    if (roomBytes.getAsLong() < moreBytes) {
      throw new BrokerException(
          BrokerError.of(
              ErrorReason.ERROR_REASON_DISK_FULL,
              "The disk of broker " + work.broker.brokerId() + " has no room for a segment",
              "broker_id",
              work.broker.brokerId(),
              "free_bytes",
              work.allowance.freeBytes().getAsLong()));
    }
  }

  void write(ByteSlice more) {
    checkRoom(more.length());
    if (output == null) {
      output = work.partitions.segments().files().create(partition.raftGroupId(), name);
    }
    output.write(more.array(), more.offset(), more.length());
    bytes += more.length();
    work.writtenBytes += more.length();
    written.increment(more.length());
  }

  void truncate(long size) {
    output().truncate(size);
    bytes = size;
  }

  /** Keeps the file under its segment's name if its job succeeds, and discards it otherwise. */
  CompletableFuture<Segment> keep(CompletableFuture<Segment> job) {
    return job.thenApply(
            segment -> {
              output().rename(segment.getName());
              output().finish();
              partition.segments().shelf().add(segment.getName(), bytes);
              return segment;
            })
        .whenComplete(Cleanup.of((segment, thrown) -> close()));
  }

  /** Discards the file, unless it was kept. */
  void close() {
    if (output != null) {
      output.close();
    }
  }
}
