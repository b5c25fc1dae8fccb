// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.log;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers the log index at which a read ended, so that the next read needs no search in the store
 * and can use the tail cache. Committed entries never change, so an index stays valid until it is
 * trimmed, which {@link LogReader} detects.
 */
public sealed interface ReadCursor {
  /** An index at or shortly before the entry with this offset; 0 if unknown. */
  long indexOf(long raftGroupId, long offset);

  void remember(long raftGroupId, long offset, long index);

  /** The cursor of one partition in one stream. One thread at a time. */
  final class Single implements ReadCursor {
    private long nextOffset;
    private long nextIndex;

    @Override
    public long indexOf(long raftGroupId, long offset) {
      return offset == nextOffset ? nextIndex : 0;
    }

    @Override
    public void remember(long raftGroupId, long offset, long index) {
      nextOffset = offset;
      nextIndex = index;
    }
  }

  /** An LRU cache for unary and forwarded fetches, whose readers last one call. Any thread. */
  final class Shared implements ReadCursor {
    private static final int CURSORS_MAX = 16_384;
    private static final float LOAD = 0.75f;

    private record Key(long raftGroupId, long offset) {}

    private final Map<Key, Long> indexes = new LinkedHashMap<>(64, LOAD, true);

    @Override
    public synchronized long indexOf(long raftGroupId, long offset) {
      return indexes.getOrDefault(new Key(raftGroupId, offset), 0L);
    }

    @Override
    public synchronized void remember(long raftGroupId, long offset, long index) {
      indexes.put(new Key(raftGroupId, offset), index);
      if (indexes.size() > CURSORS_MAX) {
        indexes.remove(indexes.keySet().iterator().next());
      }
    }
  }
}
