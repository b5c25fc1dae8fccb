// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches recent entries of all Raft groups for readers and lagging followers, lock-free. All groups
 * share one byte budget.
 *
 * <p>Consecutive small entries of a group share a page, so that they are indexed and evicted
 * together. Each page is in its group's skip list and in one queue ordered by age. The oldest page
 * is evicted first.
 *
 * <p>A group's shard appends to and truncates its {@link GroupTail}. Any thread reads. A shard that
 * exceeds the budget evicts pages, including those of other shards. The thread that marks a page as
 * gone subtracts its bytes, so they are subtracted once.
 *
 * <p>A truncated page leaves an empty record in the queue until eviction reaches it or a group
 * closes, so the number of records is bounded too.
 */
final class TailCache {
  /** A few hundred bytes each at most: an upper bound for small pages and empty records. */
  private static final int RECORDS_MAX = 1_000_000;

  private static final int PAGE_ENTRIES = 32;

  /**
   * A page takes entries only until this part of the budget has been appended since its first. So
   * no entry is evicted much before its time.
   */
  private static final int PAGE_AGE_PART = 16;

  private static final long GONE = -1;

  private static final class Page {
    final long firstIndex;
    final long openedAtBytes;

    /** The bytes of its entries, or GONE. */
    final AtomicLong bytes = new AtomicLong();

    // Both are null once the page is gone, so that an empty record keeps nothing in memory.
    volatile @Nullable GroupTail tail;
    volatile @Nullable AtomicReferenceArray<@Nullable Entry> entries =
        new AtomicReferenceArray<>(PAGE_ENTRIES);

    Page(GroupTail tail, long firstIndex, long openedAtBytes) {
      this.tail = tail;
      this.firstIndex = firstIndex;
      this.openedAtBytes = openedAtBytes;
    }

    boolean covers(long index) {
      return index >= firstIndex && index - firstIndex < PAGE_ENTRIES;
    }

    @Nullable Entry get(long index) {
      var held = entries;
      return held == null || !covers(index) ? null : held.get((int) (index - firstIndex));
    }
  }

  private final long bytesMax;
  private final ConcurrentHashMap<Long, GroupTail> tails = new ConcurrentHashMap<>();
  private final ConcurrentLinkedQueue<Page> byAge = new ConcurrentLinkedQueue<>();
  private final AtomicInteger records = new AtomicInteger();
  private final AtomicInteger pageCount = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong appendedBytes = new AtomicLong();

