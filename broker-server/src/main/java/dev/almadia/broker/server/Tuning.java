// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.server;

import dev.almadia.broker.partition.core.segment.SegmentLimits;
import dev.almadia.storage.StoreOptions;

/**
 * Sizes and times of a broker that are no settings. Tests make them small.
 *
 * @param logFamilies the number of log families in a new directory
 * @param listenMs see {@link Platform#listensBeforeFormingMs}
 */
record Tuning(int logFamilies, long listenMs, SegmentLimits segments) {
  static final Tuning DEFAULT =
      new Tuning(StoreOptions.defaults().logs(), 0, SegmentLimits.DEFAULT);

  Tuning withListenMs(long ms) {
    return new Tuning(logFamilies, ms, segments);
  }
}
