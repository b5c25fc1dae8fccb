// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.core.Entry;
import dev.almadia.raft.core.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Caches recent entries of all Raft groups for readers and lagging followers, lock-free. All groups
 * share one byte budget, and the oldest entry is evicted first.
 *
 * <p>A group's shard appends to and truncates its {@link GroupTail}. Any thread reads. A shard that
 * exceeds the budget evicts entries, including those of other shards. Each entry is in its group's
 * skip list and in one queue ordered by age. The thread that removes it from the skip list
 * subtracts its bytes, so they are subtracted once.
 *
 * <p>A truncated entry leaves an empty record in the queue until eviction reaches it or a group
 * closes, so the number of records is bounded too.
 */
final class TailCache {
  /** A few hundred bytes each at most: an upper bound for small entries and empty records. */
  private static final int RECORDS_MAX = 1_000_000;

  /** An entry by age. The entry goes when it is truncated, so that its payload is freed. */
  private static final class Cached {
    final long index;

    /** Null once the entry is gone, so that an empty record keeps no closed group in memory. */
    volatile @Nullable GroupTail tail;

    /** Written by the shard or an evicting thread (to null, once), read by all. */
    volatile @Nullable Entry entry;

    Cached(GroupTail tail, Entry entry) {
      this.tail = tail;
      this.index = entry.index();
      this.entry = entry;
    }
  }

  private final long bytesMax;
  private final ConcurrentHashMap<Long, GroupTail> tails = new ConcurrentHashMap<>();
  private final ConcurrentLinkedQueue<Cached> byAge = new ConcurrentLinkedQueue<>();
  private final AtomicInteger records = new AtomicInteger();
  private final AtomicInteger entryCount = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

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

    if (2 * entryCount.get() < records.get()) {
      for (int left = records.get(); left > 0; left--) {
        Cached oldest = byAge.poll();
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
   * Any thread: consecutive entries from {@code fromIndex} to at most {@code toIndex}, at most
   * {@code maxBytes} but at least one; empty if the first is not here. The caller answers for
   * {@code toIndex} being committed: what is committed is never truncated, so a reader sees the
   * same entry whenever it looks.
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
      Cached oldest = byAge.poll();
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
    private final ConcurrentSkipListMap<Long, Cached> entries = new ConcurrentSkipListMap<>();

    /** Only the shard's thread may call it. */
    void append(Entry entry) {
      Cached cached = new Cached(this, entry);
      bytes.addAndGet(entry.costBytes());
      records.incrementAndGet();
      entryCount.incrementAndGet();
      Cached before = entries.put(cached.index, cached);
      Invariant.check(before == null, "appended over a cached entry: {}", cached.index);
      byAge.add(cached);
      evict();
    }

    /** Shard thread: entries from this index on are no longer in the log (bug class 31). */
    void truncate(long fromIndex) {
      for (Cached cached : entries.tailMap(fromIndex, true).values()) {
        remove(cached);
      }
    }

    /** Shard thread: entries up to this index are no longer in the log. */
    void trimTo(long index) {
      for (Cached cached : entries.headMap(index, true).values()) {
        remove(cached);
      }
    }

    private void remove(Cached cached) {
      if (entries.remove(cached.index, cached)) {
        Entry entry = cached.entry;
        cached.entry = null;
        cached.tail = null;
        if (entry != null) {
          bytes.addAndGet(-entry.costBytes());
          entryCount.decrementAndGet();
        }
      }
    }

    @Nullable Entry get(long index) {
      Cached cached = entries.get(index);
      return cached == null ? null : cached.entry;
    }

    List<Entry> read(long fromIndex, long toIndex, long maxBytes) {
      List<Entry> found = new ArrayList<>();
      long wanted = fromIndex;
      long foundBytes = 0;
      for (Cached cached :
          entries.subMap(fromIndex, true, Math.max(fromIndex, toIndex), true).values()) {
        Entry entry = cached.entry;
        if (entry == null || cached.index != wanted || wanted > toIndex) {
          break;
        }
        foundBytes += entry.costBytes();
        if (!found.isEmpty() && foundBytes > maxBytes) {
          break;
        }
        found.add(entry);
        wanted++;
      }
      return found;
    }
  }
}
