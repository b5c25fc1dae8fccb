// SPDX-License-Identifier: Apache-2.0
package dev.almadia.storage.objects;

/**
 * How much longer a request may be silent, because the sender cannot see its progress: its bytes
 * lie in the buffers of sockets and proxies, or the store copies them. Any thread.
 *
 * <p>A fixed allowance would be a deadline that some link always misses. So a timeout doubles it,
 * and a request that needed little of it halves it again. Times are multiples of the usual limit of
 * silence.
 */
final class Allowance {
  /** About what the two sockets of a connection hold on Linux. */
  static final long HIDDEN_BYTES_MAX = 8 << 20;

  /** With a limit of 15 s, the first attempt expects 137 KiB/s. */
  private static final long BYTES_PER_SILENCE = 2 << 20;

  /** With a limit of 15 s, the longest wait is about an hour. */
  private static final int FACTOR_MAX = 64;

  /** A smaller request says little about the link. */
  private static final long TELLING_BYTES_MIN = 64 << 10;

  private int factor = 1;

  synchronized int factor() {
    return factor;
  }

  /** How long a request may be silent. */
  static double silences(long hiddenBytes, int factor) {
    return 1 + (double) factor * Math.min(hiddenBytes, HIDDEN_BYTES_MAX) / BYTES_PER_SILENCE;
  }

  /** Doubles the factor after a timeout; only once for requests that began with the same factor. */
  synchronized void noteTimeout(long hiddenBytes, int usedFactor) {
    if (hiddenBytes >= TELLING_BYTES_MIN) {
      factor = Math.max(factor, Math.min(FACTOR_MAX, 2 * usedFactor));
    }
  }

  /** Halves the factor if the allowance is then still twice what this request has needed. */
  synchronized void noteSuccess(long hiddenBytes, double longestSilence) {
    if (hiddenBytes >= TELLING_BYTES_MIN
        && longestSilence < (silences(hiddenBytes, factor) - 1) / 4) {
      factor = Math.max(1, factor / 2);
    }
  }
}
