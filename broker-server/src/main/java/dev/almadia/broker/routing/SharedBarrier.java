// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.transport.grpc.CallContext;
import io.grpc.Context;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lets many callers share the rounds of a read barrier. Any thread; nothing blocks.
 *
 * <p>A caller gets the outcome of a round that began after it arrived. The running round is of no
 * use to it: that round may have read the leader's index before a change that the caller has seen
 * acknowledged. So at most one round runs, and all who arrive meanwhile share the next.
 *
 * @param <T> the outcome of a round
 */
@SuppressWarnings("UndefinedEquals") // A future equals only itself.
public final class SharedBarrier<T> {
  /** Names the principal of a request that is no gRPC call, for its share of the places. */
  public static final Context.Key<String> PRINCIPAL = Context.key("almadia-barrier-principal");

  private final Supplier<CompletableFuture<T>> rounds;
  private final int waitersMax;
  private final T full;
  private final T failed;

  // All under this object's lock.
  private FairShares nextPlaces;
  private Set<CompletableFuture<T>> running = Set.of();
  private Set<CompletableFuture<T>> next = new LinkedHashSet<>();

  /**
   * Starts no round yet.
   *
   * @param rounds starts a round, which ends in a bounded time, on a thread where the callers may
   *     go on
   * @param waitersMax callers of one round; each principal gets a share of them
   * @param full the outcome for a caller beyond them
   * @param failed the outcome of a round that throws or fails
   */
  public SharedBarrier(Supplier<CompletableFuture<T>> rounds, int waitersMax, T full, T failed) {
    this.rounds = rounds;
    this.waitersMax = waitersMax;
    this.nextPlaces = new FairShares(waitersMax);
    this.full = full;
    this.failed = failed;
  }

  /**
   * Waits for a round. Callers get their outcomes in the order of arrival, and each its own future.
   * A caller gives up its place by completing that.
   */
  public CompletableFuture<T> await() {
    CompletableFuture<T> waiter = new CompletableFuture<>();
    String principal =
        Objects.requireNonNullElse(PRINCIPAL.get(), CallContext.current().caller().principal());
    synchronized (this) {
      if (next.size() == waitersMax || (!principal.isEmpty() && !nextPlaces.admits(principal, 1))) {
        return CompletableFuture.completedFuture(full);
      }
      next.add(waiter);
      nextPlaces.add(principal, 1);
    }
    Async.whenDone(waiter, (outcome, thrown) -> leave(waiter, principal));
    startIfIdle();
    return waiter;
  }

  @SuppressWarnings("CollectionUndefinedEquality") // A CompletableFuture equals only itself.
  private synchronized void leave(CompletableFuture<T> waiter, String principal) {
    if (next.remove(waiter)) {
      nextPlaces.release(principal, 1);
    }
  }

  private void startIfIdle() {
    synchronized (this) {
      if (!running.isEmpty() || next.isEmpty()) {
        return;
      }
      running = next;
      nextPlaces = new FairShares(waitersMax);
      next = new LinkedHashSet<>();
    }
    // A round that throws must end too, or no other would ever start.
    Async.whenDone(
        CompletableFuture.completedFuture(rounds).thenCompose(Supplier::get),
        this::end,
        error -> end(failed));
  }

  private void end(T outcome) {
    Set<CompletableFuture<T>> served;
    synchronized (this) {
      served = running;
      running = Set.of();
    }
    served.forEach(waiter -> waiter.complete(outcome));
    startIfIdle();
  }
}
