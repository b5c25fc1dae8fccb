// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;
import org.slf4j.helpers.SubstituteLogger;

/**
 * Logs failures that an application could overlook. A failure that goes on is logged once; it is
 * logged again only after ten minutes without it. Thread-safe.
 */
final class FailureLog {
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int KINDS_MAX = 10_000;

  private final Logger log;
  private final LongSupplier nanoTime;
  private final BooleanSupplier isExiting;

  /** When each kind of failure was seen last. */
  private final Map<String, Long> seenNanos = new HashMap<>();

  FailureLog(Logger log, LongSupplier nanoTime) {
    this(log, nanoTime, () -> false);
  }

  /** While {@code isExiting} is true, the log may be closed, so it writes to standard error. */
  FailureLog(Logger log, LongSupplier nanoTime, BooleanSupplier isExiting) {
    this.isExiting = isExiting;
    this.log = log;
    this.nanoTime = nanoTime;
  }

  /** Logs the message, unless a failure of this kind is known. */
  void warn(String kind, String message, @Nullable Throwable cause) {
    if (isNew(kind)) {
      write(message, cause);
    }
  }

  /** Logs the message in any case. */
  void write(String message, @Nullable Throwable cause) {
    if (isExiting.getAsBoolean()) {
      System.err.println("almadia: " + message);
    } else if (!hasProvider()) {
      // The application has no SLF4J provider. The JDK's logger writes to standard error.
      System.getLogger(FailureLog.class.getPackageName())
          .log(System.Logger.Level.WARNING, message, cause);
    } else {
      log.warn("{}", message, cause);
    }
  }

  /** Logs what a broker or the client refused, by its reason. */
  void warn(String what, AlmadiaException failure, String remedy) {
    String reason = reasonOf(failure);
    warn(what + reason, what + " (" + reason + "): " + failure.getMessage() + ". " + remedy, null);
  }

  /** Reports a failure that nobody can catch any more. Logging frameworks may be closed by now. */
  static void errorAtExit(RuntimeException failure) {
    String reason = failure instanceof AlmadiaException known ? reasonOf(known) : "INTERNAL";
    System.err.println("almadia: error at exit (" + reason + "): " + failure.getMessage());
  }

  static String reasonOf(AlmadiaException failure) {
    return failure.reason().isEmpty() ? failure.code().name() : failure.reason();
  }

  /** A thread that asks for a logger while another one starts SLF4J gets a substitute. */
  private boolean hasProvider() {
    return log instanceof SubstituteLogger substitute
        ? !substitute.isDelegateNull() && !substitute.isDelegateNOP()
        : !(log instanceof NOPLogger);
  }

  private synchronized boolean isNew(String kind) {
    long nowNanos = nanoTime.getAsLong();
    if (seenNanos.size() >= KINDS_MAX) {
      seenNanos.clear();
    }
    Long before = seenNanos.put(kind, nowNanos);
    return before == null || nowNanos - before >= QUIET_NANOS;
  }
}
