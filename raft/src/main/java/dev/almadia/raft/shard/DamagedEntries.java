// SPDX-License-Identifier: Apache-2.0
package dev.almadia.raft.shard;

import dev.almadia.raft.store.Damage;
import dev.almadia.raft.store.StoreException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the ranges of entries that the local replicas cannot read. Any thread. */
final class DamagedEntries {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedEntries.class);

  /** Beyond this, a replica's nearest ranges are joined, with the intact entries between them. */
  static final int RANGES_MAX = 100;

  /** Readers repeat a failed read many times a second. */
  private static final long LOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final LongSupplier nanoTime;
  private final ConcurrentHashMap<Long, List<Damage>> ranges = new ConcurrentHashMap<>();
  private final ConcurrentHashMap<Long, Long> loggedNanos = new ConcurrentHashMap<>();

  DamagedEntries(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  List<Damage> of(long groupId) {
    return ranges.getOrDefault(groupId, List.of());
  }

  List<Long> groups() {
    return ranges.keySet().stream().sorted().toList();
  }

  boolean covers(long groupId, long index) {
    return of(groupId).stream().anyMatch(one -> one.fromIndex() <= index && index <= one.toIndex());
  }

  /**
   * Only wrong bytes and device errors in an entry are damage. Absence may be a race with a write,
   * a stopping broker interrupts its reads, and a lack of file descriptors says nothing of a disk.
   */
  void report(long groupId, StoreException failure) {
    StoreException.Reason reason = failure.reason();
    if (reason == StoreException.Reason.NOT_FOUND
        || failure.getCause() instanceof ClosedByInterruptException) {
      return;
    }
    long index = failure.index();
    String cause = String.valueOf(failure.getMessage());
    if (index > 0
        && (reason == StoreException.Reason.CORRUPT || reason == StoreException.Reason.IO)) {
      if (!covers(groupId, index)) {
        set(groupId, index, index, List.of(new Damage(groupId, index, index, cause)));
      }
    } else if (maybeTakeLogTurn(groupId)) {
      LOG.warn("a read of Raft group {} failed and will be retried: {}", groupId, cause);
    }
  }

  /** Replaces all that is known about these entries. */
  void set(long groupId, long fromIndex, long toIndex, List<Damage> found) {
    if (!found.isEmpty() && !ranges.containsKey(groupId)) {
      LOG.error("Raft group {} is damaged on this broker: {}", groupId, found.get(0).cause());
    }
    ranges.compute(
        groupId,
        (id, known) -> {
          List<Damage> all = new ArrayList<>(found);
          for (Damage one : known == null ? List.<Damage>of() : known) {
            if (one.fromIndex() < fromIndex) {
              all.add(resized(one, one.fromIndex(), Math.min(one.toIndex(), fromIndex - 1)));
            }
            if (one.toIndex() > toIndex) {
              all.add(resized(one, Math.max(one.fromIndex(), toIndex + 1), one.toIndex()));
            }
          }
          return all.isEmpty() ? null : joined(all);
        });
  }

  /** These entries have left the log. */
  void remove(long groupId, long fromIndex, long toIndex) {
    set(groupId, fromIndex, toIndex, List.of());
  }

  /** The whole log is gone. */
  void forget(long groupId) {
    ranges.remove(groupId);
    loggedNanos.remove(groupId);
  }

  private static List<Damage> joined(List<Damage> all) {
    all.sort(Comparator.comparingLong(Damage::fromIndex));
    while (all.size() > 1) {
      int nearest = 1;
      for (int i = 2; i < all.size(); i++) {
        nearest = gapBefore(all, i) < gapBefore(all, nearest) ? i : nearest;
      }
      if (gapBefore(all, nearest) > 0 && all.size() <= RANGES_MAX) {
        break;
      }
      Damage first = all.get(nearest - 1);
      long toIndex = Math.max(first.toIndex(), all.remove(nearest).toIndex());
      all.set(nearest - 1, resized(first, first.fromIndex(), toIndex));
    }
    return List.copyOf(all);
  }

  private static long gapBefore(List<Damage> all, int place) {
    return all.get(place).fromIndex() - 1 - all.get(place - 1).toIndex();
  }

  private static Damage resized(Damage range, long fromIndex, long toIndex) {
    return new Damage(range.groupId(), fromIndex, toIndex, range.cause());
  }

  private boolean maybeTakeLogTurn(long groupId) {
    long nowNanos = nanoTime.getAsLong();
    Long lastNanos = loggedNanos.get(groupId);
    if (lastNanos != null && nowNanos - lastNanos < LOG_PAUSE_NANOS) {
      return false;
    }
    loggedNanos.put(groupId, nowNanos);
    return true;
  }
}
