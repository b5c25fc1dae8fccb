// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.metadata.core.frozen.FrozenLimits;
import dev.almadia.internal.v1.TransactionalIdRecord;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The transactional ids of one coordinator, within their bounds. Shard thread only. */
final class TransactionalIds {
  /**
   * The ids with at most one transaction, longest idle first. Flink leaves one behind with each
   * checkpoint.
   */
  private final Map<String, TransactionalIdRecord> casual = new LinkedHashMap<>();

  private final Map<String, TransactionalIdRecord> regular = new LinkedHashMap<>();

  /** Tells the ids that must stay, because a transaction is open or undelivered. */
  private final Predicate<TransactionalIdRecord> isBusy;

  private int nameBytes;

  TransactionalIds(Predicate<TransactionalIdRecord> isBusy) {
    this.isBusy = isBusy;
  }

  @Nullable TransactionalIdRecord find(String name) {
    TransactionalIdRecord found = regular.get(name);
    return found == null ? casual.get(name) : found;
  }

  void put(TransactionalIdRecord id) {
    if (casual.remove(id.getName()) == null && regular.remove(id.getName()) == null) {
      nameBytes += bytesOf(id.getName());
    }
    (id.getRegular() ? regular : casual).put(id.getName(), id);
  }

  Stream<TransactionalIdRecord> all() {
    return Stream.concat(casual.values().stream(), regular.values().stream());
  }

  /** Evicts ids until a new one fits. Returns false if too many are busy. */
  boolean makeRoom(String name) {
    evictWhile(oldest -> !fits(name));
    return fits(name);
  }

  private boolean fits(String name) {
    return casual.size() + regular.size() < FrozenLimits.TRANSACTIONAL_IDS_MAX
        && nameBytes + bytesOf(name) <= FrozenLimits.TRANSACTIONAL_ID_BYTES_MAX;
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
          nameBytes -= bytesOf(oldest.getName());
        }
      }
    }
  }

  private static int bytesOf(String name) {
    return name.getBytes(StandardCharsets.UTF_8).length;
  }
}
