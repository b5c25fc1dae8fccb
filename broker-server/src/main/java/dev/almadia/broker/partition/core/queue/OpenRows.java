// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.core.queue;

import dev.almadia.v1.JobState;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A leader's copy of the open rows of one queue, indexed so that no step visits all of them. One
 * thread at a time.
 */
final class OpenRows {
  /**
   * A row with the time at which it changes by itself.
   *
   * @param atMs for a lease its end, by the monotonic clock; otherwise the due time
   */
  private record Slot(QueueRow row, long atMs) implements Comparable<Slot> {
    @Override
    public int compareTo(Slot other) {
      return atMs == other.atMs
          ? Long.compare(row.offset(), other.row.offset())
          : Long.compare(atMs, other.atMs);
    }
  }

  /** The open records of one key. */
  private static final class KeyLine {
    final NavigableSet<Long> offsets = new TreeSet<>();

    /** After a redrive, the taken record need not be the oldest. */
    int taken;
  }

  /** The offsets that any worker can lease now. */
  final NavigableSet<Long> ready = new TreeSet<>();

  /** The offsets that only an idle worker can lease now, because they are isolated. */
  final NavigableSet<Long> readyIsolated = new TreeSet<>();

  final NavigableSet<Long> dead = new TreeSet<>();
  final NavigableSet<Long> held = new TreeSet<>();

  private final NavigableMap<Long, Slot> slots = new TreeMap<>();
  private final NavigableSet<Slot> delayed = new TreeSet<>();
  private final NavigableSet<Slot> leases = new TreeSet<>();
  private final Map<Integer, KeyLine> keys = new HashMap<>();
  private int takenAlive;
  private int deliveriesMax;

  /** Follows the setting max_deliveries. */
  void limitDeliveries(int most) {
    if (most != deliveriesMax) {
      deliveriesMax = most;
      ready.clear();
      readyIsolated.clear();
      slots.values().forEach(this::checkReady);
    }
  }

  /** Whether the record may have crashed a worker, and its next delivery is its last. */
  boolean isIsolated(QueueRow row) {
    return row.hasExpired() && deliveriesMax > 0 && row.deliveries() + 1 >= deliveriesMax;
  }

  /**
   * Adds, replaces or removes a row, and returns the one before. The end of the lease counts only
   * for a leased one.
   */
  @Nullable QueueRow put(QueueRow row, long leaseEndMs) {
    Slot slot = new Slot(row, row.isLeased() ? leaseEndMs : row.timeMs());
    Slot old = row.isOpen() ? slots.put(row.offset(), slot) : slots.remove(row.offset());
    if (old == null && !row.isOpen()) {
      return null;
    }
    int key = old == null ? row.key() : old.row.key();
    KeyLine line = key == QueueRow.NO_KEY ? null : keys.computeIfAbsent(key, _ -> new KeyLine());
    Long first = line == null || line.offsets.isEmpty() ? row.offset() : line.offsets.first();
    ready.remove(first);
    readyIsolated.remove(first);
    if (old != null) {
      index(old, line, false);
    }
    if (row.isOpen()) {
      index(slot, line, true);
    }
    if (line == null) {
      checkReady(slot);
    } else if (line.offsets.isEmpty()) {
      keys.remove(key);
    } else {
      checkReady(Objects.requireNonNull(slots.get(line.offsets.first())));
    }
    return old == null ? null : old.row;
  }

  private void index(Slot slot, @Nullable KeyLine line, boolean isIn) {
    QueueRow row = slot.row;
    int taken = row.isTaken() ? (isIn ? 1 : -1) : 0;
    if (row.isDead()) {
      mark(dead, row.offset(), isIn);
    } else {
      takenAlive += taken;
    }
    if (row.isHeld()) {
      mark(held, row.offset(), isIn);
    } else if (row.isLeased()) {
      mark(leases, slot, isIn);
    } else if (row.timeMs() > 0) {
      mark(delayed, slot, isIn);
    }
    if (line != null) {
      mark(line.offsets, row.offset(), isIn);
      line.taken += taken;
    }
  }

  private static <T> void mark(Set<T> set, T item, boolean isIn) {
    boolean _ = isIn ? set.add(item) : set.remove(item);
  }

  private void checkReady(Slot slot) {
    QueueRow row = slot.row;
    if (!row.isWaiting() || delayed.contains(slot)) {
      return;
    }
    KeyLine line = keys.get(row.key());
    if (line == null || (line.taken == 0 && line.offsets.first() == row.offset())) {
      (isIsolated(row) ? readyIsolated : ready).add(row.offset());
    }
  }

