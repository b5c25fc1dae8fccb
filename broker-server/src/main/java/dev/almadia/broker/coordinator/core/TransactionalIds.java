// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.coordinator.core.Capacity.Resource;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.TransactionalIdRecord;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The transactional ids of one coordinator, within their bounds. Shard thread only. */
final class TransactionalIds {
  /**
   * A coordinator keeps ids with so much heap, about 600, even if other state has filled the
   * memory. Otherwise each new id would replace one that is in use. The floors of all 16
   * coordinators must leave room for transactions under a small limit.
   */
  static final long FLOOR_BYTES = 256 << 10;

  /**
   * The ids with at most one transaction, longest idle first. Flink leaves one behind with each
   * checkpoint.
   */
  private final Map<String, TransactionalIdRecord> casual = new LinkedHashMap<>();

  private final Map<String, TransactionalIdRecord> regular = new LinkedHashMap<>();

  /** Tells the ids that must stay, because a transaction is open or undelivered. */
  private final Predicate<TransactionalIdRecord> isBusy;

  private final ReplaceableIds replaceable = new ReplaceableIds();
  private int nameBytes;

  private final Capacity capacity;

  TransactionalIds(Predicate<TransactionalIdRecord> isBusy, Capacity capacity) {
    this.capacity = capacity;
    this.isBusy = isBusy;
  }

  @Nullable TransactionalIdRecord find(String name) {
    TransactionalIdRecord found = regular.get(name);
    return found == null ? casual.get(name) : found;
  }

  void put(TransactionalIdRecord id) {
    TransactionalIdRecord before = remove(id.getName());
    if (before == null || !before.getOwner().equals(id.getOwner())) {
      count(before, -1);
      count(id, 1);
    }
    (id.getRegular() ? regular : casual).put(id.getName(), id);
    replaceable.touch(id);
  }

  Stream<TransactionalIdRecord> all() {
    return Stream.concat(casual.values().stream(), regular.values().stream());
  }

  /** Evicts ids until a new one fits. Returns false if too many are busy. */
  boolean makeRoom(String name) {
    evictWhile(oldest -> !fits(name));
    return fits(name);
  }

  boolean fits(String name) {
    return casual.size() + regular.size() < FrozenLimits.TRANSACTIONAL_IDS_MAX
        && nameBytes + bytesOf(name) <= FrozenLimits.TRANSACTIONAL_ID_BYTES_MAX;
  }

  /**
   * The idle ids that a principal's new id replaces in an entry of 0.5.0; none if they would not
   * make enough room.
   */
  List<String> replacedBy(String name, String principal, long nowMs) {
    return idle(bytesOf(name), principal, nowMs);
  }

  /**
   * The next idle ids of nobody that go when room is short. An earlier release may have stored more
   * than the bound.
   */
  List<String> surplus(long nowMs) {
    return idle(FrozenLimits.SURPLUS_ID_BYTES, Caller.NOBODY, nowMs);
  }

  private List<String> idle(int wantedBytes, String principal, long nowMs) {
    List<String> replaced = new ArrayList<>();
    int missingBytes = wantedBytes;
    for (Map<String, TransactionalIdRecord> kind : List.of(casual, regular)) {
      for (TransactionalIdRecord id : kind.values()) {
        if (missingBytes <= 0
            || nowMs - id.getUsedMs()
                < (id.getRegular()
                    ? FrozenLimits.PRODUCER_IDLE_MS
                    : FrozenLimits.CASUAL_ID_IDLE_MS)) {
          break;
        }
        if (Admission.mayEvict(principal, id.getOwner()) && !isBusy.test(id)) {
          replaced.add(id.getName());
          missingBytes -= bytesOf(id.getName());
        }
      }
    }
    return missingBytes <= 0 ? replaced : List.of();
  }

  boolean isAboveFloor() {
    return replaceable.heapBytes() > FLOOR_BYTES;
  }

  /** The leader chooses idle ids that make room for a new one, and later releases them. */
  List<String> claimFor(String name, String owner, long nowMs) {
    return replaceable.claim(
        bytesOf(name), owner, other -> !isIdle(other), other -> idleMs(other, nowMs));
  }

  /** Whether the next id to be replaced has had at most one transaction, and that long ago. */
  boolean isNextAbandoned(long nowMs) {
    String next = replaceable.firstCasual();
    return next != null && idleMs(next, nowMs) >= FrozenLimits.CASUAL_ID_IDLE_MS;
  }

  private long idleMs(String name, long nowMs) {
    return nowMs - Objects.requireNonNull(find(name)).getUsedMs();
  }

  void release(List<String> claimed) {
    replaceable.release(claimed);
  }

  /** Evicts an id that an entry names, unless it has gone or become busy meanwhile. */
  void evictIfIdle(String name) {
    if (isIdle(name)) {
      evict(name);
    }
  }

  private boolean isIdle(String name) {
    TransactionalIdRecord id = find(name);
    return id != null && !isBusy.test(id);
  }

  void evict(String name) {
    count(remove(name), -1);
  }

  private @Nullable TransactionalIdRecord remove(String name) {
    TransactionalIdRecord removed = regular.remove(name);
    return removed == null ? casual.remove(name) : removed;
  }

  private void count(@Nullable TransactionalIdRecord id, int sign) {
    if (id != null) {
      int bytes = sign * bytesOf(id.getName());
      nameBytes += bytes;
      capacity.add(Resource.IDS, id.getOwner(), sign);
      capacity.add(Resource.ID_NAME_BYTES, id.getOwner(), bytes);
      capacity.add(
          Resource.TRANSACTION_BYTES,
          id.getOwner(),
          sign * ReplaceableIds.heapBytesOf(id.getName()));
      replaceable.count(id, sign);
    }
  }

  void forgetIdle(long nowMs) {
    evictWhile(oldest -> nowMs - oldest.getUsedMs() >= FrozenLimits.TRANSACTIONAL_ID_IDLE_MS);
  }

  private void evictWhile(Predicate<TransactionalIdRecord> isDue) {
    for (Map<String, TransactionalIdRecord> kind : List.of(casual, regular)) {
      for (Iterator<TransactionalIdRecord> ids = kind.values().iterator(); ids.hasNext(); ) {
        TransactionalIdRecord oldest = ids.next();
        if (!isDue.test(oldest)) {
          break;
        }
        if (!isBusy.test(oldest)) {
          ids.remove();
          count(oldest, -1);
        }
      }
    }
  }

  static int bytesOf(String name) {
    return name.getBytes(StandardCharsets.UTF_8).length;
  }
}
