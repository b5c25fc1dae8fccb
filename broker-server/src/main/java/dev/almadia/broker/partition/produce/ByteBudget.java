// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.produce;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.transport.grpc.CallContext;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the bytes of writes that a broker holds, and shares them between connections. Any thread.
 *
 * <p>A connection may always hold one batch. It may hold more while its total is at most 1/16 of
 * the free bytes. So one flooding connection gets 1/17, several get less each, and the rest stays
 * free for light users. This also bounds how much one connection can queue ahead of others at the
 * log writer.
 *
 * <pre>
 * 64 MiB: one flooding connection holds 3.8 MiB; sixteen hold 2 MiB each, and 32 MiB are free
 * </pre>
 *
 * <p>The connections of one principal share a limit too. While other principals write, it is that
 * of a single connection, so a hundred connections get one share. A principal that writes alone may
 * hold half of the budget.
 *
 * <p>Waiting connections are served round-robin, one batch each. If the next batch does not fit,
 * the later ones wait too, so small batches cannot starve a big one.
 *
 * <p>Big batches are paced while other connections write small ones. Such a batch waits for its
 * connection's previous one, and its bytes are returned some time after its answer. A connection
 * that writes alone is not paced.
 */
public final class ByteBudget {
  /**
   * A connection may hold 1/SHARE of the free bytes. That allows several hundred MB/s, and bounds
   * the bytes queued ahead of another connection's small write.
   */
  private static final int SHARE = 16;

  /** Batches below this size count as small; big ones delay them. */
  private static final int SMALL_BYTES = 64 << 10;

  /** Batches of at least this size delay small ones, on disks and between brokers. */
  private static final int BIG_BYTES = 512 << 10;

  /**
   * A big batch that delayed at least this many small ones keeps its bytes longest. The value is
   * low because 1 MiB batches are written quickly: with 8, the median latency of 200 connections
   * was five times as high.
   */
  private static final int MANY = 2;

  private static final int REST_MAX = 4;

  /** Caps the extra hold, because a batch delays no others while it waits for a leader. */
  private static final long REST_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  /** A connection of an authenticated client. */
  record Client(String principal, Object connection) {}

  /** What all other brokers forward for a principal. Together they could fill the budget. */
  record Forwarded(String principal) {}

  /** A waiting request for bytes. */
  public static final class Turn {
    private final Account account;
    private final long bytes;
    private final Runnable taken;

    private Turn(Account account, long bytes, Runnable taken) {
      this.account = account;
      this.bytes = bytes;
      this.taken = taken;
    }
  }

  /** The state of a connection that holds bytes or waits for them. */
  private static final class Account {
    private final Object caller;
    private final Deque<Turn> waiting = new ArrayDeque<>();
    private int heldBatches;
    private long heldBytes;
    private int heldBigBatches;

    private long smallBatches;

    /**
     * The count of other connections' small batches when this one's last big batch was admitted.
     */
    private long smallBeforeBig;

    /**
     * Other connections' small batches between this one's big batches; decays by half each time.
     */
    private long smallBetweenBig;

    private Account(Object caller, long smallBatches) {
      this.caller = caller;
      this.smallBeforeBig = smallBatches;
    }
  }

  private final long bytesMax;

  // All below: under this object's lock.
  private final Map<Object, Account> accounts = new HashMap<>();

  /** Accounts with waiting requests, in serving order. */
  private final Deque<Account> waiting = new ArrayDeque<>();

  private final FairShares principals;
  private @Nullable String lastPrincipal;

  /**
   * Other principals count as writing until the last one has written this many more bytes alone.
   */
  private long contendedBytes;

  private long taken;
  private long smallBatches;

  public ByteBudget(long bytesMax) {
    this.bytesMax = bytesMax;
    this.principals = new FairShares(bytesMax);
  }

  /** The account of a call. A forwarded call was already paced by the first broker. */
  @SuppressWarnings("ReferenceEquality")
  public static Object accountKey(CallContext call) {
    String principal = call.caller().principal();
    if (call.connection() == CallContext.BROKERS) {
      return forwardedFor(principal);
    }
    return principal.isEmpty() ? call.connection() : new Client(principal, call.connection());
  }

  /** The account of the writes that other brokers forward for a principal. */
  public static Object forwardedFor(String principal) {
    return principal.isEmpty() || principal.equals(Caller.SYSTEM.principal())
        ? CallContext.BROKERS
        : new Forwarded(principal);
  }

  /** Takes bytes for a caller that cannot wait, if there is room for it. */
  public synchronized boolean tryTake(Object caller, long bytes) {
    Account account = accountOf(caller);
    // The principal's streams keep its share full, and would otherwise shut out its small calls.
    boolean fits =
        hasShare(account, bytes)
            && principalHasShare(account, bytes < SMALL_BYTES)
            && hasRoom(bytes);
    if (fits) {
      hold(account, bytes);
    }
    forgetIfIdle(account);
    return fits;
  }

  /**
   * Takes bytes as soon as it is the caller's turn.
   *
   * @param then run when they are taken: now, or on the thread that gave others back; short
   */
  public Turn take(Object caller, long bytes, Runnable then) {
    Turn turn;
    List<Turn> next;
    synchronized (this) {
      Account account = accountOf(caller);
      turn = new Turn(account, bytes, then);
      if (account.waiting.isEmpty()) {
        waiting.add(account);
      }
      account.waiting.add(turn);
      next = serve();
    }
    next.forEach(served -> served.taken.run());
    return turn;
  }

