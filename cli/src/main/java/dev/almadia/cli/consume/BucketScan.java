// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.broker.partition.core.record.KafkaBatches;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentIndex;
import dev.almadia.broker.partition.core.segment.SegmentReader;
import dev.almadia.broker.partition.core.segment.TieringRules;
import dev.almadia.broker.partition.tier.SavedPartition;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.cli.common.CliException;
import dev.almadia.cli.common.ExitCode;
import dev.almadia.client.ReadRecord;
import dev.almadia.codec.CodecException;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.Position;
import dev.almadia.v1.Record;
import dev.almadia.v1.RecordSet;
import dev.almadia.v1.RestoreGap;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads one partition from the object store. It passes over what is lost, and notes that. */
final class BucketScan {
  private static final long READ_BYTES = 8 << 20;

  private final ObjectStore store;
  private final SavedPartition saved;
  private final List<Segment> segments;
  private final int partition;
  private final long startOffset;
  private final long endOffset;
  private final long fromOffset;
  private final long toOffset;
  private final List<RestoreGap> damage = new ArrayList<>();

  /** Whether the reader wants all that the partition has after its first offset. */
  private boolean wantsAll;

  private long offset;

  BucketScan(ObjectStore store, SavedPartition saved, int partition, OffsetRange range) {
    this.store = store;
    this.saved = saved;
    this.segments = saved.manifest().list().uploadedPart().segments();
    this.partition = partition;
    this.startOffset = saved.manifest().list().state().getStartOffset();
    this.endOffset = TieringRules.restoredEnd(saved.manifest().list());
    this.toOffset =
        range.to() == null || range.to().isTime()
            ? endOffset
            : Math.min(endOffset, resolve(range.to()));
    this.wantsAll = toOffset == endOffset;
    this.offset = resolve(range.from());
    // A rebuilt list can start behind records that are lost.
    this.fromOffset = offset <= startOffset ? range.from().position().getOffset() : offset;
  }

  private long resolve(OffsetRange.Point point) {
    if (point.countsRecords()) {
      return new RecordCounter(this::scanOffsets, startOffset, endOffset).offsetOf(point);
    }
    Position position = point.position();
    long found =
        position.hasOffset()
            ? position.getOffset()
            : position.hasTimestampMs()
                ? offsetOfTime(position.getTimestampMs())
                : position.hasLatest() ? endOffset : startOffset;
    return Math.max(startOffset, found);
  }

  /** It reports no damage: the scan that prints the records does. */
  private void scanOffsets(long from, long to, LongPredicate each) {
    OffsetRange range = new OffsetRange(OffsetRange.at(from), OffsetRange.at(to));
    var _ =
        new BucketScan(store, saved, partition, range)
            .run(read -> each.test(read.offset()), () -> true);
  }

  /** A segment that cannot be read may have the time, so the scan begins there. */
  private long offsetOfTime(long timeMs) {
    for (Segment segment : segments) {
      long found;
      try {
        found =
            segment.getHighestTimestampMs() < timeMs
                ? -1
                : open(segment).offsetOfTime(timeMs, startOffset);
      } catch (StoreException | ObjectStoreException e) {
        rethrowUnlessLoss(e);
        found = segment.getFirstOffset();
      }
      if (found >= 0) {
        return found;
      }
    }
    return endOffset;
  }

  private String keyOf(Segment segment) {
    return saved.manifest().keys().objectOf(saved.manifest().raftGroupId(), segment);
  }

  private SegmentReader open(Segment segment) {
    String key = keyOf(segment);
    SegmentReader.Source object = (position, length) -> store.get(key, position, length);
    return new SegmentReader(segment, SegmentIndex.read(segment, object), object);
  }

  private static void rethrowUnlessLoss(RuntimeException failure) {
    if (failure instanceof StoreException e && e.reason() == StoreException.Reason.NEWER_VERSION) {
      throw new CliException(
          ExitCode.FAILED,
          "object storage has " + e.getMessage() + "; use a newer version of almadia");
    }
    if (failure instanceof ObjectStoreException e
        && e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
      throw e;
    }
  }

