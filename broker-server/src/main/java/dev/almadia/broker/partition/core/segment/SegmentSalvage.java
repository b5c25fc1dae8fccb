// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.segment;

import dev.almadia.broker.partition.core.record.LostRanges;
import dev.almadia.broker.partition.core.record.StoredBatches;
import dev.almadia.broker.transport.core.ByteSlice;
import dev.almadia.internal.v1.LostRange;
import dev.almadia.internal.v1.Segment;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a segment anew from damaged copies of its file. The caller reads the parts that it asks
 * for: the index, and then each block. Without an index it searches the file in windows. One
 * thread.
 *
 * <p>The same batches give the same bytes. So if each batch is in some copy, the result has the
 * listed checksum, even if no copy has the indexes.
 */
public final class SegmentSalvage {
  /** The largest window. The largest batch fits into half of it. */
  private static final int WINDOW_BYTES_MAX = 24 << 20;

  private static final int VOTERS = 3;

  /** A range of the file, and its checksum if that is known. */
  public record Part(int position, int length, @Nullable Integer crc32c) {
    /** Whether these bytes are right, so that no other copy is needed. */
    public boolean isIntact(byte[] bytes) {
      return crc32c != null && ByteSlice.of(bytes).crc32c() == crc32c;
    }
  }

  /**
   * What was written.
   *
   * @param segment lists the unreadable offsets among its losses
   * @param isOriginal it has the bytes that the damaged file should have
   */
  public record Result(Segment segment, List<LostRange> unreadable, boolean isOriginal) {}

  private final Segment original;
  private final int blockBytes;
  private final int blocksEnd;
  private final Consumer<ByteSlice> file;
  private final List<LostRange> unreadable = new ArrayList<>();
  private SegmentWriter writer;
  private @Nullable Part wanted;
  private @Nullable SegmentIndex index;

  /** The block that is wanted; -1 for the index. */
  private int block = -1;

  /** The position after the last batch that was found. */
  private int foundEnd;

  public SegmentSalvage(Segment original, int blockBytes, Consumer<ByteSlice> file) {
    int indexPosition = original.getFileBytes() - original.getIndexBytes();
    this.original = original;
    this.blockBytes = blockBytes;
    this.file = file;
    this.blocksEnd = indexPosition - original.getKeys().getKeys() * SegmentIndex.ROW_BYTES;
    this.writer = new SegmentWriter(file, blockBytes, original.hasKeys());
    this.wanted = new Part(indexPosition, original.getIndexBytes(), original.getIndexCrc32C());
  }

  /** The part to read next; null when it can be finished. */
  public @Nullable Part wanted() {
    return wanted;
  }

  /** Takes the wanted part from each copy that exists. Unreadable bytes are zeros. */
  public void take(List<byte[]> copies) {
    Part part = Objects.requireNonNull(wanted);
    List<byte[]> versions = new ArrayList<>(copies);
    if (copies.size() >= VOTERS) {
      versions.add(0, majorityOf(copies));
    }
    byte[] intact = versions.stream().filter(part::isIntact).findFirst().orElse(null);
    if (copies.isEmpty()) {
      wanted = null;
    } else if (block < 0) {
      takeIndex(intact);
    } else if (index == null) {
      takeWindow(part, versions);
    } else {
      takeBlock(index, versions, intact);
    }
  }

  /** Each bit as two of the first three copies have it. */
  private static byte[] majorityOf(List<byte[]> copies) {
    byte[] voted = copies.get(0).clone();
    byte[] second = copies.get(1);
    byte[] third = copies.get(2);
    for (int at = 0; at < voted.length; at++) {
      voted[at] = (byte) ((voted[at] & (second[at] | third[at])) | (second[at] & third[at]));
    }
    return voted;
  }

  private void takeIndex(byte @Nullable [] intact) {
    if (intact == null) {
      block = 0;
      wantWindow(0, blockBytes);
      return;
    }
    index = SegmentIndex.read(original, (position, length) -> intact);
    // After a restore without a manifest, the list does not know of the key index.
    writer = new SegmentWriter(file, blockBytes, original.hasKeys() || index.keys > 0);
    wantNextBlock(index);
  }

