// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.config;

import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.SafeText;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Divides a limited amount, such as bytes or slots, among principals. Any thread.
 *
 * <p>A principal may hold seven times what stays free. So one alone gets seven eighths, the largest
 * is refused first, and principals that take and release all the time end up with equal shares.
 * This is Choudhury and Hahne's dynamic threshold for the buffers of a switch. It needs no list of
 * principals, and reserves nothing for an idle one.
 *
 * <p>Several kinds of use can draw on one pool; see {@link #newKind}.
 *
 * <p>All callers without credentials are one principal, {@link Caller#NOBODY}.
 */
public final class FairShares {

  private static final int TIMES_THE_FREE = 7;
  private static final int LARGEST_LISTED = 16;

  /** What one principal holds. */
  public record Share(String principal, long held) {}

  /**
   * A snapshot, for health and for other brokers.
   *
   * @param largest the largest shares, in falling order
   */
  public record Usage(long limit, long used, List<Share> largest) {
    /** A principal that is not listed counts as holding nothing. */
    public long heldBy(String principal) {
      return largest.stream()
          .filter(share -> share.principal().equals(principal))
          .mapToLong(Share::held)
          .sum();
    }
  }

  private final LongBinaryOperator limitOf;

  /** Its lock is taken after this object's. */
  private final @Nullable FairShares pool;

  // Both are written under this object's lock.
  private final Map<String, Long> held = new HashMap<>();
  private volatile long used;

  public FairShares(long limit) {
    this((used, free) -> limit, null);
  }

  private FairShares(LongBinaryOperator limitOf, @Nullable FairShares pool) {
    this.limitOf = limitOf;
    this.pool = pool;
  }

  /**
   * A kind of use that draws on this pool. The rule holds both in the kind and in the pool.
   *
   * @param limitOf gives its limit from its own use and what the pool has free
   */
  public FairShares newKind(LongBinaryOperator limitOf) {
    return new FairShares(limitOf, this);
  }

  /**
   * The rule. A principal that holds nothing passes while anything is free, so a request that is
   * larger than a share is still served. The limit can be exceeded by that one request.
   *
   * @param used what all principals hold
   * @param held what this one holds
   */
  public static boolean admits(long limit, long used, long held, long more) {
    return more <= 0
        || (held == 0 ? used < limit : held + more <= TIMES_THE_FREE * (limit - used - more));
  }

  /** Whether the principal could take so much more now. */
  public synchronized boolean admits(String principal, long more) {
    return admitsInPlaceOf(principal, 0, more);
  }

  /** Whether the principal could hold a total, if it first released what it has of that. */
  private synchronized boolean admitsInPlaceOf(String principal, long had, long total) {
    return admits(limit(), used - had, heldBy(principal) - had, total)
        && (pool == null || pool.admitsInPlaceOf(principal, had, total));
  }

  /** Takes an amount if the rule allows it. */
  public synchronized boolean tryTake(String principal, long amount) {
    boolean fits = admits(principal, amount);
    if (fits) {
      add(principal, amount);
    }
    return fits;
  }

  /** Counts what exists already, also beyond the limit. A negative amount is released. */
  public synchronized void add(String principal, long amount) {
    long after = heldBy(principal) + amount;
    if (after < 0) {
      throw new IllegalStateException(
          "'" + SafeText.of(principal) + "' releases " + -after + " more than it holds");
    }
    if (after == 0) {
      held.remove(principal);
    } else {
      held.put(principal, after);
    }
    long usedAfter = used + amount;
    used = usedAfter;
    if (pool != null) {
      pool.add(principal, amount);
    }
  }

  public void release(String principal, long amount) {
    add(principal, -amount);
  }

  public synchronized long heldBy(String principal) {
    return held.getOrDefault(principal, 0L);
  }

  /** What the principal could add to its share now; negative if it holds too much. */
  public synchronized long room(String principal) {
    return (TIMES_THE_FREE * (limit() - used) - heldBy(principal)) / (TIMES_THE_FREE + 1);
  }

  /**
   * What is free beyond as much as the principal holds. Work that can wait, such as reading ahead,
   * stops at 0, where one principal alone holds half.
   */
  public synchronized long spare(String principal) {
    return limit() - used - heldBy(principal);
  }

  /** Whether the principal holds twice what is free, so that its stalled clients must let go. */
  public synchronized boolean isShort(String principal) {
    return heldBy(principal) >= 2 * (limit() - used);
  }

  public long used() {
    return used;
  }

  /** The limit of a pool's kind changes with the use of the other kinds. */
  public long limit() {
    return pool == null
        ? limitOf.applyAsLong(used, 0)
        : Math.max(1, limitOf.applyAsLong(used, Math.max(0, pool.limit() - pool.used())));
  }

  public synchronized Usage usage() {
    return new Usage(
        limit(),
        used,
        held.entrySet().stream()
            .map(entry -> new Share(entry.getKey(), entry.getValue()))
            .sorted(
                Comparator.comparingLong(Share::held).reversed().thenComparing(Share::principal))
            .limit(LARGEST_LISTED)
            .toList());
  }

  /** Opens an empty holding. */
  public Holding open(String principal) {
    return new Holding(principal);
  }

  /**
   * What one object, such as a request or a replica, holds for a principal. Closing it releases
   * everything, and later changes count nothing, so a late callback cannot leak.
   */
  public final class Holding implements AutoCloseable {
    private String principal;
    private long amount;
    private boolean isClosed;

    private Holding(String principal) {
      this.principal = principal;
    }

    /** Grows if the rule allows it. What it has so far counts as part of the same request. */
    public boolean tryGrow(long more) {
      synchronized (FairShares.this) {
        boolean fits = more <= 0 || admitsInPlaceOf(principal, amount, amount + more);
        if (fits) {
          set(amount + more);
        }
        return fits;
      }
    }

    /** Counts what exists already, also beyond the limit. */
    public void set(long total) {
      synchronized (FairShares.this) {
        if (!isClosed) {
          add(principal, total - amount);
          amount = total;
        }
      }
    }

    /** Shrinks, or grows if the rule allows it. */
    public boolean trySet(long total) {
      synchronized (FairShares.this) {
        return tryGrow(total - amount);
      }
    }

    public long amount() {
      synchronized (FairShares.this) {
        return amount;
      }
    }

    /** Lets the amount count for another principal. */
    public void moveTo(String next) {
      synchronized (FairShares.this) {
        release(principal, amount);
        principal = next;
        add(next, amount);
      }
    }

    @Override
    public void close() {
      synchronized (FairShares.this) {
        set(0);
        isClosed = true;
      }
    }
  }
}
