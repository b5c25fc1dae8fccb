// SPDX-License-Identifier: Apache-2.0
package dev.almadia.cli.consume;

/**
 * Times of records, in milliseconds since 1970.
 *
 * @param fromMs first time that belongs to it
 * @param toMs first time behind it
 */
record TimeWindow(long fromMs, long toMs) {
  /** Every time. */
  static final TimeWindow ALL = new TimeWindow(Long.MIN_VALUE, Long.MAX_VALUE);

  boolean contains(long timeMs) {
    return timeMs >= fromMs && timeMs < toMs;
  }
}
