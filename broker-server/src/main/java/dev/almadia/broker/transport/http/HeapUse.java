// SPDX-License-Identifier: Apache-2.0
package dev.almadia.broker.transport.http;

import dev.almadia.broker.config.Bound;
import dev.almadia.broker.config.FairShares;
import dev.almadia.broker.core.Caller;
import io.netty.handler.codec.http.HttpResponseStatus;

/**
 * What one request holds of a {@link Bound}. Growth that finds no room throws. Any thread.
 *
 * <p>With a small heap, the largest body costs more than the whole bound. A request therefore
 * counts for at most three quarters, and then needs all of them free. So it is served, a second one
 * is refused, and small requests find room beside it.
 */
final class HeapUse implements AutoCloseable {
  /** Parsing or printing JSON needs about so many times the input, in strings and buffers. */
  static final int JSON_COPIES = 6;

  /** Enough for the largest body, unless it consists of tiny headers. */
  private static final long ALWAYS_ALLOWED_BYTES = 128 << 20;

  /**
   * So much of a step's peak is not counted, because only the few workers run steps. A record of 1
   * MiB in JSON then fits into the eighth that the largest user leaves free.
   */
  private static final long FREE_PEAK_BYTES = 8 << 20;

  private final Capacity capacity;
  private final Bound bound;
  private final FairShares shares;
  private final FairShares.Holding holding;

  // All below: under this object's lock.
  private String principal = Caller.NOBODY;
  private long keptBytes;
  private long peakBytes;
  private long countedBytes;

  HeapUse(Capacity capacity, Bound bound) {
    this.capacity = capacity;
    this.bound = bound;
    shares = capacity.memory.of(bound);
    holding = shares.open(principal);
  }

  synchronized void moveTo(String next) {
    principal = next;
    holding.moveTo(next);
  }

  /** Counts bytes until they are released or the request ends. */
  synchronized void keep(long bytes) {
    count(keptBytes + bytes, peakBytes);
  }

  void release(long bytes) {
    keep(-bytes);
  }

  /** Counts at least so many bytes in all, until the current step ends. */
  synchronized void expectPeak(long bytes) {
    count(keptBytes, Math.max(peakBytes, bytes));
  }

  synchronized void endStep() {
    count(keptBytes, 0);
  }

  private void count(long kept, long peak) {
    long bytesMax = Math.max(shares.limit(), ALWAYS_ALLOWED_BYTES);
    if (kept > bytesMax) {
      throw HttpFailure.invalid(
              "request",
              "too large",
              "it needs more than "
                  + bytesMax
                  + " bytes of memory; send less at once, or raise "
                  + bound.setting().key())
          .withStatus(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
    }
    long countedPeak = peak - Math.min(FREE_PEAK_BYTES, shares.limit() / 4);
    long more = Math.min(Math.max(kept, countedPeak), shares.limit() / 4 * 3) - countedBytes;
    if (more != 0) {
      // The first requests of several principals must leave room for small ones too.
      long spareBytes = (countedBytes + more) / 16;
      synchronized (shares) {
        if ((more > 0 && !capacity.hasRoom(shares, principal, more + spareBytes))
            || !holding.tryGrow(more)) {
          throw HttpFailure.of(capacity.memory.throttled(bound, principal));
        }
      }
    }
    countedBytes += more;
    keptBytes = kept;
    peakBytes = peak;
  }

  @Override
  public void close() {
    holding.close();
  }
}
