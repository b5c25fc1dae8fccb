// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.security.auth;

import dev.almadia.broker.core.BrokerException;
import dev.almadia.broker.core.Caller;
import dev.almadia.broker.core.Errors;
import dev.almadia.broker.metadata.core.access.AccessImage;
import dev.almadia.broker.metadata.core.access.Passwords;
import dev.almadia.broker.metrics.Defects;
import dev.almadia.internal.v1.StoredPassword;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Checks the passwords that callers send in the clear. One thread of its own does the hashing. */
final class PasswordChecks implements AutoCloseable {
  private static final int WAITING_MAX = 256;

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

  PasswordChecks(Supplier<AccessImage> access) {
    this.access = access;
  }

  /**
   * An unknown user takes as long as a wrong password.
   *
   * @param isSuspect the caller's host has sent many wrong credentials, and must not fill the queue
   */
  CompletableFuture<Caller> check(String user, String password, boolean isSuspect) {
    try {
      if (!isSuspect || thread.getQueue().isEmpty()) {
        return CompletableFuture.supplyAsync(() -> callerOf(user, password), thread);
      }
    } catch (RejectedExecutionException full) {
      // Refused below.
    }
    return CompletableFuture.failedFuture(
        new BrokerException(
            Errors.throttled("queue of password checks", WAITING_MAX)
                .retryAfter(Errors.RETRY_AFTER_MS)));
  }

  private Caller callerOf(String user, String password) {
    StoredPassword stored =
        Passwords.MECHANISMS.stream()
            .map(mechanism -> access.get().password(user, mechanism))
            .filter(Objects::nonNull)
            .findFirst()
            .orElseGet(() -> Passwords.madeUp(user, Passwords.MECHANISMS.get(0), ""));
    if (password.isEmpty() || !Passwords.matches(stored, password)) {
      throw CredentialProblem.WRONG_PASSWORD.exception();
    }
    return Passwords.callerOf(stored);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