  private void wantNextBlock(SegmentIndex rows) {
    block++;
    wanted =
        block == rows.blocks
            ? null
            : new Part(
                rows.position(block),
                rows.position(block + 1) - rows.position(block),
                rows.blockCrc32c(block));
  }

  private void takeBlock(SegmentIndex rows, List<byte[]> versions, byte @Nullable [] intact) {
    int end = rows.position(block + 1);
    if (intact != null) {
      new SegmentReader(original, rows, (position, length) -> intact)
          .blocks(block, block + 1)
          .forEach(this::add);
    } else {
      addAll(
          rows.position(block),
          versions.stream()
              .flatMap(bytes ->
                  DamagedBlocks.search(bytes, rows.nextOffset(block), rows.blockCrc32c(block))
                      .stream()),
          rows.highestTimeMs(block));
      if (foundEnd < end) {
        loseUntil(rows.nextOffset(block), rows.highestTimeMs(block));
      }
    }
    foundEnd = end;
    wantNextBlock(rows);
  }

  /**
   * Takes the batches of a window. Without any, the window doubles, and at last moves on by half.
   */
  private void takeWindow(Part part, List<byte[]> versions) {
    addAll(
        part.position,
        versions.stream()
            .flatMap(bytes -> DamagedBlocks.search(bytes, original.getEndOffset()).stream()),
        original.getHighestTimestampMs());
    if (part.position + part.length == blocksEnd) {
      wanted = null;
    } else if (foundEnd > part.position) {
      wantWindow(foundEnd, part.length);
    } else if (part.length < WINDOW_BYTES_MAX) {
      wantWindow(part.position, Math.min(WINDOW_BYTES_MAX, 2 * part.length));
    } else {
      wantWindow(part.position + part.length / 2, part.length);
    }
  }

  private void wantWindow(int position, int length) {
    wanted =
        position < blocksEnd
            ? new Part(position, Math.min(length, blocksEnd - position), null)
            : null;
  }

  private void addAll(int position, Stream<DamagedBlocks.Found> found, long highestTimeMs) {
    for (DamagedBlocks.Found next :
        found.sorted(Comparator.comparingInt(DamagedBlocks.Found::start)).toList()) {
      long firstOffset = StoredBatches.read(next.batch().bytes()).firstOffset();
      if (position + next.start() >= foundEnd && firstOffset >= writer.endOffset()) {
        if (position + next.start() > foundEnd) {
          loseUntil(firstOffset, highestTimeMs);
        }
        add(next.batch());
        foundEnd = position + next.end();
      }
    }
  }

  /**
   * Adds a batch. It refuses a malformed one, which a restored object can have despite checksums.
   */
  private void add(SegmentReader.Batch batch) {
    if (StoredBatches.read(batch.bytes()).firstOffset() < writer.endOffset()) {
      throw malformed();
    }
    writer.add(batch.bytes(), batch.isAborted());
    if (writer.hasTooManyKeys()) {
      throw malformed();
    }
  }

  private StoreException malformed() {
    return new StoreException(
        StoreException.Reason.CORRUPT, "segment " + original.getName() + " is malformed");
  }

  private void loseUntil(long offset, long highestTimeMs) {
    LostRanges.add(unreadable, LostRanges.of(writer.endOffset(), offset, highestTimeMs));
  }

  /** Writes the indexes. The new segment has the range and the append times of the original. */
  public Result finish(String name) {
    if (foundEnd < (index == null ? blocksEnd : index.position(index.blocks))) {
      loseUntil(original.getEndOffset(), original.getHighestTimestampMs());
    }
    Segment made =
        writer
            .finishLike(original)
            .setName(name)
            .setFirstOffset(original.getFirstOffset())
            .setEndOffset(original.getEndOffset())
            .setFirstAppendMs(original.getFirstAppendMs())
            .setLastAppendMs(original.getLastAppendMs())
            .addAllLost(
                inRange(
                    Stream.concat(original.getLostList().stream(), unreadable.stream()).toList()))
            .build();
    return new Result(
        made,
        inRange(unreadable),
        made.getFileBytes() == original.getFileBytes() && made.getCrc32C() == original.getCrc32C());
  }

  private List<LostRange> inRange(List<LostRange> ranges) {
    return LostRanges.within(ranges, original.getFirstOffset(), original.getEndOffset());
  }
}