  /** Cancels a waiting request. If its bytes were already taken, the caller must give them back. */
  void giveUp(Turn turn) {
    List<Turn> next;
    synchronized (this) {
      Account account = turn.account;
      if (!account.waiting.remove(turn)) {
        return;
      }
      if (account.waiting.isEmpty()) {
        waiting.remove(account);
        forgetIfIdle(account);
      }
      next = serve();
    }
    next.forEach(served -> served.taken.run());
  }

  public void giveBack(Object caller, long bytes) {
    List<Turn> next;
    synchronized (this) {
      Account account = accounts.get(caller);
      if (account == null || account.heldBatches == 0 || account.heldBytes < bytes) {
        throw new IllegalStateException(caller + " gives back " + bytes + " bytes that it has not");
      }
      account.heldBatches--;
      account.heldBigBatches -= bytes >= BIG_BYTES ? 1 : 0;
      account.heldBytes -= bytes;
      taken -= bytes;
      if (caller instanceof Client client) {
        principals.release(client.principal(), bytes);
      }
      forgetIfIdle(account);
      next = serve();
    }
    next.forEach(served -> served.taken.run());
  }

  private long smallOfOthers(Account account) {
    return smallBatches - account.smallBatches;
  }

  /**
   * How long a written batch should keep its bytes, in nanoseconds. It is at most four times the
   * write's duration, and less if other connections sent few small batches meanwhile.
   *
   * @param caller the connection that still holds the bytes
   */
  synchronized long restNanos(Object caller, long bytes, long tookNanos) {
    Account account = accounts.get(caller);
    if (account == null || bytes < BIG_BYTES) {
      return 0;
    }
    long inTheWay = Math.min(MANY, smallNearBig(account));
    return Math.min(REST_NANOS_MAX, REST_MAX * tookNanos * inTheWay / MANY);
  }

  public long bytesMax() {
    return bytesMax;
  }

  public synchronized long taken() {
    return taken;
  }

  /** Grants the waiting requests that fit now, and returns them. */
  private List<Turn> serve() {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Turn> served = new ArrayList<>();
    int passedOver = 0;
    while (passedOver < waiting.size()) {
      Account account = waiting.element();
      Turn turn = account.waiting.element();
      if (!hasShare(account, turn.bytes)
          || !principalHasShare(account, false)
          || isInTheWay(account, turn.bytes)) {
        waiting.add(waiting.remove());
        passedOver++;
        continue;
      }
      if (!hasRoom(turn.bytes)) {
        break;
      }
      hold(account, turn.bytes);
      served.add(account.waiting.remove());
      waiting.remove();
      if (!account.waiting.isEmpty()) {
        waiting.add(account);
      }
      passedOver = 0;
    }
    return Collections.unmodifiableList(served);
  }

  @SuppressWarnings("ReferenceEquality")
  private boolean hasShare(Account account, long bytes) {
    if (account.caller instanceof Forwarded) {
      return FairShares.admits(bytesMax, taken, account.heldBytes, bytes);
    }
    return account.heldBatches == 0
        || account.caller == CallContext.BROKERS
        || account.heldBytes + bytes <= (bytesMax - taken - bytes) / SHARE;
  }

  /**
   * The last batch may exceed the share, so that a principal's small batches cannot starve its big
   * one.
   */
  private boolean principalHasShare(Account account, boolean mayHoldHalf) {
    if (!(account.caller instanceof Client client)) {
      return true;
    }
    long held = principals.heldBy(client.principal());
    boolean isContended = contendedBytes > 0 || isAnotherPrincipal(client);
    return held == 0 || held < (bytesMax - taken) / (isContended && !mayHoldHalf ? SHARE : 1);
  }

  private boolean isAnotherPrincipal(Client client) {
    return lastPrincipal != null && !lastPrincipal.equals(client.principal());
  }

  /** Whether this would be the connection's second big batch while others write small ones. */
  @SuppressWarnings("ReferenceEquality")
  private boolean isInTheWay(Account account, long bytes) {
    return bytes >= BIG_BYTES
        && account.heldBigBatches > 0
        && account.caller != CallContext.BROKERS
        && !(account.caller instanceof Forwarded)
        && smallNearBig(account) >= MANY;
  }

  /**
   * Counts other connections' recent small batches, including those before this one's last big
   * batch. Big batches arrive in bursts, so the second would otherwise be admitted before others
   * could write.
   */
  private long smallNearBig(Account account) {
    return account.smallBetweenBig + smallOfOthers(account) - account.smallBeforeBig;
  }

  /** One batch always has room, however big it is. */
  private boolean hasRoom(long bytes) {
    return taken == 0 || taken + bytes <= bytesMax;
  }

  private void hold(Account account, long bytes) {
    account.heldBatches++;
    account.heldBytes += bytes;
    if (bytes < SMALL_BYTES) {
      account.smallBatches++;
      smallBatches++;
    }
    if (bytes >= BIG_BYTES) {
      account.heldBigBatches++;
      account.smallBetweenBig = smallNearBig(account) / 2;
      account.smallBeforeBig = smallOfOthers(account);
    }
    taken += bytes;
    if (account.caller instanceof Client client) {
      principals.add(client.principal(), bytes);
      contendedBytes = isAnotherPrincipal(client) ? bytesMax : contendedBytes - bytes;
      lastPrincipal = client.principal();
    }
  }

  private Account accountOf(Object caller) {
    return accounts.computeIfAbsent(caller, unknown -> new Account(unknown, smallBatches));
  }

  private void forgetIfIdle(Account account) {
    if (account.heldBatches == 0 && account.waiting.isEmpty()) {
      accounts.remove(account.caller);
    }
  }
}
