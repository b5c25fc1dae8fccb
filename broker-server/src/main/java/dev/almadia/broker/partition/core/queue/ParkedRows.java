// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.almadia.internal.v1.ParkedBlock;
import dev.almadia.internal.v1.ParkedColumns;
import dev.almadia.internal.v1.RowState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parked or the kept rows of one queue, packed into blocks of a few bytes for each row. The
 * block that was used last is unpacked, so neighbours are cheap. One thread at a time, even for
 * reading.
 */
final class ParkedRows {
  /** The offsets of one block. Checkpoints depend on it. */
  private static final int SPAN = 128;

  /** The heap of a block beside its columns. */
  private static final int BLOCK_BYTES = 160;

  /** By {@link #startOf}. The unpacked block's entry may be out of date. */
  private final NavigableMap<Long, ParkedBlock> blocks = new TreeMap<>();

  private @Nullable QueueRow[] unpacked = new QueueRow[0];
  private long unpackedStart = -1;
  private int unpackedCount;
  private boolean isChanged;

  private int size;
  private long bytes;

  /** The state of all these rows. */
  private final RowState state;

  ParkedRows(RowState state) {
    this.state = state;
  }

  /** The first offset of an offset's block. */
  static long startOf(long offset) {
    return offset - offset % SPAN;
  }

  /** Fills an empty set. */
  void load(Collection<ParkedBlock> all) {
    for (ParkedBlock block : all) {
      blocks.put(startOf(block.getFirstOffset()), block);
      size += block.getCount();
      bytes += bytesOf(block);
    }
    unpackedStart = -1;
  }

  /** The blocks in order. Equal rows give equal blocks. */
  Collection<ParkedBlock> blocks() {
    pack();
    return blocks.values();
  }

  int size() {
    return size;
  }

  long bytes() {
    pack();
    return bytes;
  }

  boolean hasBlock(long start) {
    return start == unpackedStart ? unpackedCount > 0 : blocks.containsKey(start);
  }

  @Nullable QueueRow find(long offset) {
    return size > 0 && hasBlock(startOf(offset)) ? unpack(offset)[(int) (offset % SPAN)] : null;
  }

  void put(QueueRow row) {
    set(row.offset(), row);
  }

  @Nullable QueueRow remove(long offset) {
    QueueRow old = find(offset);
    if (old != null) {
      set(offset, null);
    }
    return old;
  }

  void removeFrom(long offset) {
    for (QueueRow row = firstFrom(offset); row != null; row = firstFrom(row.offset())) {
      set(row.offset(), null);
    }
  }

  private void set(long offset, @Nullable QueueRow row) {
    int position = (int) (offset % SPAN);
    int growth = (row == null ? 0 : 1) - (unpack(offset)[position] == null ? 0 : 1);
    unpacked[position] = row;
    unpackedCount += growth;
    size += growth;
    isChanged = true;
  }

  /** The lowest offset, or else the fallback. */
  long firstOffset(long fallback) {
    pack();
    return blocks.isEmpty() ? fallback : blocks.firstEntry().getValue().getFirstOffset();
  }

  /** The first row from an offset on. */
  @Nullable QueueRow firstFrom(long offset) {
    long start = startOf(offset);
    for (long next = offset; hasBlock(start) && startOf(next) == start; next++) {
      QueueRow row = find(next);
      if (row != null) {
        return row;
      }
    }
    pack();
    var later = blocks.higherEntry(start);
    return later == null ? null : find(later.getValue().getFirstOffset());
  }

  /** The first row of which a delivery has failed. */
  @Nullable QueueRow firstFailed() {
    return blocks().stream()
        .filter(ParkedBlock::getHasFailed)
        .findFirst()
        .flatMap(block -> rowsOf(block).stream().filter(row -> row.deliveries() > 0).findFirst())
        .orElse(null);
  }

  /** A copy of the rows of one block, in order. */
  List<QueueRow> inBlock(long start) {
    List<QueueRow> rows = new ArrayList<>();
    for (QueueRow row : unpack(start)) {
      if (row != null) {
        rows.add(row);
      }
    }
    return rows;
  }

  private @Nullable QueueRow[] unpack(long offset) {
    long start = startOf(offset);
    if (start != unpackedStart) {
      pack();
      ParkedBlock block = blocks.getOrDefault(start, ParkedBlock.getDefaultInstance());
      unpacked = new QueueRow[SPAN];
      unpackedStart = start;
      unpackedCount = block.getCount();
      rowsOf(block).forEach(row -> unpacked[(int) (row.offset() - start)] = row);
    }
    return unpacked;
  }

  private void pack() {
    if (!isChanged) {
      return;
    }
    isChanged = false;
    ParkedBlock next = unpackedCount == 0 ? null : blockOf(inBlock(unpackedStart));
    ParkedBlock old = next == null ? blocks.remove(unpackedStart) : blocks.put(unpackedStart, next);
    bytes += bytesOf(next) - bytesOf(old);
    if (size == 0) {
      unpacked = new QueueRow[0];
      unpackedStart = -1;
    }
  }

  private static long bytesOf(@Nullable ParkedBlock block) {
    return block == null ? 0 : BLOCK_BYTES + block.getColumns().size();
  }

  private static ParkedBlock blockOf(List<QueueRow> rows) {
    boolean hasKeys = rows.stream().anyMatch(row -> row.key() != QueueRow.NO_KEY);
    boolean hasHistory =
        rows.stream().anyMatch(row -> row.deliveries() > 0 || row.lease() > 0 || row.hasExpired());
    ParkedColumns.Builder columns = ParkedColumns.newBuilder();
    long offset = rows.get(0).offset();
    long timeMs = 0;
    long earliestMs = Long.MAX_VALUE;
    for (QueueRow row : rows) {
      columns.addOffsetSteps((int) (row.offset() - offset)).addTimeStepsMs(row.timeMs() - timeMs);
      offset = row.offset();
      timeMs = row.timeMs();
      earliestMs = Math.min(earliestMs, timeMs);
      if (hasKeys) {
        columns.addKeys(row.key());
      }
      if (hasHistory) {
        columns.addDeliveries(row.deliveries()).addLeases(row.lease());
        columns.addHasExpired(row.hasExpired());
      }
    }
    return ParkedBlock.newBuilder()
        .setFirstOffset(rows.get(0).offset())
        .setCount(rows.size())
        .setEarliestMs(earliestMs)
        .setHasKeys(hasKeys)
        .setHasFailed(hasHistory && rows.stream().anyMatch(row -> row.deliveries() > 0))
        .setColumns(columns.build().toByteString())
        .build();
  }

  List<QueueRow> rowsOf(ParkedBlock block) {
    ParkedColumns columns;
    try {
      columns = ParkedColumns.parseFrom(block.getColumns());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(
          "the parked rows from offset " + block.getFirstOffset() + " cannot be parsed", e);
    }
    boolean hasHistory = columns.getDeliveriesCount() > 0;
    QueueRow[] rows = new QueueRow[block.getCount()];
    long offset = block.getFirstOffset();
    long timeMs = 0;
    for (int i = 0; i < rows.length; i++) {
      offset += columns.getOffsetSteps(i);
      timeMs += columns.getTimeStepsMs(i);
      rows[i] =
          new QueueRow(
              offset,
              state,
              hasHistory ? columns.getDeliveries(i) : 0,
              hasHistory ? columns.getLeases(i) : 0,
              timeMs,
              block.getHasKeys() ? columns.getKeys(i) : QueueRow.NO_KEY,
              "",
              hasHistory && columns.getHasExpired(i));
    }
    return Arrays.asList(rows);
  }
}
