// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.Callable;

/** Waits for a store's background work. */
final class Waiting {
  /** Only a hang takes so long. */
  private static final Duration HANG = Duration.ofMinutes(5);

  private Waiting() {}

  /** Checks the condition on the calling thread, which may be the store's log writer. */
  static void until(Callable<Boolean> condition) {
    await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(1))
        .atMost(HANG)
        .until(condition);
  }
}
