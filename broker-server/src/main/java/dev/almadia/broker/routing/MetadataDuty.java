// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.routing;

import dev.almadia.broker.metadata.core.MetadataImage;
import dev.almadia.broker.metadata.core.features.Features;
import dev.almadia.raft.shard.GroupView;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Loop} for work that only the metadata leader does. Its turns begin on the timer thread,
 * until the broker stops. Any thread may call.
 *
 * <p>It opens its owner's state once for each term in which this broker is the confirmed leader of
 * the metadata, and drops it afterwards. A turn may outlast its term. The first turn of the next
 * term then waits for it.
 *
 * @param <S> the owner's state in one term; the next leader must need none of it
 */
public final class MetadataDuty<S> {
  /**
   * Opens the state of a term, and works with it.
   *
   * @param <S> its state
   */
  public interface Owner<S> {
    /** Opens the state, in a turn or in {@link #current}. After null, it is asked again. */
    @Nullable S open(long term);

    /** Starts what is due. The turn lasts until the future is done. */
    CompletableFuture<?> turn(S state);

    /** Takes the place of each turn for which there is no state. */
    default void standBy() {}
  }

  /**
   * The part of a broker that the duty uses. The view is that of the metadata replica; it is null
   * while the cluster is below the floor.
   */
  record Host(
      ScheduledExecutorService timers,
      Supplier<@Nullable GroupView> view,
      BooleanSupplier isStopping) {}

  private final Host host;
  private final Owner<S> owner;
  private final Loop loop;

  // Both are guarded by this.
  private long term;
  private @Nullable S state;

  /** Takes no turn before it is started. */
  public MetadataDuty(String name, BrokerContext broker, long pauseMs, Owner<S> owner) {
    this(
        name,
        new Host(
            broker.timers(),
            () ->
                Features.reachesFloor(broker.image())
                    ? broker.raft().view(MetadataImage.METADATA_GROUP)
                    : null,
            broker::isStopping),
        pauseMs,
        owner);
  }

  MetadataDuty(String name, Host host, long pauseMs, Owner<S> owner) {
    this.host = host;
    this.owner = owner;
    this.loop = Loop.awaiting(name, host.timers(), pauseMs, this::turn);
  }

  /** Takes the first turn after a pause. */
  public void start() {
    loop.start();
  }

  /** Takes the first turn as soon as the timer thread is free. */
  public void startNow() {
    loop.startNow();
  }

  /**
   * Finds or opens the state of the present term, so that a call need not wait for a turn.
   *
   * @return null if this broker does not lead the metadata, or the owner opens no state
   */
  public synchronized @Nullable S current() {
    GroupView view = host.view().get();
    if (view == null || !view.leadsIn(term)) {
      state = null;
    }
    if (view == null || !view.leads()) {
      return null;
    }
    if (state == null) {
      term = view.term();
      state = owner.open(term);
    }
    return state;
  }

  private CompletableFuture<?> turn() {
    if (host.isStopping().getAsBoolean()) {
      loop.close();
      return Loop.DONE;
    }
    S present = current();
    if (present == null) {
      owner.standBy();
      return Loop.DONE;
    }
    return owner.turn(present);
  }
}
