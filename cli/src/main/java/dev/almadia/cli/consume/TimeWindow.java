// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

/**
 * A range of record timestamps, in milliseconds since 1970.
 *
 * @param fromMs start, inclusive
 * @param toMs end, exclusive
 */
record TimeWindow(long fromMs, long toMs) {
  static final TimeWindow ALL = new TimeWindow(Long.MIN_VALUE, Long.MAX_VALUE);

  boolean contains(long timeMs) {
    return timeMs >= fromMs && timeMs < toMs;
  }
}
