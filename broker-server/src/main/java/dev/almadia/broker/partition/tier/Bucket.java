// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.partition.tier;

import dev.almadia.broker.config.ObjectStoreConfig;
import dev.almadia.broker.core.BrokerError;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Decision.Ok;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.partition.core.segment.ObjectKeys;
import dev.almadia.broker.partition.tier.ObjectRequests.Lane;
import dev.almadia.broker.routing.Async;
import dev.almadia.broker.routing.BrokerContext;
import dev.almadia.broker.transport.grpc.Statuses;
import dev.almadia.internal.v1.CatalogReport;
import dev.almadia.raft.store.StoreException;
import dev.almadia.storage.objects.ObjectStore;
import dev.almadia.storage.objects.ObjectStoreException;
import dev.almadia.v1.ErrorReason;
import io.micrometer.core.instrument.Counter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's object store. Any thread; nothing blocks.
 *
 * <p>A store counts only if it has the cluster's marker. In a wrong bucket, uploads would be lost
 * and all objects would look deleted. A store can be unmounted or swapped at any time. So a request
 * looks for the marker before and after its calls; a read does so only if its object is missing.
 *
 * <p>A future fails with OBJECT_STORE_UNAVAILABLE, or with a {@link StoreException} whose reason is
 * CORRUPT if an object is missing or damaged.
 */
public final class Bucket {
  private static final Logger LOG = LoggerFactory.getLogger(Bucket.class);
  private static final long LOG_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long SEARCH_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BrokerContext broker;
  private final ObjectRequests requests;
  private final ObjectStoreConfig config;
  private final Counter failures;
  private final References references;
  private final AtomicBoolean isSearching = new AtomicBoolean();
  private final AtomicInteger markerLosses = new AtomicInteger();

  /** Guarded by this. */
  private CompletableFuture<Ok> firstCheck = CompletableFuture.completedFuture(Ok.OK);

  // Written by the threads of the requests.
  private volatile boolean hasMarker;
  private volatile boolean lacksMarker;
  private volatile Supplier<CatalogReport> catalogReports = CatalogReport::getDefaultInstance;
  private volatile String problem = "";
  private volatile long loggedNanos;
  private volatile long searchedNanos;

  public Bucket(BrokerContext broker, ObjectRequests requests, ObjectStoreConfig config) {
    this.broker = broker;
    this.requests = requests;
    this.config = config;
    this.references = new References(broker, config);
    this.failures = Metric.OBJECT_FAILURES.counter(broker.meters());
    this.loggedNanos = broker.nanoTime() - LOG_PAUSE_NANOS;
    this.searchedNanos = broker.nanoTime() - SEARCH_PAUSE_NANOS;
  }

  public ObjectStoreConfig config() {
    return config;
  }

  public ObjectKeys keys() {
    return new ObjectKeys(broker.image().clusterId());
  }

  public References references() {
    return references;
  }

  /**
   * How often the marker has gone missing. A store that has it again may have lost other objects.
   */
  public int markerLosses() {
    return markerLosses.get();
  }

  public CatalogReport catalogReport() {
    return catalogReports.get();
  }

  /** Sets who makes the reports. It is asked on any thread, and must not block. */
  public void setCatalogReports(Supplier<CatalogReport> reports) {
    catalogReports = reports;
  }

  /** Why the last request has failed; empty if it has not. */
  public String problem() {
    return problem;
  }

  /**
   * Whether this broker has seen the marker. It asks again if it has not, or if the last request
   * has failed.
   */
  public boolean checkMarker() {
    if ((!hasMarker || !problem.isEmpty())
        && broker.nanoTime() - searchedNanos >= SEARCH_PAUSE_NANOS
        && isSearching.compareAndSet(false, true)) {
      Async.whenDone(
          callUnchecked(Lane.UPKEEP, this::demandMarker),
          (ok, thrown) -> {
            searchedNanos = broker.nanoTime();
            isSearching.set(false);
          });
    }
    return hasMarker;
  }

