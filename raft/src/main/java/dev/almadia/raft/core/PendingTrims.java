// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.core;

import dev.almadia.raft.core.log.LogStart;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** The {@code LOG_START} entries whose trim has not been carried out yet. */
final class PendingTrims {
  private record Pending(long entryIndex, LogStart start) {}

  private final ArrayDeque<Pending> pending = new ArrayDeque<>(0);

  void add(Entry entry) {
    pending.addLast(new Pending(entry.index(), LogStart.decode(entry.payload())));
  }

  void truncateFrom(long index) {
    while (!pending.isEmpty() && pending.getLast().entryIndex() >= index) {
      pending.removeLast();
    }
  }

  void clear() {
    pending.clear();
  }

  /** The highest index to be trimmed; 0 if none. */
  long newestIndex() {
    return pending.isEmpty() ? 0 : pending.getLast().start().index();
  }

  /** The offset after that index; 0 if none. */
  long newestOffset() {
    return pending.isEmpty() ? 0 : pending.getLast().start().nextOffset();
  }

  /** Whether there is one with its own entry at or below this index. */
  boolean isDue(long index) {
    return !pending.isEmpty() && pending.getFirst().entryIndex() <= index;
  }

  /** Index of the oldest entry that is not carried out; {@link Long#MAX_VALUE} if there is none. */
  long oldestEntryIndex() {
    return pending.isEmpty() ? Long.MAX_VALUE : pending.getFirst().entryIndex();
  }

  /** Takes all whose own entry is at or below this index; returns the furthest, null if none. */
  @Nullable LogStart takeDue(long index) {
    LogStart newest = null;
    while (isDue(index)) {
      LogStart next = pending.removeFirst().start();
      newest = newest == null || next.index() > newest.index() ? next : newest;
    }
    return newest;
  }
}
