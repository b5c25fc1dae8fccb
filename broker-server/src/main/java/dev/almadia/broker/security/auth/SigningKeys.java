// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import com.nimbusds.jose.jwk.JWKSet;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.metrics.Metric;
import dev.almadia.broker.security.SecurityRuntime;
import io.micrometer.core.instrument.Counter;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the issuer's public keys. Any thread.
 *
 * <p>Keys are loaded at the start and every five minutes, so a token with a known key never waits
 * for the issuer. A token that no known key has signed loads them at most every 30 s. While the
 * issuer is down, the last keys stay valid for a day.
 */
final class SigningKeys {
  static final long REFRESH_MS = TimeUnit.MINUTES.toMillis(5);
  static final long PAUSE_MS = TimeUnit.SECONDS.toMillis(30);
  static final long OUTAGE_MS = TimeUnit.DAYS.toMillis(1);

  private static final Logger LOG = LoggerFactory.getLogger(SigningKeys.class);

  private record Loaded(JWKSet keys, long atMs) {}

  private final Callable<JWKSet> source;
  private final Executor loader;
  private final SecurityRuntime runtime;
  private final Counter failures;

  // Written by the loader, read by every call with a JWT.
  private volatile @Nullable Loaded loaded;

  // Both under this object's lock.
  private CompletableFuture<Boolean> loading = CompletableFuture.completedFuture(true);
  private long nextLoadMs = Long.MIN_VALUE;

  SigningKeys(Callable<JWKSet> source, Executor loader, SecurityRuntime runtime) {
    this.source = source;
    this.loader = loader;
    this.runtime = runtime;
    failures = Metric.JWT_KEY_FAILURES.counter(runtime.meters());
  }

  /** Loads the keys now and periodically. */
  void keepFresh() {
    var unusedTimer = runtime.schedule(this::keepFresh, REFRESH_MS);
    Defects.whenDone("the load of signing keys", refresh(), (isNew, thrown) -> {});
  }

  /**
   * The valid keys; null if there are none. The object stays the same until the issuer changes
   * them.
   */
  @Nullable JWKSet current() {
    Loaded last = loaded;
    return last == null || runtime.monotonicMs() - last.atMs() >= OUTAGE_MS ? null : last.keys();
  }

  /**
   * Loads the keys, unless that was done in the last 30 s.
   *
   * @return whether the keys are now as new as this call
   */
  synchronized CompletableFuture<Boolean> refresh() {
    if (loading.isDone() && runtime.monotonicMs() >= nextLoadMs) {
      loading = CompletableFuture.supplyAsync(this::load, loader);
      nextLoadMs = runtime.monotonicMs() + PAUSE_MS;
      return loading;
    }
    return loading.thenApply(earlier -> false);
  }

  private boolean load() {
    JWKSet before = current();
    try {
      JWKSet keys = source.call();
      loaded =
          new Loaded(before != null && keys.equals(before) ? before : keys, runtime.monotonicMs());
      return true;
    } catch (Exception e) {
      failures.increment();
      LOG.warn(
          "cannot load the JWT issuer's keys (settings jwt-issuer, jwt-keys, jwt-ca), so {}: {}",
          before == null ? "all JWTs are refused" : "the last ones stay in use for up to a day",
          e.toString());
      return false;
    }
  }
}
