// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The rows of rounds that the journal has, and RocksDB not yet: they are deferred, or the disk has
 * no space. They override RocksDB's rows. The log writer adds; any thread reads.
 *
 * <p>A reader takes the backlog before it looks into RocksDB, and keeps it for the whole read. A
 * round that removes rows goes into a {@link #copy}, so no reader sees a part of it. If RocksDB
 * takes that round, a new backlog begins.
 */
final class Backlog {
  /** What a row costs in memory besides its key and value. */
  private static final int ROW_COST_BYTES = 96;

  /** The value that stands for a deleted row. No real row is empty. */
  private static final byte[] DELETED = {};

  // The keys begin with the number of the family.
  private final NavigableMap<byte[], byte[]> rows = sorted();
  private final NavigableMap<byte[], byte[]> deletedRanges = sorted();

  private final Map<Long, JournalPlace> discards = new ConcurrentHashMap<>();
  private long bytes;

  /**
   * Rounds that follow all of {@link #rows}. Only a reader sorts them in, because most are never
   * read from here.
   */
  private final Queue<ByteBuffer> unsorted = new ConcurrentLinkedQueue<>();

  private static NavigableMap<byte[], byte[]> sorted() {
    return new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
  }

  private static byte[] keyOf(int family, ByteBuffer key) {
    return ByteBuffer.allocate(1 + key.remaining()).put((byte) family).put(key.duplicate()).array();
  }

  /** Adds the record of a round that only puts rows. */
  void addPuts(ByteBuffer record) {
    bytes += record.remaining();
    unsorted.add(ByteBuffer.wrap(RoundRecord.bytes(record.duplicate())));
  }

  /** Sorts the queued rounds in. Each leaves the queue only when all its rows can be found. */
  private synchronized void sortIn() {
    for (int left = unsorted.size(); left > 0; left--) {
      RoundRecord.forEach(
          unsorted.element(),
          (family, key, value, isRange) -> rows.put(keyOf(family, key), RoundRecord.bytes(value)));
      unsorted.remove();
    }
  }

  Backlog copy() {
    sortIn();
    Backlog copy = new Backlog();
    copy.rows.putAll(rows);
    copy.deletedRanges.putAll(deletedRanges);
    copy.discards.putAll(discards);
    copy.bytes = bytes;
    return copy;
  }

  /** Adds the record of a round, which lies at this place of the journal. */
  void add(ByteBuffer record, JournalPlace place) {
    sortIn();
    bytes += record.remaining() + ROW_COST_BYTES;
    RoundRecord.forEach(
        record,
        (family, key, value, isRange) -> {
          bytes += ROW_COST_BYTES;
          if (isRange) {
            deleteRange(keyOf(family, key), keyOf(family, value));
            if (RocksFiles.isLog(family)
                && Keys.indexOfEntry(RoundRecord.bytes(key.slice())) == 0) {
              discards.put(key.getLong(), place);
            }
          } else {
            rows.put(keyOf(family, key), RoundRecord.bytes(value));
          }
        });
  }

  /** Deletes a range. Ranges overlap only within a group, where they share their start or end. */
  private void deleteRange(byte[] from, byte[] end) {
    deletedRanges.merge(
        from, end, (one, other) -> Arrays.compareUnsigned(one, other) > 0 ? one : other);
    rows.subMap(from, end).clear();
  }

  /** The row's value, empty if the row is deleted; null if RocksDB has the answer. */
  byte @Nullable [] row(int family, byte[] key) {
    if (!unsorted.isEmpty()) {
      sortIn();
    }
    if (rows.isEmpty() && deletedRanges.isEmpty()) {
      return null;
    }
    byte[] wanted = keyOf(family, ByteBuffer.wrap(key));
    byte[] value = rows.get(wanted);
    if (value != null) {
      return value;
    }
    Map.Entry<byte[], byte[]> range = deletedRanges.floorEntry(wanted);
    return range != null && Arrays.compareUnsigned(wanted, range.getValue()) < 0 ? DELETED : null;
  }

  /** By group, the round that has last discarded its log. */
  Map<Long, JournalPlace> discards() {
    return discards;
  }

  /** The memory that it takes. Log writer thread only. */
  long bytes() {
    return bytes;
  }
}
