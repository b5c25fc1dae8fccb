// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import dev.almadia.raft.core.EntryHeader;
import dev.almadia.raft.core.NewerVersionException;
import dev.almadia.raft.core.log.TermRun;
import dev.almadia.raft.store.StoreException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Reads and searches one Raft group's entry headers. Term, next offset and highest timestamp never
 * fall along a log. Every lookup is therefore a binary search with about log2(entries) seeks, and
 * reads no payload.
 *
 * <p>One thread only; it must be closed.
 */
final class HeaderTable implements AutoCloseable {
  /** A header, and the place of its payload if that is in the journal. */
  record Row(EntryHeader header, @Nullable JournalPlace place) {}

  private final RocksFiles files;
  private final long groupId;
  private final Backlog backlog;
  private final ReadOptions options;
  private final RocksIterator rows;

  /** The entry after the one that the iterator is at; 0 if unknown. */
  private long nextIndex;

  HeaderTable(RocksFiles files, long groupId) {
    this(files, groupId, true);
  }

  HeaderTable(RocksFiles files, long groupId, boolean fillsCache) {
    this.files = files;
    this.groupId = groupId;

    this.options = new ReadOptions().setVerifyChecksums(true).setFillCache(fillsCache);
    Backlog taken = files.backlog();
    RocksIterator opened = files.db().newIterator(files.headers(), options);
    // The iterator is opened again if the backlog was replaced meanwhile, because RocksDB may then
    // have newer rows than the old backlog.
    while (taken != files.backlog()) {
      opened.close();
      taken = files.backlog();
      opened = files.db().newIterator(files.headers(), options);
    }
    this.backlog = taken;
    this.rows = opened;
  }

  /**
   * One header of an entry that is known to be there. It uses a point look-up, which stops at the
   * newest file with the row. An iterator reads all files, and so fails on damage that a newer row
   * covers. An unreadable header is derived from the entry's row.
   */
  static Row one(RocksFiles files, long groupId, long index) {
    StoreException failure;
    try {
      Row row = find(files, groupId, index);
      if (row != null) {
        return row;
      }
      failure = missing(groupId, index);
    } catch (StoreException e) {
      failure = e;
    }
    try {
      byte[] derived = StoreErrors.isDamage(failure) ? derive(files, groupId, index) : null;
      if (derived != null) {
        return decode(derived, groupId, index);
      }
    } catch (RocksDBException e) {
      failure.addSuppressed(e);
    }
    throw failure;
  }

  /**
   * Derives a header from its entry's row; null if there is none. It never uses a row in a hole,
   * which may be that of a replaced entry.
   */
  static byte @Nullable [] derive(RocksFiles files, long groupId, long index)
      throws RocksDBException {
    byte[] key = Keys.entry(groupId, index);
    return files.holeAt(groupId, index) == null
        ? HeaderCodec.derive(key, files.get(files.logOf(groupId), key))
        : null;
  }

  /** Looks up one header; null if there is none. */
  static @Nullable Row find(RocksFiles files, long groupId, long index) {
    try {
      byte[] row = files.get(RocksFiles.HEADERS, Keys.entry(groupId, index));
      return row == null ? null : decode(row, groupId, index);
    } catch (RocksDBException e) {
      throw StoreErrors.reading(groupId, index, e);
    }
  }

  private static StoreException missing(long groupId, long index) {
    return StoreErrors.corrupt(groupId, index, "header is missing");
  }

  private static Row decode(byte[] row, long groupId, long index) {
    try {
      return new Row(HeaderCodec.getRow(row, groupId, index), HeaderCodec.placeInHeader(row));
    } catch (NewerVersionException e) {
      throw StoreErrors.newer(index, e);
    } catch (IllegalArgumentException e) {
      throw StoreErrors.corrupt(groupId, index, e);
    }
  }

  /** The header of an entry that is known to be there. */
  EntryHeader get(long index) {
    try {
      return row(index).header();
    } catch (StoreException e) {
      return one(files, groupId, index).header();
    }
  }

  /** The row of an entry that is known to be there. Consecutive rows cost no seek. */
  Row row(long index) {
    byte[] key = Keys.entry(groupId, index);
    byte[] waiting = backlog.row(RocksFiles.HEADERS, key);
    if (waiting != null) {
      if (waiting.length == 0) {
        throw missing(groupId, index);
      }
      return decode(waiting, groupId, index);
    }
    if (nextIndex != 0 && index == nextIndex) {
      rows.next();
    } else {
      rows.seek(key);
    }
    nextIndex = 0;
    if (!rows.isValid()) {
      checkStatus(index);
      throw missing(groupId, index);
    }
    if (!Arrays.equals(RowBuffers.entryKey(rows), key)) {
      throw missing(groupId, index);
    }
    nextIndex = index + 1;
    return decode(RowBuffers.header(rows), groupId, index);
  }

  /** The backlog that belongs to these headers. */
  Backlog backlog() {
    return backlog;
  }

  /** The highest index of the group in this family, 0 if there is none. */
  long lastIndex() {
    nextIndex = 0;
    rows.seekForPrev(Keys.entry(groupId, Long.MAX_VALUE));
    if (!rows.isValid()) {
      checkStatus(0);
      return 0;
    }
    byte[] key = rows.key();
    return Keys.groupOfEntry(key) == groupId ? Keys.indexOfEntry(key) : 0;
  }

  private void checkStatus(long index) {
    try {
      rows.status();
    } catch (RocksDBException e) {
      files.damage().suspect(e);
      throw StoreErrors.reading(groupId, index, e);
    }
  }

  /**
   * First index from {@code low} to {@code high} whose header fulfils a condition that, once true,
   * stays true; 0 if none does. It fails only if the answer depends on an unreadable header.
   */
  long firstIndex(long low, long high, Predicate<EntryHeader> condition) {
    long below = low;
    long found = high + 1;
    for (long next = high; below < found; next = below + (found - below) / 2) {
      EntryHeader header = readableNear(next, below, found - 1);
      if (condition.test(header)) {
        found = header.index();
      } else {
        below = header.index() + 1;
      }
    }
    return found > high ? 0 : found;
  }

  /** Tries this header, and then others at doubling distances up to both ends. */
  private EntryHeader readableNear(long index, long low, long high) {
    for (long step = 0; ; step = step > 0 ? -step : 1 - 2 * step) {
      try {
        return get(Math.max(low, Math.min(high, index + step)));
      } catch (StoreException e) {
        if (!StoreErrors.isDamage(e) || -step >= high - low) {
          throw e;
        }
      }
    }
  }

  /** Terms of the entries from {@code low} to {@code high}. */
  List<TermRun> termRuns(long low, long high) {
    List<TermRun> runs = new ArrayList<>();
    long start = low;
    while (start != 0 && start <= high) {
      long term = get(start).term();
      runs.add(new TermRun(start, term));
      start = firstIndex(start, high, header -> header.term() > term);
    }
    return runs;
  }

  @Override
  public void close() {
    rows.close();
    options.close();
  }
}
