// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import com.google.common.base.Suppliers;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.common.hash.HashCode;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.broker.security.FairExecutor;
import dev.almadia.internal.v1.StoredPassword;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Checks the passwords that callers send in the clear. Any thread. One thread of its own does the
 * hashing, and hosts take turns on it.
 *
 * <p>A valid password is remembered for its host, as an HMAC under a key that only this process
 * has. That must not speed up guessing. So a wrong password is always hashed, and if the queue has
 * no room for it, the valid one is forgotten. Otherwise THROTTLED would mean "wrong".
 */
final class PasswordChecks implements AutoCloseable {
  /** Different passwords of one user from one host that wait. Equal ones share a check. */
  static final int GUESSES_MAX = 8;

  private static final int WAITING_MAX = 256;
  private static final int REMEMBERED_MAX = 10_000;

  private record Login(String host, String user) {}

  /** It includes the stored password, so it matches nothing after a change or a deletion. */
  private record Attempt(StoredPassword stored, HashCode hmac) {}

  /** The key is drawn at the first password, so that the broker's start does not pay for it. */
  private final Supplier<HashFunction> hmac =
      Suppliers.memoize(() -> {
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        return Hashing.hmacSha256(key);
      });

  // These three change under this object's lock.
  private final FairShares places = new FairShares(WAITING_MAX);
  private final Table<Login, Attempt, CompletableFuture<Caller>> waiting = HashBasedTable.create();
  private final Map<Login, Attempt> remembered =
      CacheBuilder.newBuilder().maximumSize(REMEMBERED_MAX).<Login, Attempt>build().asMap();

  private final Supplier<AccessImage> access;

  /** The thread runs only while there is work. */
  private final ThreadPoolExecutor thread =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.MINUTES,
          new ArrayBlockingQueue<>(WAITING_MAX),
          Defects.current().threads(new DefaultThreadFactory("almadia-passwords", true)));

  private final FairExecutor turns = new FairExecutor(thread, 1);

  PasswordChecks(Supplier<AccessImage> access) {
    this.access = access;
  }

  /** An unknown user takes as long as a wrong password. A remembered one is complete at once. */
  synchronized CompletableFuture<Caller> check(String user, String password, String host) {
    StoredPassword stored =
        Passwords.MECHANISMS.stream()
            .map(mechanism -> access.get().password(user, mechanism))
            .filter(Objects::nonNull)
            .findFirst()
            .orElseGet(() -> Passwords.madeUp(user, Passwords.MECHANISMS.get(0), ""));
    Login login = new Login(host, user);
    Attempt attempt = new Attempt(stored, hmac.get().hashString(password, StandardCharsets.UTF_8));
    if (attempt.equals(remembered.get(login))) {
      return CompletableFuture.completedFuture(Passwords.callerOf(stored));
    }
    boolean isGuessed = waiting.row(login).size() == GUESSES_MAX;
    if (isGuessed || !places.admits(host, 1) || thread.isShutdown()) {
      remembered.remove(login);
      throw new BrokerException(
          Errors.throttled("queue of password checks", isGuessed ? GUESSES_MAX : WAITING_MAX));
    }
    CompletableFuture<Caller> result = waiting.get(login, attempt);
    if (result == null) {
      result =
          CompletableFuture.supplyAsync(() -> verify(login, attempt, password), turns.of(host));
      waiting.put(login, attempt, result);
      places.add(host, 1);
    }
    return result;
  }

  private Caller verify(Login login, Attempt attempt, String password) {
    try {
      if (password.isEmpty() || !Passwords.matches(attempt.stored(), password)) {
        throw CredentialProblem.WRONG_PASSWORD.exception();
      }
      synchronized (this) {
        remembered.put(login, attempt);
      }
      return Passwords.callerOf(attempt.stored());
    } finally {
      synchronized (this) {
        waiting.row(login).keySet().remove(attempt);
        places.release(login.host(), 1);
      }
    }
  }

  @Override
  public synchronized void close() {
    thread.shutdownNow();
  }
}
