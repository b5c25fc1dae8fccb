// SPDX-License-Identifier: Apache-2.0
package dev.almadia.client;

import java.time.Duration;

/**
 * Measures the timeouts after which the client gives up a broker or a record, or tries a broker
 * again. Tests supply a clock that stands still, so that a slow machine causes no failover.
 */
interface TimeoutClock {
  TimeoutClock SYSTEM = sinceNanos -> System.nanoTime() - sinceNanos;

  /** How far this clock has advanced since a value of System.nanoTime. */
  long nanosSince(long sinceNanos);

  /** The real time that stands for a timeout, for timers that gRPC or the JDK runs. */
  default Duration realTime(Duration timeout) {
    return timeout;
  }
}
