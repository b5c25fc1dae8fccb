// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.segment;

import dev.almadia.broker.partition.core.record.BatchRecords;
import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.RecordForm;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.partition.core.segment.SegmentWriter;
import dev.almadia.broker.partition.log.OpenBlocks;
import dev.almadia.broker.partition.log.Partition;
import dev.almadia.broker.partition.log.Scan;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.broker.transport.grpc.ByteSlices;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.shard.GroupView;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Copies a log's batches from an offset on into a new file. While it has no end yet, it is an open
 * segment. Thread of the segments only.
 */
final class Roll {
  /**
   * The range of a roll.
   *
   * @param endOffset it ends there at the latest
   * @param bytesMax or when it is this large or full
   * @param oldMs or where its records become younger than this, so that the old ones can be
   *     compacted
   */
  record Range(long firstOffset, long endOffset, long bytesMax, long oldMs) {
    static Range of(long firstOffset, long endOffset) {
      return new Range(firstOffset, endOffset, Long.MAX_VALUE, Long.MAX_VALUE);
    }
  }

  /** What a scan knows of a batch beside its bytes. */
  private record Scanned(boolean isAborted, OptionalLong highestTimeMs) {}

  final long firstOffset;
  final NewFile file;
  private final SegmentWork work;
  private final Partition partition;
  private final SegmentWriter writer;
  private final List<LostRange> losses = new ArrayList<>();
  private long nextOffset;
  private long nextIndex;
  private boolean hasOld;

  /** The header of the last entry that a scan has passed on; null if there was none. */
  private @Nullable EntryHeader lastHeader;

  private boolean isOver;

  Roll(SegmentWork work, Partition partition, long firstOffset, NewFile file, boolean indexesKeys) {
    this.work = work;
    this.partition = partition;
    this.firstOffset = firstOffset;
    this.file = file;
    this.writer =
        new SegmentWriter(file::write, work.limits.blockBytes(), indexesKeys, work.rollBuffer);
    this.nextOffset = firstOffset;
  }

  long nextOffset() {
    return nextOffset;
  }

  /** An entry at or shortly before the one with the next offset; 0 if none is known. */
  long nextIndex() {
    return nextIndex;
  }

  /** Spares the search for the first entry of a roll that follows another. */
  void follow(Roll previous) {
    nextIndex = previous.nextOffset <= firstOffset ? previous.nextIndex : 0;
  }

  boolean isFull() {
    return isOver;
  }

  boolean hasLosses() {
    return !losses.isEmpty();
  }

  /** The size so far, as retention counts it. */
  long bytes() {
    return writer.bytes();
  }

  /** The blocks that can be read; null before the first has ended. */
  OpenBlocks.@Nullable Part blocks() {
    long endOffset = writer.blocksEnd();
    return endOffset == 0
        ? null
        : new OpenBlocks.Part(
            Segment.newBuilder().setFirstOffset(firstOffset).setEndOffset(endOffset).build(),
            writer.blocksIndex(),
            file.output());
  }

  /** Removes the batches that end after an offset. Returns false if they are too many. */
  boolean cut(long endOffset) {
    if (writer.endOffset() <= endOffset) {
      return true;
    }
    int position = writer.rewind(endOffset);
    if (position < 0) {
      return false;
    }
    file.truncate(position);
    nextOffset = Math.max(firstOffset, writer.endOffset());
    nextIndex = 0;
    isOver = false;
    return true;
  }

  /** Reads the rest of a range from the log, and ends the segment. */
  CompletableFuture<Segment> finish(String name, Range range) {
    return work.paced(() -> step(range))
        .thenApply(ok -> {
          writer.addIndexChecksum();
          return withLosses(writer.finish().setName(name).setFirstOffset(firstOffset));
        });
  }

  /**
   * Adds the lost ranges to the segment. A loss at the end of the range extends the segment, or no
   * roll would ever get past it.
   */
  private Segment withLosses(Segment.Builder segment) {
    if (!losses.isEmpty() && !isOver) {
      segment.setEndOffset(
          Math.max(writer.endOffset(), losses.get(losses.size() - 1).getToOffset()));
    }
    if (!losses.isEmpty() && writer.records() == 0) {
      long appendTimeMs = partition.batches().loggedAt(firstOffset).appendTimeMs();
      segment.setFirstAppendMs(appendTimeMs).setLastAppendMs(appendTimeMs);
    }
    return segment.addAllLost(LostRanges.within(losses, 0, segment.getEndOffset())).build();
  }

  private long step(Range range) {
    if (isOver || nextOffset >= range.endOffset()) {
      return 0;
    }
    GroupView view = partition.view();
    if (view == null
        || partition.stableEnd(view) < range.endOffset()
        || partition.segments().list().endOffset() > nextOffset) {
      throw new StoreException(StoreException.Reason.NOT_FOUND, "the log does not have the range");
    }
    return append(view, range, true);
  }

  /**
   * Adds the next batches of a range, and returns about their size.
   *
   * @param mayRead otherwise it takes only what is in memory, and returns 0 if that is nothing
   */
  long append(GroupView view, Range range, boolean mayRead) {
    var page =
        new Scan.Range(
            nextOffset, nextIndex, range.endOffset(), Long.MAX_VALUE, work.limits.stepBytes());
    List<Scanned> scanned = new ArrayList<>();
    Scan.Sink sink =
        (batch, at) -> {
          scanned.add(new Scanned(at.isAborted(), highestTimeMs(batch.stored(), at.header())));
          Scan.UNCHANGED.encode(batch, at);
        };
    Scan scan =
        mayRead ? partition.scan(view, page, sink) : partition.scanApplied(view, page, sink);
    if (scan == null) {
      return 0;
    }
    try {
      for (int i = 0; i < scan.batches().size(); i++) {
        add(ByteSlices.of(scan.batches().get(i)), scanned.get(i), range);
      }
      writer.flush();
    } finally {
      work.rollBuffer.clear();
    }
    losses.addAll(scan.losses());
    nextOffset = isOver ? writer.endOffset() : scan.nextOffset();
    nextIndex = isOver ? nextIndex : scan.nextIndex();
    return Math.max(1, scan.bytes());
  }

  /** Empty unless the headers prove it. That spares reading the records, and inflating them. */
  private OptionalLong highestTimeMs(StoredBatches.Stored batch, @Nullable EntryHeader header) {
    EntryHeader before = lastHeader;
    lastHeader = header;
    if (header == null) {
      return OptionalLong.empty();
    }
    return before == null || batch.form() == RecordForm.KAFKA
        ? BatchRecords.highestTimeMs(batch, header.maxTimestampMs())
        : BatchRecords.highestTimeMs(batch, before, header);
  }

  private void add(ByteSlice batch, Scanned scanned, Range range) {
    boolean isOld =
        range.oldMs() == Long.MAX_VALUE
            || StoredBatches.read(batch).appendTimeMs() <= range.oldMs();
    isOver |= hasOld && !isOld;
    if (!isOver) {
      writer.add(batch, scanned.isAborted(), scanned.highestTimeMs());
      hasOld |= isOld;
      isOver =
          writer.bytes() >= range.bytesMax()
              || work.limits.isFull(writer.bytes(), writer.records());
    }
  }
}
