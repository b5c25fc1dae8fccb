// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.storage.StoreOptions;

/**
 * Sizes and times of a broker that are no settings. Tests make them small.
 *
 * @param logFamilies the number of log families in a new directory
 * @param listenMs see {@link Platform#listensBeforeFormingMs}
 * @param damageWaitMs how long a broker with a damaged directory waits for the other brokers
 */
record StartOptions(int logFamilies, SegmentLimits segments, long listenMs, long damageWaitMs) {
  /** For a broker that shares its process, as in a demo or a test. It waits for nobody. */
  static final StartOptions EMBEDDED = of(StoreOptions.defaults().logs(), SegmentLimits.DEFAULT);

  /** Longer than the pause between two attempts of a link. */
  private static final long LISTEN_MS = 1_500;

  /** Long enough to ask the brokers of {@code join} several times, also in a cold JVM. */
  private static final long LISTEN_TO_JOIN_MS = 5_000;

  /** The other brokers may be starting too. */
  private static final long DAMAGE_WAIT_MS = 30_000;

  static StartOptions of(int logFamilies, SegmentLimits segments) {
    return new StartOptions(logFamilies, segments, 0, 0);
  }

  /** For a broker that has a process of its own. */
  static StartOptions ofProcess(boolean joins) {
    return new StartOptions(
        EMBEDDED.logFamilies,
        EMBEDDED.segments,
        joins ? LISTEN_TO_JOIN_MS : LISTEN_MS,
        DAMAGE_WAIT_MS);
  }
}
