// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import dev.almadia.raft.core.Entry;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps entries that a read loaded and could not finish, for the read that continues it. An entry
 * can be many times larger than a read, and would otherwise come from the disk once for each part.
 * Only committed entries come here, so none gets stale. Any thread.
 */
final class UnfinishedEntries {
  private record Key(long raftGroupId, long index) {}

  private final long bytesMax;

  /** The oldest first. */
  private final Map<Key, Entry> entries = new LinkedHashMap<>();

  private long bytes;

  UnfinishedEntries(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** Keeps an entry, and drops the oldest ones beyond the limit. */
  synchronized void keep(long raftGroupId, Entry entry) {
    if (entries.putIfAbsent(new Key(raftGroupId, entry.index()), entry) == null) {
      bytes += entry.costBytes();
    }
    Iterator<Entry> oldest = entries.values().iterator();
    while (bytes > bytesMax) {
      bytes -= oldest.next().costBytes();
      oldest.remove();
    }
  }

  /** Removes and returns an entry; null if it is not here. */
  synchronized @Nullable Entry take(long raftGroupId, long index) {
    Entry entry = entries.remove(new Key(raftGroupId, index));
    bytes -= entry == null ? 0 : entry.costBytes();
    return entry;
  }
}
