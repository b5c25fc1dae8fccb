// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.FirstSegment;
import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.SegmentWriter;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.SegmentShelf;
import dev.almadia.broker.routing.Cleanup;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.BrokerServiceGrpc;
import dev.almadia.internal.v1.ReadSegmentRequest;
import dev.almadia.internal.v1.ReadSegmentResponse;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.SegmentFiles;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Writes and checks the files of segments. A job returns when its file is synced and on the shelf.
 * Thread of the segments only.
 */
final class SegmentBuilds {
  private static final long CALL_MS = 10_000;

  private final SegmentWork work;
  private final OpenSegments open;
  private final SegmentLimits limits;
  private final SegmentFiles files;

  SegmentBuilds(SegmentWork work, OpenSegments open) {
    this.work = work;
    this.open = open;
    this.limits = work.limits;
    this.files = work.partitions.segments().files();
  }

  /** Makes a segment of a range of the log. */
  CompletableFuture<Segment> roll(
      Partition partition, String name, Roll.Range range, boolean indexesKeys) {
    return roll(partition, name, range, indexesKeys, made -> true);
  }

  /** Makes the leader's segment from the own log. It fails if the result differs. */
  CompletableFuture<Segment> rollLike(Partition partition, Segment wanted) {
    Roll.Range range = Roll.Range.of(wanted.getFirstOffset(), wanted.getEndOffset());
    return roll(partition, wanted.getName(), range, wanted.hasKeys(), wanted::equals);
  }

  /** It goes on with the replica's open segment, if that has the start of the range. */
  private CompletableFuture<Segment> roll(
      Partition partition,
      String name,
      Roll.Range range,
      boolean indexesKeys,
      Predicate<Segment> isRight) {
    OpenReplica replica = open.of(partition);
    Roll begun = replica == null ? null : replica.take(range, indexesKeys);
    boolean freesSpace = indexesKeys || work.isTiered(partition.raftGroupId());
    Roll roll =
        begun != null
            ? begun
            : new Roll(
                work,
                partition,
                range.firstOffset(),
                new NewFile(work, partition, name, "roll", freesSpace),
                indexesKeys);
    CompletableFuture<Segment> kept =
        roll.file.keep(
            roll.finish(name, range).thenApply(made -> checked(isRight.test(made), made)));
    return replica == null
        ? kept
        : kept.whenComplete(Cleanup.of((made, thrown) -> replica.afterRoll(roll, made)));
  }

  /** Keeps the bytes that a job writes, if it succeeds. */
  CompletableFuture<Segment> write(
      Partition partition,
      String name,
      Function<Consumer<ByteSlice>, CompletableFuture<Segment>> job) {
    NewFile file = new NewFile(work, partition, name, "copy", false);
    return file.keep(job.apply(file::write));
  }

  private SegmentWriter writerOf(NewFile file, boolean indexesKeys) {
    SegmentWriter writer = new SegmentWriter(file::write, limits.blockBytes(), indexesKeys);
    writer.addIndexChecksum();
    return writer;
  }

  private static Segment checked(boolean isRight, Segment segment) {
    if (!isRight) {
      throw new StoreException(
          StoreException.Reason.CORRUPT, "segment " + segment.getName() + " has a wrong checksum");
    }
    return segment;
  }

  /**
   * Makes one segment with a key index from adjacent ones.
   *
   * @param stays selects among the records with a key, and among aborted batches, by offset
   * @param expiredBefore markers before this offset are removed
   */
  CompletableFuture<Segment> rewrite(
      Partition partition,
      String name,
      List<Segment> inputs,
      LongPredicate stays,
      long expiredBefore) {
    NewFile file = new NewFile(work, partition, name, "rewrite", true);
    return rewrite(
        partition,
        file,
        new Inputs(name, inputs, true),
        (writer, batch) -> addSurvivors(writer, batch, stays, expiredBefore));
  }

  /** Makes one segment without a key index from adjacent ones, and keeps every batch. */
  CompletableFuture<Segment> join(Partition partition, String name, List<Segment> inputs) {
    NewFile file = new NewFile(work, partition, name, "rewrite", false);
    return rewrite(partition, file, new Inputs(name, inputs, false), SegmentBuilds::addWhole);
  }