  /** Ends the delays that are over. */
  void wake(long wallMs) {
    while (!delayed.isEmpty() && delayed.first().atMs <= wallMs) {
      checkReady(Objects.requireNonNull(delayed.pollFirst()));
    }
  }

  boolean hasDelayed() {
    return !delayed.isEmpty();
  }

  /** The delayed row that is due last, followed by the waiting rows behind it in key order. */
  List<QueueRow> lastDelayedLine() {
    QueueRow last = delayed.last().row;
    KeyLine line = keys.get(last.key());
    return line == null
        ? List.of(last)
        : line.offsets.tailSet(last.offset()).stream()
            .map(this::get)
            .filter(QueueRow::isWaiting)
            .toList();
  }

  @Nullable QueueRow firstExpired(long monotonicMs) {
    return leases.isEmpty() || leases.first().atMs > monotonicMs ? null : leases.first().row;
  }

  /** The time until a lease or a delay ends. */
  long quietMs(long wallMs, long monotonicMs) {
    return Math.min(
        leases.isEmpty() ? Long.MAX_VALUE : leases.first().atMs - monotonicMs,
        delayed.isEmpty() ? Long.MAX_VALUE : delayed.first().atMs - wallMs);
  }

  @Nullable QueueRow find(long offset) {
    Slot slot = slots.get(offset);
    return slot == null ? null : slot.row;
  }

  QueueRow get(long offset) {
    return Objects.requireNonNull(find(offset));
  }

  /** The first open offset from this one on, or else the fallback. */
  long firstFrom(long offset, long fallback) {
    return Objects.requireNonNullElse(slots.ceilingKey(offset), fallback);
  }

  /** The rows from an offset on. */
  Iterator<QueueRow> from(long offset) {
    return new Iterator<>() {
      private final Iterator<Slot> rest = slots.tailMap(offset).values().iterator();

      @Override
      public boolean hasNext() {
        return rest.hasNext();
      }

      @Override
      public QueueRow next() {
        return rest.next().row;
      }
    };
  }

  JobState stateOf(QueueRow row) {
    if (row.isDead()) {
      return JobState.JOB_STATE_DEAD;
    }
    if (row.isTaken()) {
      return row.isHeld() ? JobState.JOB_STATE_IN_TRANSACTION : JobState.JOB_STATE_LEASED;
    }
    if (row.timeMs() > 0 && delayed.contains(new Slot(row, row.timeMs()))) {
      return JobState.JOB_STATE_DELAYED;
    }
    return row.key() == QueueRow.NO_KEY
            || (isIsolated(row) ? readyIsolated : ready).contains(row.offset())
        ? JobState.JOB_STATE_READY
        : JobState.JOB_STATE_BEHIND_KEY;
  }

  /** When the lease of a leased row ends, by the monotonic clock. */
  long leaseEndMs(QueueRow row) {
    return Objects.requireNonNull(slots.get(row.offset())).atMs;
  }

  List<QueueRow> before(long offset) {
    return slots.headMap(offset).values().stream().map(Slot::row).toList();
  }

  boolean hasKey(int key) {
    return keys.containsKey(key);
  }

  int size() {
    return slots.size();
  }

  int readyCount() {
    return ready.size() + readyIsolated.size();
  }

  /** The number of records that workers and their transactions have. */
  int taken() {
    return takenAlive;
  }

  /** Says what most rows wait for, and what helps. */
  String advice() {
    int behindKeys = size() - readyCount() - takenAlive - delayed.size() - dead.size();
    int most = Math.max(Math.max(behindKeys, takenAlive), Math.max(delayed.size(), dead.size()));
    if (most == takenAlive) {
      return "Workers hold " + most + ". Settle sooner, or raise max_open";
    }
    if (most == delayed.size()) {
      return "A back-off or a scheduled time delays "
          + most
          + ". Raise max_open. They count for it only if it is 1, or until an upgrade is finished";
    }
    if (most == dead.size()) {
      return "The dead-letter topic has yet to take " + most + ". Check that it takes writes";
    }
    KeyLine busiest =
        Collections.max(keys.values(), Comparator.comparingInt(line -> line.offsets.size()));
    return "Key order holds back "
        + most
        + ", and the key at offset "
        + busiest.offsets.first()
        + " has "
        + busiest.offsets.size()
        + ". Spread the work over more keys, or raise max_open";
  }
}
