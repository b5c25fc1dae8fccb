// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** How tests wait. A test waits for the event that it means; its deadline only ends a hang. */
public final class Waits {
  /** Only a hang lasts this long, however busy the machine is. */
  public static final int HANG_MS = 120_000;

  public static final Duration HANG = Duration.ofMillis(HANG_MS);

  /** The longest long poll that a broker allows. */
  public static final int LONG_POLL_MS = 30_000;

  /** The deadline for a long poll that must end early. With {@link #HANG} it could just expire. */
  public static final Duration BEFORE_LONG_POLL_ENDS = Duration.ofMillis(LONG_POLL_MS - 2_000);

  private static final long POLL_MS_MAX = 100;

  private Waits() {}

  /**
   * Checks at once, and then less and less often. It ignores uncaught exceptions of other threads,
   * because those may belong to a test class that runs at the same time.
   */
  public static ConditionFactory await() {
    return Awaitility.await()
        .atMost(HANG)
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval((polls, last) -> Duration.ofMillis(Math.min(POLL_MS_MAX, 2L * polls)));
  }
}
