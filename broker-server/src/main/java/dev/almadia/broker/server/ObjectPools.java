// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.partition.tier.ObjectRequests;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.storage.objects.StoreAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads for the object store. They and the store's client exist only once there are requests.
 * Any thread.
 */
final class ObjectPools implements ObjectRequests, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectPools.class);

  /** A partition has a few requests at a time. */
  private static final int WAITING_MAX = 200_000;

  private static final long IDLE_SECONDS = 60;
  private static final long CLOSE_MS = 500;

  private final StoreAddress address;
  private final Map<Lane, ThreadPoolExecutor> pools = new EnumMap<>(Lane.class);

  /** Whether the log has yet to say that the store is no backup. */
  private final AtomicBoolean owesWarning;

  private final Object opening = new Object();

  // Set once, while opening is held.
  private volatile @Nullable ObjectStore store;

  ObjectPools(String threadPrefix, StoreAddress address, Path data) {
    this.address = address;
    this.owesWarning = new AtomicBoolean(address.isIn(data));
    for (Lane lane : Lane.values()) {
      var pool =
          new ThreadPoolExecutor(
              lane.threads(),
              lane.threads(),
              IDLE_SECONDS,
              TimeUnit.SECONDS,
              new LinkedBlockingQueue<>(WAITING_MAX),
              Defects.current()
                  .threads(
                      Pools.named(
                          threadPrefix + "objects-" + lane.name().toLowerCase(Locale.ROOT) + "-")));
      pool.allowCoreThreadTimeOut(true);
      pools.put(lane, pool);
    }
  }

  @Override
  public <T> CompletableFuture<T> submit(Lane lane, Function<ObjectStore, T> request) {
    if (lane == Lane.UPLOADS && owesWarning.getAndSet(false)) {
      LOG.warn(
          "the object store {} lies in the data directory, so it is no backup and frees no disk; see: almadia explain NO_BACKUP",
          address);
    }
    try {
      return CompletableFuture.supplyAsync(
          () -> request.apply(store()), Objects.requireNonNull(pools.get(lane)));
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          ObjectStoreException.unavailable("too many requests wait for it"));
    }
  }

  private ObjectStore store() {
    synchronized (opening) {
      ObjectStore open = store == null ? address.open() : store;
      store = open;
      return open;
    }
  }

  @Override
  public void close() {
    pools.values().forEach(ThreadPoolExecutor::shutdownNow);
    ObjectStore open = store;
    if (open != null) {
      open.close();
    }
    pools
        .values()
        .forEach(pool -> {
          boolean _ =
              Uninterruptibles.awaitTerminationUninterruptibly(pool, Duration.ofMillis(CLOSE_MS));
        });
  }
}