  /** Makes a segment of the first one's batches from an offset on. It reads no earlier block. */
  CompletableFuture<Segment> shorten(
      Partition partition, String name, FirstSegment first, long startOffset) {
    Segment whole = first.segment();
    NewFile file = NewFile.shorter(work, partition, name, "rewrite", first.restFileBytes());
    // The trim may have ended inside a batch, which stays whole.
    long readOffset =
        partition.segments().read(whole, reader -> reader.read(startOffset, 0)).stream()
            .limit(1)
            .mapToLong(batch -> StoredBatches.read(batch.bytes()).firstOffset())
            .reduce(startOffset, Math::min);
    var inputs = new Inputs(name, List.of(whole), whole.hasKeys(), startOffset, readOffset);
    return rewrite(partition, file, inputs, SegmentBuilds::addWhole);
  }

  private static void addWhole(SegmentWriter writer, SegmentReader.Batch batch) {
    writer.add(batch.bytes(), batch.isAborted(), OptionalLong.of(batch.highestTimeMs()));
  }

  /**
   * The adjacent segments from which a rewrite makes the one with this name.
   *
   * @param firstOffset where the new range begins
   * @param readOffset no batch before it is read
   */
  private record Inputs(
      String name, List<Segment> segments, boolean indexesKeys, long firstOffset, long readOffset) {
    Inputs(String name, List<Segment> segments, boolean indexesKeys) {
      this(name, segments, indexesKeys, segments.getFirst().getFirstOffset(), 0);
    }

    Segment describe(Segment.Builder written) {
      segments.forEach(segment -> written.addAllLost(LostRanges.from(segment, firstOffset)));
      return written
          .setName(name)
          .setFirstOffset(firstOffset)
          .setEndOffset(segments.getLast().getEndOffset())
          .setFirstAppendMs(segments.getFirst().getFirstAppendMs())
          .setLastAppendMs(segments.getLast().getLastAppendMs())
          .build();
    }
  }

  private CompletableFuture<Segment> rewrite(
      Partition partition,
      NewFile file,
      Inputs inputs,
      BiConsumer<SegmentWriter, SegmentReader.Batch> add) {
    SegmentWriter writer = writerOf(file, inputs.indexesKeys());
    Deque<Segment> left = new ArrayDeque<>(inputs.segments());
    long[] nextOffset = {inputs.readOffset()};
    LongSupplier step =
        () -> {
          if (left.isEmpty()) {
            return 0;
          }
          List<SegmentReader.Batch> batches =
              partition
                  .segments()
                  .readInOrder(
                      left.element(),
                      reader -> reader.readFollowing(nextOffset[0], limits.stepBytes()));
          long bytes = 1;
          for (SegmentReader.Batch batch : batches) {
            add.accept(writer, batch);
            nextOffset[0] = batch.nextOffset();
            bytes += batch.bytes().length();
          }
          if (writer.hasTooManyKeys()) {
            // Only a restored segment can cause this: rolls and joins stay far below the limit.
            throw work.bucket.error("a restored segment has more keys than any broker writes");
          }
          if (batches.isEmpty()) {
            left.remove();
          }
          return bytes;
        };
    return file.keep(
        work.unhurried(partition.raftGroupId(), step)
            .thenApply(ok -> inputs.describe(writer.finish())));
  }

  /** Adds the records of a batch that stay. A batch that loses no record keeps its bytes. */
  private static void addSurvivors(
      SegmentWriter writer, SegmentReader.Batch input, LongPredicate stays, long expiredBefore) {
    ByteSlice bytes = input.bytes();
    StoredBatches.Stored batch = StoredBatches.read(bytes);
    if (input.isAborted() || KafkaBatches.isMarker(batch)) {
      if (input.isAborted()
          ? stays.test(batch.firstOffset())
          : batch.nextOffset() > expiredBefore) {
        writer.add(bytes, input.isAborted());
      }
      return;
    }
    IntStream.Builder kept = IntStream.builder();
    int[] number = {0};
    BatchRecords.forEach(
        batch,
        (offset, timeMs, key, isTombstone) -> {
          if (key == null || stays.test(offset)) {
            kept.add(number[0]);
          }
          number[0]++;
        });
    int[] numbers = kept.build().toArray();
    if (numbers.length == batch.count()) {
      writer.add(bytes, false);
    } else if (numbers.length > 0) {
      writer.add(ByteSlice.of(StoredBatches.write(BatchRecords.keep(batch, numbers))), false);
    }
  }

