// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.Decision;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.core.SafeText;
import dev.almadia.v1.ErrorReason;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Counts who holds how much of each {@link Bound} on this broker. Any thread.
 *
 * <p>Every replica counts the state that it applies, and never refuses it. Only a leader asks
 * {@link #checkGrowth}, before it proposes, so brokers with different heaps agree.
 */
public final class MemoryBounds {
  /**
   * A limit that principals share, and that no setting raises.
   *
   * @param content what it counts, such as "groups of a coordinator"
   */
  public record Watched(String content, String remedy, Supplier<FairShares.Usage> usage) {}

  private final int brokerId;
  private volatile LongSupplier cachedBytes = () -> 0;
  private volatile List<Watched> watched = List.of();
  private final Map<Bound, FairShares> shares = new EnumMap<>(Bound.class);

  /** The latest reports of other brokers, by broker id. */
  private volatile SortedMap<Integer, Map<Bound, FairShares.Usage>> peers = new TreeMap<>();

  public MemoryBounds(int brokerId, BrokerConfig.Memory memory) {
    this.brokerId = brokerId;
    for (Bound bound : Bound.values()) {
      shares.put(bound, new FairShares(bound.limit(memory)));
    }
  }

  /** The bounds of a heap of 2 GiB, for state machines that run outside a broker. */
  public static MemoryBounds detached() {
    return new MemoryBounds(
        0, new BrokerConfig.Memory(0, 0, 0, 0, 0, 128L << 20, 2L << 30, Map.of()));
  }

  public FairShares of(Bound bound) {
    return Objects.requireNonNull(shares.get(bound));
  }

  /** Lets health warn of a limit that is no {@link Bound}. Any thread may call the supplier. */
  public synchronized void watch(String content, String remedy, Supplier<FairShares.Usage> usage) {
    List<Watched> all = new ArrayList<>(watched);
    all.add(new Watched(content, remedy, usage));
    watched = List.copyOf(all);
  }

  public List<Watched> watched() {
    return watched;
  }

  /**
   * Counts a cache in {@link Bound#CACHES}. It refuses nobody, so only the metric asks for its
   * size.
   */
  public synchronized void countCache(LongSupplier bytes) {
    LongSupplier others = cachedBytes;
    cachedBytes = () -> others.getAsLong() + bytes.getAsLong();
  }

  public long usedBytes(Bound bound) {
    return bound == Bound.CACHES ? cachedBytes.getAsLong() : of(bound).used();
  }

  /** Replaces what is known of the other brokers. */
  public void hear(Map<Integer, Map<Bound, FairShares.Usage>> reports) {
    peers = new TreeMap<>(reports);
  }

  /**
   * Checks whether a principal may add replicated state. The fullest broker decides, because a
   * follower cannot refuse.
   */
  public Decision<Ok> checkGrowth(Bound bound, String principal, long bytes, ErrorReason reason) {
    if (!of(bound).admits(principal, bytes)) {
      return Decision.refuse(
          refusal(
              reason, bound, principal, brokerId, of(bound).limit(), of(bound).heldBy(principal)));
    }
    for (Map.Entry<Integer, Map<Bound, FairShares.Usage>> peer : peers.entrySet()) {
      FairShares.Usage there = peer.getValue().get(bound);
      if (there != null
          && !FairShares.admits(there.limit(), there.used(), there.heldBy(principal), bytes)) {
        return Decision.refuse(
            refusal(
                reason, bound, principal, peer.getKey(), there.limit(), there.heldBy(principal)));
      }
    }
    return Decision.ok();
  }

  /** The error for a request that found no room in memory that frees itself. */
  public BrokerError throttled(Bound bound, String principal) {
    return refusal(
        ErrorReason.ERROR_REASON_THROTTLED,
        bound,
        principal,
        brokerId,
        of(bound).limit(),
        of(bound).heldBy(principal));
  }

  /** Names only the caller's own share: health tells an administrator who holds the rest. */
  private static BrokerError refusal(
      ErrorReason reason, Bound bound, String principal, int broker, long limit, long held) {
    boolean passes = reason == ErrorReason.ERROR_REASON_THROTTLED;
    String name = SafeText.of(principal);
    BrokerError error =
        BrokerError.of(
            reason,
            ("Broker " + broker + " is short of memory for " + bound.content())
                + (name.isEmpty()
                    ? ""
                    : ", and " + name + " holds " + held * 100 / limit + " % of it")
                + ("; " + (passes ? "retry after a pause" : bound.remedy()))
                + (", or raise " + bound.setting().key()),
            "resource",
            bound.setting().key(),
            "limit",
            limit,
            "principal",
            name);
    return passes ? error.retryAfter(Errors.RETRY_AFTER_MS) : error;
  }
}
