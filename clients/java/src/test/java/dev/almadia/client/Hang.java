// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** The deadline of everything that a test waits for. A slow machine must not reach it. */
final class Hang {
  static final long HANG_SECONDS = 120;
  static final Duration HANG = Duration.ofSeconds(HANG_SECONDS);

  private Hang() {}

  /** Ignores exceptions of other threads: they may belong to a test that runs beside this one. */
  static ConditionFactory await() {
    return Awaitility.await()
        .atMost(HANG)
        .pollInterval(Duration.ofMillis(10))
        .dontCatchUncaughtExceptions();
  }
}
