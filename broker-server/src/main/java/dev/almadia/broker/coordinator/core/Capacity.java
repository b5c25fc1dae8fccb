// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.coordinator.core;

import dev.almadia.broker.core.Decision;
import java.util.EnumMap;
import java.util.Map;

/**
 * Counts what one replica of a coordinator keeps for each principal, and says what more fits. Shard
 * thread only.
 */
public interface Capacity {
  /** For a state machine outside a broker. */
  Capacity UNLIMITED = new Capacity() {};

  /**
   * So many markers, ranges or outcomes of a principal need no free memory, so its transactions go
   * on.
   */
  int ORDINARY_COUNT = 1_000;

  /** What principals share. */
  enum Resource {
    GROUP_BYTES,
    /**
     * Members and held offsets within their group's allowance. Stored offsets cannot displace them.
     */
    MEMBER_BYTES,
    TRANSACTION_BYTES,
    GROUPS,
    PRODUCERS,
    IDS,
    ID_NAME_BYTES,
    MARKERS,
    RANGES,
    OUTCOMES
  }

  /**
   * What a command would add. The amounts are positive.
   *
   * @param group the existing group that grows; empty for anything else
   */
  record Growth(String owner, String group, Map<Resource, Long> amounts) {
    static Growth of(String owner, String group) {
      return new Growth(owner, group, new EnumMap<>(Resource.class));
    }

    Growth and(Resource resource, long amount) {
      Growth more = of(owner, group);
      more.amounts.putAll(amounts);
      if (amount > 0) {
        more.amounts.merge(resource, amount, Long::sum);
      }
      return more;
    }
  }

  /** Counts what exists, also beyond a limit. A negative amount is released. */
  default void add(Resource resource, String owner, long amount) {}

  /** Releases all that was added. */
  default void clear() {}

  /** Holds room for a proposal until the result is run. */
  default Decision<Runnable> reserve(Growth growth) {
    return Decision.accept(() -> {});
  }

  default boolean fits(Growth growth) {
    return true;
  }

  /** Whether the owner has half of the memory for transactions that it can get. */
  default boolean isShort(String owner) {
    return false;
  }
}