  TailCache(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Shard thread: a group starts here. */
  GroupTail open(long groupId) {
    GroupTail tail = new GroupTail();
    tails.put(groupId, tail);
    return tail;
  }

  /** Shard thread: the group is gone. */
  void close(long groupId) {
    GroupTail tail = tails.remove(groupId);
    if (tail != null) {
      tail.truncate(0);
    }
    dropEmptyRecords();
  }

  /** Each pass drops at least half of the records, so closing many groups takes linear time. */
  private void dropEmptyRecords() {

    if (2 * pageCount.get() < records.get()) {
      for (int left = records.get(); left > 0; left--) {
        Page oldest = byAge.poll();
        if (oldest != null && oldest.tail != null) {
          byAge.add(oldest);
        } else if (oldest != null) {
          records.decrementAndGet();
        }
      }
    }
  }

  /** The records in the queue, empty ones included. */
  int records() {
    return records.get();
  }

  /**
   * Returns consecutive entries from {@code fromIndex} to at most {@code toIndex}: at most {@code
   * maxBytes}, but at least one. The result is empty if the first is not cached. The caller must
   * ensure that {@code toIndex} is committed, because a truncation may replace later entries. Any
   * thread.
   */
  List<Entry> read(long groupId, long fromIndex, long toIndex, long maxBytes) {
    GroupTail tail = tails.get(groupId);
    return tail == null ? List.of() : tail.read(fromIndex, toIndex, maxBytes);
  }

  /** Bytes of all entries in it. */
  long bytes() {
    return bytes.get();
  }

  private void evict() {
    while (bytes.get() > bytesMax || records.get() > RECORDS_MAX) {
      Page oldest = byAge.poll();
      if (oldest == null) {
        return;
      }
      records.decrementAndGet();
      GroupTail tail = oldest.tail;
      if (tail != null) {
        tail.remove(oldest);
      }
    }
  }

  /** Recent entries of one group. Its shard changes it; any thread reads and evicts. */
  final class GroupTail {
    private final ConcurrentSkipListMap<Long, Page> pages = new ConcurrentSkipListMap<>();

    // Written by the shard, read by all. Most reads end here, and need no search.
    private volatile @Nullable Page newest;

    /** No entry is at or above this index. Shard thread only. */
    private long endIndex;

    /** Only the shard's thread may call it. */
    void append(Entry entry) {
      long index = entry.index();
      Invariant.check(index >= endIndex, "appended over a cached entry: {}", index);
      endIndex = index + 1;
      long nowBytes = appendedBytes.addAndGet(entry.costBytes());
      Page page = newest;
      if (page == null
          || !page.covers(index)
          || nowBytes - page.openedAtBytes > bytesMax / PAGE_AGE_PART
          || !set(page, index, entry, entry.costBytes())) {
        page = new Page(this, index, nowBytes);
        set(page, index, entry, entry.costBytes());
        records.incrementAndGet();
        pageCount.incrementAndGet();
        pages.put(index, page);
        newest = page;
        byAge.add(page);
      }
      evict();
    }

    /**
     * Returns false if the page is gone. Besides this shard, only an eviction changes a page's
     * bytes.
     */
    private boolean set(Page page, long index, @Nullable Entry entry, long moreBytes) {
      var held = page.entries;
      long before = page.bytes.get();
      if (held == null || before == GONE || !page.bytes.compareAndSet(before, before + moreBytes)) {
        return false;
      }
      held.set((int) (index - page.firstIndex), entry);
      bytes.addAndGet(moreBytes);
      return true;
    }

    /**
     * Drops the entries from this index on, so that no reader gets an entry that the log has
     * replaced. Shard thread only.
     */
    void truncate(long fromIndex) {
      endIndex = Math.min(endIndex, fromIndex);
      newest = null;
      Long first = pages.floorKey(fromIndex);
      pages
          .tailMap(first == null ? fromIndex : first)
          .values()
          .forEach(page -> clear(page, fromIndex, Long.MAX_VALUE));
    }

    /** Shard thread: entries up to this index are no longer in the log. */
    void trimTo(long index) {
      pages.headMap(index, true).values().forEach(page -> clear(page, 0, index));
    }

    private void clear(Page page, long fromIndex, long toIndex) {
      for (long index = Math.max(fromIndex, page.firstIndex);
          index <= toIndex && page.covers(index);
          index++) {
        Entry entry = page.get(index);
        if (entry != null) {
          set(page, index, null, -entry.costBytes());
        }
      }
      if (page.bytes.get() == 0) {
        remove(page);
      }
    }

    /** The entries go first, because a truncation passes over a page that is marked as gone. */
    private void remove(Page page) {
      page.entries = null;
      page.tail = null;
      pages.remove(page.firstIndex, page);
      long pageBytes = page.bytes.getAndSet(GONE);
      if (pageBytes != GONE) {
        bytes.addAndGet(-pageBytes);
        pageCount.decrementAndGet();
      }
    }

    private @Nullable Page pageOf(long index) {
      Page page = newest;
      if (page != null && page.firstIndex <= index) {
        return page;
      }
      Map.Entry<Long, Page> floor = pages.floorEntry(index);
      return floor == null ? null : floor.getValue();
    }

    @Nullable Entry get(long index) {
      Page page = pageOf(index);
      return page == null ? null : page.get(index);
    }

    List<Entry> read(long fromIndex, long toIndex, long maxBytes) {
      List<Entry> found = new ArrayList<>();
      long foundBytes = 0;
      Page page = null;
      for (long index = fromIndex; index <= toIndex; index++) {
        if (page == null || page.get(index) == null) {
          page = pageOf(index);
        }
        Entry entry = page == null ? null : page.get(index);
        if (entry == null) {
          break;
        }
        foundBytes += entry.costBytes();
        if (!found.isEmpty() && foundBytes > maxBytes) {
          break;
        }
        found.add(entry);
      }
      return found;
    }
  }
}
