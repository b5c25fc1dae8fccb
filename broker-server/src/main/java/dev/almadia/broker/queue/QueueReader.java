// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.partition.core.record.ReadableBatch;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.log.Conversions;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.ReadCursor;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import dev.almadia.v1.LeasedRecord;
import dev.almadia.v1.RecordSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and parses the committed records of a partition. All methods but {@link #readCached} block,
 * so they run in {@link Partition#read}.
 */
final class QueueReader {
  /** The heap that a parsed record takes beside its bytes, and so does each of its headers. */
  private static final int RECORD_BYTES = 200;

  /**
   * All records of a range of offsets.
   *
   * @param bytes the size of the batches that they keep in memory
   */
  record Stretch(long fromOffset, long toOffset, List<LeasedRecord> records, long bytes) {
    boolean covers(long offset) {
      return offset >= fromOffset && offset < toOffset;
    }

    long heapBytes() {
      long headers = records.stream().mapToLong(one -> one.getRecord().getHeadersCount()).sum();
      return bytes + (records.size() + headers + 1) * RECORD_BYTES;
    }

    /** As {@link Leasing.Source#at}, for a covered offset. */
    LeasedRecord at(long offset) {
      if (records.size() == toOffset - fromOffset) {
        return records.get((int) (offset - fromOffset));
      }
      int found =
          Collections.binarySearch(Lists.transform(records, LeasedRecord::getOffset), offset);
      int position = found < 0 ? -found - 1 : found;
      return position < records.size()
          ? records.get(position)
          : LeasedRecord.newBuilder().setOffset(toOffset).build();
    }
  }

  /** A batch can hold millions of empty records, so a read parses only this many. */
  private static final int RECORDS_MAX = 4_096;

  /** A shard's thread parses about so many bytes at most. */
  private static final int CACHED_BYTES_MAX = 32 << 10;

  private final Partition partition;
  private final Conversions conversions;
  private final ReadCursor cursor;

  // Reads of the age run on any thread of the pool.
  private volatile Appended lastAsked = new Appended(-1, 0);

  private record Appended(long offset, long timeMs) {}

  QueueReader(Partition partition, Conversions conversions, ReadCursor cursor) {
    this.partition = partition;
    this.conversions = conversions;
    this.cursor = cursor;
  }

  /**
   * Reads about so many bytes, and at least one batch. Returns null if the offset is trimmed or not
   * readable yet.
   */
  @Nullable Stretch read(GroupView view, long offset, long bytesMax) {
    return read(view, offset, bytesMax, true);
  }

  /** Reads a few small, plain batches from the tail cache; null if it has none at the offset. */
  @Nullable Stretch readCached(GroupView view, long offset) {
    try {
      return read(view, offset, CACHED_BYTES_MAX, false);
    } catch (StoreException e) {
      return null; // The read that follows reports it to the callers.
    }
  }

  private @Nullable Stretch read(GroupView view, long offset, long bytesMax, boolean mayBlock) {
    long endOffset = partition.stableEnd(view);
    if (offset < view.logStartOffset() || offset >= endOffset) {
      return null;
    }
    List<LeasedRecord> records = new ArrayList<>();
    var range =
        new Scan.Range(
            offset, cursor.indexOf(view.groupId(), offset), endOffset, RECORDS_MAX, bytesMax);
    Scan.Sink sink =
        new Scan.Sink() {
          @Override
          public void encode(ReadableBatch batch, Scan running) {
            parse(batch, running, records);
          }

          @Override
          public boolean tellsLoss() {
            return true;
          }
        };
    Scan scan =
        mayBlock ? partition.scan(view, range, sink) : partition.scanCached(view, range, sink);
    if (scan == null) {
      return null;
    }
    cursor.remember(view.groupId(), scan.nextOffset(), scan.nextIndex());
    if (!scan.losses().isEmpty()) {
      LostRange loss = scan.losses().get(0);
      return loss.getFromOffset() > offset
          ? new Stretch(offset, loss.getFromOffset(), List.of(), 0)
          : new Stretch(
              offset, loss.getToOffset(), List.of(Leasing.lostBefore(loss.getToOffset())), 0);
    }
    return new Stretch(
        offset,
        scan.nextOffset(),
        records.subList(records.size() - (int) scan.records(), records.size()),
        scan.bytes());
  }

  /** A scan starts again if its segments change, so only the last records of the list count. */
  private void parse(ReadableBatch batch, Scan scan, List<LeasedRecord> records) {
    if (scan.maybeHide(batch)) {
      return;
    }
    if (!scan.mayBlock()
        && (batch.stored().form() != RecordForm.PLAIN || batch.bytes().size() > CACHED_BYTES_MAX)) {
      scan.stop();
      return;
    }
    StoredBatches.Stored plain = conversions.toPlain(batch.stored());
    StoredBatches.Stored part =
        StoredBatches.slice(plain, scan.nextOffset(), scan.recordsLeft(plain), Long.MAX_VALUE);
    CodedInputStream in = ByteSlices.share(part.records()).newCodedInput();
    in.enableAliasing(true);
    try {
      int number = 0;
      for (var record : RecordSet.parseFrom(in).getRecordsList()) {
        CRC32C crc = new CRC32C();
        update(crc, record.getKey());
        update(crc, record.getValue());
        records.add(
            LeasedRecord.newBuilder()
                .setOffset(part.offsetOf(number++))
                .setAppendTimeMs(part.appendTimeMs())
                .setRecord(record)
                .setCrc32C((int) crc.getValue())
                .build());
      }
    } catch (IOException e) {
      throw new StoreException(
          StoreException.Reason.CORRUPT,
          "the batch at offset " + part.firstOffset() + " cannot be parsed: " + e.getMessage());
    }
    scan.add(ByteSlices.share(plain.records()), part.count());
    scan.advance(part.nextOffset(), 0);
  }

  private static void update(CRC32C crc, ByteString bytes) {
    if (!bytes.isEmpty()) {
      ByteSlice slice = ByteSlices.of(bytes);
      crc.update(slice.array(), slice.offset(), slice.length());
    }
  }

  /**
   * Finds single records, with one read for neighbours. The function returns nothing for an offset
   * without a record.
   */
  LongFunction<Optional<LeasedRecord>> finder(GroupView view) {
    return new LongFunction<>() {
      private @Nullable Stretch last;

      @Override
      public Optional<LeasedRecord> apply(long offset) {
        last = last != null && last.covers(offset) ? last : read(view, offset, 1);
        return Optional.ofNullable(last)
            .map(stretch -> stretch.at(offset))
            .filter(found -> found.getOffset() == offset);
      }
    };
  }

  /**
   * When a readable record was appended. A queue that stands still is asked for the same one again
   * and again.
   */
  long appendTimeMs(GroupView view, long offset) {
    Appended known = lastAsked;
    if (known.offset != offset) {
      try {
        known = new Appended(offset, partition.backlog(view, offset).appendTimeMs());
      } catch (BrokerException e) {
        // The figures of a queue do not wait for the object store. The next call finds it loaded.
        return partition.estimatedBacklog(view, offset).appendTimeMs();
      }
      lastAsked = known;
    }
    return known.timeMs;
  }
}