  /** Goes on while both functions return true. Returns the gaps in the range that it has passed. */
  List<RestoreGap> run(Predicate<ReadRecord> take, BooleanSupplier flush) {
    for (Segment segment : segments) {
      if (offset >= Math.min(toOffset, segment.getEndOffset())) {
        continue;
      }
      if (!saved.lost().contains(segment.getName()) && !scan(segment, take, flush)) {
        wantsAll = false;
        break;
      }
      offset = Math.min(toOffset, segment.getEndOffset());
    }
    Stream<RestoreGap> givenUp =
        saved.manifest().list().uploadedPart().losses().stream()
            .map(loss ->
                SavedPartition.gap(
                    loss.getFromOffset(),
                    loss.getToOffset(),
                    "they were damaged, and an operator gave them up"));
    return Stream.concat(
            Stream.concat(saved.gaps().stream(), givenUp).filter(this::wasPassed), damage.stream())
        .toList();
  }

  private boolean wasPassed(RestoreGap gap) {
    return (wantsAll || gap.getFromOffset() < Math.max(1, offset))
        && (gap.getToOffset() == 0 || gap.getToOffset() > fromOffset);
  }

  private boolean scan(Segment segment, Predicate<ReadRecord> take, BooleanSupplier flush) {
    try {
      return scan(open(segment), take, flush);
    } catch (StoreException | ObjectStoreException e) {
      rethrowUnlessLoss(e);
      skip(segment, segment.getEndOffset(), e);
      return true;
    }
  }

  private boolean scan(SegmentReader reader, Predicate<ReadRecord> take, BooleanSupplier flush) {
    // After a failed read it takes single blocks, until it has passed the damaged one.
    long readBytes = READ_BYTES;
    while (offset < toOffset && reader.hasRecordsFrom(offset)) {
      try {
        List<SegmentReader.Batch> batches = reader.read(offset, readBytes);
        for (SegmentReader.Batch batch : batches) {
          if (!batch.isAborted() && !recordsOf(StoredBatches.read(batch.bytes())).allMatch(take)) {
            // It has passed a hole that begins here.
            offset++;
            return false;
          }
          offset = batch.nextOffset();
        }
        if (batches.isEmpty()) {
          break;
        }
      } catch (StoreException e) {
        rethrowUnlessLoss(e);
        if (readBytes == 0) {
          skip(reader.segment(), reader.blockEnd(offset), e);
        }
        readBytes = readBytes == 0 ? READ_BYTES : 0;
      }
      if (!flush.getAsBoolean()) {
        return false;
      }
    }
    return true;
  }

  private void skip(Segment segment, long nextOffset, RuntimeException cause) {
    RuntimeException loss =
        cause instanceof ObjectStoreException
            ? cause
            : ObjectStoreException.damaged(keyOf(segment), String.valueOf(cause.getMessage()));
    damage.add(SavedPartition.gap(offset, nextOffset, String.valueOf(loss.getMessage())));
    offset = nextOffset;
  }

  private Stream<ReadRecord> recordsOf(StoredBatches.Stored batch) {
    try {
      List<Record> records =
          KafkaBatches.isMarker(batch)
              ? List.of()
              : RecordSet.parseFrom(ByteSlices.share(batch.plain().records())).getRecordsList();
      return IntStream.range(0, records.size())
          .mapToObj(i ->
              new ReadRecord(partition, batch.offsetOf(i), batch.appendTimeMs(), records.get(i)))
          .filter(read -> read.offset() >= offset && read.offset() < toOffset);
    } catch (InvalidProtocolBufferException | CodecException e) {
      throw new StoreException(
          StoreException.Reason.CORRUPT,
          "the batch at offset " + batch.firstOffset() + " cannot be decoded");
    }
  }
}
