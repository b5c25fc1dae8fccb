// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.store.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Reads whole entries with one bounded iterator over the group's column family. It checks each
 * row's key and checksum. Blocks bypass the block cache: the page cache has them, and a reader that
 * catches up would evict everything else.
 */
final class EntryReader {
  private final RocksFiles files;
  private final RowBuffers buffers = new RowBuffers();

  EntryReader(RocksFiles files) {
    this.files = files;
  }

  /** Read options that verify checksums and do not fill the cache. */
  static ReadOptions upTo(Slice bound) {
    return new ReadOptions()
        .setVerifyChecksums(true)
        .setFillCache(false)
        .setIterateUpperBound(bound);
  }

  /**
   * Entries from one index to another, which are known to be there.
   *
   * @param maxBytes bound on their cost; the first one is read even so
   */
  List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    ByteBuffer buffer = buffers.take();
    try (PayloadReader payloads = new PayloadReader(files.journalFolder());
        Slice bound = new Slice(Keys.entry(groupId, toIndex + 1));
        ReadOptions options = upTo(bound);
        RocksIterator rows = files.db().newIterator(files.log(groupId), options)) {
      List<Entry> entries = new ArrayList<>();
      long costBytes = 0;
      rows.seek(Keys.entry(groupId, fromIndex));
      for (long index = fromIndex; index <= toIndex; index++) {
        checkPlace(rows, groupId, index);
        buffer = RowBuffers.value(rows, buffer);
        Entry entry = decode(buffer, groupId, index, payloads);
        costBytes += entry.costBytes();
        if (costBytes > maxBytes && !entries.isEmpty()) {
          break;
        }
        entries.add(entry);
        boolean isNearLimit = costBytes + entry.costBytes() > maxBytes;
        if (index == toIndex || (isNearLimit && !fits(groupId, index + 1, maxBytes - costBytes))) {
          break;
        }
        rows.next();
      }
      return entries;
    } finally {
      buffers.giveBack(buffer);
    }
  }

  /**
   * Whether one more entry fits, as its header says: else each read would end with an entry that is
   * read in vain, which is up to half of the work where entries are large.
   */
  private boolean fits(long groupId, long index, long leftBytes) {
    try {
      return Entry.costBytes(HeaderTable.one(files, groupId, index).payloadBytes()) <= leftBytes;
    } catch (StoreException e) {
      // The entry itself may be whole, and says so or not when it is read.
      return true;
    }
  }

  /**
   * Whether the group's entries end where they should. Seeks forwards, which reads one entry;
   * {@link #lastIndex} seeks backwards, which reads one of every new file.
   *
   * @param prevIndex before the first entry; what lies up to here does not matter
   * @param lastIndex the last entry, or {@code prevIndex} where there is none
   */
  boolean endsAt(long groupId, long prevIndex, long lastIndex) {
    try (Slice bound = new Slice(Keys.entry(groupId, Long.MAX_VALUE));
        ReadOptions options = upTo(bound);
        RocksIterator rows = files.db().newIterator(files.log(groupId), options)) {
      boolean hasEntries = lastIndex > prevIndex;
      rows.seek(Keys.entry(groupId, hasEntries ? lastIndex : prevIndex + 1));
      if (hasEntries) {
        if (!rows.isValid() || Keys.indexOfEntry(rows.key()) != lastIndex) {
          checkStatus(rows, groupId, lastIndex);
          return false;
        }
        rows.next();
      }
      checkStatus(rows, groupId, lastIndex);
      return !rows.isValid();
    }
  }

  /** The highest index of the group among its entries, 0 if there is none. */
  long lastIndex(long groupId) {
    try (ReadOptions options = new ReadOptions().setVerifyChecksums(true).setFillCache(false);
        RocksIterator rows = files.db().newIterator(files.log(groupId), options)) {
      rows.seekForPrev(Keys.entry(groupId, Long.MAX_VALUE));
      if (!rows.isValid()) {
        checkStatus(rows, groupId, 0);
        return 0;
      }
      byte[] key = rows.key();
      return Keys.groupOfEntry(key) == groupId ? Keys.indexOfEntry(key) : 0;
    }
  }

  /** The next row must be this entry's. */
  private static void checkPlace(RocksIterator rows, long groupId, long index) {
    if (!rows.isValid()) {
      checkStatus(rows, groupId, index);
      throw StoreErrors.corrupt(groupId, index, "entry is missing");
    }
    long found = Keys.indexOfEntry(rows.key());
    if (found != index) {
      throw StoreErrors.corrupt(groupId, index, "entry is missing, the next one is " + found);
    }
  }

  /** One row of a log family; empty if there is none. */
  ByteBuffer row(long groupId, long index) {
    try {
      byte[] row = files.db().get(files.log(groupId), Keys.entry(groupId, index));
      return ByteBuffer.wrap(row == null ? new byte[0] : row);
    } catch (RocksDBException e) {
      throw StoreErrors.reading(groupId, index, e);
    }
  }

  private static byte[] payloadOf(
      ByteBuffer row, long groupId, long index, PayloadReader payloads) {
    if (row.remaining() < HeaderCodec.HEADER_BYTES) {
      throw StoreErrors.corrupt(groupId, index, "row of " + row.remaining() + " bytes");
    }
    JournalPlace place = HeaderCodec.placeOf(row);
    if (place != null) {
      return payloads.read(groupId, index, place, HeaderCodec.payloadBytes(row));
    }
    byte[] payload = new byte[row.remaining() - HeaderCodec.HEADER_BYTES];
    row.get(row.position() + HeaderCodec.HEADER_BYTES, payload);
    return payload;
  }

  /** The checked entry of a row. */
  static Entry decode(ByteBuffer row, long groupId, long index, PayloadReader payloads) {
    Entry entry;
    int start = row.position();
    byte[] payload = payloadOf(row, groupId, index, payloads);
    try {
      entry = new Entry(HeaderCodec.get(row, index), payload);
    } catch (NewerVersionException e) {
      if (HeaderCodec.isIntact(row.position(start), payload, groupId, index)) {
        throw StoreErrors.newer(index, e);
      }
      throw StoreErrors.corrupt(groupId, index, "checksum of the entry is wrong");
    } catch (IllegalArgumentException e) {
      throw StoreErrors.corrupt(groupId, index, e);
    }
    if (!entry.isIntact(groupId)) {
      throw StoreErrors.corrupt(groupId, index, "checksum of the entry is wrong");
    }
    return entry;
  }

  private static void checkStatus(RocksIterator rows, long groupId, long index) {
    try {
      rows.status();
    } catch (RocksDBException e) {
      throw StoreErrors.reading(groupId, index, e);
    }
  }
}
