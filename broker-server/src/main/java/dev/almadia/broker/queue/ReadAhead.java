// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.queue;

import dev.almadia.broker.partition.core.queue.Leasing;
import dev.almadia.broker.queue.QueueReader.Stretch;
import dev.almadia.v1.LeasedRecord;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The records that the lanes of a broker have read and may still lease. The oldest are evicted. Any
 * thread.
 */
final class ReadAhead {
  private record Key(Window window, long fromOffset) {}

  private final Set<Key> oldestFirst = new LinkedHashSet<>();
  private long bytesMax;
  private long bytes;

  ReadAhead(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  synchronized long bytesMax() {
    return bytesMax;
  }

  /** The newest stretch stays, because a step may be about to lease it. */
  synchronized void resize(long nextBytesMax) {
    bytesMax = nextBytesMax;
    evict(1);
  }

  private void evict(int kept) {
    while (bytes > bytesMax && oldestFirst.size() > kept) {
      Key oldest = oldestFirst.iterator().next();
      oldest.window.remove(oldest.fromOffset);
    }
  }

  /** The part of one lane. */
  final class Window implements Leasing.Source {
    private final NavigableMap<Long, Stretch> stretches = new TreeMap<>();

    @Override
    public @Nullable LeasedRecord at(long offset) {
      synchronized (ReadAhead.this) {
        Map.Entry<Long, Stretch> found = stretches.floorEntry(offset);
        return found != null && found.getValue().covers(offset)
            ? found.getValue().at(offset)
            : null;
      }
    }

    void add(Stretch stretch) {
      synchronized (ReadAhead.this) {
        remove(stretch.fromOffset());
        bytes += stretch.heapBytes();
        evict(0);
        stretches.put(stretch.fromOffset(), stretch);
        oldestFirst.add(new Key(this, stretch.fromOffset()));
      }
    }

    /** Drops the unneeded ones among the stretches that overlap a range. */
    void drop(long fromOffset, long toOffset, Predicate<Stretch> isUnneeded) {
      synchronized (ReadAhead.this) {
        long first = Objects.requireNonNullElse(stretches.floorKey(fromOffset), fromOffset);
        for (Stretch stretch : List.copyOf(stretches.subMap(first, toOffset).values())) {
          if (isUnneeded.test(stretch)) {
            remove(stretch.fromOffset());
          }
        }
      }
    }

    private void remove(long fromOffset) {
      Stretch gone = stretches.remove(fromOffset);
      if (gone != null) {
        bytes -= gone.heapBytes();
        oldestFirst.remove(new Key(this, fromOffset));
      }
    }
  }
}