  /**
   * Copies a segment from another broker. It fails with NOT_FOUND if that has no such file, and
   * with CORRUPT if its bytes are wrong.
   *
   * @param isListed a new segment is not held back by the rate for catching up
   */
  CompletableFuture<Segment> copy(
      Partition partition, Segment segment, int brokerId, boolean isListed) {
    boolean freesSpace = (segment.hasKeys() || work.isTiered(partition.raftGroupId())) && !isListed;
    NewFile file =
        partition.segments().list().isShortenedBy(segment)
            ? NewFile.shorter(work, partition, segment.getName(), "copy", segment.getFileBytes())
            : new NewFile(work, partition, segment.getName(), "copy", freesSpace);
    CRC32C crc = new CRC32C();
    var request =
        ReadSegmentRequest.newBuilder()
            .setGroupId(partition.raftGroupId())
            .setSegment(segment.getName());
    Function<ReadSegmentResponse, CompletableFuture<Boolean>> take =
        response -> {
          ByteSlice piece = ByteSlices.of(response.getPiece());
          if (piece.length() == 0) {
            throw new StoreException(
                StoreException.Reason.NOT_FOUND, "broker " + brokerId + " has no intact copy");
          }
          file.write(piece);
          crc.update(piece.array(), piece.offset(), piece.length());
          return (isListed ? work.copies : work.steps)
              .spend(piece.length())
              .thenApply(ok -> file.bytes() < segment.getFileBytes());
        };
    return file.keep(
        work.repeat(() ->
                work.call(
                        brokerId,
                        BrokerServiceGrpc.getReadSegmentMethod(),
                        request.setPosition(file.bytes()).build(),
                        CALL_MS)
                    .thenCompose(take))
            .thenApply(ok ->
                checked(
                    file.bytes() == segment.getFileBytes()
                        && (int) crc.getValue() == segment.getCrc32C(),
                    segment)));
  }

  /** Copies a segment from the object store, at the rate for catching up. */
  CompletableFuture<Segment> download(Partition partition, Segment segment) {
    NewFile file = new NewFile(work, partition, segment.getName(), "copy", false);
    CRC32C crc = new CRC32C();
    return file.keep(
        work.repeat(() ->
                work.objects
                    .readPiece(partition.raftGroupId(), segment, file.bytes())
                    .thenCompose(piece -> {
                      file.write(ByteSlice.of(piece));
                      crc.update(piece);
                      return work.copies.spend(piece.length);
                    })
                    .thenApply(ok -> file.bytes() < segment.getFileBytes()))
            .thenApply(ok -> checked((int) crc.getValue() == segment.getCrc32C(), segment)));
  }

  /** Reads a file of the shelf whole, notes there whether it is intact, and says so. */
  CompletableFuture<Boolean> check(Partition partition, Segment segment) {
    SegmentShelf shelf = partition.segments().shelf();
    CRC32C crc = new CRC32C();
    int[] position = {0};
    return work.paced(
            () -> {
              int length = Math.min(limits.stepBytes(), segment.getFileBytes() - position[0]);
              crc.update(
                  files.readUncached(
                      partition.raftGroupId(), segment.getName(), position[0], length));
              position[0] += length;
              return length;
            })
        .thenApply(ok -> checked((int) crc.getValue() == segment.getCrc32C(), segment))
        .handle((intact, thrown) -> {
          Throwable cause = thrown == null ? null : work.causeOf(thrown);
          if (cause instanceof StoreException e
              && e.reason() == StoreException.Reason.INACCESSIBLE) {
            throw e;
          }
          if (cause != null) {
            partition.segments().markDamaged(segment.getName(), String.valueOf(cause.getMessage()));
          } else if (shelf.has(segment.getName())) {
            shelf.add(segment.getName(), segment.getFileBytes());
          }
          return cause == null;
        });
  }
}