  /** Starts the check before the store's first use, or joins the one that is running. */
  public synchronized CompletableFuture<Ok> shareFirstCheck(Supplier<CompletableFuture<Ok>> check) {
    if (firstCheck.isDone()) {
      firstCheck = check.get();
    }
    return firstCheck.copy();
  }

  /** Runs calls on the cluster's store. */
  public <T> CompletableFuture<T> call(Lane lane, Function<ObjectStore, T> request) {
    return callUnchecked(
        lane,
        store -> {
          if (!hasMarker || lane != Lane.READS) {
            demandMarker(store);
          }
          try {
            T result = request.apply(store);
            if (lane != Lane.READS) {
              demandMarker(store);
            }
            return result;
          } catch (ObjectStoreException e) {
            if (e.reason() != ObjectStoreException.Reason.UNAVAILABLE) {
              demandMarker(store);
            }
            throw e;
          }
        });
  }

  /** As {@link #call}, without a result. */
  public CompletableFuture<Ok> run(Lane lane, Consumer<ObjectStore> request) {
    return call(
        lane,
        store -> {
          request.accept(store);
          return Ok.OK;
        });
  }

  /** Runs calls on a store that may not have the marker yet. */
  public <T> CompletableFuture<T> callUnchecked(Lane lane, Function<ObjectStore, T> request) {
    return requests
        .submit(lane, store -> request.apply(new CountedStore(store, broker.meters())))
        .handle((result, thrown) -> {
          if (thrown != null) {
            throw translated(Statuses.unwrap(thrown));
          }
          problem = lacksMarker ? problem : "";
          return result;
        });
  }

  private RuntimeException translated(Throwable cause) {
    if (!(cause instanceof ObjectStoreException failure)) {
      return new CompletionException(cause);
    }
    String why = String.valueOf(failure.getMessage());
    return failure.reason() == ObjectStoreException.Reason.UNAVAILABLE
        ? unavailable(why)
        : new StoreException(StoreException.Reason.CORRUPT, why);
  }

  /** Notes and logs a failure, and returns the error for clients. */
  public BrokerException unavailable(String why) {
    problem = "cannot use the object store " + config.address() + ": " + why;
    failures.increment();
    if (broker.nanoTime() - loggedNanos >= LOG_PAUSE_NANOS && !broker.isStopping()) {
      loggedNanos = broker.nanoTime();
      LOG.warn("cannot use the object store {}: {}", config.address(), why);
    }
    return error(why);
  }

  /** The error for clients alone. It is not counted as a failure of the store. */
  public BrokerException error(String why) {
    return new BrokerException(
        BrokerError.of(
            ErrorReason.ERROR_REASON_OBJECT_STORE_UNAVAILABLE,
            "Broker "
                + broker.brokerId()
                + " cannot use the object store "
                + config.address()
                + ": "
                + why,
            "broker_id",
            broker.brokerId()));
  }

  private Ok demandMarker(ObjectStore store) {
    boolean isThere = StoreMarker.isIn(store, keys());
    if (!isThere && !lacksMarker) {
      markerLosses.incrementAndGet();
    }
    hasMarker = isThere;
    lacksMarker = !isThere;
    if (!isThere) {
      references.forgetCatalogs();
      throw ObjectStoreException.unavailable(
          "it lacks this cluster's "
              + keys().marker()
              + ", so it is not mounted, was emptied, or is the wrong one;"
              + " all brokers need the same object-store. If the right object store has lost its content: almadia store mark");
    }
    return Ok.OK;
  }

  /** Whether an object exists. */
  public static boolean has(ObjectStore store, String key) {
    return has(store, key, 0);
  }

  /** Whether an object has a byte at this position. */
  public static boolean has(ObjectStore store, String key, long position) {
    try {
      return store.get(key, position, 1).length == 1;
    } catch (ObjectStoreException e) {
      if (e.reason() == ObjectStoreException.Reason.UNAVAILABLE) {
        throw e;
      }
      return false;
    }
  }
}
